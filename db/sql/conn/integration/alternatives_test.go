package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestOptimizerAlternativeSelectsPlan(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT, INDEX by_v (v))")
	s.run("INSERT INTO t VALUES (1, 2), (2, 1)")
	// The order of the rows shows which index was read.
	s.run("SET optimizer_alternative = 1")
	s.expect("SELECT k, v FROM t WHERE v > 0", "k | v\n  1 | 2\n  2 | 1\n")
	s.run("SET optimizer_alternative = 2")
	s.expect("SELECT k, v FROM t WHERE v > 0", "k | v\n  2 | 1\n  1 | 2\n")
	s.run("SET optimizer_alternative = 1000")
	s.expect("SELECT k FROM t WHERE v = 1", "error 42704")
}
