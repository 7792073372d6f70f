package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
)

// A gateway's lease does not have the objects that another has just created.
func TestStatementsFindNewObjects(t *testing.T) {
	w := sqltest.ReadCommitted(t, 3)
	creator, user := openSession(t, w, 0), openSession(t, w, 2)
	user.run("CREATE TABLE t (k INT PRIMARY KEY); PREPARE echo (INT) AS SELECT $1")
	for i, c := range []struct{ create, use string }{
		{"CREATE TABLE # (k INT)", "EXPLAIN SELECT * FROM #"},
		{"CREATE TYPE # AS ENUM ('a')", "PREPARE p (#) AS SELECT $1"},
		{"CREATE FUNCTION #() RETURNS INT LANGUAGE sql AS 'SELECT 1'", "EXECUTE echo (#())"},
		{"CREATE PROCEDURE #() LANGUAGE sql AS 'SELECT 1'", "CALL #()"},
		{"CREATE SEQUENCE #", "SELECT nextval('#')"},
		{"CREATE TABLE # (k INT)", "SELECT '#'::regclass"},
	} {
		t.Run(c.use, func(t *testing.T) {
			user.t, creator.t = t, t
			name := "new_" + string(rune('a'+i))
			user.run("SELECT * FROM t")
			w.Sleep(2 * time.Second) // the node takes a lease
			creator.run(strings.ReplaceAll(c.create, "#", name))
			user.run(strings.ReplaceAll(c.use, "#", name))
		})
	}
}
