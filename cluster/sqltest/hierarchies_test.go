package sqltest_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/replaydb"
	"simulacrum/cluster/sqltest"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var hierarchySeeds = flag.Int("hierarchy-seeds", soak.Size(2, 20), "compare generated hierarchies with PostgreSQL for this many seeds, from -seed on")

func TestHierarchyScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "hierarchies", map[string]int64{"sql.copy.rows": 2})
}

func TestHierarchyScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "hierarchies")
}

func TestOnConflictWithoutPartitions(t *testing.T) {
	session := openReference(t, replaydb.Reference(true))
	for _, step := range []struct{ sql, code string }{
		{"CREATE TABLE t (a int, b int, CONSTRAINT uq UNIQUE (a)) PARTITION BY LIST (a)", ""},
		{"INSERT INTO t VALUES (1, 2) ON CONFLICT (a) DO UPDATE SET b = 3", "23514"},
		{"INSERT INTO t VALUES (1, 2) ON CONFLICT ON CONSTRAINT uq DO NOTHING", "23514"},
		{"INSERT INTO t SELECT 1, 2 WHERE false ON CONFLICT (a) DO NOTHING", ""},
		{"INSERT INTO t VALUES (1, 2) ON CONFLICT (b) DO NOTHING", "42P10"},
	} {
		if got, err := session.Exec(step.sql); err != nil || got.Code != step.code {
			t.Errorf("%s: got %q %s, %v, want %q", step.sql, got.Code, got.Message, err, step.code)
		}
	}
}

// TestPartitionsOnSeveralNodes checks that a node with cached plans and descriptors puts no row into
// the default partition that belongs in a new one.
func TestPartitionsOnSeveralNodes(t *testing.T) {
	w := sqltest.New(t, 3)
	admin, writer := openGateway(t, w, 0, ""), openGateway(t, w, 2, "")
	admin.expect(t, "CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF p DEFAULT", "")
	writer.expect(t, "PREPARE routed AS INSERT INTO p VALUES ($1) RETURNING tableoid::regclass; PREPARE direct AS INSERT INTO rest VALUES ($1)", "")
	writer.expect(t, "EXECUTE direct(0); EXECUTE routed(0)", "tableoid: rest")
	admin.expect(t, "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)", "")
	writer.expect(t, "EXECUTE routed(1)", "tableoid: p1")
	writer.expect(t, "EXECUTE direct(1)", "error 23514")

	writer.expect(t, "BEGIN; SELECT k FROM p1", "k: 1")
	admin.expect(t, "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2)", "")
	if _, err := writer.run("EXECUTE direct(2); COMMIT"); err == nil {
		t.Error("a transaction with the old bounds has committed")
	}
}

// hierarchyGrammar has the alternatives for each <name>. Every table has the columns a, b and c.
var hierarchyGrammar = map[string][]string{
	"t":      {"t0", "t0", "t0", "t<i>", "t<i>"},
	"i":      {"1", "2", "3", "4", "5"},
	"only":   {"", "", "", "ONLY"},
	"n":      {"0", "<i>", "<i>", "<i>", "<i>", "<i>", "7", "9"},
	"value":  {"<n>", "<n>", "<n>", "<n>", "<n>", "<n>", "<n>", "NULL"},
	"column": {"a", "b", "c"},
	"extra":  {"x", "x", "y"},
	"row":    {"(<n>, <value>, <value>)"},
	"where":  {"<column> = <n>", "a < <n>", "a >= <n> AND b <> <n>", "b IS NULL OR a IN (<n>, <n>)", "a IN (SELECT b FROM <t>)"},
	"sub":    {"", "", "", "PARTITION BY <key>"},
	"low":    {"<n>", "<n>", "MINVALUE"},
	"high":   {"<n>", "<n>", "MAXVALUE"},
	"bit":    {"0", "1"},
	"partition": {"CREATE TABLE t<i> PARTITION OF <t> <bound> <sub>", "CREATE TABLE t<i> PARTITION OF t0 (c DEFAULT <n>) <bound>",
		"ALTER TABLE <t> ATTACH PARTITION t<i> <bound>"},
	"child":  {"CREATE TABLE t<i> () INHERITS (<t>)", "CREATE TABLE t<i> (x int, b int) INHERITS (<t>, t<i>)", "ALTER TABLE t<i> INHERIT <t>"},
	"change": {"ALTER TABLE <only> <t> <command>", "ALTER TABLE <only> <t> <command>", "ALTER TABLE t0 <command>", "ALTER TABLE t0 <command>", "<other>"},
	"other": {"ALTER TABLE <t> DETACH PARTITION t<i>", "ALTER TABLE t<i> NO INHERIT <t>", "DROP TABLE t<i>", "TRUNCATE <only> t<i>",
		"CREATE INDEX i<bit> ON <t> (c, (a + b)) WHERE b > 1", "DROP INDEX i<bit>", "CREATE TABLE t<i> (LIKE t0 INCLUDING CONSTRAINTS) <sub>"},
	"command": {"ADD <extra> int DEFAULT <value>", "ADD <extra> int", "DROP <extra>", "RENAME x TO y", "ALTER <extra> TYPE int8", "ALTER c SET DEFAULT <n>",
		"ALTER c SET NOT NULL", "ALTER c DROP NOT NULL", "ADD CONSTRAINT ck CHECK (c <> 9)", "DROP CONSTRAINT ck", "ADD CONSTRAINT uq UNIQUE (a, b)",
		"DROP CONSTRAINT uq", "ADD PRIMARY KEY (b, a)", "DROP CONSTRAINT t0_pkey", "DROP CONSTRAINT t0_a_fkey",
		"ADD FOREIGN KEY (a) REFERENCES keys ON DELETE CASCADE ON UPDATE CASCADE"},
	"write": {"INSERT INTO <t> (a, b, c) VALUES <row>", "INSERT INTO <t> (a, b) VALUES (<n>, <n>)",
		"INSERT INTO <t> (a, b, c) VALUES <row>, <row>, <row> ON CONFLICT DO NOTHING",
		"INSERT INTO <t> AS t (a, b, c) VALUES <row> ON CONFLICT (a, b) DO UPDATE SET c = t.c + excluded.c",
		"UPDATE <only> <t> SET <column> = <value> WHERE <where>", "UPDATE <t> SET c = k FROM keys WHERE k = b",
		"DELETE FROM <only> <t> WHERE c < <n> AND (<where>)"},
	"use":       {"<returning>", "<returning>", "<write>", "<write>", "SELECT a, b, c FROM <only> <t> WHERE <where> ORDER BY 1, 2, 3", "UPDATE keys SET k = <n> WHERE k = <n>"},
	"returning": {"WITH w AS (<write> RETURNING *) SELECT w::text FROM w ORDER BY 1"},
}

