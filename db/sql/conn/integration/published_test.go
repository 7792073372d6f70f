package integration

import (
	"bytes"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The tests in this file cover wrong results that were reported for CockroachDB and YugabyteDB.

// An optimizer that expects at most one row removes the LIMIT.
func TestFullJoinOfSingleRowsHasTwoRows(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT count(*) FROM (SELECT * FROM (VALUES (1)) AS l (a) FULL JOIN (VALUES (2)) AS r (b) ON a = b LIMIT 1) AS j", "count\n  1\n")
}

// The first index makes a > 0 redundant, but the second one is cheaper.
func TestFilterOfPartialIndexAppliesToOtherIndexes(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT, INDEX (a) WHERE a > 0, INDEX (b) STORING (a))")
	s.run("INSERT INTO t VALUES (1, 0, 7), (2, 1, 7)")
	s.expect("SELECT k FROM t WHERE a > 0 AND b = 7", "k\n  2\nSELECT 1\n")
}

func TestOrderedAggregateKeepsOrderAfterSpill(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET work_mem = '256kB'")
	s.expect(`SELECT pair FROM (
		SELECT array_agg(i ORDER BY i DESC) AS pair FROM generate_series(1, 20000) AS g (i) GROUP BY i % 10000
	) AS pairs WHERE pair[1] < pair[2] LIMIT 1`, "pair\nSELECT 0\n")
}

func TestTupleIsNotNullFilter(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL), (2, 2)")
	s.expect("SELECT k FROM t WHERE (k, v) IS NOT NULL", "k\n  2\nSELECT 1\n")
}

func TestOldPrimaryKeyStaysUniqueWithPartialIndex(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT NOT NULL, UNIQUE INDEX (k) WHERE k > 10); INSERT INTO t VALUES (1, 1)")
	s.run("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (v)")
	s.expect("INSERT INTO t VALUES (1, 2)", "error 23505")
}

// The backfill fails at the last row, after it has committed the earlier chunks.
func TestFailedColumnBackfillLeavesNoValues(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.online": 1, "sql.backfill.rows": 10})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 50)")
	s.expect("ALTER TABLE t ADD COLUMN c STRING AS ('backfilled' || (100 % (50 - k))::STRING) STORED", "error 22012")
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		rows, err := db.Scan(task, keys.TablePrefix(52), keys.TablePrefix(60), 0)
		values := 0
		for _, r := range rows {
			values += bytes.Count(r.Value, []byte("backfilled"))
		}
		if len(rows) != 50 || values > 0 {
			t.Errorf("%d of %d rows have a value of the column, want 0 of 50", values, len(rows))
		}
		return err
	})
}

// An intent on the last row blocks a bulk step while another row is deleted above the step's read
// timestamp. It is written without SQL, because the job would wait for a descriptor lease instead.
func TestBulkBackfillKeepsConcurrentDeletes(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.online": 1, "sql.backfill.bulk.after": 1, "sql.backfill.rows": 10})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i FROM generate_series(1, 30) AS g (i)")
	var blocker *kv.TxnHandle
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		rows, err := db.Scan(task, keys.TablePrefix(52), keys.TablePrefix(60), 0)
		if err != nil {
			return err
		}
		if blocker, err = db.Begin(task, kv.TxnOptions{Priority: kv.MaxPriority}); err != nil {
			return err
		}
		return blocker.Put(task, rows[29].Key, rows[29].Value)
	})
	create := openSession(t, w, 0).start("CREATE INDEX i ON t (v)")
	w.Sim.RunUntil(w.Sim.Now().Add(2 * time.Second))
	s.run("DELETE FROM t WHERE k = 20")
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		blocker.Rollback(task)
		return nil
	})
	create("CREATE INDEX")
	s.expect("SELECT k FROM t@i WHERE v = 20", "k\nSELECT 0\n")
}

func TestLikeWithEscapeOnIndex(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k STRING PRIMARY KEY); INSERT INTO t VALUES ('a_b'), ('axb')")
	s.expect(`SELECT count(*) FROM t WHERE k LIKE 'a\_b%'`, "count\n  1\n")
}

// An optimizer that expects a match computes x above the join, also for the NULL-extended row.
func TestExceptOfDuplicatesCanBeEmpty(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)")
	s.expect("SELECT count(x) FROM t LEFT JOIN LATERAL (SELECT k + 1 AS x FROM (VALUES (1), (1) EXCEPT VALUES (1)) AS e) AS r ON true", "count\n  0\n")
}

func TestShardedIndexWithPointOrRange(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, INDEX i (a) USING HASH); INSERT INTO t VALUES (1, -1), (2, 2), (3, 4)")
	s.expect("SELECT count(*) FROM t@i WHERE a = 4 OR a < 0", "count\n  2\n")
}

func TestRangeFrameWithZeroOffset(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	for _, frame := range []string{"0 PRECEDING AND 0 PRECEDING", "0 FOLLOWING AND 0 FOLLOWING"} {
		s.expect("SELECT count(*) OVER (ORDER BY a RANGE BETWEEN "+frame+") FROM (VALUES (1), (1)) AS v (a)", "count\n  2\n  2\n")
	}
}

func TestCascadingUpdateMaintainsPartialIndex(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (k INT PRIMARY KEY); INSERT INTO parent VALUES (1)")
	s.run("CREATE TABLE child (k INT PRIMARY KEY, p INT REFERENCES parent ON UPDATE CASCADE, INDEX i (p) WHERE p > 0)")
	s.run("INSERT INTO child VALUES (1, 1); UPDATE parent SET k = 2")
	s.expect("SELECT p FROM child@i WHERE p > 0", "p\n  2\nSELECT 1\n")
}

func TestUniqueIndexSurvivesDropOfFormerKeyColumn(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TABLE t (a INT, b INT, u INT NOT NULL UNIQUE, PRIMARY KEY (a, b)); INSERT INTO t VALUES (1, 1, 1)")
	s.run("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (a)")
	s.run("ALTER TABLE t DROP COLUMN b")
	s.expect("INSERT INTO t VALUES (2, 1)", "error 23505")
}

func TestAddMatchFullForeignKeyOfMixedTypes(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (a INT, b DATE, PRIMARY KEY (a, b)); CREATE TABLE child (a INT, b DATE)")
	s.run("INSERT INTO child VALUES (NULL, NULL)")
	s.expect("ALTER TABLE child ADD FOREIGN KEY (a, b) REFERENCES parent MATCH FULL", "ALTER TABLE")
}
