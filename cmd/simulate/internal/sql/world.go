package sql

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/sim/env"
	"simulacrum/simtest/watchdog"
)

// world is a simulated cluster with one connection to it. Virtual time passes only within its methods.
type world struct {
	stage   *scenarios.Stage
	gateway *cluster.Node
	server  *server.Server // the incarnation that the connection is to
	conn    *conn.Conn     // nil: none
	options conn.Options
	// interrupted reports whether the person wants the statement to end.
	interrupted func() bool
	close       func()

	// replayed is set if the world continues a stored run. That run had oldFindings panics by then,
	// and its nemesis accepts no fault from faultsEnd on.
	replayed    bool
	oldFindings int
	faultsEnd   time.Duration
}

// patience is how much virtual time a statement may take: what waits longer waits for something that does not come back by itself.
const patience = 10 * time.Minute

// errLost says that the node that the client was connected to is gone.
var errLost = errors.New("the server closed the connection unexpectedly")

// newWorld starts the cluster of a scenario and waits until it serves. A nil watchdog ends the process
// if a task never yields.
func newWorld(r *scenarios.Resolved, dog *watchdog.Watchdog) (*world, error) {
	return newWorldAt(r, 0, dog)
}

// newWorldAt is like newWorld, with the index of the first gateway.
func newWorldAt(r *scenarios.Resolved, gateway int, dog *watchdog.Watchdog) (*world, error) {
	w := &world{stage: scenarios.NewStage(r, scenarios.Options{}), interrupted: func() bool { return false }}
	w.options.Defaults = r.Scenario.SessionDefaults()
	stopWatchdog := dog.Watch(w.stage.Sim)
	w.gateway, w.close = w.stage.Cluster.Nodes()[gateway], func() {
		w.stage.Close()
		stopWatchdog()
	}
	err := w.until(w.stage.Cluster.Ready)
	if err == nil {
		err = w.connect()
	}
	if err != nil {
		w.close()
		return nil, err
	}
	return w, nil
}

// now is the virtual time since the nodes were switched on.
func (w *world) now() time.Duration { return time.Duration(w.stage.Sim.Now()) }

// until lets the simulation go on until the condition holds. A panic within the database is an error.
func (w *world) until(done func() bool) error {
	for !done() {
		if !w.stage.Sim.Step() {
			return errors.New("nothing is left to happen in the simulation")
		}
		if found := w.stage.Sim.Findings()[w.oldFindings:]; len(found) > 0 {
			return fmt.Errorf("%s\n%s", found[0].String(), found[0].Stack)
		}
	}
	return nil
}

// sleep lets virtual time pass, unless the user interrupts it.
func (w *world) sleep(d time.Duration) error {
	end := w.now() + d
	w.stage.Sim.Schedule(d, "prompt", func() {})
	return w.until(func() bool { return w.now() >= end || w.interrupted() })
}

// connect opens a connection to the present gateway. If that is down, the next node is tried, and so on.
func (w *world) connect() error {
	nodes := w.stage.Cluster.Nodes()
	first := 0
	for i, n := range nodes {
		if n == w.gateway {
			first = i
		}
	}
	var last error
	for i := range nodes {
		n := nodes[(first+i)%len(nodes)]
		if n.Server() == nil || n.Paused() {
			continue
		}
		if last = w.open(n); last == nil {
			return nil
		}
		var refused *sqlstate.Error
		if errors.As(last, &refused) && refused.Code != sqlstate.RangeUnavailable && refused.Code != sqlstate.CannotConnectNow {
			return last
		}
	}
	if last == nil {
		last = errors.New("no node of the cluster is up")
	}
	return last
}

func (w *world) open(n *cluster.Node) error {
	w.gateway, w.server, w.conn = n, n.Server(), nil
	var c *conn.Conn
	err := w.task(func(t env.Task) (err error) {
		// With a user the login reads the catalog, as it does for every real client. Otherwise the first
		// transaction could start before the catalog's range has a lease, and would be aborted by it.
		o := w.options
		o.User = or(o.User, "root")
		c, err = w.server.SQL().Open(t, o)
		return err
	})
	if err == nil {
		w.conn = c
	}
	return err
}

// task runs fn on the gateway and steps the simulation until it returns, or until the gateway is lost.
func (w *world) task(fn func(t env.Task) error) error {
	if w.server == nil || w.gateway.Server() != w.server {
		w.conn = nil
		return errLost
	}
	var err error
	end, canceled := w.now()+patience, false
	task := w.server.Env().Go("sql prompt", func(t env.Task) { err = fn(t) })
	steps := 0
	stuck := w.until(func() bool {
		steps++
		if !canceled && (steps%1024 == 0 && w.now() > end || w.interrupted()) {
			canceled = true
			if w.conn != nil {
				w.conn.Cancel()
			}
			task.Cancel(sqlstate.New(sqlstate.QueryCanceled, "canceling statement due to user request"))
		}
		return task.Done() || w.gateway.Server() != w.server
	})
	if stuck != nil {
		return stuck
	}
	if w.gateway.Server() != w.server {
		w.conn = nil
		return errLost
	}
	return err
}

// exec runs statements and hands each result to out as it arrives.
func (w *world) exec(sql string, out sink) error {
	out.conn = w.conn
	return w.query(sql, &out)
}

func (w *world) query(sql string, out conn.Sink) error {
	if w.conn == nil {
		return errLost
	}
	return w.task(func(t env.Task) error { return w.conn.Query(t, sql, out) })
}

// fault makes something go wrong now, in the words of a plan.
func (w *world) fault(text string) (nemesis.Fault, error) {
	f, err := nemesis.Parse(fmt.Sprintf("at T+%s %s", w.now(), text))
	if err != nil {
		return f, err
	}
	if w.replayed && w.now() >= w.faultsEnd {
		return f, fmt.Errorf("the fault window of this run ended at T+%s: replay it to an earlier time", w.faultsEnd)
	}
	if _, err := (&nemesis.Plan{Faults: []nemesis.Fault{f}}).Check(w.stage.Cluster.Topology()); err != nil {
		return f, err
	}
	w.stage.Nemesis.Begin(f)
	return f, nil
}

// sink turns what a connection tells into results. It implements conn.Sink.
type sink struct {
	conn   *conn.Conn
	now    *result
	done   func(*result)
	notice func(*sqlstate.Error)
}

var _ conn.Sink = (*sink)(nil)

func (s *sink) Columns(cols []conn.Column) error {
	s.now = &result{columns: []string{}}
	for _, c := range cols {
		s.now.columns = append(s.now.columns, c.Name)
		s.now.right = append(s.now.right, numeric(c.Type))
	}
	return nil
}

func (s *sink) Rows(b *types.Batch) error {
	if s.now == nil {
		return nil
	}
	for i := range b.N {
		row := make([]*string, len(b.Cols))
		for j, v := range b.Cols {
			if !v.IsNull(i) {
				text := types.FormatText(v.Get(i), v.Type, s.conn.Format())
				row[j] = &text
			}
		}
		s.now.rows = append(s.now.rows, row)
	}
	return nil
}

func (s *sink) Done(tag string) error {
	r := s.now
	if r == nil {
		r = &result{}
	}
	r.tag, s.now = tag, nil
	s.done(r)
	return nil
}

func (s *sink) Notice(n *sqlstate.Error) { s.notice(n) }

func (s *sink) Parameter(string, string) {}

// where describes the present gateway.
func (w *world) where() string {
	p := w.gateway.Place()
	return strings.TrimSpace(p.Name + " in " + p.Region)
}
