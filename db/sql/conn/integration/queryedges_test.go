package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// An optimizer that expects at most one row removes the LIMIT.
func TestUniqueColumnHasManyNulls(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE, v INT); INSERT INTO t VALUES (1, NULL, 7), (2, NULL, 7)")
	s.expect("SELECT v FROM t WHERE u IS NULL AND v = 7 LIMIT 1", "v\n  7\nSELECT 1\n")
}

func TestPeersHaveDifferentRowsFrames(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.expect("SELECT count(a) OVER (ORDER BY a ROWS 1 PRECEDING) FROM (VALUES (1), (1)) AS v (a)", "count\n  1\n  2\n")
}

func TestNullArgumentMatchesNoUniqueKey(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE); INSERT INTO t VALUES (1, NULL), (2, 2)")
	s.run("PREPARE q (INT) AS SELECT k FROM t WHERE u = $1")
	for range 10 { // until the session uses a generic plan
		s.expect("EXECUTE q (2)", "k\n  2\nSELECT 1\n")
	}
	s.expect("EXECUTE q (NULL)", "k\nSELECT 0\n")
}

// Every object contains the empty one, so an index cannot look that up as a value.
func TestInvertedIndexWithNestedEmptyObject(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run(`CREATE TABLE t (k INT PRIMARY KEY, j JSONB, INVERTED INDEX i (j)); INSERT INTO t VALUES (1, '{"a": {"b": 1}}'), (2, '{"a": {}}')`)
	s.expect(`SELECT count(*) FROM t@i WHERE j @> '{"a": {}}'`, "count\n  2\n")
}
