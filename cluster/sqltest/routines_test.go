package sqltest_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/flow"
	"simulacrum/internal/host/soak"
)

func TestRoutineScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "routines", nil)
}

func TestRoutineScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "routines")
}

// twoGateways returns sessions on two nodes of a new cluster.
func twoGateways(t *testing.T, knobs map[string]int64) (a, b *gateway) {
	w := sqltest.With(t, 3, knobs)
	return openGateway(t, w, 0, ""), openGateway(t, w, 1, "")
}

// TestDefinitionsReachOtherGateways checks that no node uses a routine or a type that has been replaced,
// although it has cached the plan and the compiled body.
func TestDefinitionsReachOtherGateways(t *testing.T) {
	for _, online := range []int64{0, 1} {
		a, b := twoGateways(t, map[string]int64{"sql.online": online})
		a.expect(t, `CREATE DOMAIN d AS int; CREATE TYPE p AS (x int); CREATE TABLE t (k int PRIMARY KEY, v d);
			CREATE FUNCTION inner_f() RETURNS int IMMUTABLE RETURN 1;
			CREATE FUNCTION f(bigint) RETURNS text LANGUAGE plpgsql AS 'DECLARE r p; v d := inner_f(); BEGIN r.x := v; RETURN r; END'`, "")
		b.expect(t, "PREPARE q AS SELECT f(1); PREPARE w AS INSERT INTO t VALUES ($1, $1); EXECUTE w(1); EXECUTE q", "f: (1)")
		for _, step := range [][2]string{
			{"CREATE OR REPLACE FUNCTION inner_f() RETURNS int IMMUTABLE RETURN 2", "f: (2)"},
			{"ALTER TYPE p ADD ATTRIBUTE y int", "f: (2,)"},
			{"ALTER DOMAIN d ADD CHECK (VALUE < 2)", "error 23514"},
			{"CREATE FUNCTION f(int) RETURNS text RETURN 'closer'", "f: closer"},
			{"DROP FUNCTION f(int), f(bigint)", "error 42883"},
		} {
			a.expect(t, step[0], "")
			b.expect(t, "EXECUTE q", step[1])
		}
		b.expect(t, "EXECUTE w(2)", "error 23514")
	}
}

// TestDomainConstraintSeesConcurrentWrite checks that a transaction cannot commit a value that violates a
// constraint which was added after it had read the domain.
func TestDomainConstraintSeesConcurrentWrite(t *testing.T) {
	a, b := twoGateways(t, nil)
	a.expect(t, "CREATE DOMAIN d AS int; CREATE TABLE t (v d)", "")
	b.expect(t, "BEGIN; SELECT count(*) FROM t", "count: 0")
	a.expect(t, "ALTER DOMAIN d ADD CHECK (VALUE > 0)", "")
	if _, err := b.run("INSERT INTO t VALUES (0); COMMIT"); err == nil {
		t.Error("the transaction has committed")
	}
	a.expect(t, "SELECT count(*) FROM t", "count: 0")
}

// TestRoutineIsRetried checks that an exception handler does not catch a conflict, and that the automatic
// retry leaves the writes of one attempt.
func TestRoutineIsRetried(t *testing.T) {
	a, _ := twoGateways(t, nil)
	a.expect(t, `CREATE TABLE t (note text); CREATE SEQUENCE attempts;
		CREATE PROCEDURE p() LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO t VALUES ('before');
			IF nextval('attempts') < 3 THEN PERFORM crdb_internal.force_retry('1h'); END IF;
		EXCEPTION WHEN OTHERS THEN INSERT INTO t VALUES ('caught'); END $$`, "")
	a.expect(t, "CALL p()", "")
	a.expect(t, "SELECT note FROM t", "note: before")
	a.expect(t, "SELECT last_value FROM attempts", "last_value: 3")
}

// TestRoutinesInDistributedPlans checks that domains and composite values work on other nodes, and
// that a plan that calls a routine stays on the gateway.
func TestRoutinesInDistributedPlans(t *testing.T) {
	a, b := twoGateways(t, nil)
	a.expect(t, `CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE p AS (m mood, n int); CREATE DOMAIN small AS int CHECK (VALUE < 30);
		CREATE TABLE t (k int PRIMARY KEY, v p); CREATE FUNCTION f(int) RETURNS bigint STABLE RETURN (SELECT count(*) FROM t WHERE k <= $1)`, "")
	a.expect(t, "INSERT INTO t SELECT k, ROW('glad', nullif(k % 2, 0))::p FROM generate_series(1, 30) k", "")
	a.expect(t, "ALTER TABLE t SPLIT AT VALUES (10), (20)", "")
	if _, err := a.run("ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (1, 1), (2, 10), (3, 20)"); err != nil {
		t.Fatal(err)
	}
	b.expect(t, "SET distsql = always", "")
	for _, q := range []struct {
		sql, want string
		remote    bool
	}{
		{"SELECT sum(f(k)) FROM t WHERE f(k) = k", "sum: 465", false}, // routines run in the session
		{"SELECT v, count(*) FROM t GROUP BY v ORDER BY (v).n", "v|count: (glad,1)|15; (glad,)|15", true},
		{"SELECT count(*) FROM t x JOIN t y ON x.v = y.v", "count: 450", true},
		{"SELECT sum(k::small) FROM t", "error 23514", true},
	} {
		parts := b.w.Sim.ProbeCount(flow.ProbePart)
		b.expect(t, q.sql, q.want)
		if remote := b.w.Sim.ProbeCount(flow.ProbePart) > parts; remote != q.remote {
			t.Errorf("%s: ran on other nodes: %t, want %t", q.sql, remote, q.remote)
		}
	}
}

func TestTxidStatus(t *testing.T) {
	a, b := twoGateways(t, nil)
	status := func(prefix string) string {
		r, err := a.run(prefix + "SELECT txid_current()")
		if err != nil {
			t.Fatal(err)
		}
		return "SELECT txid_status(" + r.rows[0][0] + ") AS s"
	}
	b.expect(t, status(""), "s: committed")
	query := status("BEGIN; SAVEPOINT s; ")
	b.expect(t, query, "s: in progress")
	a.expect(t, "ROLLBACK TO s; "+query, "s: in progress")
	b.expect(t, query, "s: in progress")
	a.expect(t, "COMMIT", "")
	b.expect(t, query, "s: committed")
	query = status("BEGIN; ")
	a.expect(t, "ROLLBACK", "")
	b.expect(t, query, "s: aborted")
	b.expect(t, "SELECT txid_status(1) AS s", "s: NULL")
}
