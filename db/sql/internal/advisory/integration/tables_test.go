package integration

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// value runs a statement and returns its first value.
func (s *session) value(sql string) string {
	s.t.Helper()
	for s.start(sql); !s.done; {
		s.sleep(10 * time.Millisecond)
	}
	return s.output[0]
}

func TestTableLockWaitsForStatements(t *testing.T) {
	a, b, c := connect(t)
	a.run("BEGIN; SELECT count(*) FROM t", "1")
	c.run("SELECT relation::REGCLASS, mode, fastpath FROM pg_locks", "t AccessShareLock t")
	b.run("BEGIN; LOCK t NOWAIT", "55P03")
	b.run("ROLLBACK; BEGIN; LOCK t IN EXCLUSIVE MODE; COMMIT", "")
	a.run("SAVEPOINT s; INSERT INTO t VALUES (2, 0)", "")
	b.block("BEGIN; LOCK t IN SHARE MODE")
	c.run("SELECT mode, granted FROM pg_locks ORDER BY 1", "AccessShareLock t RowExclusiveLock t ShareLock f")
	a.run("ROLLBACK TO s", "")
	b.await("")
	a.w.ExpectProbes(advisory.ProbeTransferred)
	b.run("LOCK t IN BIG MODE", "42601")
}

func TestStatementsWaitForTableLock(t *testing.T) {
	a, b, _ := connect(t)
	b.run(`CREATE VIEW w AS SELECT k FROM t; CREATE FUNCTION f() RETURNS INT LANGUAGE sql AS 'SELECT v FROM t';
		CREATE TABLE child (k INT PRIMARY KEY REFERENCES t ON DELETE CASCADE); CREATE TABLE grandchild (k INT REFERENCES child ON DELETE CASCADE)`, "")
	for range 3 { // makes it a point read, which needs no transaction
		b.run("SELECT v FROM t WHERE k = 1", "0")
	}
	for _, c := range []struct{ lock, statement, want string }{
		{"t", "SELECT v FROM t WHERE k = 1", "0"},
		{"w", "SELECT f()", "0"},
		{"t IN EXCLUSIVE MODE", "INSERT INTO child VALUES (1)", ""},
		{"t IN SHARE MODE", "ALTER TABLE t ALTER v SET DEFAULT 1", ""},
		{"grandchild IN SHARE MODE", "DELETE FROM t", ""},
	} {
		a.run("BEGIN; LOCK "+c.lock, "")
		b.block(c.statement)
		a.run("COMMIT", "")
		b.await(c.want)
	}
	b.run("BEGIN; SELECT k FROM t; SELECT fastpath FROM pg_locks; COMMIT", "t")
}

func TestTableLockAsMutex(t *testing.T) {
	a, b, _ := connect(t)
	a.run("BEGIN; LOCK t", "")
	b.block("BEGIN; LOCK t")
	a.run("UPDATE t SET v = 1; COMMIT", "")
	b.await("")
	b.run("SELECT v FROM t; COMMIT", "1")
	b.run("CREATE USER u; GRANT SELECT ON t TO u", "")
	b.run("SET ROLE u; BEGIN; LOCK t IN ACCESS SHARE MODE", "")
	b.run("LOCK t", "42501")
}

func TestDeadlockOfRowAndTable(t *testing.T) {
	a, b, _ := connect(t)
	a.run("BEGIN; UPDATE t SET v = 1", "")
	b.block("UPDATE t SET v = 2")
	a.run("LOCK t", "40P01")
	b.await("")
}

func TestFirstToSearchIsVictim(t *testing.T) {
	a, b, _ := connect(t)
	a.run("BEGIN; SET deadlock_timeout = '3s'; SELECT pg_advisory_xact_lock(1)", "")
	b.run("BEGIN; LOCK t", "")
	a.block("SELECT v FROM t")
	b.run("SELECT pg_advisory_xact_lock(1)", "")
	a.await("40P01")
}

