package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// session is a connection whose statements run in the background. Its result is the values of all
// rows and the codes of all warnings and errors, separated by spaces.
type session struct {
	t      *testing.T
	w      *sqltest.World
	env    env.Env
	conn   *conn.Conn
	sql    string
	output []string
	done   bool
}

func (s *session) Columns([]conn.Column) error { return nil }
func (s *session) Done(string) error           { return nil }
func (s *session) Parameter(_, _ string)       {}
func (s *session) Notice(n *sqlstate.Error)    { s.output = append(s.output, string(n.Code)) }

func (s *session) Rows(b *types.Batch) error {
	for i := range b.N {
		for _, v := range b.Cols {
			if text := types.FormatText(v.Get(i), v.Type, nil); text != "" {
				s.output = append(s.output, text)
			}
		}
	}
	return nil
}

// connect starts three nodes with a table t, and returns a session on each.
func connect(t *testing.T) (a, b, c *session) { return connectTo(t, sqltest.New(t, 3)) }

func connectAt(t *testing.T, w *sqltest.World, node int) (s *session) {
	w.DoAt(node, func(task env.Task, e env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{})
		s = &session{t: t, w: w, env: e, conn: c}
		return err
	})
	return s
}

func connectTo(t *testing.T, w *sqltest.World) (a, b, c *session) {
	var all [3]*session
	for i := range all {
		all[i] = connectAt(t, w, i)
	}
	all[0].run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0)", "")
	return all[0], all[1], all[2]
}

func (s *session) sleep(d time.Duration) {
	s.w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(d) })
}

func (s *session) start(sql string) {
	s.sql, s.output, s.done = sql, nil, false
	s.env.Go("client", func(task env.Task) {
		if err := s.conn.Query(task, sql, s); err != nil {
			s.t.Logf("%s: %v", sql, err)
			s.output = append(s.output, string(sqlstate.CodeOf(err)))
		}
		s.done = true
	})
}

// await checks the result of the running statement.
func (s *session) await(want string) {
	s.t.Helper()
	for i := 0; i < 600 && !s.done; i++ {
		s.sleep(50 * time.Millisecond)
	}
	if got := strings.Join(s.output, " "); !s.done || got != want {
		s.t.Fatalf("%s: got %q (finished: %v), want %q", s.sql, got, s.done, want)
	}
}

func (s *session) run(sql, want string) {
	s.t.Helper()
	s.start(sql)
	s.await(want)
}

// block starts a statement and checks that it waits.
func (s *session) block(sql string) {
	s.t.Helper()
	s.start(sql)
	if s.sleep(2500 * time.Millisecond); s.done {
		s.t.Fatalf("%s did not wait: %v", sql, s.output)
	}
}

func TestModesAndCounts(t *testing.T) {
	a, b, c := connect(t)
	a.run("SELECT pg_advisory_lock(1), pg_advisory_lock(1), pg_advisory_lock_shared(2), pg_advisory_lock(-1, -2)", "")
	b.run("SELECT pg_try_advisory_lock(1), pg_try_advisory_lock_shared(1), pg_try_advisory_lock(2), pg_try_advisory_lock_shared(2)", "f f f t")
	b.run("SELECT pg_try_advisory_xact_lock(0, 1), pg_try_advisory_xact_lock(-1, -2)", "t f")
	c.run("SELECT classid, objid, objsubid, mode FROM pg_locks ORDER BY 1, 2", "0 1 1 ExclusiveLock 0 2 1 ShareLock 0 2 1 ShareLock 4294967295 4294967294 2 ExclusiveLock")
	a.run("SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid()", "3")
	c.run("SET database = postgres; SELECT pg_try_advisory_lock(1)", "t")
	c.run("SELECT pg_advisory_xact_lock(7)::TEXT = ''", "t")
	b.run("SELECT pg_advisory_unlock(1)", "01000 f")
	b.block("SELECT pg_advisory_lock(1)")
	a.run("SELECT pg_blocking_pids(pid) = ARRAY[pg_backend_pid()::INT4] FROM pg_locks WHERE NOT granted", "t")
	a.run("SELECT pg_advisory_unlock(1)", "t")
	if a.sleep(time.Second); b.done {
		t.Fatal("one unlock released a lock that was taken twice")
	}
	a.run("SELECT pg_advisory_unlock(1)", "t")
	b.await("")
	a.run("SELECT pg_advisory_lock(1 << 31, 0)", "22003")
}

