package grammar

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// Flags holds the flags that are set.
type Flags map[string]bool

// with returns f with changes such as "+loop". It does not modify f.
func (f Flags) with(changes []string) Flags {
	if len(changes) == 0 {
		return f
	}
	out := Flags{}
	maps.Copy(out, f)
	for _, change := range changes {
		out[change[1:]] = change[0] == '+'
	}
	return out
}

func (f Flags) permits(a *alternative) bool {
	return !slices.ContainsFunc(a.conditions, func(c string) bool {
		name, negated := strings.CutPrefix(c, "!")
		return f[name] == negated
	})
}

// Limits bound the size of a text. Beyond a limit only first alternatives are taken. Zero means no limit.
type Limits struct {
	// Recursion is how many expansions of one rule can enclose each other.
	Recursion int
	// Depth is how many expansions of any rules can. It applies to choices too.
	Depth int
}

// Generate returns a random expansion of a rule. It panics if it meets a rule of which no
// alternative applies, which is a mistake in the grammar.
func (g *Grammar) Generate(r *rand.Rand, rule string, flags Flags, limits Limits) string {
	e := expansion{grammar: g, rand: r, limits: limits, recursion: map[string]int{}}
	e.expandRule(rule, flags)
	return e.text.String()
}

// expansion is the state of one call of Generate.
type expansion struct {
	grammar   *Grammar
	rand      *rand.Rand
	limits    Limits
	recursion map[string]int
	depth     int
	text      strings.Builder
}

func reached(n, limit int) bool { return limit > 0 && n >= limit }

func (e *expansion) expand(symbols []symbol, flags Flags) {
	for _, s := range symbols {
		switch {
		case s.rule != "":
			n := s.min
			if s.max > s.min {
				n += e.rand.IntN(s.max - s.min + 1)
			}
			for i := range n {
				if i > 0 {
					e.text.WriteByte(' ')
				}
				e.expandRule(s.rule, flags.with(s.flagChanges))
			}
		case s.choices == nil:
			e.text.WriteString(s.text)
		case reached(e.depth, e.limits.Depth):
			e.expand(s.choices[0], flags)
		default:
			e.expand(s.choices[e.rand.IntN(len(s.choices))], flags)
		}
	}
}

func (e *expansion) expandRule(name string, flags Flags) {
	var chosen *alternative
	total := 0
	for _, a := range e.grammar.rules[name] {
		if !flags.permits(a) {
			continue
		}
		if total += a.weight; e.rand.IntN(total) < a.weight {
			chosen = a
		}
		if reached(e.recursion[name], e.limits.Recursion) || reached(e.depth, e.limits.Depth) {
			break
		}
	}
	if chosen == nil {
		panic(fmt.Sprintf("grammar: no alternative of the rule %q applies with the flags %v", name, flags))
	}
	e.recursion[name]++
	e.depth++
	e.expand(chosen.symbols, flags)
	e.depth--
	e.recursion[name]--
}
