package grammar

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
)

// Grammar is a set of rules.
type Grammar struct {
	rules map[string][]*alternative
}

type alternative struct {
	weight int
	// conditions are flags that must be set or, with a leading "!", must not.
	conditions []string
	symbols    []symbol

	source, position string
}

// symbol is a literal text, a choice, or a reference to a rule.
type symbol struct {
	text    string
	choices [][]symbol

	rule        string
	flagChanges []string // such as "+loop"
	min, max    int      // repetitions
}

var (
	headerPattern = regexp.MustCompile(`^\[([^\]]*)\] ?`)
	// The groups are: rule, flags, minimum and maximum repetitions.
	referencePattern = regexp.MustCompile(`^@([a-z_]+)((?:[+-][a-z]+)*)(?:\*(\d+)-(\d+))?`)
	flagPattern      = regexp.MustCompile(`[+-][a-z]+`)
)

// Parse reads all files that match a pattern. Several files may add alternatives to one rule.
func Parse(files fs.FS, pattern string) (*Grammar, error) {
	names, err := fs.Glob(files, pattern)
	if err != nil {
		return nil, err
	}
	g := &Grammar{rules: map[string][]*alternative{}}
	var all []*alternative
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
				last.source += " " + strings.TrimSpace(line)
			case line[0] == '\t' && rule != "":
				last = parseHeader(line[1:])
				last.position = fmt.Sprintf("%s:%d", name, i+1)
				g.rules[rule], all = append(g.rules[rule], last), append(all, last)
			default:
				return nil, fmt.Errorf("%s:%d: expected a rule or an alternative", name, i+1)
			}
		}
	}
	for _, a := range all { // now that all names are known
		if a.symbols, _, err = g.parseSymbols(a.source, ""); err != nil {
			return nil, fmt.Errorf("%s: %w", a.position, err)
		}
	}
	return g, nil
}

func parseHeader(line string) *alternative {
	a := &alternative{weight: 1, source: line}
	if m := headerPattern.FindStringSubmatch(line); m != nil {
		a.source = line[len(m[0]):]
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

// parseSymbols reads symbols up to the end of the text, or up to one of the delimiters.
func (g *Grammar) parseSymbols(text, delimiters string) (symbols []symbol, rest string, err error) {
	for text != "" && !strings.Contains(delimiters, text[:1]) {
		var s symbol
		if s, text, err = g.parseSymbol(text); err != nil {
			return nil, "", err
		}
		symbols = append(symbols, s)
	}
	return symbols, text, nil
}

func (g *Grammar) parseSymbol(text string) (s symbol, rest string, err error) {
	if strings.HasPrefix(text, "@{") {
		for rest = text[1:]; rest[0] != '}'; {
			var choice []symbol
			if choice, rest, err = g.parseSymbols(rest[1:], "|}"); err != nil {
				return s, "", err
			}
			if rest == "" {
				return s, "", errors.New("a choice lacks its }")
			}
			s.choices = append(s.choices, choice)
		}
		return s, rest[1:], nil
	}
	if m := referencePattern.FindStringSubmatch(text); m != nil {
		s = symbol{rule: m[1], flagChanges: flagPattern.FindAllString(m[2], -1), min: 1, max: 1}
		if g.rules[s.rule] == nil {
			return s, "", fmt.Errorf("there is no rule %q; write `@ for the character", s.rule)
		}
		if m[3] != "" {
			s.min, _ = strconv.Atoi(m[3]) // the pattern admits only digits
			s.max, _ = strconv.Atoi(m[4])
		}
		return s, text[len(m[0]):], nil
	}
	if text[0] == '`' && len(text) > 1 {
		text = text[1:]
	}
	if n := strings.IndexAny(text[1:], "`@|}"); n >= 0 {
		return symbol{text: text[:n+1]}, text[n+1:], nil
	}
	return symbol{text: text}, "", nil
}
