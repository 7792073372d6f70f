package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestAdjacentSpansKeepExclusiveEnd(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k TEXT PRIMARY KEY); INSERT INTO t VALUES ('a'), ('b'), ('c')")
	s.expect("SELECT count(*) FROM t WHERE k = 'a' OR k > 'a' AND k < 'c'", "count\n  2\n")
}

func TestLookupJoinKeepsLongConstant(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE l (a INT); INSERT INTO l VALUES (1)")
	s.run("CREATE TABLE r (a INT, v VARCHAR(2), PRIMARY KEY (a, v)); INSERT INTO r VALUES (1, 'ab')")
	s.expect("SELECT count(*) FROM l INNER LOOKUP JOIN r ON l.a = r.a AND v = 'abc'", "count\n  0\n")
}

func TestExceptAllKeepsSurplusDuplicates(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (a INT); INSERT INTO t VALUES (1), (1), (1)")
	s.expect("SELECT count(*) FROM (SELECT a FROM t EXCEPT ALL SELECT 1) d", "count\n  2\n")
}

func TestLimitCountsJoinedRows(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 9), (2, 1)")
	s.expect("SELECT count(*) FROM (SELECT l.k FROM t l JOIN t r ON l.v = r.k LIMIT 1) d", "count\n  1\n")
}
