package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
)

// Each write logs the row's intent with all the values that it keeps. So the log shows whether a
// statement has released its savepoints.
func TestRewritesOfOneRowDropEarlierValues(t *testing.T) {
	const update = "UPDATE t SET n = n + 1 WHERE k = 0;"
	logged := func(t *testing.T, statement string) int64 {
		w := sqltest.ReadCommitted(t, 1)
		s, disk := openSession(t, w, 0), w.Cluster.Nodes()[0].Disk()
		s.run("CREATE TABLE t (k INT PRIMARY KEY, n INT, padding TEXT)")
		s.run("INSERT INTO t VALUES (0, 0, repeat('x', 1000))")
		s.run("CREATE FUNCTION f() RETURNS INT LANGUAGE plpgsql AS 'BEGIN " + update + " RETURN 1; END'")
		before := disk.Used()
		s.run("BEGIN; SAVEPOINT outermost;" + strings.Repeat(statement, 40))
		return disk.Used() - before
	}
	plain := logged(t, update)
	if plain < 40*1000 || plain > 40*10_000 {
		t.Fatalf("40 updates have logged %d bytes", plain)
	}
	for name, statement := range map[string]string{
		"released":    "SAVEPOINT s;" + update + "RELEASE s;",
		"rolled back": "SAVEPOINT s; SAVEPOINT inner_one; ROLLBACK TO s; RELEASE s;" + update,
		"function":    "SELECT f();",
		"handler":     "DO 'BEGIN " + update + " EXCEPTION WHEN unique_violation THEN NULL; END';",
		"conflict":    "INSERT INTO t VALUES (0) ON CONFLICT (k) DO UPDATE SET n = t.n + 1;",
	} {
		t.Run(name, func(t *testing.T) {
			if got := logged(t, statement); got > 2*plain {
				t.Errorf("logged %d bytes, and plain updates %d", got, plain)
			}
		})
	}
}
