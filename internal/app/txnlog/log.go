package txnlog

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/types"
)

// MaxSteps is the number of statements, and of commits, that a Log keeps.
const MaxSteps = 1_000_000

// Step is an execution of a statement, or a commit.
type Step struct {
	Name     string
	Eligible bool // for faults
	// HasDDL is set if the filter would select the step but for its DDL. If that DDL has left the
	// schema as it was, the step is eligible nevertheless.
	HasDDL bool

	foundRows bool
	// exact is a digest of the statements and values. similar omits times and UUIDs, which a program
	// may regenerate for each attempt.
	exact, similar uint64
}

var generatedValue = regexp.MustCompile(`\d{4}-\d\d-\d\d[ T]\d\d:\d\d:[\d.]+|[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)

// Step returns the step of a statement, or of the commit of a transaction. foundRows becomes a part
// of the name, because the number of empty polls before a successful one depends on timing.
func (n *Namer) Step(statements []conn.Statement, foundRows bool) Step {
	var exact, similar []string
	for _, s := range n.significant(statements) {
		values, shape := valuesOf(s), n.shape(s.Text).normalized
		if len(values) == 0 {
			continue // the name covers it
		}
		exact = append(exact, shape+"\x00"+strings.Join(values, "\x00"))
		for i, value := range values {
			values[i] = maskGenerated(value)
		}
		similar = append(similar, shape+"\x00"+strings.Join(values, "\x00"))
	}
	// A retry may send its statements in another order, as from a loop over a map.
	name := n.name(statements, false)
	unordered := func(texts []string) uint64 {
		slices.Sort(texts)
		return digest(name[strings.LastIndexByte(name, '#'):] + strings.Join(texts, "\x01"))
	}
	return Step{Name: n.name(statements, foundRows), foundRows: foundRows, exact: unordered(exact), similar: unordered(similar)}
}

// valuesOf returns the literals and the arguments of a statement.
func valuesOf(s conn.Statement) (values []string) {
	tokens, _ := parser.Tokenize(s.Text)
	for _, t := range tokens {
		if t.Kind == parser.NumberToken || t.Kind == parser.StringToken || t.Kind == parser.BinaryToken || t.Text == "-" {
			values = append(values, t.Text)
		}
	}
	format := types.DefaultFormat()
	args, argTypes := s.Args()
	for i, arg := range args {
		values = append(values, "$")
		if arg != nil {
			values = append(values, types.FormatText(arg, argTypes[i], &format))
		}
	}
	return values
}

// maskGenerated replaces the matches of generatedValue. The expression is slow for large values such as
// vectors, so it runs only if two hyphens are as far apart as in a date or a UUID.
func maskGenerated(value string) string {
	for rest := value; ; {
		_, after, found := strings.Cut(rest, "-")
		if !found {
			return value
		}
		if len(after) > 2 && after[2] == '-' || len(after) > 4 && after[4] == '-' {
			return generatedValue.ReplaceAllString(value, "?")
		}
		rest = after
	}
}

// Steps are the statements or the commits of a run, in order.
type Steps []Step

// Add appends a step, unless there are MaxSteps already.
func (all *Steps) Add(s Step) {
	if len(*all) < MaxSteps {
		*all = append(*all, s)
	}
}

// Nth returns the n-th eligible step, and its position among the steps that a fault with its name
// counts. Both count from 1. Without such a step it returns a zero Step and n.
func (all Steps) Nth(n int64) (step Step, occurrence int64) {
	seen, left := map[string]int64{}, n
	for _, s := range all {
		if s.Eligible || s.HasDDL {
			seen[s.Name]++
		}
		if s.Eligible {
			left--
			if left == 0 {
				return s, seen[s.Name]
			}
		}
	}
	return Step{}, n
}

func (all Steps) count(selects func(Step) bool) (n int) {
	for _, s := range all {
		if selects(s) {
			n++
		}
	}
	return n
}

func (all Steps) countNamed(name string) int {
	return all.count(func(s Step) bool { return s.Name == name })
}

// Retried reports whether an interrupted step was repeated at index next or later, and the run has
// made up for it. logged is set if the interrupted attempt is itself among the steps.
func (all Steps) Retried(s Step, next int, logged bool, baseline Steps) bool {
	surplus := all.surplus(s, baseline, func(s Step) uint64 { return s.similar })
	if logged {
		surplus--
	}
	return surplus >= 0 && slices.ContainsFunc(all[min(next, len(all)):], func(other Step) bool { return other.similar == s.similar })
}

// surplus returns how much more often a step occurs than in the baseline. If the baseline lacks its
// values, they are probably random, and the most frequent values of that name stand in for them.
func (all Steps) surplus(s Step, baseline Steps, key func(Step) uint64) int {
	n := all.count(func(other Step) bool { return key(other) == key(s) })
	counts, most := map[uint64]int{}, 1
	for _, other := range baseline {
		if other.Name == s.Name {
			counts[key(other)]++
			most = max(most, counts[key(other)])
		}
	}
	if expected, ok := counts[key(s)]; ok {
		return n - expected
	}
	return n - most
}

// Log is what a program has done in one run.
type Log struct {
	Statements, Commits Steps
	// Responses are those to statements and commits. Their steps have only names.
	Responses Steps

	namer    Namer
	suspects []*suspect
	recent   []*suspect // the last acknowledged commits, which the next fault makes suspects
	faults   int
}
