package apptest

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"pgregory.net/rapid"

	"simulacrum/cluster/always"
	"simulacrum/cluster/replaydb"
	"simulacrum/db/sql/parser"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/procedural"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/scenarios"
)

// material is what a source supplies beside the schema, which it passes to rehearsal.define. Any
// statement may fail.
type material struct {
	steps   []string // candidates for scripts
	queries []string // candidates for invariants
}

// source draws the SQL of an application.
type source func(*rapid.T, *rehearsal) material

// candidates is the number of steps and of queries that a generator supplies.
const candidates = 5

// smithCatalog holds the types and functions of the database. It is loaded once.
var smithCatalog = sync.OnceValues(func() (*smith.Catalog, error) {
	db, err := replaydb.Reference(false).Open()
	if err != nil {
		return nil, err
	}
	defer db.Close()
	return smith.LoadCatalog(func(sql string) ([][]string, error) {
		result, err := db.Exec(sql)
		if result.Failed() {
			err = errors.New(result.Message)
		}
		return result.Rows, err
	})
})

// fromSmith generates tables of all types, indexes and localities, and then alters them.
func fromSmith(t *rapid.T, r *rehearsal) (m material) {
	catalog, err := smithCatalog()
	if err != nil {
		t.Fatal(err)
	}
	postgres := r.scenario.Dialect == scenarios.DialectPostgres
	options := smith.Options{
		Seed: rapid.Uint64().Draw(t, "smith"), Names: smith.NameStyle(rapid.IntRange(0, int(smith.KeywordNames)).Draw(t, "names")),
		Postgres: postgres, Deterministic: true, IndexKinds: true, MaxRows: 4, Disable: smith.Bulk,
	}
	if len(r.scenario.Topology.Regions) > 1 {
		options.Regions = regions
		r.define(fmt.Sprintf("ALTER DATABASE defaultdb PRIMARY REGION %q", regions[0]))
		for _, name := range regions[1:] {
			r.define(fmt.Sprintf("ALTER DATABASE defaultdb ADD REGION %q", name))
		}
	}
	g := smith.New(catalog, options)
	for _, s := range g.CreateSchema() {
		r.define(s.SQL)
	}
	changes := alter.New(g, alter.Options{Postgres: postgres, Nodes: 1})
	for _, table := range g.Schema.BaseTables() {
		migrate(r, changes.Next(table))
	}
	for range candidates {
		m.steps = append(m.steps, g.DML().SQL)
		m.queries = append(m.queries, g.Query().SQL)
	}
	m.queries = append(m.queries, g.Expression().SQL, g.Inspect().SQL)
	return m
}

// migrate adds a change to the schema, and to the generator's model if it succeeds.
func migrate(r *rehearsal, c *alter.Change) {
	if c == nil || c.Undone {
		return
	}
	for _, s := range c.Statements {
		defined := r.define(s.SQL)
		if !defined {
			return
		}
	}
	c.Commit()
}

// fromProcedural generates functions, procedures, triggers and deferred constraints.
func fromProcedural(t *rapid.T, r *rehearsal) (m material) {
	rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "procedural"), 0))
	g := procedural.New(r.scenario.Dialect == scenarios.DialectPostgres)
	if rapid.Bool().Draw(t, "quoted") {
		g.DrawNames(rng.Uint64())
	}
	// A change drops its own objects at the end, so only a prefix leaves them in the schema.
	setup, change := g.Setup(rng), g.SchemaChange(rng)
	for _, sql := range slices.Concat(setup, change[:rng.IntN(len(change)+1)]) {
		r.define(sql)
	}
	for range candidates {
		m.steps = append(m.steps, g.Transaction(rng)...)
	}
	m.queries = slices.Concat(m.steps, g.Audit(rng))
	return m
}

// testFile holds the statements of a SQL test.
type testFile struct {
	path       string
	statements []string
}

// readTestFiles returns the SQL tests of the module that create tables.
func readTestFiles() (all []testFile, err error) {
	module := os.DirFS("../../..")
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.Contains(path, "/testdata/") {
			return err
		}
		text, err := fs.ReadFile(module, path)
		statements := statementsOf(string(text))
		if slices.ContainsFunc(statements, func(sql string) bool { return strings.HasPrefix(sql, "CREATE TABLE") }) {
			all = append(all, testFile{path, statements})
		}
		return err
	}
	for _, root := range []string{"cluster/sqltest", "db/sql/conn", "cmd/simulate/internal/serve/testdata/applications"} {
		if err := fs.WalkDir(module, root, visit); err != nil {
			return nil, err
		}
	}
	return all, nil
}

var datadrivenInput = regexp.MustCompile(`(?ms)^sql\b[^\n]*\n(.*?)\n----$`)

// statementsOf returns the statements of a datadriven file, or else of a file with SQL on some lines.
func statementsOf(file string) (all []string) {
	var inputs []string
	for _, match := range datadrivenInput.FindAllStringSubmatch(file, -1) {
		inputs = append(inputs, match[1])
	}
	if inputs == nil {
		inputs = strings.Split(file, "\n")
	}
	for _, input := range inputs {
		statements, err := parser.Parse(input)
		if err != nil {
			continue // an expected result, or a test of the parser
		}
		for _, s := range statements {
			all = append(all, s.Text)
		}
	}
	return all
}

// fromTests cuts a SQL test in two. The first part is the schema, and the second has the scripts.
func fromTests(files []testFile) source {
	return func(t *rapid.T, r *rehearsal) (m material) {
		// Rapid favors small numbers, which would leave out most files and their later parts.
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "file"), r.scenario.Seed))
		file := files[rng.IntN(len(files))]
		cut := 1 + rng.IntN(len(file.statements))
		t.Logf("%s, up to statement %d", file.path, cut)
		for _, sql := range file.statements[:cut] {
			if !isQuery(sql) {
				r.define(sql)
			}
		}
		m.steps = slices.DeleteFunc(slices.Clone(file.statements[cut:]), isQuery)
		m.queries = file.statements[max(0, cut-2*candidates):min(len(file.statements), cut+candidates)]
		return m
	}
}

func isQuery(sql string) bool { return always.Validate(sql) == nil }
