//go:build unix

package monitor

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
)

func TestInvariantsSeeHiddenWrites(t *testing.T) {
	soak.Slow(t)
	const schema = `CREATE TABLE t AS SELECT 0 AS n;
		CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'UPDATE t SET n = 2 RETURNING n';
		CREATE VIEW calls AS SELECT f(); CREATE VIEW nested AS TABLE calls`
	session, err := Start(Config{Copy: newTemplate(t, schema), Always: []string{"SELECT n <> 1 FROM t", "SELECT n <> 2 FROM t"}})
	check(t, err)
	c, err := pgconn.Connect(t.Context(), session.URL())
	check(t, err)
	for _, sql := range []string{"EXPLAIN ANALYZE UPDATE t SET n = 1", "SELECT * FROM nested", "UPDATE t SET n = 0"} {
		check(t, c.Exec(t.Context(), sql).Close())
	}
	session.Stop()
	for _, state := range session.invariants {
		if state.brokenBy == nil {
			t.Errorf("%s was never broken", state.query)
		}
	}
}

func TestInnerCommitIsUnknown(t *testing.T) {
	soak.Slow(t)
	template := newTemplate(t, `CREATE TABLE t AS SELECT 0 AS n; CREATE VIEW v AS TABLE t;
		CREATE TABLE other (n int); CREATE TABLE source (n int);
		CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE v SET n = NEW.n; RETURN NEW; END';
		CREATE TRIGGER copies AFTER INSERT ON source FOR EACH ROW EXECUTE FUNCTION f();
		CREATE PROCEDURE put(x int) LANGUAGE plpgsql AS 'BEGIN UPDATE t SET n = x; COMMIT; END'`)
	do := func(body string) string { return "DO $$ BEGIN " + body + "; END $$" }
	for sql, want := range map[string]checker.Valid{
		do("UPDATE t SET n = -1; COMMIT; UPDATE t SET n = 1"):                       checker.Unknown,
		do("CALL put(-1); CALL put(1)"):                                             checker.Unknown,
		do("INSERT INTO source VALUES (-1); COMMIT; INSERT INTO source VALUES (1)"): checker.Unknown,
		do("INSERT INTO other VALUES (-1); COMMIT; DELETE FROM other"):              checker.OK,
		do("UPDATE t SET n = -1; /* COMMIT; */ UPDATE t SET n = 1"):                 checker.OK,
		"CALL put(1)":  checker.OK,
		"CALL put(-1)": checker.Violation,
	} {
		database, err := template.Clone()
		check(t, err)
		session, err := Start(Config{Copy: database, Always: []string{"SELECT n >= 0 FROM t"}})
		check(t, err)
		c, err := pgconn.Connect(t.Context(), session.URL())
		check(t, err)
		check(t, c.Exec(t.Context(), sql).Close())
		check(t, c.Exec(t.Context(), "UPDATE t SET n = 9").Close())
		if r := session.Stop(); r.Verdicts[0].Valid != want {
			t.Errorf("%s: got %v with %q, want %s", sql, r.Verdicts[0], r.Remarks, want)
		}
	}
}
