package sqltest_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"simulacrum/cluster/replaydb"
	"simulacrum/cluster/sqltest"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var viewSeeds = flag.Int("view-seeds", soak.Size(1, 20), "compare generated views and policies with PostgreSQL for this many seeds, from -seed on")

// TestPoliciesOnSeveralNodes checks that cached plans follow the changes that another node makes.
func TestPoliciesOnSeveralNodes(t *testing.T) {
	w := sqltest.New(t, 3)
	admin := openGateway(t, w, 0, "")
	admin.expect(t, "CREATE USER ann; CREATE ROLE staff; CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1); GRANT SELECT ON t TO ann", "")
	reader := openGateway(t, w, 2, "ann")
	for _, step := range [][2]string{
		{"CREATE POLICY p ON t TO staff USING (true)", "k: 1"}, {"ALTER TABLE t ENABLE ROW LEVEL SECURITY", "k:"},
		{"GRANT staff TO ann", "k: 1"}, {"REVOKE staff FROM ann", "k:"}, {"ALTER ROLE ann BYPASSRLS", "k: 1"}, {"ALTER ROLE ann NOBYPASSRLS", "k:"},
	} {
		admin.expect(t, step[0], "")
		for range 3 { // a repeated statement becomes a point read
			reader.expect(t, "SELECT k FROM t WHERE k = 1", step[1])
		}
	}
}

func TestViewDefinitionNamesColumnsOnlyIfStarHasGrown(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "SET dialect = postgresql; CREATE TABLE t (a int); CREATE VIEW v AS SELECT * FROM t", "")
	const plain = "SELECT * FROM public.t"
	for _, step := range [][2]string{
		{"CREATE INDEX ON t ((a % 16))", plain},
		{"ALTER TABLE t ADD b int", "SELECT a FROM (" + plain + ") AS v"},
		{"ALTER TABLE t DROP b", plain},
	} {
		g.expect(t, step[0], "")
		g.expect(t, "SELECT pg_get_viewdef('v'::regclass) AS def", "def: "+step[1]+";")
	}
}

// viewGrammar extends hierarchyGrammar. Its few names make renamed columns collide with others.
var viewGrammar = map[string][]string{
	"tab":  {"p", "p", "q"},
	"view": {"v0", "v1", "v2"},
	"rel":  {"<tab>", "<tab>", "<view>"},
	"col":  {"<column>", "<column>", "<column>", "d", "e"},
	"query": {"SELECT * FROM <rel>", "SELECT <col> FROM <rel> WHERE <col> > 1", "SELECT x.<col>, y.<col> AS e FROM <rel> x, <rel> y",
		"SELECT <col> FROM p JOIN q USING (c)", "SELECT <col> FROM p NATURAL JOIN q", "SELECT a, d FROM p, q",
		"SELECT (SELECT max(<col> + d) FROM q) AS a FROM p", "SELECT <col> FROM (<query>) s", "WITH p AS (<query>) SELECT * FROM p",
		"SELECT <col> FROM <rel> x (e, d)", "SELECT c, total(<col>) AS b FROM <rel> GROUP BY c", "SELECT <col> AS a FROM <rel> ORDER BY <col>, 1 LIMIT 1",
		"SELECT a FROM p x WHERE EXISTS (SELECT FROM q x WHERE b < d)"},
	"migration": {"CREATE VIEW <view> AS <query>", "DROP VIEW <view> CASCADE", "ALTER TABLE <rel> RENAME <col> TO <col>", "ALTER TABLE <tab> RENAME <col> TO <col>",
		"ALTER TABLE <tab> RENAME <col> TO z; ALTER TABLE <tab> RENAME z TO e", "ALTER TABLE <tab> ADD <col> int DEFAULT <n>",
		"ALTER TABLE <tab> DROP <col>", "ALTER TABLE <tab> ADD <col> int, DROP <col> CASCADE",
		"ALTER TABLE p RENAME TO z; ALTER TABLE q RENAME TO p; ALTER TABLE z RENAME TO q"},

	"target": {"p", "v0", "v1"},
	"cond":   {"<column> <> <n>", "<column> < 5", "a + b > <n>", "<column> IN (SELECT c FROM q)", "NOT EXISTS (SELECT FROM q WHERE d = a)"},
	"items":  {"*", "a, c AS b, b AS c", "a, b, b + c AS c"},
	"option": {"", "WITH LOCAL CHECK OPTION", "WITH CHECK OPTION"},
	"mode":   {"", "", "AS RESTRICTIVE"},
	"rule": {"CREATE POLICY r<i> ON p <mode> <commands>", "CREATE POLICY r<i> ON p <commands>", "DROP POLICY r<i> ON p",
		"ALTER VIEW v<bit> SET (security_invoker = <bit>)", "ALTER VIEW v<bit> ALTER b SET DEFAULT <n>",
		"CREATE OR REPLACE VIEW v0 AS SELECT <items> FROM p WHERE <cond> <option>", "CREATE OR REPLACE VIEW v1 AS SELECT <items> FROM v0 WHERE <cond> <option>"},
	"commands": {"USING (<cond>)", "USING (<cond>) WITH CHECK (<cond>)", "FOR SELECT USING (<cond>)", "FOR INSERT WITH CHECK (<cond>)",
		"FOR UPDATE USING (<cond>)", "FOR DELETE USING (<cond>)"},
	"dml": {"INSERT INTO <target> VALUES (<n>, <value>) ON CONFLICT DO NOTHING", "INSERT INTO <target> (a) VALUES (<n>) ON CONFLICT (a) DO NOTHING",
		"INSERT INTO <target> AS x VALUES (<n>, <n>) ON CONFLICT (a) DO UPDATE SET b = excluded.b WHERE x.a <> 1",
		"UPDATE <target> SET b = <n>", "UPDATE <target> SET c = b WHERE <cond>", "UPDATE <target> SET b = DEFAULT FROM q WHERE a = d",
		"DELETE FROM <target> WHERE <column> = <n>"},
	"access": {"<dml>", "<dml>", "WITH w AS (<dml> RETURNING a, b) SELECT * FROM w ORDER BY 1", "SELECT * FROM <target> ORDER BY 1", "SELECT * FROM <target> ORDER BY 1 FOR UPDATE"},
}

