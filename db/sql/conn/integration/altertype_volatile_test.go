package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

// A job computes the new values as a generated column, which cannot call such a function.
func TestTypeChangeCanUseVolatileFunction(t *testing.T) {
	s := openSession(t, sqltest.With(t, 1, leases), 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 2)")
	s.run("CREATE FUNCTION label(n INT) RETURNS TEXT LANGUAGE plpgsql AS $$ BEGIN RETURN 'n' || n::TEXT; END $$")
	s.run("ALTER TABLE t ALTER v TYPE TEXT USING label(v)")
	s.expect("SELECT v FROM t", "v\n  n2\n")
}
