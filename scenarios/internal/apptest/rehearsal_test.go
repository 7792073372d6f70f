package apptest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/server"
	"simulacrum/scenarios"
	"simulacrum/scenarios/internal/scripts"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// rehearsal is a scratch cluster that determines the supported statements and their effects.
type rehearsal struct {
	t          *rapid.T
	scenario   *scenarios.Scenario
	stage      *scenarios.Stage
	cluster    pgbench.Reference
	eventLimit uint64 // of the current statement
	loader     pgbench.ReferenceConn
	schema     []string // the statements that have succeeded
}

// progress is the table in which each script records that it has committed.
const progress = "defaultdb.public.app_progress"

func startRehearsal(t *rapid.T, s *scenarios.Scenario) *rehearsal {
	resolved, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	r := &rehearsal{t: t, scenario: s, stage: scenarios.NewStage(resolved, scenarios.Options{})}
	connector := scripts.NewConnector(s.SessionDefaults(), false)
	connector.LogIn = true
	r.cluster, err = connector.OpenReference(r.stage.Sim, r.stage.Cluster, r.stage.Close)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.cluster.Close)
	r.loader = r.connect()
	r.watchEvents()
	r.define("CREATE TABLE " + progress + " (step int)")
	r.define("INSERT INTO " + progress + " VALUES (1)")
	return r
}

func (r *rehearsal) connect() pgbench.ReferenceConn {
	session, err := r.cluster.Connect()
	// These are the classes of refused roles, and of databases that do not exist.
	if code := driver.SQLState(err); strings.HasPrefix(code, "28") || strings.HasPrefix(code, "3D") {
		r.t.Skip("the schema has made logins fail: ", err)
	}
	if err != nil {
		r.t.Fatalf("logging in: %v\nafter\n%s", err, strings.Join(r.schema, ";\n"))
	}
	return session
}

// maxStatementEvents leaves out the stress tests among the sources, such as endless recursions.
const maxStatementEvents = 5000

// watchEvents halts the simulation when a statement exceeds its limit.
func (r *rehearsal) watchEvents() {
	s := r.stage.Sim
	s.Schedule(20*time.Millisecond, "limit events", func() {
		if s.Events() > r.eventLimit {
			s.Halt()
		}
		r.watchEvents()
	})
}

// exec runs a statement, and reports whether it has succeeded. An internal error fails the test.
func (r *rehearsal) exec(session pgbench.ReferenceConn, sql string) (rows [][]string, ok bool) {
	r.eventLimit = r.stage.Sim.Events() + maxStatementEvents*uint64(len(r.stage.Cluster.Nodes()))
	results, err := session.Exec(sql)
	if r.stage.Sim.Halted() {
		r.t.Skip("too expensive: ", sql)
	}
	if strings.HasPrefix(driver.SQLState(err), "XX") {
		r.t.Fatalf("%s: %v\nafter\n%s", sql, err, strings.Join(r.schema, ";\n"))
	}
	if len(results) > 0 {
		rows = results[0].Rows
	}
	return rows, err == nil
}

// excluded matches the statements that would join others into a transaction, or end one,
// and those that turn off foreign keys or can cancel their cascades: an application that leaves
// dangling keys is not correct. It also matches bulk loads, which would take most of the time.
var excluded = regexp.MustCompile(`(?i)^\s*(BEGIN|START|COMMIT|END|ROLLBACK|ABORT|RELEASE)\b|DISABLE TRIGGER ALL|session_replication_role|BEFORE DELETE ON|` +
	`generate_series\([^)]*\d{4}`)

var mayCommit = regexp.MustCompile(`(?is)^(DO|CREATE (OR REPLACE )?PROCEDURE)\b.*\bCOMMIT\b`)

// define adds a statement to the schema, and reports true, if it succeeds.
func (r *rehearsal) define(sql string) bool {
	if excluded.MatchString(sql) {
		return false
	}
	_, ok := r.exec(r.loader, sql)
	if ok {
		r.schema = append(r.schema, sql)
		return true
	}
	if mayCommit.MatchString(sql) || strings.HasPrefix(sql, "CALL") && slices.ContainsFunc(r.schema, mayCommit.MatchString) {
		r.t.Skip("it may have committed before it failed: ", sql)
	}
	// A failed statement may have advanced sequences, which the run must repeat without it.
	rows, _ := r.exec(r.loader, `SELECT format('SELECT setval(%L, %s)', name, nextval(name))
		FROM (SELECT format('%I.%I', schemaname, sequencename) AS name FROM pg_sequences WHERE schemaname !~ '^pg_temp') AS s`)
	for _, row := range rows {
		_, allowed := r.exec(r.loader, row[0])
		if allowed {
			r.schema = append(r.schema, row[0])
		}
	}
	return false
}

// observation is a numeric expression, and its values after the schema and after each script.
type observation struct {
	expr   string
	values []string
}

// invariant returns the query that compares the expression with its value at the current step.
func (o observation) invariant() string {
	return fmt.Sprintf("SELECT %s = (ARRAY[%s])[step] FROM %s", o.expr, strings.Join(o.values, ", "), progress)
}

// Limits that keep a case small.
const maxScripts, maxRelations, maxQueries = 3, 4, 8

