package conn

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/gateways"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// Gateway is a node of a GatewayDirectory.
type Gateway = gateways.Member

// backend is a session as other nodes see it.
type backend struct {
	virtual.Activity
	Txn      kv.TxnID   // zero if it has none that can hold locks
	RowWaits []kv.TxnID // the transactions for whose row locks it waits
}

// listing is the state of one or all gateways.
type listing struct {
	Backends []backend
	Locks    []advisory.Status
}

// signal cancels the statement of a session, or ends the session.
type signal struct {
	PID       uint32
	Terminate bool
}

const (
	// listMethod takes the process ID of the session whose row waits are wanted, or allSessions.
	listMethod gateways.Method[int64, listing] = "list sessions"
	// signalMethod reports whether the session exists.
	signalMethod gateways.Method[signal, bool] = "signal a session"
)

// Arguments of listMethod that are no process IDs.
const allSessions, noSession = -1, 0

func (s *Server) serveList(t env.Task, waitsOf int64) (out listing, err error) {
	for _, c := range slices.Clone(s.conns) {
		b := backend{Activity: c.describeActivity()}
		if x := c.txn; x != nil && !x.committed && (x.abortCause == nil || len(x.savepoints) > 0) {
			if b.Txn = x.tx.Txn().ID; waitsOf == allSessions || waitsOf == int64(b.PID) {
				waits, err := x.tx.WaitsFor(t)
				if err != nil {
					return out, err
				}
				for _, w := range waits {
					b.RowWaits = append(b.RowWaits, w.Blocker.ID)
				}
			}
		}
		out.Backends = append(out.Backends, b)
	}
	out.Locks = s.locks.Local()
	return out, nil
}

// maxShownQuery is the default of PostgreSQL's track_activity_query_size.
const maxShownQuery = 1023

// describeActivity attributes a session to its login. SET ROLE or a SECURITY DEFINER function must
// not let another role see its queries.
func (c *Conn) describeActivity() virtual.Activity {
	a := virtual.Activity{PID: c.ProcessID(), Database: c.vars.Schema.Database, User: c.vars.LoginUser(),
		Connected: c.activity.connected, QueryStart: c.activity.started, StateChange: max(c.activity.connected, c.activity.started, c.activity.finished)}
	a.Application, _ = c.vars.Get("application_name")
	query := c.shownStatement()
	a.Query = strings.ToValidUTF8(query[:min(len(query), maxShownQuery)], "")
	if c.txn != nil {
		a.TxnStart, a.TxnID = c.txn.start, c.txn.txid
	}
	switch {
	case c.activity.task != nil || c.activity.awaitsJob:
		a.State = "active"
	case c.Status() == InTxn:
		a.State = "idle in transaction"
	case c.Status() == Failed:
		a.State = "idle in transaction (aborted)"
	default:
		a.State = "idle"
	}
	return a
}

func (s *Server) serveSignal(_ env.Task, m signal) (bool, error) {
	i := slices.IndexFunc(s.conns, func(c *Conn) bool { return c.ProcessID() == m.PID })
	if i < 0 {
		return false, nil
	}
	c := s.conns[i]
	if a := &c.activity; !a.closed && !a.terminated {
		c.Cancel()
		if a.terminated = m.Terminate; a.terminated && a.server != nil {
			a.server.Cancel(errCanceled)
		}
	}
	return true, nil
}

// ServedBy names the task that waits for the client's messages. pg_terminate_backend cancels it.
func (c *Conn) ServedBy(t env.Task) { c.activity.server = t }

// Terminated returns the error with which the connection must end after pg_terminate_backend, or nil.
// It lets the task wait again, so that it can send that error.
func (c *Conn) Terminated(t env.Task) error {
	if !c.activity.terminated {
		return nil
	}
	if errors.Is(t.Err(), errCanceled) {
		t.Cancel(nil)
	}
	return sqlstate.New(sqlstate.AdminShutdown, "terminating connection due to administrator command")
}

// monitor is a connection that looks at the sessions of the cluster.
type monitor struct {
	*Conn
	t env.Task
}

// list returns the sessions of all live nodes, and all locks. It warns of nodes that do not answer.
func (m monitor) list(waitsOf int64) (all listing, err error) {
	m.locks.Flush(m.t)
	peers := m.s.peers
	nodes, err := peers.Members(m.t)
	if err != nil {
		return all, err
	}
	nodes = slices.DeleteFunc(nodes, func(n Gateway) bool { return n.Node != peers.Self && n.Expiration.Less(m.s.cfg.Clock.Present()) })
	parts, errs := make([]listing, len(nodes)), make([]error, len(nodes))
	if err := peers.Each(m.t, nodes, func(t env.Task, i int) { parts[i], errs[i] = listMethod.Call(t, peers, nodes[i].Node, waitsOf) }); err != nil {
		return all, err
	}
	all.Locks, err = m.s.locks.List(m.t)
	for i, part := range parts {
		if errs[i] != nil {
			warning := sqlstate.New(sqlstate.Warning, "the sessions of node %d are missing", nodes[i].Node).WithReason(errs[i])
			guard(m).hideKeys(warning)
			m.vars.Send(warning)
		}
		all.Backends, all.Locks = append(all.Backends, part.Backends...), append(all.Locks, part.Locks...)
	}
	return all, err
}

