package procedural

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// grammar maps the name of a rule to its alternatives.
type grammar map[string][]*alternative

type alternative struct {
	weight int
	// conditions are flags that must be set or, with a leading "!", must not.
	conditions []string
	text       string
}

var (
	headerPattern = regexp.MustCompile(`^\[([^\]]*)\] ?`)
	// The groups are: inline choices, rule, flags, minimum and maximum repetitions.
	referencePattern = regexp.MustCompile(`@\{([^}]*)\}|@([a-z_]+)((?:[+-][a-z]+)*)(?:\*(\d+)-(\d+))?`)
	flagPattern      = regexp.MustCompile(`[+-][a-z]+`)
)

// parseGrammar reads all files that match a pattern. Several files may add alternatives to one rule.
func parseGrammar(files fs.FS, pattern string) (grammar, error) {
	names, err := fs.Glob(files, pattern)
	if err != nil {
		return nil, err
	}
	g := grammar{}
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		var rule string
		var last *alternative
		for i, line := range strings.Split(string(text), "\n") {
			switch {
			case line == "" || line[0] == '#':
			case line[0] != '\t' && strings.HasSuffix(line, ":"):
				rule, last = strings.TrimSuffix(line, ":"), nil
			case strings.HasPrefix(line, "\t\t") && last != nil:
				last.text += " " + strings.TrimSpace(line)
			case line[0] == '\t' && rule != "":
				last = parseAlternative(line[1:])
				g[rule] = append(g[rule], last)
			default:
				return nil, fmt.Errorf("%s:%d: expected a rule or an alternative", name, i+1)
			}
		}
	}
	return g, nil
}

func parseAlternative(line string) *alternative {
	a := &alternative{weight: 1, text: line}
	if m := headerPattern.FindStringSubmatch(line); m != nil {
		a.text = line[len(m[0]):]
		for _, word := range strings.Fields(m[1]) {
			if n, err := strconv.Atoi(word); err == nil {
				a.weight = n
			} else {
				a.conditions = append(a.conditions, word)
			}
		}
	}
	return a
}

// flagSet holds the flags that are in effect.
type flagSet map[string]bool

// with returns a copy of f with changes such as "+loop-write".
func (f flagSet) with(changes string) flagSet {
	out := maps.Clone(f)
	for _, change := range flagPattern.FindAllString(changes, -1) {
		out[change[1:]] = change[0] == '+'
	}
	return out
}

func (f flagSet) permits(a *alternative) bool {
	return !slices.ContainsFunc(a.conditions, func(c string) bool {
		name, negated := strings.CutPrefix(c, "!")
		return f[name] == negated
	})
}

// maxNesting is how many expansions of one rule can enclose each other and still choose freely.
const maxNesting = 2

// expansion is the state of expanding one text.
type expansion struct {
	grammar grammar
	rand    *rand.Rand
	nesting map[string]int
}

// expand replaces the references in a text.
func (e *expansion) expand(text string, flags flagSet) string {
	return referencePattern.ReplaceAllStringFunc(text, func(reference string) string {
		m := referencePattern.FindStringSubmatch(reference)
		if m[2] == "" {
			choices := strings.Split(m[1], "|")
			return e.expand(choices[e.rand.IntN(len(choices))], flags)
		}
		n := 1
		if m[4] != "" {
			low, _ := strconv.Atoi(m[4]) // the pattern admits only digits
			high, _ := strconv.Atoi(m[5])
			n = low + e.rand.IntN(high-low+1)
		}
		parts := make([]string, n)
		for i := range parts {
			parts[i] = e.rule(m[2], flags.with(m[3]))
		}
		return strings.Join(parts, " ")
	})
}

// rule expands a random alternative. It panics if none applies, which is a mistake in the grammar.
func (e *expansion) rule(name string, flags flagSet) string {
	var chosen *alternative
	total := 0
	for _, a := range e.grammar[name] {
		if !flags.permits(a) {
			continue
		}
		if total += a.weight; e.rand.IntN(total) < a.weight {
			chosen = a
		}
		if e.nesting[name] >= maxNesting {
			break
		}
	}
	if chosen == nil {
		panic(fmt.Sprintf("procedural: no alternative of the rule %q applies with the flags %v", name, flags))
	}
	e.nesting[name]++
	defer func() { e.nesting[name]-- }()
	return e.expand(chosen.text, flags)
}