// counters are the bodies of functions that count the rows of a relation.
var counters = []string{
	"sql AS $body$ SELECT count(*) FROM %s $body$",
	"plpgsql STABLE AS $body$ DECLARE n int := 0; x record; BEGIN FOR x IN SELECT 1 FROM %s LOOP n := n + 1; END LOOP; RETURN n; END $body$",
	"plpgsql AS $body$ DECLARE n int; c CURSOR FOR SELECT count(*) FROM %s; BEGIN OPEN c; FETCH c INTO n; CLOSE c; RETURN n; EXCEPTION WHEN division_by_zero THEN RETURN -1; END $body$",
}

// disturbsChecks matches the queries that use up the time for invariants, change their role, or define
// a variable. That outlasts a rollback, so another query would pass the rehearsal only because of it.
var disturbsChecks = regexp.MustCompile(`pg_sleep|force_retry|set_config\('(role|session_authorization|\w+\.\w+)'`)

// drawObservations returns the row counts of some relations, and expressions that evaluate queries.
func (r *rehearsal) drawObservations(queries []string) (all []observation) {
	relations, _ := r.exec(r.connect(), `SELECT format('%I.%I.%I', database_name, schema_name, name) FROM crdb_internal.tables
		WHERE database_name <> 'system' AND schema_name NOT LIKE 'pg_temp%' ORDER BY table_id DESC`)
	for i, row := range relations[:min(len(relations), maxRelations)] {
		all = append(all, observation{expr: "(SELECT count(*) FROM " + row[0] + ")"})
		if i == 0 {
			body := fmt.Sprintf(rapid.SampledFrom(counters).Draw(r.t, "counter"), row[0])
			r.define("CREATE FUNCTION app_count() RETURNS bigint LANGUAGE " + body)
			all = append(all, observation{expr: "app_count()"})
		}
	}
	queries = slices.DeleteFunc(slices.Clone(queries), func(sql string) bool { return !isQuery(sql) || disturbsChecks.MatchString(sql) || len(sql) > 8<<10 })
	for _, sql := range queries[:min(len(queries), maxQueries)] {
		// A query may depend on the time or the session, so its result is computed but not compared.
		all = append(all, observation{expr: "(SELECT least(count(app_row::text), 0) FROM (" + sql + "\n) AS app_row)"})
	}
	return all
}

// observe appends the current values. It drops the observations that fail or write.
func (r *rehearsal) observe(session pgbench.ReferenceConn, all []observation) (kept []observation) {
	for _, o := range all {
		r.exec(session, "BEGIN READ ONLY")
		rows, ok := r.exec(session, "SELECT "+o.expr+" FROM "+progress)
		r.exec(session, "ROLLBACK")
		if ok && len(rows) == 1 {
			o.values = append(o.values, rows[0][0])
			kept = append(kept, o)
		}
	}
	return kept
}

// tryScript runs a statement and advances the progress in one transaction. It returns that
// script, or "" if it fails.
func (r *rehearsal) tryScript(session pgbench.ReferenceConn, sql string) string {
	script := []string{"BEGIN", sql, "UPDATE " + progress + " SET step = step + 1", "COMMIT"}
	for _, statement := range script {
		_, ok := r.exec(session, statement)
		if !ok {
			r.exec(session, "ROLLBACK")
			return ""
		}
	}
	return joinStatements(script)
}

// joinStatements puts each semicolon on a new line, since a statement may end with a comment.
func joinStatements(all []string) string { return strings.Join(all, "\n;") + "\n;" }

// finish rehearses the scripts, and completes the scenario except for its invariants.
func (r *rehearsal) finish(m material) []observation {
	observations := r.drawObservations(m.queries)
	// As in a run, the schema, the scripts and the invariants each have their own session.
	r.exec(r.loader, "DISCARD ALL")
	client, observer := r.connect(), r.connect()
	r.exec(observer, "SET ROLE NONE")
	observations = r.observe(observer, observations)
	app := &scenarios.Pgbench{SchemaText: scenarios.SQLText(joinStatements(r.schema))}
	steps := slices.DeleteFunc(m.steps, excluded.MatchString)
	for _, sql := range append(steps[:min(len(steps), 2*candidates)], "SELECT 1") {
		if len(app.Scripts) == maxScripts {
			break
		}
		script := r.tryScript(client, sql)
		if script == "" {
			continue
		}
		name := fmt.Sprintf("step%d.sql", len(app.Scripts)+1)
		app.Scripts = append(app.Scripts, scenarios.PgbenchScript{File: name, Text: scenarios.SQLText(script)})
		app.Schedule = append(app.Schedule, "T+0s c1 seed=1 "+name)
		observations = r.observe(observer, observations)
	}
	if len(app.Scripts) == 0 || len(observations) == 0 {
		r.t.Skip("the schema has made the table of progress unusable")
	}
	s := r.scenario
	s.Workload.Name, s.Workload.Pgbench = "pgbench", app
	// The bound on liveness includes the loading of the schema.
	s.Duration = spec.Duration(time.Duration(r.stage.Sim.Now()*5/4).Round(time.Second) + 3*time.Second)
	s.Checks.Liveness, s.Workload.Timeout = s.Duration, s.Duration
	s.Workload.Think = 0
	return observations
}
