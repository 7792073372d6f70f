package sqltest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

func TestAccessScripts(t *testing.T) { runScripts(t, "access", nil) }

func TestAccessScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "access")
}

// rootAndAnn returns two sessions, after root has created ann and run a setup.
func rootAndAnn(t *testing.T, setup string) (w *sqltest.World, root, ann *gateway) {
	w = sqltest.New(t, 1)
	root = openGateway(t, w, 0, "")
	root.expect(t, "CREATE USER ann; "+setup, "")
	return w, root, openGateway(t, w, 0, "ann")
}

func TestAccessOfHistoricalReads(t *testing.T) {
	w, root, ann := rootAndAnn(t, `CREATE TABLE a AS SELECT 'old' AS s; CREATE TABLE b AS TABLE a; CREATE TABLE c AS TABLE a;
		CREATE VIEW v AS TABLE a; CREATE VIEW wide AS TABLE a; GRANT SELECT ON a, b, v, wide TO ann`)
	w.Sleep(time.Minute)
	const past = " AS OF SYSTEM TIME '-50s'"
	ann.expect(t, "SELECT s FROM a"+past, "s: old") // its plan is cached
	root.expect(t, "REVOKE SELECT ON a FROM ann; ALTER TABLE b ENABLE ROW LEVEL SECURITY; GRANT SELECT ON c TO ann; CREATE OR REPLACE VIEW v AS SELECT '' AS s", "")
	ann.expect(t, "SELECT s FROM a"+past, "error 42501")
	ann.expect(t, "SELECT s FROM b"+past, "s:")
	ann.expect(t, "SELECT s FROM c"+past, "s: old")
	ann.expect(t, "SELECT s FROM v"+past, "error 42501")
	root.expect(t, "DROP VIEW wide; CREATE VIEW wide AS SELECT 1 AS n FROM a; GRANT SELECT ON wide TO ann", "")
	ann.expect(t, "SELECT s FROM wide"+past, "error 42501")
	root.expect(t, "SELECT s FROM wide"+past, "s: old")
	ann.expect(t, "BEGIN"+past+"; DO 'BEGIN PERFORM s FROM a; EXCEPTION WHEN OTHERS THEN PERFORM s FROM a; END'", "error 42501")
}

func TestAccessOfOpenTransaction(t *testing.T) {
	w, root, ann := rootAndAnn(t, "CREATE TABLE t AS SELECT 'old' AS s; CREATE TABLE u (k int PRIMARY KEY, n int); GRANT ALL ON t, u TO ann")
	ann.expect(t, "INSERT INTO u VALUES (1, 0)", "")
	w.Sleep(5 * time.Second) // the node takes a descriptor lease
	ann.expect(t, "BEGIN; SELECT n FROM u WHERE k = 2", "n:")
	root.expect(t, "REVOKE ALL ON t FROM ann", "")
	root.expect(t, "UPDATE t SET s = 'new'; UPDATE u SET n = 1", "")
	// The conflict would move the transaction's timestamp past both statements.
	ann.expect(t, "UPDATE u SET n = 2 WHERE k = 1; TABLE t", "error 40001")
}

func TestAccessToKeysInRetryErrors(t *testing.T) {
	_, root, ann := rootAndAnn(t, `CREATE TABLE t (k text PRIMARY KEY, n int); INSERT INTO t VALUES ('hidden', 0); GRANT SELECT (n), UPDATE (n) ON t TO ann`)
	for _, g := range []*gateway{openGateway(t, root.w, 0, ""), ann} {
		g.expect(t, "BEGIN; SELECT count(n) FROM t", "count: 1")
		root.expect(t, "UPDATE t SET n = n + 1", "")
		_, err := g.run("UPDATE t SET n = 100; COMMIT")
		if err == nil || strings.Contains(err.Error(), "hidden") == (g == ann) {
			t.Errorf("want a retry error that shows the key only to root, got %v", err)
		}
		g.expect(t, "ROLLBACK", "")
	}
}

func TestAccessToJobsAndSessions(t *testing.T) {
	_, root, ann := rootAndAnn(t, "CREATE TABLE t AS SELECT 'hidden' AS s")
	root.expect(t, "CREATE INDEX ON t ((s::int))", "error 22P02")
	const jobs = "SELECT count(*) FROM [SHOW JOBS] WHERE error LIKE '%hidden%'"
	root.expect(t, jobs, "count: 1")
	ann.expect(t, jobs, "count: 0")
	root.expect(t, "SET ROLE ann", "")
	ann.expect(t, "SELECT query FROM pg_stat_activity WHERE pid <> pg_backend_pid()", "query: <insufficient privilege>")
	ann.expect(t, "SELECT count(*) FROM [SHOW SESSIONS]", "count: 1")
}

func TestAccessOfJobsAtCommit(t *testing.T) {
	_, _, ann := rootAndAnn(t, "GRANT CREATE ON SCHEMA public TO ann")
	ann.expect(t, `CREATE TABLE t AS SELECT 1 AS k; CREATE TABLE calls (k int); CREATE TABLE users (name text);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.users VALUES (current_user); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER g AFTER INSERT ON calls INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
		CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'INSERT INTO public.calls VALUES (1) RETURNING k'`, "")
	ann.expect(t, "ALTER TABLE t ADD n int DEFAULT f()", "")
	ann.expect(t, "SELECT DISTINCT name FROM users", "name: ann")
}

