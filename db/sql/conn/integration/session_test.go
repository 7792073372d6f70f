package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// testSession is a connection that a test drives from outside the simulation. Its statements run as
// tasks of its node, so they end when that node crashes.
type testSession struct {
	t    *testing.T
	w    *sqltest.World
	env  env.Env
	conn *conn.Conn
}

// openSession connects to a node, counted from 0.
func openSession(t *testing.T, w *sqltest.World, node int) *testSession {
	s := &testSession{t: t, w: w}
	w.DoAt(node, func(task env.Task, e env.Env, _ *kv.DB) (err error) {
		s.env = e
		s.conn, err = w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{})
		return err
	})
	return s
}

// start runs sql in the background. The returned function waits for it, for at most a minute of
// simulated time, and checks that the output begins with want.
func (s *testSession) start(sql string) (expect func(want string)) {
	var out strings.Builder
	task := s.env.Go("client", func(task env.Task) {
		if err := s.conn.Query(task, sql, &printer{&out, nil}); err != nil {
			fail(&out, err)
		}
	})
	return func(want string) {
		s.t.Helper()
		for end := s.w.Sim.Now().Add(time.Minute); !task.Done(); {
			if !s.w.Sim.Step() || s.w.Sim.Now() > end {
				s.t.Fatalf("%s: still running after a minute", sql)
			}
			for _, f := range s.w.Sim.Findings() {
				s.t.Fatalf("%s\n%s", f.String(), f.Stack)
			}
		}
		if got := out.String(); !strings.HasPrefix(got, want) || strings.Contains(got[len(want):], "error ") {
			s.t.Fatalf("%s:\ngot\n%swant\n%s", sql, got, want)
		}
	}
}

// expect runs sql and checks that its output begins with want, and that no error follows.
func (s *testSession) expect(sql, want string) {
	s.t.Helper()
	s.start(sql)(want)
}

// run runs sql, which must succeed.
func (s *testSession) run(sql string) {
	s.t.Helper()
	s.expect(sql, "")
}

// holdLease opens a transaction that uses the node's descriptor lease. For the next five seconds
// this keeps any new schema change job from its second step. Table t must exist.
func (s *testSession) holdLease() {
	s.t.Helper()
	s.run("SELECT count(*) FROM t")
	s.w.Sleep(2 * time.Second) // the node takes a lease
	s.run("BEGIN; SELECT count(*) FROM t")
}
