package race

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"simulacrum/db/sql/parser"
)

// minSleep is the shortest pause between two transactions that counts as a sleep of the program. It
// must exceed the round trip between the program and a simulated cluster.
const minSleep = 150 * time.Millisecond

// firstOfRequest returns the statement with which the request of s begins. Unlike linked, it joins
// statements that differ only in their values, such as the reads of two accounts. It stops where a
// loop repeats, and at a sleep between transactions that have no value in common.
func (c *Connection) firstOfRequest(s *Statement) *Statement {
	first, x := s, c.last
	if c.open != nil && len(c.open.steps) > 0 {
		first = c.open.steps[0].Statement
	} else if x != nil && s.txn == x { // only its response is outstanding
		first, x = x.steps[0].Statement, x.previous
	}
	for n := 0; x != nil && n < maxLinked; x, n = x.previous, n+1 {
		pause := first.started - max(x.ended, x.steps[len(x.steps)-1].delivered)
		related := func(earlier *step) bool { return earlier.shape == first.shape || earlier.sharesValue(first) }
		loops := pause > turnPause && x.steps[0].repeats(first)
		if loops || pause > maxPause || pause > minSleep && !slices.ContainsFunc(x.steps, related) {
			break
		}
		first = x.steps[0].Statement
	}
	return first
}

var timestamp = regexp.MustCompile(`^\d{4}-\d\d-\d\d[ T]\d\d:`)

// values returns the statement's literals and arguments, except for times.
func (s *Statement) values() (all []string) {
	tokens, _ := parser.Tokenize(s.Text) // after an error, the tokens so far must do
	for _, t := range tokens {
		if t.Kind == parser.NumberToken || t.Kind == parser.StringToken {
			all = append(all, t.Text)
		}
	}
	args, _ := s.Args()
	for _, arg := range args {
		all = append(all, fmt.Sprint(arg))
	}
	return slices.DeleteFunc(all, timestamp.MatchString)
}

func (s *Statement) repeats(other *Statement) bool {
	return s.shape == other.shape && slices.Equal(s.values(), other.values())
}

func (s *Statement) sharesValue(other *Statement) bool {
	values := other.values()
	return slices.ContainsFunc(s.values(), func(value string) bool { return slices.Contains(values, value) })
}

// Starts returns the places before the first statements of the requests whose holds met another
// connection. A hold there delays a request without interrupting it. The result has this place itself
// only if none of its holds has interrupted a request, and is empty if a start is uncertain.
func (r *PlaceResult) Starts() (all []Place) {
	for _, h := range r.examples {
		first := h.first
		// A worker's statement may follow any other by chance, on a connection from a pool.
		if slices.ContainsFunc(r.examples, func(other *hold) bool { return other.first == other.head() && other.first.repeats(h.head()) }) {
			first = h.head()
		}
		start := Place{Statement: first.shape.place}
		if h.competesAt(first) || start == r.Place && first != h.statement {
			return nil
		}
		if !slices.Contains(all, start) {
			all = append(all, start)
		}
	}
	if len(all) > 1 {
		all = slices.DeleteFunc(all, func(start Place) bool { return start == r.Place })
	}
	return all
}

// head returns the first statement of the held transaction.
func (h *hold) head() *Statement {
	if x := h.statement.txn; x != nil && len(x.steps) > 0 {
		return x.steps[0].Statement
	}
	return h.statement
}

// competesAt reports whether a statement writes values of the client, and another connection has run it
// too during the hold. A pool may have sent the reads of both requests on other connections.
func (h *hold) competesAt(s *Statement) bool {
	writesValues := s.shape.insertsValues || len(s.assignments().overwritten) > 0
	return writesValues && slices.ContainsFunc(h.others, func(other *Statement) bool { return other.shape == s.shape })
}

// PrecedesLock reports whether each hold came before a transaction's first lock, and so only changed
// the order in which connections got that lock.
func (r *PlaceResult) PrecedesLock() bool {
	return !r.Commit && !r.Response && r.Holds > 0 && r.firstLocks == r.Holds
}

// isFirstLock reports whether the statement only takes a lock, and its transaction has not used
// anything that connections share.
func (s *Statement) isFirstLock() bool {
	for earlier := s.earlier; earlier != nil; earlier = earlier.earlier {
		if earlier.shape.usesUserTables || earlier.shape.opaque {
			return false
		}
	}
	return s.shape.onlyLocks
}
