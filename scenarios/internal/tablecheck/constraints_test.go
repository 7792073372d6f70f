package tablecheck

import (
	"slices"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// Rows that break a constraint are found. The database lets none in, so they stand in a table of the same columns without constraints.
func TestBrokenConstraintsAreFound(t *testing.T) {
	w := sqltest.New(t, 1)
	ask := func(sql string) *client.Result {
		var r client.Result
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			defer c.Close(task)
			return c.Query(task, sql, &r)
		})
		return &r
	}
	ask(`CREATE TABLE p (a INT, b INT, PRIMARY KEY (a, b)); INSERT INTO p VALUES (1, 1);
		CREATE TABLE good (id INT PRIMARY KEY, a INT NOT NULL, b INT, c INT, d INT, CHECK (c < 10), FOREIGN KEY (a, b) REFERENCES p, FOREIGN KEY (b, c) REFERENCES p MATCH FULL,
			UNIQUE (c), UNIQUE WITHOUT INDEX (d), CONSTRAINT high UNIQUE WITHOUT INDEX (a) WHERE id > 10, UNIQUE INDEX partly (a) WHERE d > 5);
		CREATE TABLE bad (id INT PRIMARY KEY, a INT, b INT, c INT, d INT)`)
	all := append(constraintsOf(ask(AllSchemas.withTables(listConstraints)).Values), constraintsOf(ask(AllSchemas.withTables(listNotNull)).Values)...)
	all = slices.DeleteFunc(all, func(c *constraint) bool { return c.table != "public.good" })
	if len(all) != 9 { // id is NOT NULL, too
		t.Fatalf("%d constraints are listed", len(all))
	}
	ask("CREATE DATABASE other; CREATE TABLE other.p (k INT PRIMARY KEY); CREATE TABLE remote (k INT REFERENCES other.p)")
	for _, c := range constraintsOf(ask(AllSchemas.withTables(listConstraints)).Values) {
		if c.refersElsewhere() != (c.table == "public.remote") {
			t.Errorf("%s of %s: refersElsewhere is %v", c.name, c.table, c.refersElsewhere())
		}
	}
	ask("CREATE TYPE pair AS (a INT, b INT); CREATE TABLE pairs (p pair NOT NULL); INSERT INTO pairs VALUES (ROW(NULL, NULL))")
	notNull := constraint{kind: notNullKind, table: "pairs", columns: []string{"p"}}
	if rows := ask(notNull.violations()).Values; len(rows) > 0 {
		t.Errorf("a row of NULLs counts as NULL: %v", rows)
	}
	for _, x := range []struct {
		rows   string
		broken []string
	}{
		{"(1, 1, 1, 1, 1), (2, 1, 1, 1, 2)", []string{"good_c_key"}},
		{"(1, 1, 1, 1, 4), (2, 1, NULL, NULL, 4)", []string{"unique_d"}},
		{"(1, 1, NULL, NULL, 6), (2, 1, NULL, NULL, 7), (3, 1, NULL, NULL, 1)", []string{"partly"}},
		{"(11, 1, NULL, NULL, 1), (12, 1, NULL, NULL, 2)", []string{"high"}},
		{"(1, 1, NULL, NULL, 1), (12, 1, NULL, NULL, 2)", nil},
		{"(1, NULL, NULL, NULL, 6)", []string{"a"}},
		{"(1, 2, 1, 1, 6)", []string{"fk_a_ref_p"}},
		{"(1, 1, NULL, 1, 6)", []string{"fk_b_ref_p"}},
		{"(1, 7, NULL, 11, 6)", []string{"check_c", "fk_b_ref_p"}},
		{"(1, 1, NULL, NULL, NULL), (2, 1, NULL, NULL, NULL)", nil},
	} {
		ask("DELETE FROM bad; INSERT INTO bad VALUES " + x.rows)
		var got []string
		for _, c := range all {
			in := *c
			in.table = "bad"
			query, err := in.query()
			if err != nil {
				t.Fatal(err)
			}
			if len(ask(query).Values) > 0 {
				got = append(got, c.name)
			}
		}
		if !slices.Equal(got, x.broken) {
			t.Errorf("%s breaks %v, want %v", x.rows, got, x.broken)
		}
	}
}

// The catalog names a type without its schema, and two schemas may each have one of that name.
func TestTypesOfOtherSchemasAreFound(t *testing.T) {
	w, result := sqltest.New(t, 1), &Result{}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		node := w.Cluster.Nodes()[0]
		c, err := client.Open(task, node.Server().RPC(), node.Name(), conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close()
		for _, schema := range []string{"one", `"t.wo"`} {
			_, err = c.Exec(task, "CREATE SCHEMA "+schema+"; SET search_path = "+schema+`; CREATE TYPE mood AS ENUM ('sad', 'glad');
				CREATE TABLE diary (m mood CHECK (m <> 'sad'::mood), INDEX (m) WHERE m = 'glad'::mood); RESET search_path`)
			if err != nil {
				return err
			}
		}
		return result.checkDatabase(task, &comparisons{Conn: c, Options: Options{Scope: AllSchemas}, answers: map[question][][]string{}, answered: func() {}})
	})
	if result.indexes != 2 || result.constraints < 2 {
		t.Errorf("checked %d indexes and %d constraints, want 2 and at least 2", result.indexes, result.constraints)
	}
}

// The row fails each condition, but only an immutable one must still hold.
func TestOnlyImmutableChecksAreViolated(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		node := w.Cluster.Nodes()[0]
		c, err := client.Open(task, node.Server().RPC(), node.Name(), conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close()
		_, err = c.Exec(task, `CREATE TABLE e (at timestamptz, day date, twice int GENERATED ALWAYS AS (2) STORED); INSERT INTO e VALUES ('2020-01-01', '2020-01-02');
			CREATE FUNCTION future(d date) RETURNS bool LANGUAGE plpgsql STABLE AS 'BEGIN RETURN d > current_date; END'`)
		if err != nil {
			return err
		}
		db := &comparisons{Conn: c, Options: Options{Scope: AllSchemas, Postgres: true}, searched: "public", answers: map[question][][]string{}, answered: func() {}}
		for where, want := range map[string]int{
			"at::date = day": 0, "at > now() AND twice = 2": 0, "future(day)": 0, "day::text = current_setting('app.day')": 0,
			"day < make_date(2000, 1, 1)": 1, "twice = length('now()')": 1,
		} {
			var r Result
			err := r.checkConstraint(task, db, &constraint{kind: checkKind, table: "public.e", where: where})
			if err != nil || len(r.broken) != want || r.unstable != 1-want {
				t.Errorf("%s: got %+v, %v", where, r, err)
			}
		}
		// Nor can a condition be violated that no query can evaluate.
		var r Result
		err = r.checkConstraint(task, db, &constraint{kind: checkKind, table: "public.e", where: "similarity(day::text, 'a') > 1"})
		if err != nil || len(r.broken) != 0 || r.uninstalled != 1 {
			t.Errorf("without pg_trgm: got %+v, %v", r, err)
		}
		_, err = db.Exec(task, "SELECT 1") // the next constraint needs a transaction that has not failed
		return err
	})
}