// rowBlockers returns the sessions for whose row locks a session waits.
func (l listing) rowBlockers(waiter backend) (out []backend) {
	for _, b := range l.Backends {
		if b.Txn != (kv.TxnID{}) && slices.Contains(waiter.RowWaits, b.Txn) {
			out = append(out, b)
		}
	}
	return out
}

// blockers returns the process IDs of the sessions for which a session waits, in ascending order.
func (m monitor) blockers(pid types.Int) (out []types.Datum, err error) {
	all, err := m.list(int64(pid))
	var pids []uint32
	for _, l := range all.Locks {
		if types.Int(l.PID) == pid {
			pids = append(pids, l.BlockedBy...)
		}
	}
	for _, waiter := range all.Backends {
		if types.Int(waiter.PID) == pid {
			for _, b := range all.rowBlockers(waiter) {
				pids = append(pids, b.PID)
			}
		}
	}
	slices.Sort(pids)
	for _, pid := range slices.Compact(pids) {
		out = append(out, types.Int(pid))
	}
	return out, err
}

// call runs a function about the session whose process ID is its first argument.
func (m monitor) call(function string, args []types.Datum) (types.Datum, error) {
	pid := args[0].(types.Int)
	if function == "pg_cancel_backend" || function == "pg_terminate_backend" {
		var timeout types.Int
		if len(args) > 1 {
			timeout = args[1].(types.Int)
		}
		ok, err := m.signal(pid, function == "pg_terminate_backend", int64(timeout))
		return types.Bool(ok), err
	}
	pids, err := m.blockers(pid)
	if function == "pg_blocking_pids" {
		return types.NewArray(types.Int4Type, pids), err
	}
	return types.Bool(slices.ContainsFunc(args[1].(*types.Array).Items, func(d types.Datum) bool { return slices.Contains(pids, d) })), err
}

// signal runs pg_cancel_backend and pg_terminate_backend. With a timeout in milliseconds it waits
// until the session has ended.
func (m monitor) signal(pid types.Int, terminate bool, timeout int64) (bool, error) {
	if timeout < 0 {
		return false, sqlstate.New(sqlstate.NumericValueOutOfRange, `"timeout" must not be negative`)
	}
	cat, err := m.catalog(m.t)
	if err != nil {
		return false, err
	}
	node, user := kv.NodeID(pid>>18), m.vars.Schema.User
	unreachable := func(err error) error {
		return cmp.Or[error](m.t.Err(), sqlstate.New(sqlstate.RangeUnavailable, "cannot reach node %d, which serves PID %d", node, pid).WithReason(err))
	}
	there, err := listMethod.Call(m.t, m.s.peers, node, noSession)
	i := slices.IndexFunc(there.Backends, func(b backend) bool { return types.Int(b.PID) == pid })
	switch {
	case err != nil && !errors.Is(err, gateways.ErrUnknownNode):
		return false, unreachable(err)
	case i < 0:
		m.vars.Send(sqlstate.New(sqlstate.Warning, "PID %d is not a PostgreSQL backend process", pid))
		return false, nil
	case !schema.AccessOf(cat).ActsFor(there.Backends[i].User) || cat.IsAdmin(there.Backends[i].User) && !cat.IsAdmin(user):
		return false, sqlstate.New(sqlstate.InsufficientPrivilege, "must be an admin or a member of the role whose process is being signaled")
	}
	for start := m.s.cfg.Env.Mono(); ; {
		exists, err := signalMethod.Call(m.t, m.s.peers, node, signal{uint32(pid), terminate})
		switch {
		case err != nil:
			return false, unreachable(err)
		case !exists || timeout == 0:
			return true, nil
		case (m.s.cfg.Env.Mono() - start).Milliseconds() >= timeout:
			m.vars.Send(sqlstate.New(sqlstate.Warning, "backend with PID %d did not terminate within %d milliseconds", pid, timeout))
			return false, nil
		}
		if err := m.t.Sleep(20 * time.Millisecond); err != nil {
			return false, err
		}
	}
}

// fill adds the rows of pg_locks and pg_stat_activity to a source.
func (m monitor) fill(s *virtual.Source) error {
	all, err := m.list(allSessions)
	for _, l := range all.Locks {
		var since int64
		if !l.Since.IsEmpty() {
			since = m.s.cfg.ClientClock.ToClient(l.Since.Wall / 1000)
		}
		s.Locks = append(s.Locks, virtual.AdvisoryLock{Kind: l.Key.Kind, Database: l.Key.Database, Key: l.Key.ID, Pair: l.Key.Pair,
			PID: l.PID, Mode: l.Mode.String(), Granted: l.Granted, FastPath: l.FastPath, WaitStart: since})
	}
	for _, waiter := range all.Backends {
		s.Activities = append(s.Activities, waiter.Activity)
		// PostgreSQL shows a wait for a row as one for the holder's transaction ID. A holder that has
		// none is identified by its process ID.
		if holders := all.rowBlockers(waiter); len(holders) > 0 {
			id := cmp.Or(holders[0].TxnID, int64(holders[0].PID))
			held := virtual.AdvisoryLock{Kind: advisory.TransactionID, Key: id, PID: holders[0].PID, Mode: advisory.Exclusive.String(), Granted: true}
			if !slices.Contains(s.Locks, held) {
				s.Locks = append(s.Locks, held)
			}
			s.Locks = append(s.Locks, virtual.AdvisoryLock{Kind: advisory.TransactionID, Key: id, PID: waiter.PID, Mode: advisory.Shared.String(), WaitStart: waiter.QueryStart})
		}
	}
	return err
}
