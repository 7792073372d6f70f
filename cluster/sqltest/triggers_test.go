package sqltest_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
)

// TestTriggerScripts runs the scripts about triggers and deferrable constraints. COPY uses batches of
// two rows, so that a statement has several.
func TestTriggerScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "triggers", map[string]int64{"sql.copy.rows": 2})
}

func TestTriggerScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "triggers")
}

// TestTriggersOnSeveralNodes checks that a change of a trigger or its function applies to the next
// statement on every node, although that node has a prepared statement and cached descriptors.
func TestTriggersOnSeveralNodes(t *testing.T) {
	w := sqltest.New(t, 3)
	admin, writer := openGateway(t, w, 0, ""), openGateway(t, w, 2, "")
	function := func(value string) string {
		return "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v := " + value + "; RETURN NEW; END'"
	}
	admin.expect(t, "CREATE TABLE t (k serial PRIMARY KEY, v int)", "")
	writer.expect(t, "PREPARE add AS INSERT INTO t (v) VALUES (0) RETURNING v", "")
	for _, step := range []struct{ change, want string }{
		{function("1"), "v: 0"},
		{"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()", "v: 1"},
		{function("2"), "v: 2"},
		{"ALTER TABLE t DISABLE TRIGGER g", "v: 0"},
		{"ALTER TABLE t ENABLE TRIGGER ALL", "v: 2"},
		{"DROP FUNCTION f CASCADE", "v: 0"},
	} {
		admin.expect(t, step.change, "")
		writer.expect(t, "EXECUTE add", step.want)
	}
}

// TestDeferredChecksSeeConcurrentCommits runs two transactions on different nodes that violate a
// deferred constraint only together. The second to commit must fail.
func TestDeferredChecksSeeConcurrentCommits(t *testing.T) {
	w := sqltest.New(t, 3)
	first, second := openGateway(t, w, 0, ""), openGateway(t, w, 1, "")
	for _, sql := range []string{
		"CREATE TABLE p (k int PRIMARY KEY, u int UNIQUE INITIALLY DEFERRED)",
		"CREATE TABLE c (p int REFERENCES p INITIALLY DEFERRED)",
		"CREATE TABLE doctors (k int PRIMARY KEY, on_call bool)",
		"CREATE FUNCTION covered() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ASSERT (SELECT bool_or(on_call) FROM doctors); RETURN NULL; END'",
		"CREATE CONSTRAINT TRIGGER covered AFTER UPDATE ON doctors INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION covered()",
		"INSERT INTO p VALUES (1, 1); INSERT INTO doctors VALUES (1, true), (2, true)",
	} {
		first.expect(t, sql, "")
	}
	for _, pair := range [][2]string{
		{"INSERT INTO p VALUES (2, 5)", "INSERT INTO p VALUES (3, 5)"},
		{"DELETE FROM p WHERE k = 1", "INSERT INTO c VALUES (1)"},
		{"UPDATE doctors SET on_call = false WHERE k = 1", "UPDATE doctors SET on_call = false WHERE k = 2"},
	} {
		second.expect(t, "BEGIN; SELECT count(*) > 0 AS read FROM p, doctors", "read: t") // fixes its snapshot
		first.expect(t, pair[0], "")
		_, err := second.run(pair[1] + "; COMMIT")
		if err == nil || sqlstate.CodeOf(err) != sqlstate.SerializationFailure {
			t.Errorf("%s after a concurrent %s: got %v, want a serialization failure", pair[1], pair[0], err)
		}
		second.expect(t, "ROLLBACK", "")
	}
}
