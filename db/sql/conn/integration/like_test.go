package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestIndexesOfSecondLikeFindTheirRows(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("SET dialect = postgresql; CREATE TABLE a (x INT); CREATE TABLE b (k INT PRIMARY KEY, n INT); CREATE INDEX ON b (n)")
	s.run("CREATE TABLE ab (LIKE a INCLUDING ALL, LIKE b INCLUDING ALL); INSERT INTO ab VALUES (1, 2, 3), (4, 5, 3)")
	s.expect("SELECT x FROM ab@ab_k_key WHERE k = 2", "x\n  1\n")
	s.expect("SELECT sum(x) FROM ab@ab_n_idx WHERE n = 3", "sum\n  5\n")
	s.expect("INSERT INTO ab VALUES (0, 2, 0)", "error 23505")
}
