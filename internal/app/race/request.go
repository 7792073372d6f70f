package race

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/verdict/observed"
)

// Statement is one execution of a statement.
type Statement struct {
	conn.Statement
	shape      *shape
	client     string
	started    time.Duration
	heldFor    time.Duration
	held       bool          // before it, its commit or its response
	duringHold bool          // of another connection
	answered   time.Duration // 0 until a response is reported
	earlier    *Statement    // of any kind, in the same transaction
	delivered  time.Duration // the end of a hold of its response
	session    conn.SessionInfo
	txn        *Txn // nil until it has sent a batch
	// request identifies the script run, or is 0 if the client does not mark its requests.
	request  int64
	assigned *assignments        // see assignments
	answers  map[probeKey]*Probe // of a Remote
	indirect bool                // of a Remote: it uses tables through a view or a routine
	done     history.Timestamp   // of a Remote: when it ended
}

// Txn is a transaction, with the statement that caused each read and write.
type Txn struct {
	*observed.Txn
	steps    []*step
	previous *Txn              // on the same connection
	remote   bool              // see Remote
	sent     history.Timestamp // see Remote.SendCommit
	ended    time.Duration
	written  []writtenKey          // sorted by key; set at the commit
	changes  map[string]*RowChange // by key; see rowHistory.change
}

// step is a statement within a transaction.
type step struct {
	*Statement
	// firstRead and firstWrite are indexes into the transaction's reads and writes.
	firstRead, firstWrite int
	next                  *step
}

type writtenKey struct {
	key string
	by  *step
}

func (s *step) reads() []observed.Read {
	end := len(s.txn.Reads) // a failed transaction has none
	if s.next != nil {
		end = min(end, s.next.firstRead)
	}
	return s.txn.Reads[min(s.firstRead, end):end]
}

func (s *step) writes() []observed.Write {
	end := len(s.txn.Writes)
	if s.next != nil {
		end = min(end, s.next.firstWrite)
	}
	return s.txn.Writes[min(s.firstWrite, end):end]
}

// callsRoutine reports whether the step's writes come from a function or a procedure.
func (s *step) callsRoutine() bool {
	return len(s.writes()) > 0 && (!s.shape.writes || len(s.shape.tables) == 0)
}

// snapshot returns the timestamp of one of the step's reads.
func (s *step) snapshot(r *observed.Read) history.Timestamp { return cmp.Or(r.TS, s.txn.TS) }

func (x *Txn) inBlock() bool { return len(x.steps) > 0 && x.steps[len(x.steps)-1].session.InBlock }

func (x *Txn) indexWrites() {
	for _, s := range x.steps {
		for _, w := range s.writes() {
			if !w.Undone {
				x.written = append(x.written, writtenKey{w.Key, s})
			}
		}
	}
	slices.SortStableFunc(x.written, func(a, b writtenKey) int { return strings.Compare(a.key, b.key) })
}

// writesIn returns the transaction's writes in [key, end), or those of key if end is empty.
func (x *Txn) writesIn(key, end string) []writtenKey {
	from, _ := slices.BinarySearchFunc(x.written, key, func(w writtenKey, k string) int { return strings.Compare(w.key, k) })
	to := from
	for to < len(x.written) && (x.written[to].key == key || x.written[to].key < end) {
		to++
	}
	return x.written[from:to]
}

// Outside programs do not mark their requests, so these limits bound what counts as one.
const (
	maxLinked = 16          // earlier transactions
	maxPause  = time.Second // between a response and the next statement
)

// request returns the steps of the transaction, preceded by those that are linked to it.
func (x *Txn) request() []*step {
	if len(x.steps) == 0 {
		return nil
	}
	return slices.Concat(linked(x.previous, x.steps[0].Statement), x.steps)
}

// linked returns the steps of last and its predecessors that belong to the same request as first,
// which begins the next transaction. If the client does not mark requests, one begins after a pause,
// after a transaction block that wrote, where a loop of reads and writes repeats, or with a block
// that follows one on other tables.
func linked(last *Txn, first *Statement) (steps []*step) {
	next, passedRead := first, !first.shape.writes
	for x, n := last, 0; x != nil && n < maxLinked; x, n = x.previous, n+1 {
		head, wrote := x.steps[0], len(x.written) > 0
		repeats := head.shape == first.shape && passedRead
		unrelated := x.inBlock() && first.session.InBlock && !slices.ContainsFunc(x.steps, func(s *step) bool { return s.shape.sharesTable(first.shape) })
		if head.request != first.request || x.Failed && x.inBlock() ||
			first.request == 0 && (next.started-max(x.ended, x.steps[len(x.steps)-1].delivered) > maxPause || wrote && x.inBlock() || repeats || unrelated) {
			break
		}
		steps, next, passedRead = slices.Concat(x.steps, steps), head.Statement, passedRead || !wrote
	}
	return steps
}

// line is one line of an interleaving.
type line struct {
	at           time.Duration
	client, text string
}

// autocommit is shown only if another connection comes between a statement and its commit.
const autocommit = "(committed)"

// maxShown limits the statements of one side in an interleaving.
const maxShown = 6

// linesOf returns the lines of a request from the first of the essential steps on. In a long request
// it keeps only those.
func linesOf(steps []*step, essential ...*step) (lines []line) {
	first := slices.IndexFunc(steps, func(s *step) bool { return slices.Contains(essential, s) })
	if first < 0 {
		first = max(0, len(steps)-maxShown)
	}
	steps = steps[first:]
	for i, s := range steps {
		if s.session.InBlock && (i == 0 || steps[i-1].txn != s.txn) {
			lines = append(lines, line{min(time.Duration(s.txn.Begin), s.ranAt()), s.client, "BEGIN"})
		}
		if len(steps) <= maxShown || slices.Contains(essential, s) {
			lines = append(lines, line{s.ranAt(), s.client, s.String()})
		} else if lines[len(lines)-1].text != "..." {
			lines = append(lines, line{s.ranAt(), s.client, "..."})
		}
		switch {
		case s.next != nil || s.txn.ended == 0:
		case s.txn.Failed:
			lines = append(lines, line{s.txn.ended, s.client, "(rolled back)"})
		case s.session.InBlock:
			lines = append(lines, line{s.txn.ended, s.client, "COMMIT"})
		case len(s.txn.written) > 0:
			lines = append(lines, line{s.txn.ended, s.client, autocommit})
		}
	}
	return lines
}

// isRepetition reports whether the transaction has already run the statement, with whatever values.
func (s *Statement) isRepetition() bool {
	for e := s.earlier; e != nil; e = e.earlier {
		if e.shape == s.shape {
			return true
		}
	}
	return false
}

// ranAt returns when the statement began to run.
func (s *Statement) ranAt() time.Duration { return s.started + s.heldFor }

func formatLines(lines []line) string {
	width := 0
	for _, l := range lines {
		width = max(width, len(l.client))
	}
	var b strings.Builder
	for _, l := range inOrder(lines) {
		fmt.Fprintf(&b, "  T+%.3fs  %-*s  %s\n", l.at.Seconds(), width, l.client, Abbreviate(l.text))
	}
	return b.String()
}

// Abbreviate removes the middle of a long statement. ORMs put their lists of columns there.
func Abbreviate(text string) string {
	const head, tail = 50, 110
	if r := []rune(text); len(r) > head+tail+5 {
		return string(r[:head]) + " ... " + string(r[len(r)-tail:])
	}
	return text
}
