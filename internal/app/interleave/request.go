package interleave

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/app/sqlscan"
)

// Suites do not mark their requests, so these limits bound what counts as one.
const (
	maxLinked = 3           // transactions before the one that writes, and after it
	maxPause  = time.Second // between two of them
	maxSteps  = 200
)

// request is a transaction that writes rows, with the autocommit statements that seem to belong to it.
type request struct {
	timeline *timeline
	index    int // of that transaction in the timeline
	txn      *txn
	steps    []*step
	// separate is the number of steps that precede the transaction.
	separate int
	// shape is equal for requests with the same statements, and the same empty results.
	shape    string
	values   map[string]bool // that it sends or receives
	invented []string        // the UUIDs that first occur in its INSERTs
	borrowed bool            // see borrowedPartners
	partial  bool            // see markPartial
}

func (x *txn) has(f func(*step) bool) bool { return slices.ContainsFunc(x.steps, f) }

func (x *txn) changesSchema() bool {
	return x.has(func(s *step) bool { return s.Kind == sqlscan.DDL })
}

func (x *txn) hasSavepoint() bool {
	return x.has(func(s *step) bool { return s.Kind == sqlscan.Savepoint })
}

func (x *txn) isRequest() bool {
	return x.committed && x.has((*step).writesRows) && !x.changesSchema()
}

// requestsOf returns the requests of a timeline, in order.
func requestsOf(l *timeline) (all []*request) {
	txns, seen := l.txns, map[string]bool{}
	for i, x := range txns {
		r := &request{timeline: l, index: i, txn: x, values: map[string]bool{}}
		for _, s := range x.steps {
			inputs := s.inputs()
			for j, value := range append(inputs, s.outputs()...) {
				if !uuidPattern.MatchString(value) || seen[value] {
					continue
				}
				seen[value] = true
				if s.Is(0, "insert") && j < len(inputs) && !s.mayDeduplicateBy(value) {
					r.invented = append(r.invented, value)
				}
			}
		}
		if !x.isRequest() {
			continue
		}
		r.insert(0, x)
		if !r.readsFirst() {
			r.linkReads(txns[:i])
		}
		if r.separate > 0 && len(x.steps) == 1 {
			r.linkWrites(txns[i+1:])
		}
		for _, s := range r.steps {
			if s.IsData() {
				r.shape += fmt.Sprintln(s.fingerprint(), strings.HasSuffix(s.Tag, " 0"))
			}
		}
		all = append(all, r)
	}
	return all
}

func (r *request) insert(position int, x *txn) {
	r.steps = slices.Insert(r.steps, position, x.steps...)
	for _, s := range x.steps {
		for _, value := range append(s.inputs(), s.outputs()...) {
			r.values[value] = value != ""
		}
	}
}

// readsFirst reports whether a query precedes or is part of the request's last write.
func (r *request) readsFirst() bool {
	first := slices.IndexFunc(r.steps, (*step).reads)
	return first >= 0 && slices.ContainsFunc(r.steps[first:], (*step).writesRows)
}

// emptiedTables returns the tables that the request reads without a condition and then deletes from,
// if it writes nothing else. That is how an ORM empties a table.
func (r *request) emptiedTables() []string {
	if slices.ContainsFunc(r.steps, func(s *step) bool { return s.writesRows() && !s.Is(0, "delete") }) {
		return nil
	}
	deleted := r.tables((*step).writesRows)
	scanned := r.tables(func(s *step) bool {
		isRestricted := s.Index("where") >= 0 || s.Index("limit") >= 0
		return s.reads() && len(s.Rows) > 0 && !isRestricted
	})
	return slices.DeleteFunc(scanned, func(table string) bool { return !slices.Contains(deleted, table) })
}

func (r *request) sharesValue(s *step) bool {
	return slices.ContainsFunc(append(s.inputs(), s.outputs()...), func(value string) bool { return r.values[value] })
}

func (r *request) includes(s *step) bool {
	return s.IsData() && slices.ContainsFunc(r.steps, func(own *step) bool { return own.fingerprint() == s.fingerprint() })
}

// linkReads adds the queries that directly precede the transaction, and have a value or a table in
// common with it. A pool may have sent them on another connection.
func (r *request) linkReads(earlier []*txn) {
	written := r.tables((*step).writesRows)
	for _, x := range slices.Backward(earlier[max(0, len(earlier)-maxLinked):]) {
		// In a test that is rolled back, a lock may have lasted until the write.
		writesOrLocks := x.has(func(s *step) bool { return s.Writes || x.inTest && s.Locks })
		isPreviousOccurrence := x.has(r.includes)
		if writesOrLocks || isPreviousOccurrence || r.txn.began.Sub(x.ended) > maxPause {
			return
		}
		related := func(s *step) bool {
			// A query without values cannot share one, so its connection and its table must link it.
			scansWrittenTable := x.conn == r.txn.conn && len(s.inputs()) == 0 && intersect(s.Tables, written)
			return s.reads() && (scansWrittenTable || r.sharesValue(s))
		}
		if x.before.key == r.txn.before.key && !x.ended.After(r.txn.began) && x.has(related) {
			r.insert(0, x)
			r.separate += len(x.steps)
		}
	}
}

// linkWrites adds the autocommit writes that follow with the same values.
func (r *request) linkWrites(later []*txn) {
	for _, x := range later[:min(len(later), maxLinked)] {
		isAutocommitWrite := len(x.steps) <= 1 && x.isRequest()
		followsDirectly := x.conn == r.txn.conn && x.began.Sub(r.txn.ended) <= maxPause
		if !isAutocommitWrite || !followsDirectly {
			return
		}
		// A statement that the request has already sent begins its next occurrence.
		if x.has(r.includes) || !x.has(r.sharesValue) {
			return
		}
		r.insert(len(r.steps), x)
	}
}

// tables returns the tables of the steps for which selects returns true.
func (r *request) tables(selects func(*step) bool) (all []string) {
	for _, s := range r.steps {
		if selects(s) {
			all = append(all, s.Tables...)
		}
	}
	return all
}

func intersect(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// lockedBefore returns the tables in which the request's open transaction has locks before a step.
func (r *request) lockedBefore(index int) (tables []string) {
	inBlock := false
	for _, s := range r.steps[:index] {
		switch {
		case s.Kind == sqlscan.Begin, s.Kind == sqlscan.Commit, s.Kind == sqlscan.Rollback:
			inBlock = s.Kind == sqlscan.Begin
			tables = nil
		case inBlock && s.takesLocks():
			tables = append(tables, s.Tables...)
		}
	}
	return tables
}

// pauses returns the steps before which another request is to run: those that follow a read, and with
// betweenLocks also those that take a further lock.
func (r *request) pauses(betweenLocks bool) (all []int) {
	var read, locked, inBlock bool
	for i, s := range r.steps {
		commitsRead := s.Kind == sqlscan.Commit && i > 0 && r.steps[i-1].Writes
		actsOnRead := read && (s.takesLocks() || commitsRead)
		takesFurtherLock := locked && s.takesLocks()
		if actsOnRead || betweenLocks && takesFurtherLock {
			all = append(all, i)
			read = false
		}
		read = read || s.reads()
		inBlock = s.Kind == sqlscan.Begin || inBlock && s.Kind != sqlscan.Commit
		locked = inBlock && (locked || s.takesLocks())
	}
	return all
}
