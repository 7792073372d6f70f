package sqltest_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// The session of a backfill has the default database, as may that of a client.
func TestDefaultUsesTheSequenceOfItsDatabase(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for _, sql := range []string{
		"SET dialect = cockroachdb", // its ADD COLUMN is a job
		"CREATE SEQUENCE s START 100", "CREATE DATABASE other", "SET database = other", "CREATE SEQUENCE s",
		"CREATE TABLE t (k int PRIMARY KEY)", "INSERT INTO t VALUES (1)", "ALTER TABLE t ADD n int DEFAULT nextval('s')",
		"SET database = defaultdb", "INSERT INTO other.t (k) VALUES (2)",
	} {
		g.expect(t, sql, "")
	}
	g.expect(t, "SELECT count(*) FROM other.t WHERE n < 100", "count: 2")
}

func TestDefaultNamesNoSequence(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for _, sql := range []string{"SET dialect = cockroachdb", "CREATE DATABASE other", "SET database = other", "CREATE TABLE t AS SELECT 1 AS k"} {
		g.expect(t, sql, "")
	}
	g.expect(t, "ALTER TABLE t ADD n int DEFAULT nextval('t')", "error 42809")
}