func TestAccessToDuplicatesInNewIndex(t *testing.T) {
	_, _, ann := rootAndAnn(t, "SET dialect = cockroachdb; CREATE TABLE t (s text); INSERT INTO t VALUES ('hidden'), ('hidden'); GRANT CREATE ON t TO ann")
	ann.expect(t, "SET dialect = cockroachdb", "")
	for _, sql := range []string{"CREATE UNIQUE INDEX ON t (s)", "ALTER TABLE t ADD UNIQUE WITHOUT INDEX (s)", "ALTER TABLE t ADD UNIQUE (s) DEFERRABLE; SELECT 1"} {
		_, err := ann.run(sql)
		if e := sqlstate.As(err); e == nil || e.Code != sqlstate.UniqueViolation || strings.Contains(e.Message+e.Detail, "hidden") {
			t.Errorf("%s: got %#v, want 23505 without the key", sql, e)
		}
	}
}

func TestAccessToOtherDatabases(t *testing.T) {
	_, root, ann := rootAndAnn(t, "")
	root.expect(t, "CREATE DATABASE d", "")
	root.expect(t, "CREATE TABLE d.public.t (k int); GRANT SELECT ON d.public.t TO ann", "")
	ann.expect(t, "TABLE d.t", "k:")
	root.expect(t, "REVOKE CONNECT ON DATABASE d FROM public", "")
	for _, sql := range []string{"TABLE d.t", "TABLE d.public.t", "SELECT set_config('database', 'd', false)"} {
		ann.expect(t, sql, "error 42501")
	}
}

func openWith(w *sqltest.World, node int, o conn.Options) (c *conn.Conn, err error) {
	w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err = w.Cluster.Nodes()[node].Server().SQL().Open(task, o)
		return nil
	})
	return c, err
}

func TestAccessConnectionLimit(t *testing.T) {
	w := sqltest.New(t, 3)
	root := openGateway(t, w, 0, "")
	root.expect(t, "CREATE USER ann CONNECTION LIMIT 1", "")
	w.Sleep(5 * time.Second) // the nodes learn of each other
	openGateway(t, w, 1, "ann")
	if _, err := openWith(w, 2, conn.Options{User: "ann"}); err == nil || sqlstate.CodeOf(err) != "53300" {
		t.Errorf("the second login gave %v, want 53300", err)
	}
	root.expect(t, "ALTER ROLE ann CONNECTION LIMIT 2", "")
	openGateway(t, w, 2, "ann")
}

func TestDumpGetsPostgresDialect(t *testing.T) {
	c, err := openWith(sqltest.New(t, 1), 0, conn.Options{Settings: [][2]string{{"application_name", "pg_dump"}}})
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := c.Setting("dialect"); got != "postgresql" {
		t.Errorf("the dialect is %s", got)
	}
}

func TestRowSizeLimit(t *testing.T) {
	const limit = 64 << 10
	g := openGateway(t, sqltest.With(t, 1, map[string]int64{"replica.command.bytes": limit}), 0, "")
	g.expect(t, "CREATE TABLE t (k int PRIMARY KEY, v text); CREATE TABLE u (k int PRIMARY KEY, v text); CREATE INDEX ON u (k) INCLUDE (v)", "")
	g.expect(t, fmt.Sprintf("INSERT INTO t VALUES (1, repeat('x', %d))", limit*3/4), "")
	for _, sql := range []string{
		fmt.Sprintf("INSERT INTO t VALUES (2, repeat('x', %d))", limit-30), "UPDATE t SET v = v || v", "INSERT INTO u TABLE t",
		"CREATE TABLE w AS SELECT v, v AS v2 FROM t", "ALTER TABLE t ADD c text GENERATED ALWAYS AS (v) STORED",
		"ALTER TABLE t ALTER v TYPE varchar USING v || v", "CREATE INDEX ON t ((v || v))",
	} {
		g.expect(t, sql, "error 54000")
	}
}

func TestIndexDoesNotGiveOwnersPrivileges(t *testing.T) {
	_, _, ann := rootAndAnn(t, `SET dialect = cockroachdb; CREATE TABLE secret AS SELECT 1 AS k; CREATE TABLE t AS TABLE secret; GRANT CREATE, SELECT ON t TO ann; GRANT CREATE ON SCHEMA public TO ann;
		CREATE FUNCTION peek(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT k FROM secret); END'`)
	ann.expect(t, "CREATE INDEX ON t (k)", "")
	ann.expect(t, "CREATE INDEX ON t (peek(k))", "error 42501")
}

// The reason can be a key-value error of the other node, with the boundaries of a range.
func TestAccessToReasonsInWarnings(t *testing.T) {
	for _, user := range []string{"root", "ann"} {
		w := sqltest.New(t, 3)
		openGateway(t, w, 0, "").expect(t, "CREATE USER ann", "")
		g := openGateway(t, w, 0, user)
		g.expect(t, "SELECT count(*) > 0 AS some FROM pg_stat_activity", "some: t")
		w.Cluster.Crash("n3")
		r, err := g.run("TABLE pg_stat_activity")
		_, reason, warned := strings.Cut(strings.Join(r.notices, ""), "the sessions of node 3 are missing")
		if err != nil || !warned || (reason == "") != (user == "ann") {
			t.Errorf("%s: want a warning that shows its reason only to root, got %q, %v", user, r.notices, err)
		}
	}
}

// CockroachDB's CREATE on a view is not enough to replace its query, which runs as its owner.
func TestTemporaryViewDoesNotStandInForOwnership(t *testing.T) {
	_, _, ann := rootAndAnn(t, "SET dialect = cockroachdb; CREATE VIEW v AS SELECT 1 AS a; GRANT CREATE ON v TO ann; GRANT CREATE ON SCHEMA public TO ann")
	ann.expect(t, "CREATE TEMPORARY VIEW v AS SELECT 2 AS a", "")
	ann.expect(t, "CREATE OR REPLACE VIEW v AS SELECT 3 AS a", "error 42501")
}
