package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// A deferred check runs a query at the commit. If that scanned the small parent table, it would wait for
// the uncommitted row of the other session.
func TestDeferredForeignKeyPassesUnrelatedWriter(t *testing.T) {
	w := sqltest.New(t, 1)
	writer, s := openSession(t, w, 0), openSession(t, w, 0)
	s.run("CREATE TABLE parents (k INT PRIMARY KEY)")
	s.run("CREATE TABLE children (k INT PRIMARY KEY, p INT REFERENCES parents DEFERRABLE INITIALLY DEFERRED, INDEX (p))")
	s.run("INSERT INTO parents VALUES (0), (1); INSERT INTO children VALUES (0, 0), (1, 1)")
	s.run("ANALYZE parents; ANALYZE children")
	writer.run("BEGIN; INSERT INTO parents VALUES (2)")
	s.run("BEGIN; INSERT INTO children VALUES (5, 5), (6, 6); INSERT INTO parents VALUES (5), (6); COMMIT")

	s.run("BEGIN; INSERT INTO children VALUES (7, 7), (8, 8); INSERT INTO parents VALUES (7)")
	s.expect("COMMIT", "error 23503")
}
