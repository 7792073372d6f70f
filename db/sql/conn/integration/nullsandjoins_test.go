package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestTupleInListWithNullOnIndex(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT, INDEX (a, b)); INSERT INTO t VALUES (1, 1, NULL), (2, 2, 2)")
	s.expect("SELECT k FROM t WHERE (a, b) IN ((1, NULL), (2, 2))", "k\n  2\nSELECT 1\n")
}

func TestNullComparedWithEmptySet(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT count(*) WHERE NOT (NULL = ANY (ARRAY[]::INT[]))", "count\n  1\n")
	s.expect("SELECT count(*) WHERE NULL = ALL (SELECT 1 WHERE false)", "count\n  1\n")
}

func TestMergeJoinOfDescendingKeys(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE l (k INT, PRIMARY KEY (k DESC)); CREATE TABLE r (k INT, PRIMARY KEY (k DESC))")
	s.run("INSERT INTO l VALUES (1), (2), (3); INSERT INTO r VALUES (1), (2)")
	s.expect("SELECT count(*) FROM l INNER MERGE JOIN r ON l.k = r.k", "count\n  2\n")
}

// The unmatched rows of either input fill more than one batch.
func TestHashJoinPadsManyUnmatchedRows(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT count(a + b) FROM generate_series(1, 1500) AS l (a) FULL JOIN generate_series(1500, 3000) AS r (b) ON a = b", "count\n  1\n")
}

func TestUpdateFromWithHiddenPrimaryKey(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT, b INT, INDEX i (b)); INSERT INTO t VALUES (1, 0)")
	s.expect("UPDATE t SET b = y FROM (VALUES (1, 1), (1, 2)) AS v (x, y) WHERE a = x", "UPDATE 1\n")
	s.expect("SELECT count(*) FROM t@i", "count\n  1\n")
}

func TestSetNullKeepsOtherIndexedColumns(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (k INT PRIMARY KEY); INSERT INTO parent VALUES (1)")
	s.run("CREATE TABLE child (k INT PRIMARY KEY, p INT, v INT, INDEX (p, v), FOREIGN KEY (p) REFERENCES parent ON DELETE SET NULL)")
	s.run("INSERT INTO child VALUES (1, 1, 7); DELETE FROM parent WHERE k = 1")
	s.expect("SELECT v FROM child WHERE p IS NULL", "v\n  7\n")
}

func TestAddVirtualColumnValidatesNotNull(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT); INSERT INTO t VALUES (1, NULL)")
	s.expect("ALTER TABLE t ADD COLUMN v INT NOT NULL AS (a + 1) VIRTUAL", "error 23502")
}

func TestNullifTypesItsLiteralByTheOtherArgument(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT coalesce(nullif(NULL, 1) + 1, nullif('2', 1) + 1) AS n", "n\n  3\n")
}

func TestForeignKeyKeepsUniqueWithoutIndex(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (k INT PRIMARY KEY, u INT, CONSTRAINT one UNIQUE WITHOUT INDEX (u))")
	s.run("CREATE TABLE child (u INT REFERENCES parent (u))")
	s.expect("ALTER TABLE parent DROP CONSTRAINT one", "error 2BP01")
	s.run("ALTER TABLE parent DROP CONSTRAINT one CASCADE")
	s.run("INSERT INTO child VALUES (1)")
}
