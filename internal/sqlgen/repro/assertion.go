package repro

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
)

// Success is the value of code(NAME) for a statement that did not fail.
const Success = "00000"

// maxShownRows limits the rows of each side in the description of a failed assertion.
const maxShownRows = 10

// Outcome is the result of an assertion.
type Outcome struct {
	// Failure describes both sides if the assertion does not hold.
	Failure string
	// Skipped is set if the assertion needs the rows of a statement that failed, and names it.
	Skipped string
}

// Assert evaluates an assertion about named results. Its operands are lists of rows:
//
//	assertion = rows "=" rows ["ordered"] | rows "in" rows | rows "<=" rows
//	rows      = term {("+" | "-") term}
//	term      = (NAME | LITERAL | NUMBER | "empty" | FUNCTION "(" rows ")") ["[" NUMBER ":" NUMBER "]"]
//
// An error means that the assertion is malformed.
func Assert(text string, results map[string]Result) (Outcome, error) {
	e := &evaluator{tokens: assertionToken.FindAllString(text, -1), results: results}
	left := e.rows()
	operator := e.next()
	right := e.rows()
	ordered := operator == "=" && e.accept("ordered")
	if len(e.tokens) > 0 {
		e.failf("unexpected %s", e.tokens[0])
	}
	var holds bool
	switch operator {
	case "=":
		if !ordered {
			left, right = sorted(left), sorted(right)
		}
		holds = slices.Equal(left, right)
	case "in":
		_, missing := Subtract(sorted(right), sorted(left))
		holds = len(missing) == 0
	case "<=":
		holds = e.skipped != "" || e.number(left) <= e.number(right)
	default:
		e.failf("expected =, in or <= between the operands")
	}
	if e.err != nil || e.skipped != "" || holds {
		return Outcome{Skipped: e.skipped}, e.err
	}
	return Outcome{Failure: describeSide("left", left, right) + "\n" + describeSide("right", right, left)}, nil
}

// describeSide lists the rows of one side. A long list starts at its first difference from other.
func describeSide(name string, rows, other []string) string {
	text := fmt.Sprintf("%s side, %d %s", name, len(rows), map[bool]string{true: "row", false: "rows"}[len(rows) == 1])
	first := 0
	for len(rows)-first > maxShownRows && first < len(other) && rows[first] == other[first] {
		first++
	}
	if first > 0 {
		text += "\n  ..."
	}
	for i, row := range rows[first:] {
		if i == maxShownRows {
			return text + "\n  ..."
		}
		text += fmt.Sprintf("\n  %.200q", row)
	}
	return text
}

// Literal returns the operand that consists of the given rows.
func Literal(lines []string) string {
	return cmp.Or(strings.Join(lists.Map(lines, strconv.Quote), " + "), "empty")
}

var (
	assertionToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\w+|<=|\S`)
	resultName     = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

// IsName reports whether a result can have this name.
func IsName(name string) bool {
	return resultName.MatchString(name) && !slices.Contains([]string{"empty", "in", "ordered"}, name)
}

// mentions reports whether an assertion refers to a result.
func mentions(assertion, name string) bool {
	return name != "" && slices.Contains(assertionToken.FindAllString(assertion, -1), name)
}

func sorted(rows []string) []string { return slices.Sorted(slices.Values(rows)) }

// evaluator parses and evaluates in one pass. It keeps the first error.
type evaluator struct {
	tokens  []string
	results map[string]Result
	depth   int
	skipped string
	err     error
}

// maxNesting limits the depth of function calls in an assertion.
const maxNesting = 32

func (e *evaluator) failf(format string, args ...any) {
	if e.err == nil {
		e.err = fmt.Errorf(format, args...)
	}
	e.tokens = nil
}

func (e *evaluator) next() (token string) {
	if len(e.tokens) == 0 {
		e.failf("the assertion is incomplete")
		return ""
	}
	token, e.tokens = e.tokens[0], e.tokens[1:]
	return token
}

func (e *evaluator) accept(token string) bool {
	found := len(e.tokens) > 0 && e.tokens[0] == token
	if found {
		e.tokens = e.tokens[1:]
	}
	return found
}

func (e *evaluator) expect(token string) {
	if !e.accept(token) {
		e.failf("expected %s", token)
	}
}

func (e *evaluator) rows() []string {
	rows := e.term()
	for {
		switch {
		case e.accept("+"):
			rows = append(rows, e.term()...)
		case e.accept("-"):
			rows, _ = Subtract(sorted(rows), sorted(e.term()))
		default:
			return rows
		}
	}
}

func (e *evaluator) term() (rows []string) {
	switch token := e.next(); {
	case token == "" || token == "empty":
	case token[0] == '"':
		text, err := strconv.Unquote(token)
		if err != nil {
			e.failf("invalid literal %s", token)
		}
		rows = []string{text}
	case strings.Trim(token, "0123456789") == "":
		rows = []string{token}
	case e.accept("("):
		rows = e.call(token)
		e.expect(")")
	default:
		rows = e.succeeded(token).Lines()
	}
	if e.accept("[") {
		from := e.index(len(rows))
		e.expect(":")
		rows = rows[from:max(from, e.index(len(rows)))]
		e.expect("]")
	}
	return rows
}

func (e *evaluator) index(limit int) int {
	token := e.next()
	i, err := strconv.Atoi(token)
	if err != nil {
		e.failf("invalid row number %s", token)
		return 0
	}
	return min(i, limit)
}

func (e *evaluator) call(function string) []string {
	if e.depth++; e.depth > maxNesting {
		e.failf("functions are nested more than %d deep", maxNesting)
	}
	defer func() { e.depth-- }()
	switch function {
	case "count":
		return []string{strconv.Itoa(len(e.rows()))}
	case "distinct":
		return slices.Compact(sorted(e.rows()))
	case "estimate":
		n, ok := EstimatedRows(e.rows())
		if !ok && e.skipped == "" {
			e.failf("estimate needs the result of EXPLAIN (VERBOSE)")
		}
		return []string{strconv.FormatFloat(n, 'f', -1, 64)}
	case "affected":
		return []string{strconv.FormatInt(e.succeeded(e.next()).Changed, 10)}
	case "code":
		return []string{cmp.Or(e.lookup(e.next()).Code, Success)}
	}
	e.failf("there is no function %s: there are count, distinct, affected, code and estimate", function)
	return nil
}

func (e *evaluator) lookup(name string) Result {
	r, ok := e.results[name]
	if !ok {
		e.failf("no result is named %s", name)
	}
	return r
}

// succeeded returns a result whose rows are needed, and skips the assertion if it is an error.
func (e *evaluator) succeeded(name string) Result {
	r := e.lookup(name)
	if r.Code != "" && e.skipped == "" {
		e.skipped = name + " failed with " + r.Code
	}
	return r
}

func (e *evaluator) number(rows []string) float64 {
	if len(rows) == 1 {
		if n, err := strconv.ParseFloat(rows[0], 64); err == nil {
			return n
		}
	}
	e.failf("<= needs one number on each side")
	return 0
}
