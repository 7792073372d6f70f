package monitor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/checker"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
)

// observer is the pgproxy.Observer of one connection. It does what depends on the server's present
// state, and leaves the rest to a follower. Without faults and invariants, the follower can neither
// delay nor fail a step, so its calls go to the session's backlog and the connection does not wait.
type observer struct {
	session  *Session
	follower *follower
	deferred bool
	// definesFunctions is set if the open transaction may have created or changed a function.
	definesFunctions bool
}

// observe returns the observer of a new connection.
func (s *Session) observe(c *pgproxy.Conn) pgproxy.Observer {
	f := &follower{session: s, client: c, name: fmt.Sprintf("c%d", c.ID), wake: make(chan struct{}, 1)}
	o := &observer{session: s, follower: f, deferred: !s.intervenes.Load()}
	o.report(f.connect)
	return o
}

// report makes a call of the follower, now or later.
func (o *observer) report(call func()) {
	if o.deferred {
		o.session.backlog.add(call)
	} else {
		call()
	}
}

// ask is report for a call that can fail the step. Only faults cause such errors.
func (o *observer) ask(call func() error) error {
	if !o.deferred {
		return call()
	}
	o.session.backlog.add(func() { _ = call() })
	return nil
}

// writes reports whether a statement may write or lock, so that its transaction has a commit.
func (o *observer) writes(s *pgproxy.Statement) bool {
	if s.Writes || s.Locks || o.hidesWrite(s) {
		return true
	}
	// A query can write through a function, but only if that is volatile.
	return s.Kind == sqlscan.Data && o.session.inspector.callsVolatile(o.follower.client.Login.Database, s.Calls)
}

// Intercepts implements pgproxy.Observer.
func (o *observer) Intercepts(s *pgproxy.Statement) bool { return !o.deferred && o.writes(s) }

// Splits implements pgproxy.Observer. It also records the statements of the query.
func (o *observer) Splits(all []*pgproxy.Statement) bool {
	if o.deferred {
		return false
	}
	o.follower.unstarted = all
	return (len(all) > 1 || o.writes(all[0])) && o.follower.needsSplit(all)
}

// NotSplit implements pgproxy.Observer.
func (o *observer) NotSplit(all []*pgproxy.Statement, why string) {
	first := race.Abbreviate(race.Fingerprint(all[0].Redacted()))
	o.session.unsplit.Store(true)
	topic := checker.NotReached
	if len(o.session.invariants) > 0 {
		topic = checker.Unobserved
	}
	o.session.remark(topic, fmt.Sprintf("no fault, hold or invariant applies inside the query that starts with %s, because %s", first, why))
}

// BeforeStatement implements pgproxy.Observer.
func (o *observer) BeforeStatement(ctx context.Context, s *pgproxy.Statement) error {
	if len(s.Tokens) == 0 {
		return nil
	}
	if s.Kind == sqlscan.DDL && s.Is(1, "database") {
		o.session.inspector.close() // its sessions would keep a database from being dropped or copied
	}
	o.definesFunctions = o.definesFunctions || s.Kind == sqlscan.DDL || s.Is(0, "do")
	o.noteInnerCommit(s)
	writes := o.writes(s)
	return o.ask(func() error { return o.follower.beforeStatement(ctx, s, writes) })
}

// AfterStatement implements pgproxy.Observer.
func (o *observer) AfterStatement(s *pgproxy.Statement) {
	o.report(func() { o.follower.afterStatement(s) })
}

// BeforeCommit implements pgproxy.Observer.
func (o *observer) BeforeCommit(ctx context.Context) error {
	return o.ask(func() error { return o.follower.beforeCommit(ctx) })
}

// AfterCommit implements pgproxy.Observer.
func (o *observer) AfterCommit() error {
	if o.definesFunctions {
		o.session.inspector.forgetFunctions()
		o.session.references.Clear()
	}
	o.definesFunctions = false
	return o.ask(o.follower.afterCommit)
}

// Rollback implements pgproxy.Observer.
func (o *observer) Rollback() {
	o.definesFunctions = false
	o.report(o.follower.rollback)
}

// BeforeResponse implements pgproxy.Observer.
func (o *observer) BeforeResponse(ctx context.Context, failure *pgproto3.ErrorResponse) error {
	return o.ask(func() error { return o.follower.beforeResponse(ctx, failure) })
}
