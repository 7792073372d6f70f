package integration

import (
	"slices"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/schema"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// The tests in this file cover mechanisms in which CockroachDB has published bugs.

// TRUNCATE comes after the backfill has written entries, and before the index is public.
func TestTruncateEmptiesUnfinishedIndex(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i FROM generate_series(1, 1500) AS g (i)")
	create := openSession(t, w, 0).start("CREATE INDEX i ON t (v)")
	for backfilling := false; !backfilling; {
		w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			return db.Txn(task, func(tx *kv.TxnHandle) error {
				all, err := schema.Jobs(task, tx)
				backfilling = slices.ContainsFunc(all, func(j *schema.Job) bool { return len(j.Resume) > 0 })
				return err
			})
		})
		if w.Sim.Now() > sim.Time(time.Minute) {
			t.Fatal("the backfill never stopped between two batches")
		}
	}
	s.run("TRUNCATE t")
	create("CREATE INDEX")
	s.expect("SELECT count(*) FROM t@i", "count\n  0\n")
}

// Two partial indexes share a predicate, and the UPDATE changes the columns of only one.
func TestUpdateMaintainsPartialIndexWithSharedPredicate(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT, INDEX ia (a) WHERE k > 0, INDEX ib (b) WHERE k > 0)")
	s.run("INSERT INTO t VALUES (1, 10, 10)")
	s.run("UPDATE t SET a = 20 WHERE k = 1")
	s.expect("SELECT a FROM t@ia WHERE k > 0", "a\n  20\nSELECT 1\n")
}

func TestLargeUpsertWritesAllRows(t *testing.T) {
	soak.Slow(t)
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY)")
	s.expect("UPSERT INTO t SELECT generate_series(1, 12000)", "INSERT 0 12000\n")
	s.expect("SELECT count(*) FROM t", "count\n  12000\n")
}

// The statistics favour lookups in the index, under each value of the list.
func TestSemiJoinWithPrefixListReturnsRowOnce(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE l (a INT PRIMARY KEY); CREATE TABLE r (k INT PRIMARY KEY, b INT, a INT, INDEX (b, a))")
	s.run("INSERT INTO l VALUES (1); INSERT INTO r VALUES (1, 1, 1), (2, 2, 1), (3, 3, 1)")
	s.run("CREATE STATISTICS s FROM l")
	s.run(`ALTER TABLE r INJECT STATISTICS '[
		{"columns": ["a"], "created_at": "2022-01-01", "row_count": 10000000, "distinct_count": 2000000, "null_count": 0},
		{"columns": ["b"], "created_at": "2022-01-01", "row_count": 10000000, "distinct_count": 4, "null_count": 0}]'`)
	s.expect("SELECT a FROM l WHERE EXISTS (SELECT * FROM r WHERE r.a = l.a AND r.b IN (1, 2, 3))", "a\n  1\nSELECT 1\n")
}

// The squares have more digits than the result, so a rounded partial sum would lose the variance.
func TestDistributedVarianceOfDecimalsIsExact(t *testing.T) {
	w := sqltest.New(t, 3)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, d DECIMAL)")
	s.run("INSERT INTO t VALUES (1, 1000000000.000001), (2, 1000000000.000002), (3, 1000000000.000003)")
	s.run("ALTER TABLE t SPLIT AT VALUES (2)")
	s.run("ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (2, 2)")
	s.run("SET distsql = always")
	s.expect("SELECT variance(d) = 0.000000000001 AS exact FROM t", "exact\n  t")
	w.ExpectProbes(flow.ProbePart)
}
