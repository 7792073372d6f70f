package sqltest_test

import (
	"fmt"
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

func TestAddedColumnLooksSequenceUpInTheSession(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for _, sql := range []string{"SET dialect = cockroachdb", "CREATE DATABASE other", "SET database = other", "CREATE TABLE t AS SELECT 1 AS k"} {
		g.expect(t, sql, "")
	}
	g.expect(t, "ALTER TABLE t ADD n int DEFAULT nextval('t')", "error 42809")
	g.expect(t, "CREATE SEQUENCE s", "")
	g.expect(t, "ALTER TABLE t ADD n int DEFAULT nextval('s'::text)", "")
}

func TestDefaultKeepsItsSequence(t *testing.T) {
	const setUp = "CREATE SEQUENCE s START 100; CREATE SCHEMA a; CREATE SEQUENCE a.s; "
	const inA = "SET search_path = a; CREATE TABLE public.t (n %s); RESET search_path"
	for name, c := range map[string]struct{ column, change, want string }{
		"renamed sequence": {"int DEFAULT nextval('s')", "ALTER SEQUENCE a.s RENAME TO r", "n: 1"},
		"renamed schema":   {"int DEFAULT nextval('a.s')", "ALTER SCHEMA a RENAME TO b", "n: 1"},
		"late binding":     {"int DEFAULT nextval('s'::text)", "", "n: 100"},
		"another function": {"text DEFAULT public.get_val('s')", "", "n: s"},
	} {
		t.Run(name, func(t *testing.T) {
			g := openGateway(t, sqltest.New(t, 1), 0, "")
			g.expect(t, setUp+"CREATE FUNCTION get_val(text) RETURNS text RETURN $1", "")
			g.expect(t, fmt.Sprintf(inA, c.column), "")
			g.expect(t, c.change, "")
			g.expect(t, "INSERT INTO t DEFAULT VALUES RETURNING n", c.want)
		})
	}
}

func TestColumnsOfAnotherDatabaseUseItsSequences(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for _, sql := range []string{
		"CREATE SEQUENCE s START 100", "CREATE DATABASE other", "CREATE SEQUENCE other.public.s",
		"CREATE TABLE other.public.t (k int GENERATED ALWAYS AS IDENTITY)", "INSERT INTO other.public.t DEFAULT VALUES",
		"BEGIN; ALTER TABLE other.public.t ADD n int DEFAULT nextval('s'); COMMIT",
	} {
		g.expect(t, sql, "")
	}
	g.expect(t, "TABLE other.public.t", "k|n: 1|1")
}
