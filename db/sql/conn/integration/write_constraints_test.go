package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestUpsertOutsidePartialIndexInserts(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT, b INT, UNIQUE INDEX i (a) WHERE b > 0); INSERT INTO t VALUES (1, 1)")
	s.run("INSERT INTO t VALUES (1, 0) ON CONFLICT (a) WHERE b > 0 DO UPDATE SET b = 2")
	s.expect("SELECT count(*) FROM t", "count\n  2\n")
}

func TestCheckSeesRoundedDecimal(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (d DECIMAL(5, 1) CHECK (d > 0))")
	s.expect("INSERT INTO t VALUES (0.01)", "error 23514")
}

func TestUpsertOfExistingRowOmitsNotNullColumn(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT NOT NULL, b INT); INSERT INTO t VALUES (1, 1, 1)")
	s.run("UPSERT INTO t (k, b) VALUES (1, 2)")
	s.expect("SELECT count(*) FROM t WHERE a = 1 AND b = 2", "count\n  1\n")
}

func TestExpressionIndexDoesNotUseDeclaredColumn(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a DECIMAL, rounded DECIMAL(5, 0) AS (a + 1) VIRTUAL, INDEX (rounded))")
	s.run("CREATE UNIQUE INDEX i ON t ((a + 1))")
	s.run("INSERT INTO t VALUES (0.1), (0.2)")
	s.run("INSERT INTO t VALUES (0.1) ON CONFLICT ((a + 1)) DO NOTHING")
	s.run("ALTER TABLE t DROP COLUMN rounded")
	s.expect("INSERT INTO t VALUES (0.1)", "error 23505")
}

func TestConflictTargetMatchesPredicateThatSimplifies(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT, c INT, UNIQUE INDEX i (a) WHERE c IN (0, 0, 2::DECIMAL))")
	s.run("INSERT INTO t VALUES (1, 0), (1, 2) ON CONFLICT (a) WHERE c IN (0, 0, 2::DECIMAL) DO NOTHING")
	s.expect("SELECT count(*) FROM t", "count\n  1\n")
}

func TestWriteInsideUnreadRecursiveQueryRuns(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET dialect = postgresql; CREATE TABLE t (k INT PRIMARY KEY)")
	s.run("WITH RECURSIVE r AS (WITH d AS (INSERT INTO t VALUES (1)) SELECT 1 UNION SELECT 2) SELECT 1")
	s.expect("SELECT count(*) FROM t", "count\n  1\n")
}

func TestGeneratedColumnCannotReadWholeRow(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("CREATE TABLE t (a INT, missing BOOL AS (t IS NULL) STORED)", "error 42P17")
	s.expect("CREATE TABLE t (a INT, missing BOOL AS (t.* IS NULL) STORED)", "error 42P17")
	s.run("CREATE TABLE t (a INT, b INT AS ((t).a + 1) STORED); INSERT INTO t VALUES (1)")
	s.expect("SELECT b FROM t", "b\n  2\n")
}

func TestConflictOnHiddenKeyOfPartitions(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT) PARTITION BY RANGE (a); CREATE TABLE rest PARTITION OF t DEFAULT")
	s.run("INSERT INTO t VALUES (1) ON CONFLICT (rowid) DO NOTHING")
	s.expect("SELECT a FROM t", "a\n  1\n")
}

// The third index finds all conflicts of the first, but the first still decides before the second.
func TestOldestArbiterDecidesAlthoughLaterOneCoversIt(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run(`CREATE TABLE t (a INT, b INT); CREATE UNIQUE INDEX ON t (a) WHERE b > 0; CREATE UNIQUE INDEX ON t (a) WHERE b < 11;
		CREATE UNIQUE INDEX ON t (a) NULLS NOT DISTINCT WHERE b > 0; INSERT INTO t VALUES (1, -1), (1, 12)`)
	s.expect("INSERT INTO t VALUES (1, 5) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET b = t.b RETURNING b", "b\n  12\n")
}
