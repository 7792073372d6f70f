package procedural

import (
	"embed"
	"math/rand/v2"
	"strings"

	"simulacrum/internal/sqlgen/grammar"
	"simulacrum/internal/sqlgen/sqlname"
)

//go:embed grammar/*.txt
var grammarFiles embed.FS

// Generator returns random statements. All rows of their results are ordered.
type Generator struct {
	grammar  *grammar.Grammar
	postgres bool
	names    *sqlname.Names // nil until DrawNames
}

// New returns a generator. With postgres it keeps to statements on which PostgreSQL 15 agrees.
func New(postgres bool) *Generator {
	g, err := grammar.Parse(grammarFiles, "grammar/*.txt")
	if err != nil {
		panic(err) // the files are part of the binary
	}
	return &Generator{grammar: g, postgres: postgres}
}

// objectNames lists the words in the grammar that DrawNames replaces. A word must not also occur as
// a lower-case keyword or as the name of something built in.
const objectNames = `owners items notes events stock u uv u2 child parent fired other loaded made added removed
	id total place k owner_id qty title body tag v w code parent_id what renamed
	owners_place items_owner items_limit parent_key parent_code child_key child_parent above_zero
	twice total_of pure reader writer listing adjust entry tidy log_row batches add_totals check_limit write_stock
	f g h feel fill size_of_u note broken meddle evict lower_by shifted bad
	stock_write items_tidy items_log log_statement items_unchanged totals_insert totals_update totals_delete t1 t2 t3
	scratch moved mood positive digit pair
	arr item doc price result xs c r outer_loop outer_block`

// DrawNames makes all later statements use names that need quotes, for tables, columns,
// constraints, routines, triggers, schemas, types, variables and labels. Call it before Setup.
func (g *Generator) DrawNames(seed uint64) {
	g.names = sqlname.New(seed, strings.Fields(objectNames)...)
}

func (g *Generator) statements(r *rand.Rand, rule string) (all []string) {
	text := g.grammar.Generate(r, rule, grammar.Flags{"postgres": g.postgres}, grammar.Limits{Recursion: 2})
	for _, sql := range strings.Split(text, ";;") {
		if sql = strings.TrimSpace(sql); sql != "" {
			all = append(all, g.names.Rename(sql))
		}
	}
	return all
}

// Setup returns a transaction that creates the tables, routines and triggers for all others.
func (g *Generator) Setup(r *rand.Rand) []string { return g.statements(r, "setup") }

// Autocommit returns a statement to run outside a transaction block. It commits writes at most once.
func (g *Generator) Autocommit(r *rand.Rand) string { return g.statements(r, "autocommit")[0] }

// Transaction returns a transaction that reads and writes rows.
func (g *Generator) Transaction(r *rand.Rand) []string { return g.statements(r, "transaction") }

// SchemaChange returns a transaction that redefines routines and triggers, or that creates objects
// of its own, uses them and drops them. Many of its statements are meant to fail.
func (g *Generator) SchemaChange(r *rand.Rand) []string { return g.statements(r, "schema_change") }

// Audit returns queries that read all tables.
func (g *Generator) Audit(r *rand.Rand) []string { return g.statements(r, "audit") }
