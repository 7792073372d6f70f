package pgbench

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

// Reference is a new cluster without faults, on which one script runs at a time.
type Reference interface {
	// Connect opens a session with the same settings as those of the run.
	Connect() (ReferenceConn, error)
	Close()
}

// ReferenceConn is a session on a Reference.
type ReferenceConn interface {
	// Exec is like Conn.Exec.
	Exec(sql string) ([]Result, error)
	InTxn() bool
	// DisableOptimizer turns the optimizer's rules off, so that their bugs do not repeat.
	DisableOptimizer() error
}

// failure is the first occurrence of a script error that the scenario does not allow.
type failure struct {
	err error
	x   *execution // nil for the schema
}

// sameError reports whether two errors have the same position, and the same SQLSTATE or none.
func sameError(a, b error) bool {
	var x, y *Error
	return errors.As(a, &x) && errors.As(b, &y) && x.File == y.File && x.Line == y.Line && driver.SQLState(a) == driver.SQLState(b)
}

// mayBeMistake reports whether the text of a script can be the cause of its error. An error that
// rows cause, such as a violated constraint, is a finding about the application instead.
func (f failure) mayBeMistake() bool {
	if f.x == nil {
		return !hasCode(f.err, internalErrorClass)
	}
	return driver.SQLState(f.err) == "" || hasCode(f.err, "0A", "22007", "22P02", "25", "26", "2D", "34", "3B", "3D", "3F", "42")
}

// mistake returns the first failure if all failures are mistakes in the user's files, and
// otherwise nil.
//
// A SQLSTATE alone is not enough: a database that loses a table also reports an unknown one, and a
// script may fail on purpose when it reads a wrong value. So a failure counts as a mistake only if
// it repeats on a reference, after the schema and the scripts that ran before it.
func (w *Workload) mistake() *Error {
	failures := w.failures
	if w.setupInvalid {
		failures = []failure{{err: w.setupErr}}
	}
	if len(failures) == 0 || w.cluster.OpenReference == nil || slices.ContainsFunc(failures, func(f failure) bool { return !f.mayBeMistake() }) {
		return nil
	}
	var first *Error
	differs := func(f failure) bool { return !sameError(f.err, w.repeat(f, w.executionsBefore(f.x))) }
	if slices.ContainsFunc(failures, differs) || !errors.As(failures[0].err, &first) {
		return nil
	}
	return first
}

// repeat runs the schema, the earlier executions and then the script of a failure on a new reference.
// It returns the last error.
func (w *Workload) repeat(f failure, earlier []*execution) error {
	reference, err := w.cluster.OpenReference()
	if err != nil {
		return err
	}
	defer reference.Close()
	if w.schema != nil {
		loader, err := w.newReferenceClient(reference, w.loader)
		if err == nil {
			err = loader.run(w.schema, w.cluster.Seed)
		}
		if f.x == nil {
			return err
		} else if err != nil {
			return fmt.Errorf("loading the schema: %v", err)
		}
	}
	clients := map[string]*referenceClient{} // only looked up
	for _, x := range append(earlier, f.x) {
		c := clients[x.start.Client]
		if c == nil {
			if c, err = w.newReferenceClient(reference, x.start.Client); err != nil {
				return err
			}
			clients[x.start.Client] = c
		}
		if x == f.x && !w.wasCanceled(x) { // a worse plan could cause a timeout
			if err := c.DisableOptimizer(); err != nil {
				return err
			}
		}
		err = c.run(w.scripts[w.Pgbench.ScriptIndex(x.start.Script)], uint64(x.start.Seed))
	}
	return err
}

// executionsBefore returns the executions that began before last ended and may have had an effect,
// in the order in which they ended. last is nil for the schema.
func (w *Workload) executionsBefore(last *execution) []*execution {
	if last == nil {
		return nil
	}
	before := slices.DeleteFunc(slices.Clone(w.executions), func(x *execution) bool {
		return x == last || x.op.Call > last.op.Return || x.op.Outcome == history.Fail && x.commit.IsZero()
	})
	slices.SortStableFunc(before, func(a, b *execution) int { return cmp.Compare(a.op.Return, b.op.Return) })
	return before
}

// referenceClient runs one client's scripts on a reference. It implements host.
type referenceClient struct {
	ReferenceConn
	ev evaluator
}

func (w *Workload) newReferenceClient(r Reference, name string) (*referenceClient, error) {
	conn, err := r.Connect()
	return &referenceClient{conn, evaluator{variables: w.initialVariables(name), debug: func(value) {}}}, err
}

func (c *referenceClient) exec(sql string) ([]Result, error) { return c.Exec(sql) }
func (c *referenceClient) sleep(time.Duration) error         { return nil }

// run is like client.attempt.
func (c *referenceClient) run(s *script, seed uint64) error {
	c.ev.random = newGenerator(seed)
	err := s.run(&c.ev, c)
	if !c.InTxn() {
		return err
	}
	_, rollbackErr := c.Exec("ROLLBACK")
	return cmp.Or(rollbackErr, err, s.openTransactionError())
}
