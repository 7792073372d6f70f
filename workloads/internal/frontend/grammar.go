package frontend

import (
	"embed"
	"math/rand/v2"
	"strings"

	"simulacrum/internal/sqlgen/grammar"
)

//go:embed grammar.txt
var grammarFile embed.FS

// Grammar generates statements of every kind, in every spelling that the parser accepts. Their names
// are mostly those of one small schema. They are valid syntax, but need not make sense.
type Grammar struct {
	rules *grammar.Grammar
}

// NewGrammar returns the grammar.
func NewGrammar() *Grammar {
	rules, err := grammar.Parse(grammarFile, "grammar.txt")
	if err != nil {
		panic(err) // the file is part of the binary
	}
	return &Grammar{rules}
}

// Statement returns a statement of any kind, for parsing only.
func (g *Grammar) Statement(r *rand.Rand) string { return g.generate(r, "statement") }

// Unsupported returns a statement that PostgreSQL parses and that the database may refuse with 0A000.
func (g *Grammar) Unsupported(r *rand.Rand) string { return g.generate(r, "unsupported") }

func (g *Grammar) generate(r *rand.Rand, rule string) string {
	return strings.TrimSpace(g.rules.Generate(r, rule, nil, grammar.Limits{Depth: 7}))
}
