package repro

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
)

// Step is a statement whose result an assertion may refer to by name.
type Step struct{ SQL, Name string }

// Script is a reproduction of a bug for `simulate sql`.
type Script struct {
	// Comment is the first paragraph of the file.
	Comment string
	Cluster Cluster
	// Tolerated are the prefixes of the SQLSTATEs that do not make the script fail.
	Tolerated []string
	Setup     []string
	Steps     []Step
	// Assertion is empty if the last step fails with an internal error.
	Assertion string
}

// newScript returns the script for a failure. If prune is set, it omits the queries whose results
// the assertion does not use.
func newScript(c Cluster, setup []string, f *Failure, prune bool) *Script {
	// With the bug fixed, the database may reject rows that it accepts now.
	s := &Script{Cluster: c, Setup: setup, Assertion: f.Assertion, Tolerated: []string{"21", "22", "23"}}
	last := len(f.Steps) - 1
	for f.Assertion != "" && last > 0 && !mentions(f.Assertion, f.Steps[last].Name) {
		last--
	}
	names := map[string]string{}
	for i, step := range f.Steps[:last+1] {
		if mentions(f.Assertion, step.Name) {
			names[step.Name] = fmt.Sprint("r", len(names)+1)
		}
		step.Name = names[step.Name]
		switch n := len(s.Steps); {
		case prune && step.Name == "" && i < last && isQuery(step.SQL):
		case n > 0 && setVariable(step.SQL) != "" && setVariable(step.SQL) == setVariable(s.Steps[n-1].SQL):
			s.Steps[n-1] = step
		default:
			s.Steps = append(s.Steps, step)
		}
	}
	s.Assertion = assertionToken.ReplaceAllStringFunc(f.Assertion, func(token string) string { return cmp.Or(names[token], token) })
	codes := f.Codes
	if slices.Contains(s.statements(), "BEGIN") {
		codes = append(slices.Clip(codes), inFailedTransaction)
	}
	for _, code := range codes {
		if !IsInternal(code) && !Tolerates(s.Tolerated, code) {
			s.Tolerated = append(s.Tolerated, code)
		}
	}
	return s
}

const inFailedTransaction = "25P02"

func isQuery(sql string) bool { return hasAnyPrefix(sql, "SELECT ", "EXPLAIN ", "SHOW ") }

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}

// setVariable returns the variable that a statement sets, or "".
func setVariable(sql string) string {
	if words := strings.Fields(sql); len(words) > 3 && words[0] == "SET" && words[2] == "=" {
		return words[1]
	}
	return ""
}

func (s *Script) statements() []string {
	return slices.Concat(s.Setup, lists.Map(s.Steps, func(step Step) string { return step.SQL }))
}

// String returns the file.
func (s *Script) String() string {
	var b strings.Builder
	for line := range strings.Lines(s.Comment) {
		fmt.Fprintln(&b, "--", strings.TrimSpace(line))
	}
	fmt.Fprintf(&b, "%s.tolerate %s\n\n", s.Cluster, strings.Join(s.Tolerated, " "))
	if len(s.Setup) > 0 {
		fmt.Fprintf(&b, "%s;\n\n", strings.Join(s.Setup, ";\n"))
	}
	for _, step := range s.Steps {
		fmt.Fprintf(&b, "%s;\n", step.SQL)
		if step.Name != "" {
			fmt.Fprintln(&b, ".result", step.Name)
		}
	}
	if s.Assertion != "" {
		fmt.Fprintln(&b, ".assert", s.Assertion)
	}
	return b.String()
}

// run executes the script as `simulate sql` does. An error that is not tolerated is a failure.
func (s *Script) run(session Session) Outcome {
	results := map[string]Result{}
	for i, sql := range s.statements() {
		r := session.Exec(sql)
		if r.Code != "" && !Tolerates(s.Tolerated, r.Code) {
			return Outcome{Failure: "error " + r.Code + ": " + r.Message}
		}
		if i >= len(s.Setup) {
			results[s.Steps[i-len(s.Setup)].Name] = r
		}
	}
	if s.Assertion == "" {
		return Outcome{}
	}
	outcome, err := Assert(s.Assertion, results)
	if err != nil {
		return Outcome{Skipped: err.Error()}
	}
	return outcome
}
