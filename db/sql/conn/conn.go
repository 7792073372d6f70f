package conn

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/notify"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Conn is a SQL connection. One task uses it at a time; only Cancel may be called by others.
type Conn struct {
	s  *Server
	id uint64 // 0 for the sessions of jobs
	// internal is set if the session has no client. Its transactions are serializable.
	internal bool

	state txnstate.Machine
	// txn is the KV transaction. It starts on demand, so it can be nil in state Implicit.
	// It is always nil in state None.
	txn        *txn
	lastCommit hlc.Timestamp

	vars      *settings.Session
	portals   portal.Set
	cache     portal.Cache
	sequences sequenceValues
	drawn     drawnValues
	locks     *advisory.Session
	listener  notify.Listener
	// hasTemporary is set once a transaction that created temporary objects has committed.
	hasTemporary bool
	leftovers    leftovers

	out      *resultBuffer
	call     call
	activity activity
	schema   schemaAttempt
	observed observation
	triggers triggerState
	routines routineState
}

// call is the state of one call of an exported method.
type call struct {
	// batch is set for a query string of several statements, which is an implicit transaction block.
	batch bool
	// ended is set when a transaction ends, after which its statements must not be retried.
	ended bool
	// retrying keeps the deadline of the first attempt in force.
	retrying bool
	// args and argTypes are the parameters of a statement that the optimizer does not plan.
	args      []types.Datum
	argTypes  []*types.Type
	variables build.VariableResolver // for the query of CREATE TABLE AS in a routine
	task      env.Task               // for callbacks of the optimizer
	// ranNested is set when planning has run a statement, as for FROM [SHOW ...].
	ranNested bool
	planning  bool   // a statement is being planned in order to run, not only to be described
	text      string // the query string of the simple protocol
	depth     int    // of nested EXECUTE statements
}

// activity is what the connection is doing, for cancellation and SHOW SESSIONS.
type activity struct {
	connected  int64             // microseconds since 1970
	statement  *portal.Statement // running or last statement; nil before the first
	started    int64             // of statement, in microseconds since 1970
	finished   int64             // of the last statement, likewise
	statements uint64            // number of statements so far
	// pipelined is set if an Execute message has completed in the open transaction.
	pipelined bool
	// setsPassword is set once the statement has tried to set a password, perhaps inside a routine.
	setsPassword bool

	task       env.Task      // task of the running statement, or nil
	deadline   time.Duration // of the running or last statement, by the monotonic clock; 0 if none
	canceled   bool
	client     *rpc.Stream // nil if the client cannot disconnect
	closed     bool
	awaitsJob  bool
	terminated bool     // by pg_terminate_backend
	server     env.Task // see ServedBy; may be nil
}

func newConn(s *Server, id uint64, o Options) *Conn {
	c := &Conn{s: s, id: id, internal: id == 0, out: &resultBuffer{}}
	c.state = txnstate.New((*txnHandler)(c))
	c.locks = s.locks.NewSession(c.ProcessID(), (*lockClient)(c))
	c.listener = notify.Listener{Env: s.cfg.Env, DB: s.cfg.DB}
	c.cache.Limit = int(s.cfg.Env.Knob(knobCachedStatements))
	c.activity.connected = s.now()
	who := settings.Identity{User: o.User, DefaultIsolation: defaultIsolation(s.cfg.Isolation), Database: o.Database, TemporarySchema: s.temporarySchema(id), Defaults: [][2]string{
		{"node_id", strconv.Itoa(int(s.cfg.Node))}, {"session_id", c.sessionID()},
		{"results_buffer_size", strconv.FormatInt(s.cfg.Env.Knob(knobResultBuffer), 10)},
	}}
	if who.User == "" {
		who.User = schema.Root
	}
	if who.Database == "" {
		who.Database = "defaultdb"
	}
	c.vars = settings.New(who, func(n *sqlstate.Error) { c.out.notice(n) })
	c.vars.Eval.Region = s.region()
	c.vars.Planner.RowLocks = s.cfg.Isolation.Honor && id != 0 // backfills neither delete rows nor change keys
	c.cache.Parsed = func(bytes int) { s.cfg.Env.Charge(env.ClassParse, int64(bytes)) }
	c.vars.Planner.Charge = func(groups int) { s.cfg.Env.Charge(env.ClassPlan, int64(groups)) }
	c.vars.Planner.Pacer = &scalar.Pacer{Env: s.cfg.Env, Task: &c.activity.task}
	c.vars.Planner.Trip, c.vars.Planner.TripTo = c.tripTo, c.tripToRegion
	c.vars.Authorize, c.vars.AuthorizeAdmin, c.vars.Planner.CursorRow = c.authorize, c.authorizeAdmin, c.cursorRow
	c.vars.AuthorizeDatabase = c.authorizeDatabase
	c.vars.IsAdmin = s.catalogs.KnowsAdmin
	c.vars.Planner.Show = func(s any) ([]string, []*types.Type, [][]types.Datum, error) {
		return c.runNested(c.call.task, s.(tree.Statement))
	}
	if s.cfg.Observer != nil && id != 0 {
		c.observed.follower = s.cfg.Observer.Connected(s.cfg.Name, o.Client)
		c.observed.injector, _ = c.observed.follower.(Injector)
	}
	return c
}