// A starving update of the queue would commit in the future, which takes longer than the clocks' offset.
func TestConcurrentRequestsDoNotStarve(t *testing.T) {
	a, _, _ := connect(t)
	var sessions []*session
	for i := range 12 {
		sessions = append(sessions, connectAt(t, a.w, i%3))
	}
	for _, sql := range []string{"SELECT pg_advisory_lock_shared(1)", "SELECT pg_advisory_unlock_all()"} {
		for _, s := range sessions {
			s.start(sql)
		}
		a.sleep(400 * time.Millisecond)
		for i, s := range sessions {
			if !s.done {
				t.Errorf("session %d still waits for %s", i, sql)
			}
		}
		for _, s := range sessions {
			s.await("")
		}
	}
}

func TestRelease(t *testing.T) {
	a, b, _ := connect(t)
	held := func(want string) { t.Helper(); b.run("SELECT objid FROM pg_locks ORDER BY 1", want) }
	a.run("BEGIN; SELECT pg_advisory_xact_lock(1); SAVEPOINT s; SELECT pg_advisory_xact_lock(2), pg_advisory_xact_lock(1), pg_advisory_lock(3)", "")
	held("1 2 3")
	a.run("ROLLBACK TO s", "")
	held("1 3")
	a.run("SELECT pg_advisory_xact_lock(4); SELECT 1 / 0", "22012")
	held("1 3")
	a.run("ROLLBACK", "")
	held("3")
	a.run("DISCARD ALL", "")
	held("")
	a.run("SELECT pg_advisory_lock(5); BEGIN; SELECT pg_advisory_xact_lock(6)", "")
	a.w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { a.conn.Close(task); return nil })
	held("")
}

func TestRetryCountsOnce(t *testing.T) {
	a, b, _ := connect(t)
	retried := func(call, want string) {
		t.Helper()
		node := a.w.Cluster.Nodes()[0].Server()
		before := node.Counters().Txns.RolledBack
		a.run("SELECT "+call+", crdb_internal.force_retry('300ms')", want)
		if node.Counters().Txns.RolledBack == before {
			t.Errorf("%s was not retried", call)
		}
	}
	retried("pg_advisory_lock(1)", "0")
	retried("pg_advisory_unlock(1)", "t 0")
	b.run("SELECT pg_try_advisory_lock(1)", "t")
}

func TestWaitEnds(t *testing.T) {
	a, b, c := connect(t)
	a.run("SELECT pg_advisory_lock(1)", "")
	b.run("SET lock_timeout = '1s'; SELECT pg_advisory_lock(1)", "55P03")
	b.run("SET statement_timeout = '1s'; SELECT pg_advisory_lock(1)", "57014")
	b.block("SELECT pg_advisory_lock(1)")
	b.conn.Cancel()
	b.await("57014")
	a.run("SELECT pg_advisory_unlock_all()", "")
	c.run("SELECT pg_try_advisory_lock(1)", "t")
}

func TestQueueOrder(t *testing.T) {
	a, b, c := connect(t)
	a.run("SELECT pg_advisory_lock_shared(1)", "")
	b.block("SELECT pg_advisory_lock(1)")
	c.run("SELECT pg_try_advisory_lock_shared(1), pg_advisory_lock(2)", "f")
	a.run("SELECT pg_advisory_xact_lock(1)", "") // a holder does not queue
	// a waits for c, which is queued behind b, which waits for a. Letting c go first resolves that.
	a.block("SELECT pg_advisory_lock(2)")
	c.run("SELECT pg_advisory_lock_shared(1); SELECT pg_advisory_unlock_all()", "")
	a.await("")
	a.run("SELECT pg_advisory_unlock_all()", "")
	b.await("")
}

func TestDeadlock(t *testing.T) {
	a, b, c := connect(t)
	a.sleep(10 * time.Second) // the lease of the new table moves, which would restart a young transaction
	a.run("BEGIN; SELECT pg_advisory_xact_lock(1)", "")
	b.run("BEGIN; SELECT pg_advisory_xact_lock(2)", "")
	c.run("BEGIN; SELECT pg_advisory_xact_lock(3)", "")
	a.block("SELECT pg_advisory_xact_lock(2); COMMIT")
	b.block("SELECT pg_advisory_xact_lock(3); COMMIT")
	c.run("SELECT pg_advisory_xact_lock(1)", "40P01")
	b.await("")
	a.await("")

	a.run("SELECT pg_advisory_lock(1)", "")
	b.run("BEGIN; UPDATE t SET v = 1", "")
	a.block("UPDATE t SET v = 2")
	b.run("SELECT pg_advisory_lock(1)", "40P01")
	a.await("")
}

