package sqlmodel

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// clauseWords matches the keywords that select an option of a write or a schema change.
var clauseWords = regexp.MustCompile(`\b(ADD|ALTER|DROP|INSERT|UPSERT|UPDATE|DELETE|NOTHING|FROM|USING|LIMIT|NULL|DEFAULT|STORED|VIRTUAL|UNIQUE|CHECK|HASH|INCLUDE|NULLS|WHERE|FULL|VALID)\b`)

// shape describes the drafted statement by its clauses and its effects, apart from all expressions.
func (g *Generator) shape(s Statement) string {
	depth := 0
	clauses := strings.Map(func(r rune) rune {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case depth == 0:
			return r
		}
		return -1
	}, s.SQL)
	codes := slices.Compact(each(g.violated, func(c constraint) string { return c.code }))
	return fmt.Sprint(clauseWords.FindAllString(clauses, -1), codes, len(g.written), g.actions)
}

// anyShape drafts n statements and keeps one, so that each shape among them has the same chance. A
// statement that needs several rare options and a rare outcome would otherwise almost never run.
func (g *Generator) anyShape(n int, generate func() Statement) Statement {
	type state struct {
		database
		draft
		names     int
		statement Statement
	}
	before := state{database: g.database, draft: draft{discard: true}, names: g.names}
	chosen, shapes := before, []string(nil)
	for range n {
		g.database, g.draft, g.names = before.clone(), draft{}, before.names
		s := generate()
		if g.discard {
			continue
		}
		if shape := g.shape(s); !slices.Contains(shapes, shape) {
			if shapes = append(shapes, shape); g.rng.IntN(len(shapes)) == 0 {
				chosen = state{g.database, g.draft, g.names, s}
			}
		}
	}
	g.database, g.draft, g.names = chosen.database, chosen.draft, chosen.names
	return chosen.statement
}