// Query runs the statements of a string in order, until one fails. Statements outside transaction
// blocks form one implicit transaction, as in PostgreSQL.
func (c *Conn) Query(t env.Task, sql string, out Sink) error {
	c.start(t, out)
	c.call.text = sql
	defer c.ReportParameters(out)
	idle := c.state.State() == txnstate.None
	if idle {
		if s, args := c.cache.Template(sql, c.stamp()); s != nil {
			return c.runOne(t, s, args)
		}
	}
	all, err := c.cache.Parse(c.truncateNames(sql, c.vars.Send))
	if err != nil {
		return c.fail(t, err)
	}
	if len(all) == 0 {
		return c.runOne(t, &portal.Statement{}, nil)
	}
	if idle && len(all) == 1 {
		defer c.addTemplate(sql, all[0])
	}
	c.call.batch = len(all) > 1 && c.vars.BatchIsTransaction
	for len(all) > 0 {
		n := 0
		err := c.withRetry(t, func() (err error) {
			n, err = c.runUntilIdle(t, all)
			return err
		})
		if err := c.finish(t, err); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

// runUntilIdle runs statements until a transaction ends or none are left, and returns how many it ran.
func (c *Conn) runUntilIdle(t env.Task, all []*portal.Statement) (n int, err error) {
	for n < len(all) {
		last := n == len(all)-1 || !c.call.batch
		if err = c.run(t, all[n], nil, last); err == nil && last {
			err = c.sync(t)
		}
		if n++; err != nil || c.state.State() == txnstate.None {
			break
		}
	}
	return n, err
}

// runOne runs one statement and commits its implicit transaction.
func (c *Conn) runOne(t env.Task, s *portal.Statement, args []types.Datum) error {
	return c.finish(t, c.withRetry(t, func() error {
		if err := c.run(t, s, args, true); err != nil {
			return err
		}
		return c.sync(t)
	}))
}

// sync commits an implicit transaction.
func (c *Conn) sync(t env.Task) error { return c.state.Apply(t, txnstate.Sync, "") }

// start begins a call whose results go to out. With a nil out, notices wait for the next call.
func (c *Conn) start(t env.Task, out Sink) {
	c.out.reset(out, c.vars.ResultBuffer)
	c.call, c.activity.canceled = call{task: t}, false
	if c.txn == nil {
		c.observed.statements = nil
	}
}

// finish delivers the buffered results, or reports err.
func (c *Conn) finish(t env.Task, err error) error {
	if err == nil {
		c.locks.Flush(t)
		err = c.out.flush()
	}
	if err != nil {
		return c.fail(t, err)
	}
	return nil
}

// fail aborts the transaction and returns the error for the client. The results of earlier
// statements are still delivered.
func (c *Conn) fail(t env.Task, err error) error {
	x := c.txn
	out := translate(guard{c, t}.redact(err), x != nil && x.commitSent)
	if out.Code == sqlstate.RangeUnavailable && c.pastDeadline() { // an interrupted write is ambiguous, but will not commit
		out = translate(env.ErrDeadline, false)
	}
	if c.activity.canceled && (timedOut(err) || out.Code == sqlstate.RangeUnavailable) {
		out = translate(errCanceled, false)
	}
	if c.vars.Eval.Postgres && c.vars.Planner.RowLocks {
		out = postgresMessage(out, err, c.activity.canceled)
	}
	guard{c, t}.hideKeys(out)
	if x != nil && x.lease.committing {
		x.lease.ambiguous = mayHaveCommitted(err)
	}
	if x != nil && x.commitSent && mayHaveCommitted(err) {
		c.locks.CommitUnknown()
	}
	from := c.state.State()
	_ = c.state.Apply(t, txnstate.Error, "") // the client gets only the first error
	if from == txnstate.Explicit {
		c.aborted(t, err)
	}
	c.locks.Flush(t)
	c.out.discardStatement()
	_ = c.out.flush()
	return out
}

// Fail aborts the transaction because of an error that the caller has found, such as an invalid
// parameter value. It returns the error for the client.
func (c *Conn) Fail(t env.Task, err error) error {
	c.start(t, nil)
	return c.fail(t, err)
}

// Status returns the transaction status that ReadyForQuery reports.
func (c *Conn) Status() Status {
	switch c.state.State() {
	case txnstate.Explicit, txnstate.CommitWait:
		return InTxn
	case txnstate.Aborted:
		return Failed
	}
	return Idle
}

// Committed returns the timestamp of the last transaction that committed, or zero.
func (c *Conn) Committed() hlc.Timestamp { return c.lastCommit }

// Format returns how values are formatted for this client.
func (c *Conn) Format() *types.Format { return &c.vars.Eval.Format }

// Setting returns a session variable, such as "server_version". ok is false if it does not exist.
func (c *Conn) Setting(name string) (value string, ok bool) {
	value, err := c.variable(name)
	return value, err == nil
}

// Greet sends the messages that follow login: notices about its startup settings, and the values
// of all reported variables.
func (c *Conn) Greet(out Sink) {
	c.out.reset(out, 0)
	_ = c.out.flush() // there are only notices, which cannot fail
	c.vars.Report(true, out.Parameter)
}

// ReportParameters calls out.Parameter for each reported variable that has changed since the last report.
func (c *Conn) ReportParameters(out Sink) { c.vars.Report(false, out.Parameter) }

// IdleTimeout returns how long the client may now stay idle, and the error with which its session
// must end afterwards. The duration is 0 if there is no limit.
func (c *Conn) IdleTimeout() (time.Duration, error) {
	if err := c.locks.Err(); err != nil && sqlstate.CodeOf(err) == sqlstate.AdminShutdown {
		return time.Nanosecond, err
	}
	switch idle := c.Status() == Idle; {
	case idle && c.vars.IdleTimeout > 0:
		return c.vars.IdleTimeout, sqlstate.New("57P05", "terminating connection due to idle-session timeout")
	case !idle && c.vars.IdleInTxnTimeout > 0:
		return c.vars.IdleInTxnTimeout, sqlstate.New("25P03", "terminating connection due to idle-in-transaction timeout")
	}
	return 0, nil
}

// WatchClient ends the connection's work when the client's stream ends. Otherwise a client that
// reconnects and retries would add a statement to a lock's queue each time, and wait behind them all.
func (c *Conn) WatchClient(stream *rpc.Stream) {
	c.activity.client = stream
	stream.OnEnd(c.cancelUntilClosed)
}

// disconnectGrace is how long a statement may continue without its client. As in PostgreSQL, a client
// can send a short statement and leave without reading the response.
const disconnectGrace = time.Second

// cancelUntilClosed cancels the running statement after each disconnectGrace. It repeats, because
// Cancel has no effect on messages that the client has sent and the connection has not yet begun.
func (c *Conn) cancelUntilClosed() {
	if c.activity.closed {
		return
	}
	c.s.cfg.Env.After(disconnectGrace, "sql: client gone", func() {
		if !c.activity.closed { // Close runs statements of its own
			c.Cancel()
			c.cancelUntilClosed()
		}
	})
}

// interrupted returns an error if the client has canceled the statement or has disconnected.
func (c *Conn) interrupted() error {
	if a := &c.activity; a.canceled || a.client != nil && a.client.Err() != nil {
		return errCanceled
	}
	return nil
}

// Cancel ends the running statement with 57014, also while it waits for a lock. Any task may call it.
func (c *Conn) Cancel() {
	c.activity.canceled = true
	if c.activity.task != nil {
		c.activity.task.Cancel(errCanceled)
	}
}

// Close rolls back the open transaction and releases the connection.
func (c *Conn) Close(t env.Task) {
	if c.activity.closed {
		return
	}
	c.activity.closed = true
	_ = c.Terminated(t) // lets the task wait again
	c.start(t, nil)
	_ = c.state.Apply(t, txnstate.Disconnect, "") // there is no client to report to
	c.portals.ClosePortals(func(*portal.Portal) bool { return true })
	c.listener.Unlisten("")
	c.locks.UnlockAll()
	c.locks.Flush(t)
	c.dropTemporary(t)
	c.locks.Close(t)
	c.s.conns = slices.DeleteFunc(c.s.conns, func(o *Conn) bool { return o == c })
}

// limitTime makes the task's waits end at the statement timeout or on Cancel, until the returned
// function is called.
func (c *Conn) limitTime(t env.Task) (restore func()) {
	a := &c.activity
	if a.task != nil { // the limit of the enclosing statement applies
		return func() {}
	}
	a.task = t
	if !c.call.retrying {
		if a.deadline = 0; c.vars.StatementTimeout != 0 {
			a.deadline = c.s.cfg.Env.Mono() + c.vars.StatementTimeout
		}
	}
	before := t.SetDeadline(0)
	t.SetDeadline(before)
	if a.deadline != 0 {
		t.SetDeadline(env.DeadlineBy(t, a.deadline))
	}
	stopStatement, stopLock := c.StartTimer(c.vars.StatementTimeout), c.StartTimer(c.vars.LockTimeout)
	return func() {
		stopStatement()
		stopLock()
		a.task, a.finished = nil, c.s.now()
		t.SetDeadline(before)
		if a.canceled && errors.Is(t.Err(), errCanceled) {
			t.Cancel(nil)
		}
	}
}

func (c *Conn) pastDeadline() bool {
	return c.activity.deadline != 0 && c.s.cfg.Env.Mono() >= c.activity.deadline
}
