package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestTupleInequalityOnIndexExcludesNull(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, a INT, b INT, INDEX i (a, b)); INSERT INTO t VALUES (1, 1, NULL), (2, 1, 1)")
	s.expect("SELECT count(*) FROM t@i WHERE (a, b) <= (1, 2)", "count\n  1\n")
}

func TestTuplesDifferAfterNullField(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (NULL, 1)")
	s.expect("SELECT count(*) FROM t WHERE (a, b) <> (1, 2)", "count\n  1\n")
}

func TestRowsFrameWithLargestOffset(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT count(*) OVER (ROWS BETWEEN CURRENT ROW AND 9223372036854775807 FOLLOWING)", "count\n  1\n")
}

func TestRangeFrameWithOffsetFromNull(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT); INSERT INTO t VALUES (NULL)")
	s.expect("SELECT count(*) OVER (ORDER BY a RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM t", "count\n  1\n")
}

func TestSkippedRowDoesNotConflictWithLaterRow(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE); INSERT INTO t VALUES (1, 1)")
	s.run("INSERT INTO t VALUES (2, 1), (2, 2) ON CONFLICT DO NOTHING")
	s.expect("SELECT count(*) FROM t", "count\n  2\n")
}

func TestCascadeIgnoresNullKey(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE parent (k INT PRIMARY KEY, u INT UNIQUE); INSERT INTO parent VALUES (1, NULL)")
	s.run("CREATE TABLE child (k INT PRIMARY KEY, u INT REFERENCES parent (u) ON DELETE CASCADE)")
	s.run("INSERT INTO child VALUES (1, NULL); DELETE FROM parent WHERE k = 1")
	s.expect("SELECT count(*) FROM child", "count\n  1\n")
}

func TestAlterTypeValidatesLongLimit(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES (1, repeat('x', 101))")
	s.expect("ALTER TABLE t ALTER COLUMN v TYPE VARCHAR(100)", "error 22001")
}