func TestHolderSeesPreviousHolder(t *testing.T) {
	a, b, _ := connect(t)
	a.run("BEGIN; SELECT pg_advisory_xact_lock(1)", "")
	b.run("BEGIN", "")
	b.run("SELECT pg_advisory_xact_lock(2)", "")
	b.run("SELECT pg_try_advisory_xact_lock(1)", "f")
	b.block("SELECT pg_advisory_xact_lock(1)")
	a.run("CREATE TABLE u (k INT); UPDATE t SET v = 7; COMMIT", "")
	b.await("")
	b.run("SELECT v FROM t", "7")
	b.run("ALTER TABLE u ADD v INT; UPDATE t SET v = 8; COMMIT", "")
}

func TestLockEndsWithEpoch(t *testing.T) {
	for lock, want := range map[string]string{"pg_advisory_lock": "57P01", "pg_advisory_xact_lock": "40001"} {
		a, _, c := connect(t)
		c.run("BEGIN; SELECT "+lock+"(1); INSERT INTO t VALUES (2, 0)", "")
		c.w.Cluster.Pause("n3")
		a.run("SELECT pg_advisory_lock(1)", "")
		c.w.Cluster.Resume("n3")
		c.run("COMMIT", want)
		a.run("SELECT count(*) FROM t", "1")
		a.w.ExpectProbes(advisory.ProbeOrphan)
	}
}

func TestRestartReleases(t *testing.T) {
	a, _, c := connect(t)
	c.run("SELECT pg_advisory_lock(1)", "")
	c.w.Cluster.Stop("n3")
	c.w.Cluster.Start("n3")
	a.run("SELECT pg_advisory_lock(1)", "")
	a.w.ExpectProbes(advisory.ProbeOrphan)
}

// The request of a restarted gateway stays until its expiration, and all waiters poll it meanwhile.
func TestWaitersDoNotWakeEachOther(t *testing.T) {
	a, _, c := connect(t)
	c.run("SELECT pg_advisory_lock(1)", "")
	second := &session{t: t, w: a.w, env: a.env, conn: openBeside(a)}
	a.block("SELECT pg_advisory_xact_lock(1)")
	second.block("SELECT pg_advisory_xact_lock(1)")
	c.w.Cluster.Stop("n3")
	c.w.Cluster.Start("n3")
	before := a.w.Sim.Events()
	a.await("")
	second.await("")
	if n := a.w.Sim.Events() - before; n > 2000 {
		t.Errorf("the wait took %d events", n)
	}
}

// openBeside opens another connection on the first node.
func openBeside(s *session) (c *conn.Conn) {
	s.w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		c, err = s.w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		return err
	})
	return c
}

// timed runs a statement without output, and returns how long it took.
func (s *session) timed(sql string) time.Duration {
	s.t.Helper()
	start := s.env.Mono()
	s.run(sql, "")
	return s.env.Mono() - start
}

func TestLocksOfAnEndedEpochExpireTogether(t *testing.T) {
	a, _, c := connect(t)
	c.run("SELECT pg_advisory_lock(1), pg_advisory_lock(2)", "")
	c.w.Cluster.Crash("n3")
	c.w.Cluster.Start("n3")
	a.run("SELECT pg_advisory_lock(1)", "")
	a.sleep(15 * time.Second) // n3 has a new epoch, and extends it
	if took := a.timed("SELECT pg_advisory_lock(2)"); took > 200*time.Millisecond {
		t.Errorf("the second lock of the ended epoch blocked for %v", took)
	}
}

// The restarted node's liveness record is always in the future, so it must not bound its old lease.
func TestSchemaChangeLongAfterRestartDoesNotWait(t *testing.T) {
	a, _, c := connect(t)
	a.run("CREATE TABLE leased (k INT PRIMARY KEY)", "")
	c.run("INSERT INTO leased VALUES (1)", "")
	c.w.Cluster.Crash("n3")
	c.w.Cluster.Start("n3")
	a.sleep(15 * time.Second)
	if took := a.timed("ALTER TABLE leased RENAME TO renamed"); took > 3*time.Second {
		t.Errorf("the schema lease of the ended epoch blocked for %v", took)
	}
}

func TestLockQueuesSkipCommitWait(t *testing.T) {
	a, _, _ := connectTo(t, sqltest.ReadCommittedWith(t, 3, map[string]int64{"txn.commit_wait": 1}))
	const commitWait = 500 * time.Millisecond // the maximum clock offset
	a.run("BEGIN", "")
	if took := a.timed("CREATE TABLE u (k INT); CREATE TABLE v (k INT)"); took >= commitWait {
		t.Errorf("the locks and catalog reads of two tables took %v", took)
	}
	if took := a.timed("COMMIT"); took < commitWait {
		t.Errorf("the client's own commit took only %v", took)
	}
}
