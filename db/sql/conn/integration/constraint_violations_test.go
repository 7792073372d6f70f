package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestConflictUpdateChecksNotNull(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT NOT NULL); INSERT INTO t VALUES (1, 1)")
	s.expect("INSERT INTO t VALUES (1, 2) ON CONFLICT (k) DO UPDATE SET v = NULL", "error 23502")
}

func TestForeignKeyRejectsPartialUniqueIndex(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE p (a INT, b INT)")
	s.run("CREATE UNIQUE INDEX ON p (a) WHERE b > 0")
	s.expect("CREATE TABLE c (a INT REFERENCES p (a))", "error 42830")
}

func TestDeleteFindsChildByIndexPrefix(t *testing.T) {
	s := openSession(t, sqltest.New(t, 1), 0)
	s.run("CREATE TABLE p (a INT PRIMARY KEY); INSERT INTO p VALUES (1)")
	s.run("CREATE TABLE c (a INT REFERENCES p, b INT, PRIMARY KEY (a, b)); INSERT INTO c VALUES (1, 1)")
	s.expect("DELETE FROM p", "error 23503")
}
