package frontend

import (
	_ "embed" // for the grammar
	"math/rand/v2"
	"strings"
)

// grammarText is described in its own first lines.
//
//go:embed grammar.txt
var grammarText string

// Grammar generates statements of every kind, in every spelling that the parser accepts. Their names
// are mostly those of one small schema. They are valid syntax, but need not make sense.
type Grammar struct {
	rules map[string][]sequence
}

type sequence []symbol

// symbol is a text, the name of a rule, or a choice.
type symbol struct {
	text, rule string
	choices    []sequence
}

// NewGrammar returns the grammar.
func NewGrammar() *Grammar {
	g, name := &Grammar{rules: map[string][]sequence{}}, ""
	for line := range strings.Lines(grammarText) {
		switch text := strings.TrimSpace(line); {
		case text == "" || line[0] == '#':
		case line[0] == '\t':
			s, _ := parseSequence(text, false)
			g.rules[name] = append(g.rules[name], s)
		default:
			name = strings.TrimSuffix(text, ":")
		}
	}
	return g
}

// parseSequence reads symbols up to the end of the text or, if nested, of the alternative.
func parseSequence(text string, nested bool) (s sequence, rest string) {
	for text != "" && !(nested && (text[0] == '|' || text[0] == '}')) {
		n := 1
		switch text[0] {
		case '`':
			s, n = append(s, symbol{text: text[1:2]}), 2
		case '$':
			n = len(text) - len(strings.TrimLeft(text[1:], "abcdefghijklmnopqrstuvwxyz_"))
			s = append(s, symbol{rule: text[1:n]})
		case '{':
			var choice symbol
			for text[0] != '}' {
				var alternative sequence
				alternative, text = parseSequence(text[1:], true)
				choice.choices = append(choice.choices, alternative)
			}
			s = append(s, choice)
		default:
			n += strings.IndexAny(text[1:]+"$", "`${|}")
			s = append(s, symbol{text: text[:n]})
		}
		text = text[n:]
	}
	return s, text
}

// maxDepth is the nesting of rules below which only first alternatives are taken.
const maxDepth = 7

// Statement returns a statement of any kind, for parsing only.
func (g *Grammar) Statement(r *rand.Rand) string { return g.generate(r, "statement") }

// Unsupported returns a statement that PostgreSQL parses and that the database may refuse with 0A000.
func (g *Grammar) Unsupported(r *rand.Rand) string { return g.generate(r, "unsupported") }

func (g *Grammar) generate(r *rand.Rand, rule string) string {
	var b strings.Builder
	g.expand(&b, r, sequence{{rule: rule}}, 0)
	return strings.TrimSpace(b.String())
}

func (g *Grammar) expand(b *strings.Builder, r *rand.Rand, s sequence, depth int) {
	for _, x := range s {
		choices, below := x.choices, depth
		if x.rule != "" {
			if choices, below = g.rules[x.rule], depth+1; choices == nil {
				panic("frontend: the grammar has no rule " + x.rule)
			}
		}
		switch {
		case choices == nil:
			b.WriteString(x.text)
		case depth >= maxDepth:
			g.expand(b, r, choices[0], below)
		default:
			g.expand(b, r, pick(r, choices), below)
		}
	}
}
