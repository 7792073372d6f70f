package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/rules"
)

// pointSessions returns a reader that has a template for point reads of table t, and a writer.
func pointSessions(t *testing.T, w *sqltest.World, split bool) (reader, writer *testSession) {
	reader, writer = openSession(t, w, 0), openSession(t, w, 1)
	writer.run("CREATE TABLE t (k INT4 PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 10), (2, 20)")
	if split {
		writer.run("ALTER TABLE t SPLIT AT VALUES (0)")
	}
	for range 2 { // the node takes a descriptor lease
		reader.run("SELECT v FROM t WHERE k = 1")
		w.Sleep(2 * time.Second)
	}
	return reader, writer
}

// expectPoint is expect for a query on the first node that must not begin a transaction.
func (s *testSession) expectPoint(sql, want string) {
	s.t.Helper()
	gateway := s.w.Cluster.Nodes()[0].Server()
	before := gateway.Counters().Txns.Begun
	s.expect(sql, want)
	if n := gateway.Counters().Txns.Begun - before; n != 0 {
		s.t.Errorf("%s began %d transactions", sql, n)
	}
}

// The lease ends while the read waits. With its descriptors, the read would return a value that no
// committed state of the table has had.
func TestPointReadOutlivesLease(t *testing.T) {
	w := sqltest.With(t, 2, leases)
	reader, writer := pointSessions(t, w, true)
	reader.expectPoint("SELECT v FROM t WHERE k = 2", "v\n  20\n")
	writer.run("BEGIN; UPDATE t SET v = 21 WHERE k = 2")
	waiting := reader.start("SELECT v FROM t WHERE k = 2")
	w.Sleep(time.Second)
	writer.run("ALTER TABLE t RENAME COLUMN v TO u; COMMIT")
	waiting("error 42703")
}

func TestPointReadWaitsBeyondBatchDeadline(t *testing.T) {
	for _, knobs := range []map[string]int64{leases, noLeases} {
		w := sqltest.With(t, 2, knobs)
		reader, writer := pointSessions(t, w, false)
		writer.run("BEGIN; UPDATE t SET v = 21 WHERE k = 2")
		waiting := reader.start("SELECT v FROM t WHERE k = 2")
		w.Sleep(2 * time.Minute)
		writer.run("ROLLBACK")
		waiting("v\n  20\n")
	}
}

func TestPointReadKeepsHighPriority(t *testing.T) {
	reader, writer := pointSessions(t, sqltest.With(t, 2, leases), true)
	reader.run("SET default_transaction_priority = high")
	reader.run("SELECT v FROM t WHERE k = 1")
	writer.run("BEGIN; UPDATE t SET v = 21 WHERE k = 2")
	reader.expect("SELECT v FROM t WHERE k = 2", "v\n  20\n")
}

func TestWeakPointReadWaitsOnlyForTableLocks(t *testing.T) {
	w := sqltest.ReadCommittedWith(t, 2, leases)
	reader, writer := pointSessions(t, w, true)
	reader.expectPoint("SELECT v FROM t WHERE k = 2", "v\n  20\n")
	reader.expect("SELECT v FROM t WHERE k = 4294967298", "v\nSELECT 0")
	writer.run("BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE t SET v = 21 WHERE k = 2")
	reader.expect("SELECT v FROM t WHERE k = 2", "v\n  20\n")
	writer.run("LOCK TABLE t")
	waiting := reader.start("SELECT v FROM t WHERE k = 1")
	w.Sleep(time.Second)
	writer.run("UPDATE t SET v = 11 WHERE k = 1; COMMIT")
	waiting("v\n  11\n")
	reader.expect("SELECT v FROM t WHERE k = 2", "v\n  21\n")
	writer.run("TRUNCATE t")
	reader.expect("SELECT v FROM t WHERE k = 2", "v\nSELECT 0")
}

func TestWeakPointReadPublishesRecentVersions(t *testing.T) {
	w := sqltest.ReadCommittedWith(t, 2, leases)
	reader, writer := pointSessions(t, w, true)
	writer.run("UPDATE t SET v = 21 WHERE k = 2")
	for _, c := range []struct {
		key, want string
		published bool
	}{{"1", "v\n  10\n", false}, {"2", "v\n  21\n", true}, {"3", "v\nSELECT 0", true}} {
		before := w.Sim.ProbeCount(rules.CommitPublished)
		reader.expectPoint("SELECT v FROM t WHERE k = "+c.key, c.want)
		if got := w.Sim.ProbeCount(rules.CommitPublished) > before; got != c.published {
			t.Errorf("row %s: published is %t, want %t", c.key, got, c.published)
		}
	}
}
