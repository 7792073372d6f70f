package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestNonRecursiveUnionAllKeepsDuplicates(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL), (2, 5), (3, 5)")
	s.expect("WITH RECURSIVE w AS (SELECT k FROM t UNION ALL SELECT k FROM t) SELECT count(*) FROM w", "count\n  6\n")
}

func TestCorrelatedFilterPrecedesDistinctOn(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL), (2, 5), (3, 5)")
	s.expect("SELECT count(*) FROM t l, LATERAL (SELECT DISTINCT ON (v) k FROM t r WHERE r.k >= l.k) d", "count\n  4\n")
}

func TestMergeJoinDoesNotMatchNulls(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL), (2, 5), (3, 5)")
	s.run("CREATE INDEX ON t (v)") // a merge join needs an index for its order
	s.expect("SELECT count(*) FROM t l INNER MERGE JOIN t r ON l.v = r.v", "count\n  4\n")
}

func TestInListWithColumnAfterUnsortedConstants(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, NULL), (2, 5), (3, 5)")
	s.expect("SELECT count(*) FROM t WHERE k IN (3, 2, v)", "count\n  2\n")
}