// TestGeneratedViewsAsPostgreSQL changes the tables below random views for odd seeds. For even ones it
// reads and writes through random views and policies.
func TestGeneratedViewsAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	pg, err := replaydb.Postgres(postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(*viewSeeds) {
		seed := *firstSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			p := &sessionPair{t: t, ours: openReference(t, replaydb.Reference(true)), theirs: openReference(t, pg), anyDefinitionError: true}
			run := func(n int, text string) {
				for range n {
					p.statement(drawHierarchySQL(r, viewGrammar, text))
				}
			}
			run(1, "CREATE TABLE q (c int, d int, kept int); INSERT INTO q VALUES (1, 2), (3, 4), (5, 5)")
			if seed%2 == 1 {
				changeBelowViews(run)
			} else {
				writeThroughViews(run, seed)
			}
			t.Logf("%d statements agree, of which %d fail", p.compared, p.failed)
		})
	}
}

func changeBelowViews(run func(int, string)) {
	run(1, "CREATE TABLE p (a int, b int, c int, other int); INSERT INTO p VALUES <row>, <row>, (7, 2, 3)")
	run(1, "CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int)")
	for range 8 {
		run(4, "CREATE VIEW <view> AS <query>")
		run(6, "<migration>")
		for _, view := range viewGrammar["view"] {
			run(1, "SELECT to_json(v)::text FROM "+view+" v ORDER BY 1")
		}
	}
}

func writeThroughViews(run func(int, string), seed uint64) {
	table, role := "CREATE TABLE p (a int PRIMARY KEY, b int, c int DEFAULT 3)", fmt.Sprint("reader", seed)
	if seed%4 == 0 {
		table += " PARTITION BY LIST (a); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1, 2, 3); CREATE TABLE p2 PARTITION OF p DEFAULT"
	}
	run(1, table+"; INSERT INTO p VALUES (1, <n>, <n>), (2, <n>, <n>), (4, <n>, <n>); CREATE ROLE "+role)
	run(1, "CREATE VIEW v0 AS SELECT * FROM p; CREATE VIEW v1 AS SELECT * FROM v0; GRANT ALL ON p, q, v0, v1 TO public")
	run(1, "ALTER TABLE p ENABLE ROW LEVEL SECURITY; CREATE POLICY r1 ON p USING (<cond>)")
	for range 6 {
		run(4, "<rule>")
		run(1, "SET ROLE "+role)
		run(12, "<access>")
		run(1, "RESET ROLE")
		run(1, "SELECT * FROM p ORDER BY 1")
	}
}
