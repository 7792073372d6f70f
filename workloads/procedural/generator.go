package procedural

import (
	"embed"
	"math/rand/v2"
	"strings"
)

//go:embed grammar/*.txt
var grammarFiles embed.FS

// Generator returns random statements. All rows of their results are ordered.
type Generator struct {
	grammar  grammar
	postgres bool
}

// New returns a generator. With postgres it keeps to statements on which PostgreSQL 15 agrees.
func New(postgres bool) *Generator {
	g, err := parseGrammar(grammarFiles, "grammar/*.txt")
	if err != nil {
		panic(err) // the files are part of the binary
	}
	return &Generator{g, postgres}
}

func (g *Generator) statements(r *rand.Rand, rule string) (all []string) {
	e := expansion{g.grammar, r, map[string]int{}}
	for _, sql := range strings.Split(e.rule(rule, flagSet{"postgres": g.postgres}), ";;") {
		if sql = strings.TrimSpace(sql); sql != "" {
			all = append(all, sql)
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
