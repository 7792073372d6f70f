package waits

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

const (
	serializable  = "SERIALIZABLE"
	readCommitted = "READ COMMITTED"
)

// ending is how a session gives up its locks.
type ending int

const (
	commit ending = iota
	rollback
	// The others are for SQL. After rollbackToSavepoint, the transaction stays open for a while.
	rollbackToSavepoint
	disconnect
	// autocommit runs each statement as a transaction of its own.
	autocommit
)

// step is an operation with the pause that follows it.
type step struct {
	operation
	pause time.Duration
}

// session is the script of one transaction, and its state.
type session struct {
	sessionState
	client  string // "" if it runs in its gateway's process
	gateway kv.NodeID
	// idleTimeout is the pause after which the gateway ends the transaction; 0 if it does not.
	idleTimeout time.Duration
	steps       []step
	ending      ending
	// fault, unless it is nil, begins soon after the start of the step with the index faultStep.
	fault     func(env.Task)
	faultStep int

	task    env.Task // nil before its start
	expired bool     // a pause has come close to idleTimeout
	done    bool
}

var errAbandoned = errors.New("the test has abandoned the session")

// start runs a session, through another gateway if its own is unavailable.
func (x *Test) start(s *session) {
	healthy := x.healthyNodes()
	if len(healthy) == 0 {
		s.done = true
		return
	}
	if !x.isHealthy(s.gateway) {
		s.gateway = oneOf(x, healthy...)
	}
	gateway := x.Cluster.ServerOf(s.gateway)
	at := Endpoint{Process: gateway.Env(), DB: gateway.DB()}
	if s.client != "" {
		at = x.Connect(s.client, x.nodeName(s.gateway))
	}
	x.states = append(x.states, &s.sessionState)
	x.log("%s starts at n%d", s.name, s.gateway)
	s.task = at.Process.Go("waits session", func(t env.Task) {
		if s.level == "" {
			x.runKV(t, s, at.DB)
		} else {
			x.runSQL(t, s, at)
		}
		s.done = true
	})
}

// call runs an operation under the model.
func (x *Test) call(s *session, op operation, run func() error) error {
	if s.done {
		return errAbandoned
	}
	x.calls++
	x.log("%s: %s", s.name, op)
	x.beginCall(&s.sessionState, op, x.sim.Now())
	err := run()
	if s.done {
		return errAbandoned
	}
	now := x.sim.Now()
	x.log("%s returns: %v", s.name, err)
	s.mayHandOver = s.mayHandOver || err == nil && op.timed
	if err == nil && x.ordered {
		x.report(x.checkOrder(&s.sessionState, now))
	}
	if x.recordsLocks {
		x.locks.record(&s.sessionState, now, err != nil)
	}
	if err != nil && !x.isExpected(s, err) {
		if !x.disturbed {
			x.report(fmt.Errorf("%s: %s failed without a fault: %w", s.name, op, err))
		}
		// The outcome may be unknown, and then the locks stay until the commit's deadline.
		x.excuse(x.orphan)
	}
	if err != nil && sqlstate.CodeOf(err) == sqlstate.StatementCompletionUnknown {
		x.excuse(x.orphan) // a time-out has interrupted a commit
	}
	s.finishCall(now)
	return err
}

// isExpected reports whether a conflict or the session's own time-outs explain the error of its pending call.
func (x *Test) isExpected(s *session, err error) bool {
	waited := time.Duration(x.sim.Now() - s.pending.began)
	if s.expired {
		return true
	}
	if s.level == "" {
		// Each hop keeps a sixteenth of the deadline for its response.
		timedOut := s.statementTimeout > 0 && waited >= s.statementTimeout*3/4
		return kv.AsError(err).Retryable() || timedOut
	}
	switch sqlstate.CodeOf(err) {
	case sqlstate.SerializationFailure:
		// At READ COMMITTED, only faults and schema changes abort a transaction.
		isReadCommitted := x.WeakLevels && s.level == readCommitted
		return !isReadCommitted || x.disturbed || x.changers > 0
	case sqlstate.DeadlockDetected:
		return x.hasRival(&s.sessionState)
	case sqlstate.LockNotAvailable:
		timedOut := s.lockTimeout > 0 && waited >= s.lockTimeout
		mayRefuse := s.pending.noWait || s.pending.mayGiveUp
		return timedOut || mayRefuse && x.hasRival(&s.sessionState)
	case sqlstate.QueryCanceled, sqlstate.StatementCompletionUnknown:
		return s.statementTimeout > 0 && waited >= s.statementTimeout
	}
	return false
}