// partitionGrammars complete hierarchyGrammar. A seed uses one, so that bounds fit their keys.
var partitionGrammars = []map[string][]string{
	{"key": {"RANGE (a)", "RANGE (b)", "RANGE ((a + b))"}, "bound": {"DEFAULT", "FOR VALUES FROM (<low>) TO (<high>)", "FOR VALUES FROM (<bit>) TO (<i>)"}},
	{"key": {"RANGE (a, b)", "RANGE (b, a)"}, "bound": {"DEFAULT", "FOR VALUES FROM (<n>, <low>) TO (<n>, <high>)", "FOR VALUES FROM (<low>, MINVALUE) TO (<high>, MAXVALUE)"}},
	{"key": {"LIST (a)", "LIST (b)", "LIST ((a % 3))"}, "bound": {"DEFAULT", "FOR VALUES IN (<value>, <value>)", "FOR VALUES IN (<value>)"}},
	{"key": {"HASH (a)", "HASH (b, a)"}, "bound": {"FOR VALUES WITH (MODULUS 2, REMAINDER <bit>)", "FOR VALUES WITH (MODULUS 4, REMAINDER <n>)"}},
}

var grammarName = regexp.MustCompile(`<\w+>`)

func drawHierarchySQL(r *rand.Rand, strategy map[string][]string, text string) string {
	return grammarName.ReplaceAllStringFunc(text, func(name string) string {
		name = strings.Trim(name, "<>")
		choices := slices.Concat(hierarchyGrammar[name], strategy[name])
		return drawHierarchySQL(r, strategy, choices[r.IntN(len(choices))])
	})
}

// hierarchyAudit shows the rows and the catalog.
var hierarchyAudit = []string{
	"SELECT tableoid::regclass::text, t0::text FROM t0 ORDER BY 1, 2",
	"SELECT inhrelid::regclass::text, inhparent::regclass::text FROM pg_inherits ORDER BY 1, 2",
	"SELECT relname, relkind, relispartition, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid) FROM pg_class WHERE relname ~ '^t[0-9]' ORDER BY 1",
	"SELECT relname, attname, atttypid, attnotnull, attislocal, attinhcount FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE relname LIKE 't_' AND attname LIKE '_' ORDER BY 1, 2",
	"SELECT relname, conname, conislocal, coninhcount FROM pg_constraint JOIN pg_class c ON c.oid = conrelid WHERE relname LIKE 't_' ORDER BY 1, 2",
}

// TestGeneratedHierarchiesAsPostgreSQL changes and uses a random hierarchy: of partitions for odd
// seeds, and by INHERITS for even ones.
func TestGeneratedHierarchiesAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	pg, err := replaydb.Postgres(postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(*hierarchySeeds) {
		seed := *firstSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			p := &sessionPair{t: t, ours: openReference(t, replaydb.Reference(true)), theirs: openReference(t, pg)}
			run := func(n int, text string) {
				for range n {
					p.statement(drawHierarchySQL(r, partitionGrammars[seed/2%4], text))
				}
			}
			root, link := "; CREATE TABLE anchor () INHERITS (t0)", "<child>"
			if seed%2 == 1 {
				root, link = " PARTITION BY <key>", "<partition>"
			}
			run(1, "CREATE TABLE keys (k int PRIMARY KEY); INSERT INTO keys SELECT generate_series(0, 7)")
			run(1, "CREATE TABLE t5 (c int, b int, a int); INSERT INTO t5 VALUES <row>; CREATE TABLE t0 (a int, b int, c int)"+root)
			p.anyDefinitionError = true
			run(r.IntN(2), "ALTER TABLE t0 ADD CONSTRAINT uq UNIQUE (a, b)")
			run(12, link)
			for range 5 {
				run(3, link)
				run(6, "<change>")
				run(15, "<use>")
				for _, sql := range hierarchyAudit {
					if !p.exec(sql) {
						t.Fatalf("%s has failed", sql)
					}
				}
			}
			t.Logf("%d statements agree, of which %d fail", p.compared, p.failed)
		})
	}
}
