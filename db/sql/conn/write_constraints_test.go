package conn_test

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