func TestTableLockFencesPausedWriter(t *testing.T) {
	a, _, c := connect(t)
	c.run("BEGIN; INSERT INTO t VALUES (2, 0)", "")
	c.w.Cluster.Pause("n3")
	a.run("BEGIN; LOCK t", "")
	a.w.ExpectProbes(advisory.ProbeBypassed)
	c.w.Cluster.Resume("n3")
	c.run("COMMIT", "40001")
	c.block("INSERT INTO t VALUES (2, 0)")
	a.run("COMMIT", "")
	c.await("")
}

func TestRestartedNodeLearnsOfTableLock(t *testing.T) {
	a, _, c := connect(t)
	a.run("BEGIN; LOCK t", "")
	c.w.Cluster.Stop("n3")
	a.sleep(15 * time.Second)
	c.w.Cluster.Start("n3")
	a.sleep(3 * time.Second)
	c.w.DoAt(2, func(task env.Task, e env.Env, _ *kv.DB) (err error) {
		c.env = e
		c.conn, err = c.w.Cluster.Nodes()[2].Server().SQL().Open(task, conn.Options{})
		return err
	})
	c.block("SELECT v FROM t")
	a.run("COMMIT", "")
	c.await("0")
}

func TestSnapshots(t *testing.T) {
	a, b, c := connect(t)
	first, second := a.value("BEGIN; SELECT pg_current_xact_id()"), b.value("SELECT pg_current_xact_id()")
	state := "SELECT pg_visible_in_snapshot('" + first + "', s), pg_visible_in_snapshot('" + second + "', s), pg_snapshot_xmin(s) > '" + first + "' FROM pg_current_snapshot() s"
	c.run(state, "f t f")
	c.run("SELECT pg_snapshot_xip(pg_current_snapshot())", first)
	a.run("SELECT pg_snapshot_xip(pg_current_snapshot())", "")
	c.run("BEGIN; "+state, "f t f")
	a.run("COMMIT", "")
	c.run(state+"; COMMIT", "f t f")
	c.run(state, "t t t")

	oldest := func(id string) string { return "SELECT txid_snapshot_xmin(txid_current_snapshot()) = " + id }
	id := b.value("BEGIN; SAVEPOINT s; SELECT txid_current(); ROLLBACK TO s")
	a.run(oldest(id), "t")
	b.run("ROLLBACK; SELECT pg_current_xact_id_if_assigned() IS NULL", "t")
	a.run(oldest(id), "f")

	id = c.value("BEGIN; SELECT txid_current()")
	c.w.Cluster.Pause("n3")
	a.sleep(10 * time.Second)
	a.run(oldest(id), "f")
	c.w.Cluster.Resume("n3")
	c.run("COMMIT", "40001")
}

func TestTableLockGoesAroundCutLink(t *testing.T) {
	a, b, _ := connect(t)
	b.run("SELECT count(*) FROM t", "1")
	a.w.Cluster.Network().Cut([]string{"n1"}, []string{"n2"}, network.Drop)
	a.w.Cluster.Network().Cut([]string{"n2"}, []string{"n1"}, network.Drop)
	a.sleep(10 * time.Second)
	a.run("BEGIN; LOCK t; COMMIT", "")
}

// A commit of the crashed incarnation could take effect until five seconds after its liveness record expired.
func TestTableLockWaitsFromCrashAndNotFromRestart(t *testing.T) {
	for _, c := range []struct{ down, atLeast, atMost time.Duration }{
		{0, 5 * time.Second, 12 * time.Second},
		{15 * time.Second, 0, 3 * time.Second},
	} {
		a, _, writer := connect(t)
		writer.run("UPDATE t SET v = 1", "")
		a.w.Cluster.Crash("n3")
		a.sleep(c.down)
		a.w.Cluster.Start("n3")
		a.sleep(2 * time.Second)
		if took := a.timed("BEGIN; LOCK t"); took < c.atLeast || took > c.atMost {
			t.Errorf("after the node was down for %v, the lock took %v", c.down, took)
		}
	}
}
