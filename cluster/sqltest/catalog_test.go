package sqltest_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/virtual"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var catalogSeeds = flag.Int("catalog-seeds", soak.Size(1, 20), "compare the catalogs with PostgreSQL's after generated DDL for this many seeds, from -seed on")

func TestCatalogScripts(t *testing.T) { runScripts(t, "catalog", nil) }

func TestCatalogScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "catalog")
}

// catalogPair is a session on each server, in databases that start with catalogFixture.
type catalogPair struct {
	t        *testing.T
	ours     *gateway
	theirs   *postgres.Conn
	reported map[string]int // by kind of difference
	values   int            // that were compared
}

func newCatalogPair(t *testing.T) *catalogPair {
	theirs, err := postgres.Start(t).Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(theirs.Close)
	return &catalogPair{t: t, theirs: theirs, reported: map[string]int{}}
}

func (p *catalogPair) reset() {
	if _, err := p.theirs.Exec(resetPostgres + ";" + catalogFixture); err != nil {
		p.t.Fatal(err)
	}
	p.ours = openGateway(p.t, sqltest.New(p.t, 1), 0, "")
	p.ours.expect(p.t, "SET database = postgres", "")
	p.ours.expect(p.t, catalogFixture, "")
}

func (p *catalogPair) exec(sql string) (ours, theirs answer) {
	_, err := p.ours.run(sql)
	return newAnswer(nil, err), postgresExecutor(p.theirs)(sql)
}

// differ reports the first few differences of each kind.
func (p *catalogPair) differ(kind, format string, args ...any) {
	if p.reported[kind]++; p.reported[kind] <= 3 {
		p.t.Errorf(kind+": "+format, args...)
	}
}

func (p *catalogPair) audit(seed uint64, name string) {
	sql := "SELECT " + catalogAudit[name]
	ours, ourErr := p.ours.run(sql)
	theirs, theirErr := p.theirs.Exec(sql)
	if ourErr != nil || theirErr != nil {
		p.t.Fatalf("%s: %v; PostgreSQL: %v", sql, ourErr, theirErr)
	}
	for _, want := range theirs.Text() {
		at := slices.IndexFunc(ours.rows, func(row []string) bool { return row[0] == want[0] })
		if at < 0 {
			p.differ(name+" lacks a row", "seed %d: %.150s", seed, strings.Join(want, "|"))
			continue
		}
		for i, column := range theirs.Columns {
			if j := slices.Index(ours.columns, column); j >= 0 {
				if p.values++; ours.rows[at][j] != want[i] {
					p.differ(name+"."+column, "seed %d, %s: got %s, want %s", seed, want[0], ours.rows[at][j], want[i])
				}
			}
		}
		ours.rows = slices.Delete(ours.rows, at, at+1)
	}
	for _, row := range ours.rows {
		p.differ(name+" has an extra row", "seed %d: %.150s", seed, strings.Join(row, "|"))
	}
}

// TestCatalogsAsPostgreSQL compares pg_catalog and information_schema after generated DDL.
func TestCatalogsAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	p := newCatalogPair(t)
seeds:
	for seed := *firstSeed; seed < *firstSeed+uint64(*catalogSeeds); seed++ {
		r := rand.New(rand.NewPCG(seed, 0))
		p.reset()
		for _, rule := range slices.Concat(slices.Repeat([]string{"<table>"}, 5), slices.Repeat([]string{"<definition>"}, 45)) {
			sql := drawHierarchySQL(r, definitionGrammar, rule)
			ours, theirs := p.exec(sql)
			// A statement may be wrong in several ways, of which the servers can report different ones.
			if (ours.err == nil) != (theirs.err == nil) || ours.code() == "XX000" {
				p.differ(ours.code()+" instead of "+theirs.code(), "seed %d: %s: %v; PostgreSQL: %v", seed, sql, ours.err, theirs.err)
				continue seeds
			}
		}
		for _, name := range slices.Sorted(maps.Keys(catalogAudit)) {
			p.audit(seed, name)
		}
	}
	t.Logf("%d values compared, %d kinds of differences", p.values, len(p.reported))
}

// expandAll returns every text that targetGrammar derives from one.
func expandAll(text string) (all []string) {
	name := grammarName.FindString(text)
	if name == "" {
		return []string{text}
	}
	for _, choice := range targetGrammar[strings.Trim(name, "<>")] {
		all = append(all, expandAll(strings.Replace(text, name, choice, 1))...)
	}
	return all
}