// runSteps runs the session's steps until one fails, and starts its fault.
func (x *Test) runSteps(t env.Task, s *session, execute func(operation) error) error {
	for i, st := range s.steps {
		if s.fault != nil && i == s.faultStep {
			x.scheduleFault(x.duration(time.Second), s.fault)
		}
		if x.recordsLocks {
			x.awaitArrival(t, s)
		}
		if err := execute(st.operation); err != nil {
			return err
		}
		holds := st.pause
		if s.idleTimeout > 0 && st.pause+x.prompt > s.idleTimeout {
			holds, s.expired = min(st.pause, s.idleTimeout), true
		}
		s.activeUntil = x.sim.Now().Add(holds)
		x.locks.noteHolding(&s.sessionState, s.activeUntil)
		if err := t.Sleep(st.pause); err != nil {
			return err
		}
	}
	return nil
}

// awaitArrival waits until the previous request of any session has reached its queue.
func (x *Test) awaitArrival(t env.Task, s *session) {
	s.activeUntil = max(x.sim.Now(), x.nextArrival)
	x.nextArrival = s.activeUntil.Add(workTime)
	_ = t.Sleep(s.activeUntil.Sub(x.sim.Now()))
}

// noDeadline is longer than any round.
const noDeadline = time.Hour

func (x *Test) runKV(t env.Task, s *session, db *kv.DB) {
	var tx *kv.TxnHandle
	err := x.call(s, operation{name: "begin"}, func() (err error) {
		tx, err = db.Begin(t, kv.TxnOptions{})
		return err
	})
	if err != nil {
		return
	}
	err = x.runSteps(t, s, func(op operation) error {
		return x.call(s, op, func() error {
			_, err := tx.Batch(t, kv.Header{Deadline: cmp.Or(s.statementTimeout, noDeadline)}, op.request)
			return err
		})
	})
	if err == nil && s.ending == commit {
		err = x.call(s, x.commitOperation(s, operation{name: "commit"}), func() error { return tx.Commit(t) })
		if err == nil {
			return
		}
	}
	_ = x.call(s, operation{name: "rollback"}, func() error {
		tx.Rollback(t)
		return nil
	})
}

// commitOperation adds to op what a commit may wait for: clocks, the refresh of the session's reads,
// and its deferred writes to the catalog.
func (x *Test) commitOperation(s *session, op operation) operation {
	if s.changesSchema() && s.ending == commit {
		return blockingChange(op.sql)
	}
	op.extraTime = x.commitWait
	for _, st := range s.steps {
		op.extraTime += st.extraTime
	}
	if s.level != "" {
		op.claims = []claim{{resource: catalog}}
	}
	return op
}

func (x *Test) runSQL(t env.Task, s *session, at Endpoint) {
	var c *client.Conn
	control := func(sql string) operation { return operation{sql: sql, claims: []claim{{resource: catalog}}} }
	err := x.call(s, operation{name: "connect", claims: []claim{{resource: catalog}}, extraTime: x.commitWait}, func() (err error) {
		c, err = client.OpenWith(t, at.RPC, x.nodeName(s.gateway), conn.Options{}, client.ProtocolOf(at.Process))
		return err
	})
	if c == nil {
		return
	}
	execute := func(op operation) error {
		return x.call(s, op, func() error { return c.Query(t, op.sql, nil) })
	}
	if err == nil {
		err = execute(control(s.preamble()))
	}
	if err == nil {
		err = x.runSteps(t, s, execute)
	}
	// After an error, closing the connection releases the locks.
	if err == nil {
		switch s.ending {
		case commit:
			err = execute(x.commitOperation(s, control("COMMIT")))
		case rollback:
			err = execute(control("ROLLBACK"))
		case rollbackToSavepoint:
			err = execute(control("ROLLBACK TO s"))
		}
	}
	if err == nil && s.ending != disconnect {
		err = execute(x.commitOperation(s, control("SELECT pg_advisory_unlock_all()")))
	}
	if err == nil && s.ending != disconnect {
		// The connection stays open for long enough to show a lock that it has kept.
		_ = t.Sleep(2 * (x.prompt + queuePoll))
	}
	c.Close()
}

// preamble returns the statements that precede the steps of a SQL session.
func (s *session) preamble() string {
	sql := fmt.Sprintf("SET lock_timeout = %d; SET statement_timeout = %d; SET idle_in_transaction_session_timeout = %d; ",
		s.lockTimeout.Milliseconds(), s.statementTimeout.Milliseconds(), s.idleTimeout.Milliseconds())
	if s.deadlockTimeout > 0 {
		sql += fmt.Sprintf("SET deadlock_timeout = %d; ", s.deadlockTimeout.Milliseconds())
	}
	switch s.ending {
	case autocommit:
		return sql + "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + s.level
	case rollbackToSavepoint:
		return sql + "BEGIN ISOLATION LEVEL " + s.level + "; SAVEPOINT s"
	}
	return sql + "BEGIN ISOLATION LEVEL " + s.level
}
