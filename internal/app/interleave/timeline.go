package interleave

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"simulacrum/internal/app/sqlscan"
)

// timeline is a sequence of transactions: the recording, or a test within it that was rolled back.
type timeline struct {
	// parent is nil for the recording. A test starts after the first offset transactions of it.
	parent *timeline
	offset int

	txns     []*txn
	requests []*request
	state    *state // nil until it is needed
}

// testsIn returns the tests inside a transaction that was rolled back. Django and Rails run tests in
// such a transaction, and turn the application's own into savepoints. Here each savepoint that was
// released becomes a transaction again, and each one that was rolled back ends a test. Any other
// statement becomes a transaction of its own.
func testsIn(x *txn) (tests [][]*txn) {
	type savepoint struct {
		step     *step
		position int
	}
	var open []savepoint
	var units []*txn // those that are in effect
	add := func(steps ...*step) {
		units = append(units, &txn{conn: x.conn, before: x.before, after: x.before, steps: steps, committed: true, guarded: x.guarded, inTest: true})
	}
	for _, s := range x.steps[1 : len(x.steps)-1] {
		target := len(open) - 1
		for s.Kind == sqlscan.Savepoint && target >= 0 && savepointName(open[target].step) != savepointName(s) {
			target--
		}
		switch {
		case s.Code != "":
		case s.Kind != sqlscan.Savepoint:
			add(s)
		case s.Is(0, "savepoint"):
			open = append(open, savepoint{s, len(units)})
		case target < 0:
		case s.Is(0, "release"):
			// The savepoint stays, since it shows that the application may expect an error.
			steps := []*step{controlStep("BEGIN"), open[target].step}
			for _, unit := range units[open[target].position:] {
				steps = append(steps, slices.DeleteFunc(slices.Clone(unit.steps), func(s *step) bool { return s.Kind == sqlscan.Begin || s.Kind == sqlscan.Commit })...)
			}
			units, open = units[:open[target].position], open[:target]
			if len(steps) > 2 {
				add(append(steps, controlStep("COMMIT"))...)
			}
		default:
			tests = append(tests, slices.Clone(units))
			units, open = units[:open[target].position], open[:target+1]
		}
	}
	return append(tests, units)
}

// isFlatTest reports whether a transaction has written and was rolled back, without an error or a savepoint.
func (x *txn) isFlatTest() bool {
	failed := func(s *step) bool { return s.Code != "" }
	return !x.committed && x.has((*step).writesRows) && !x.has(failed) && !x.hasSavepoint()
}

// rollsBackTests reports whether a suite rolls back more often than it commits. Otherwise a rollback is
// more likely the application's own, and its writes were never meant to last.
func rollsBackTests(txns []*txn) bool {
	balance := 0
	for _, x := range txns {
		if x.isFlatTest() {
			balance++
		} else if x.isRequest() {
			balance--
		}
	}
	return balance > 0
}

// markPartial marks the requests of a test without savepoints that may be only the end of a transaction.
// Nothing shows where the application began that, so any earlier statement of the test may protect the
// request: by a lock, or by creating a row that no other connection can see yet.
func markPartial(l *timeline) {
	locks := func(s *step) bool {
		return s.takesLocks() && (!s.Is(0, "insert") || s.isUpsert()) || s.UsesAdvisoryLocks()
	}
	for _, r := range l.requests {
		protects := func(s *step) bool {
			return locks(s) || s.Is(0, "insert") && slices.ContainsFunc(r.steps, s.createsRowOf)
		}
		r.partial = slices.ContainsFunc(l.txns[:r.index], func(x *txn) bool { return x.has(protects) })
	}
}

// createsRowOf reports whether a query asks for the row of an INSERT, or for rows that refer to it.
func (s *step) createsRowOf(query *step) bool {
	keys := s.outputs()
	if len(keys) == 0 || !intersect(s.Targets, query.Tables) { // the client may have chosen the key
		keys = append(keys, s.inputs()...)
	}
	return query.reads() && intersect(keys, query.inputs())
}

func savepointName(s *step) string {
	return cmp.Or(s.Name(len(s.Tokens)-1), s.Name(len(s.Tokens)-2)) // a semicolon may follow
}

// stateAt returns the state of a timeline after its first n transactions. n must not decrease.
func (s *search) stateAt(ctx context.Context, l *timeline, n int) (_ *state, err error) {
	if l.state == nil {
		l.state, err = s.copyOf(ctx, l.parent, l.offset)
		if err != nil {
			return nil, err
		}
		l.state.applied = 0
	}
	return l.state, l.state.advance(ctx, l.txns[:n])
}

// copyOf returns a new database in the state of a timeline after n transactions, or in the initial
// state if l is nil.
func (s *search) copyOf(ctx context.Context, l *timeline, n int) (*state, error) {
	if l == nil {
		db, err := s.Open()
		if err != nil {
			return nil, err
		}
		return newState(db), nil
	}
	original, err := s.stateAt(ctx, l, n)
	if err != nil {
		return nil, err
	}
	if cloner, ok := original.db.(Cloner); ok {
		original.disconnect()
		db, err := cloner.Clone()
		if err != nil {
			return nil, err
		}
		st := newState(db)
		maps.Copy(st.renaming.unique, original.renaming.unique)
		maps.Copy(st.renaming.keys, original.renaming.keys)
		return st, nil
	}
	st, err := s.copyOf(ctx, l.parent, l.offset)
	if err != nil {
		return nil, err
	}
	st.applied = 0
	if err := st.advance(ctx, l.txns[:n]); err != nil {
		return nil, errors.Join(err, st.close())
	}
	return st, nil
}

func (l *timeline) close() error {
	if l.state == nil {
		return nil
	}
	return l.state.close()
}