// knownTargetErrors has our SQLSTATE for the statements that PostgreSQL answers differently.
var knownTargetErrors = map[string]string{
	"ALTER TABLE vw ALTER b DROP IDENTITY":         "42809", // 55000
	"CREATE TABLE z PARTITION OF pg_class DEFAULT": "42501", // 42P17
	"CREATE TYPE seq AS ENUM ()":                   "42710", // accepted, because a sequence has no row type
}

// TestWrongTargetsAsPostgreSQL aims each kind of DDL at each kind of object, and compares the SQLSTATEs.
func TestWrongTargetsAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	p := newCatalogPair(t)
	p.reset()
	counts := map[string]int{}
	for _, template := range expandAll("<statement>") {
		for _, target := range targets {
			sql := strings.NewReplacer("$o", target[0], "$c", target[1]).Replace(template)
			ours, theirs := p.exec("BEGIN; " + sql)
			p.exec("ROLLBACK")
			switch {
			case ours.equal(theirs):
				counts["agree"]++
			case theirs.err == nil && (ours.code() == "0A000" || ours.code() == "42501" && target[0] == "pg_class"):
				counts["refused as unsupported, or because catalogs are read-only"]++
			case knownTargetErrors[sql] == ours.code():
				counts["listed"]++
			default:
				t.Errorf("%s: got %s, want %s (%v)", sql, ours.code(), theirs.code(), theirs.err)
			}
		}
	}
	t.Log(counts)
}

// TestCatalogLookups checks that a lookup by each key column finds the rows that a full scan has, both
// before and after the table is cached, and that a join reads only those.
func TestCatalogLookups(t *testing.T) {
	soak.Slow(t)
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, catalogFixture+"; CREATE TABLE child (a serial REFERENCES tab); COMMENT ON CONSTRAINT con ON tab IS 'x'; COMMENT ON INDEX idx IS 'y'", "")
	query := func(format string, args ...any) [][]string {
		r, err := g.run(fmt.Sprintf(format, args...))
		if err != nil {
			t.Fatal(fmt.Sprintf(format, args...), err)
		}
		return r.rows
	}
	paths := 0
	for _, name := range query("SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'SYSTEM VIEW'") {
		table := virtual.Tables{}.Table(name[0], name[1])
		for i, c := range table.Columns {
			if !virtual.IsKey(table, i) {
				continue
			}
			from := "SELECT * FROM " + strings.Join(name, ".")
			all := query("%s", from)
			for _, row := range [][]string{all[0], all[min(3, len(all)-1)], all[max(0, len(all)-2)], all[len(all)-1]} {
				want := slices.DeleteFunc(slices.Clone(all), func(r []string) bool { return r[i] != row[i] })
				paths++ // another search path has another cache
				for _, prepare := range []string{fmt.Sprintf("SET search_path = public, p%d", paths), from + " LIMIT 1"} {
					if got := query("%s; %s WHERE %s = '%s'", prepare, from, c.Name, row[i]); !slices.EqualFunc(got, want, slices.Equal) {
						t.Errorf("%s WHERE %s = %s: got %v, want %v", from, c.Name, row[i], got, want)
					}
				}
			}
		}
	}
	plan := fmt.Sprint(query("EXPLAIN ANALYZE SELECT attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE relname = 'tab'"))
	if paths == 0 || !regexp.MustCompile(`virtual scan pg_attribute\D*2\b`).MatchString(plan) {
		t.Errorf("%d lookups; the scan of pg_attribute must return 2 rows: %s", paths, plan)
	}
}

// TestEmptyTableNeedsNoJob checks that only a table with rows, or CONCURRENTLY, starts a job.
func TestEmptyTableNeedsNoJob(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for _, sql := range []string{"CREATE TABLE t (a int)", "CREATE INDEX ON t (a)", "CREATE INDEX CONCURRENTLY ON t (a)",
		"INSERT INTO t VALUES (1)", "ALTER TABLE t ALTER a SET DEFAULT 1", "CREATE INDEX ON t (a)"} {
		g.expect(t, sql, "")
	}
	g.expect(t, "SELECT count(*) FROM crdb_internal.jobs", "count: 2")
}

func TestTruncationNotice(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	for want, level := range []string{"warning", "notice"} {
		g.expect(t, "SET client_min_messages = "+level, "")
		if r, err := g.run("SELECT 1 AS " + strings.Repeat("n", 64)); err != nil || len(r.notices) != want {
			t.Errorf("at level %s: got %q, %v; want %d notices", level, r.notices, err, want)
		}
	}
}
