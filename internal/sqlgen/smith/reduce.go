package smith

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/reduce"
)

// Reduce returns a smaller script for which fails still returns true. It removes statements, list
// items, clauses and operands, and calls fails at most budget times. It never weakens an ORDER BY
// that a LIMIT, a window or an aggregate depends on, so deterministic statements stay deterministic.
func Reduce(script []string, budget int, fails func([]string) bool) []string {
	script = slices.Clone(script)
	try := func(candidate []string) bool {
		budget--
		return budget >= 0 && fails(candidate)
	}
	for progress := true; progress && budget > 0; {
		before := len(script)
		script = reduce.List(script, func(shorter []string) bool { return len(shorter) > 0 && try(shorter) })
		progress = len(script) < before
		for i := len(script) - 1; i >= 0; i-- {
			reduced := ReduceText(script[i], func(sql string) (fails, more bool) {
				return try(lists.With(script, i, sql)), budget > 0
			})
			script = lists.With(script, i, reduced.SQL)
			progress = progress || reduced.Changed
		}
	}
	return script
}

// Reduction is the result of ReduceText.
type Reduction struct {
	SQL     string
	Changed bool
}

// ReduceText makes one pass over a statement or a part of one, from the outside in, and keeps each
// simplification that test accepts. It stops when test reports that no more calls are allowed.
func ReduceText(sql string, test func(sql string) (fails, more bool)) Reduction {
	out, edits := Reduction{SQL: sql}, simplifications(sql)
	for next, more := 0, true; more && next < len(edits); {
		candidate := edits[next].apply(out.SQL)
		var fails bool
		if fails, more = test(candidate); fails {
			out, edits = Reduction{candidate, true}, simplifications(candidate)
		} else {
			next++
		}
	}
	return out
}

// edit replaces a range of a text with something shorter.
type edit struct {
	start, end int
	text       string
}

func (e edit) apply(sql string) string {
	return strings.TrimSpace(sql[:e.start] + e.text + sql[e.end:])
}

// token is a word, a literal, a punctuation mark, or a group in parentheses or brackets.
type token struct {
	start, end int
	text       string // "(" for a group
	children   []token
}

// tokenize returns the tokens from offset i to the end of the enclosing group, and that end.
func tokenize(sql string, i int) ([]token, int) {
	var out []token
	for i < len(sql) {
		switch start := i; sql[i] {
		case ' ', '\n', '\t':
			i++
		case ')', ']':
			return out, i + 1
		case '(', '[':
			var children []token
			children, i = tokenize(sql, i+1)
			out = append(out, token{start: start, end: i, text: "(", children: children})
		default:
			i += len(leafToken.FindString(sql[i:]))
			out = append(out, token{start: start, end: i, text: sql[start:i]})
		}
	}
	return out, i
}

// leafToken matches a string constant, a number or qualified name, or else one character. A doubled
// quote continues a quoted text, and one that is not closed extends to the end.
var leafToken = regexp.MustCompile(`^(?:(?:'[^']*'?)+|(?:[\w.[:^ascii:]]|"[^"]*"?)+|.)`)

// simplifications returns the edits to try, those of outer groups first.
func simplifications(sql string) []edit {
	tokens, _ := tokenize(sql, 0)
	var edits []edit
	for queue := [][]token{tokens}; len(queue) > 0; queue = queue[1:] {
		level := queue[0]
		edits = append(edits, clauseEdits(level)...)
		sorting := false
		for i, t := range level {
			if sorting = sorting || t.text == "ORDER"; sorting || t.text != "(" || i > 0 && level[i-1].text == "OVER" {
				continue
			}
			edits = append(edits, groupEdits(sql, level, i)...)
			queue = append(queue, t.children)
		}
	}
	return edits
}

var (
	clauseKeywords = strings.Fields("SELECT FROM WHERE GROUP HAVING WINDOW ORDER LIMIT OFFSET FETCH FOR RETURNING VALUES SET USING UNION INTERSECT EXCEPT " +
		"JOIN INNER LEFT RIGHT FULL CROSS ON INCLUDE LOCALITY")
	joinKeywords = strings.Fields("JOIN INNER LEFT RIGHT FULL CROSS")
)

// clauseEdits returns the edits that remove clauses, list items and operands of one group.
func clauseEdits(level []token) []edit {
	var edits []edit
	remove := func(from, to int) {
		if from < to && to-from < len(level) {
			edits = append(edits, edit{start: level[from].start, end: level[to-1].end})
			if from > 0 {
				edits[len(edits)-1].start = level[from-1].end
			}
		}
	}
	next := func(i int, words []string) int {
		for i++; i < len(level) && !slices.Contains(words, level[i].text); i++ {
		}
		return i
	}
	limited := slices.ContainsFunc(level, func(t token) bool { return t.text == "LIMIT" || t.text == "OFFSET" || t.text == "FETCH" })
	for start := 0; start < len(level); {
		end, first := next(start, clauseKeywords), start
		switch word := level[start].text; {
		case word == "ORDER":
			if limited && !slices.ContainsFunc(level[:min(3, len(level))], func(t token) bool { return t.text == "ON" }) {
				remove(start, len(level))
			}
			return edits
		case slices.Contains(joinKeywords, word):
			remove(start, next(min(next(start, []string{"ON"}), len(level)-1), clauseKeywords))
		case slices.Contains([]string{"WITH", "WHERE", "HAVING", "WINDOW", "RETURNING", "FOR", "INCLUDE", "LOCALITY"}, word):
			remove(start, end)
		case word == "UNION" || word == "INTERSECT" || word == "EXCEPT":
			remove(start, len(level))
		}
		if slices.Contains(clauseKeywords, level[start].text) {
			first++
		}
		var separators []int
		for i := first; i < end; i++ {
			if text := level[i].text; text == "," || text == "AND" || text == "OR" {
				separators = append(separators, i)
			}
		}
		if n := len(separators); n > 0 {
			remove(separators[n/2], end)
			remove(first, separators[n/2]+1)
			remove(first, separators[0]+1)
			for i, s := range separators {
				remove(s, append(separators, end)[i+1])
			}
		}
		start = end
	}
	return edits
}

// groupEdits returns the edits that replace the group level[i] with a constant or with a part of it.
func groupEdits(sql string, level []token, i int) []edit {
	t := level[i]
	start := t.start
	if i > 0 && level[i-1].end == start && len(level[i-1].text) > 1 { // a function call
		start = level[i-1].start
		// Removing a normalization would make the result depend on the plan.
		if name := level[i-1].text; name == "trim_scale" || name == "justify_interval" {
			return nil
		}
	}
	if i > 0 && level[i-1].text == "FILTER" {
		return []edit{{start: level[i-1].start, end: t.end}}
	}
	var edits []edit
	add := func(text string) {
		if len(text) < t.end-start {
			edits = append(edits, edit{start, t.end, text})
		}
	}
	if len(t.children) == 0 || level[0].text == "CREATE" || i > 0 && slices.Contains([]string{"VALUES", ","}, level[i-1].text) && level[0].text == "INSERT" {
		return nil
	}
	add("true")
	for j, c := range t.children {
		switch {
		case c.text == "(" && j > 0 && t.children[j-1].end == c.start:
			add(sql[t.children[j-1].start:c.end])
		case c.text == "(" || strings.Contains(c.text, ".") && (c.text[0] > '9' || c.text[0] == '"') && len(t.children) < 12:
			add(sql[c.start:c.end])
		}
	}
	return edits
}
