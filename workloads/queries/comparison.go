package queries

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/workloads/smith"
)

// Comparison is one use of an oracle. It can be run more than once.
type Comparison struct {
	Oracle string
	// Writes is set if the statements write or lock rows, even if they roll back.
	Writes bool
	// keeps is set if the first part is a write that is not rolled back.
	keeps bool

	// settings apply to all statements, so that every oracle sees unusual plans.
	settings []setting
	// parts are the generated texts. Reduce shortens them and calls check again.
	parts []string
	check func(r *run, parts []string)
}

// Result is the outcome of a comparison.
type Result struct {
	// Finding is nil unless the comparison failed. Its Schema is empty.
	Finding *Finding
	// Judged is set if errors did not prevent the comparison.
	Judged bool
	// Written is the statement that changed the tables, if any.
	Written string
}

// Run runs the comparison.
func (x Comparison) Run(c Client) (Result, error) {
	r := &run{client: c}
	r.with(x.settings, func() { x.check(r, x.parts) })
	if r.err != nil && (r.finding == nil || !r.finding.Internal()) {
		return Result{}, r.err
	}
	if r.finding != nil {
		r.finding.Oracle = x.Oracle
	}
	return Result{Finding: r.finding, Judged: !r.inconclusive, Written: r.written}, r.err
}

// Reduce shortens the statements of x for as long as try returns the same kind of finding as best.
// It calls try at most budget times, and returns the last comparison that failed and its finding.
func (x Comparison) Reduce(best *Finding, budget int, try func(Comparison) *Finding) (Comparison, *Finding) {
	if x.keeps { // another run would start from other rows
		return x, best
	}
	fails := func(smaller Comparison) bool {
		budget--
		f := try(smaller)
		if f == nil || f.kind() != best.kind() {
			return false
		}
		x, best = smaller, f
		return true
	}
	for i := len(x.settings) - 1; i >= 0; i-- {
		smaller := x
		smaller.settings = slices.Delete(slices.Clone(x.settings), i, i+1)
		fails(smaller)
	}
	for i := 0; i < len(x.parts) && budget > 0; i++ {
		smith.ReduceText(x.parts[i], func(sql string) (bool, bool) {
			smaller := x
			smaller.parts = slices.Clone(x.parts)
			smaller.parts[i] = sql
			return fails(smaller), budget > 0
		})
	}
	return x, best
}

// setting is a session variable with the value to test and the value to restore.
type setting struct{ name, value, normal string }

// run is the state of a running comparison.
type run struct {
	client  Client
	asked   []string
	finding *Finding
	err     error
	written string
	// inconclusive is set once a generated statement has raised an error.
	inconclusive bool
}

// exec runs a statement. An internal error is a finding.
func (r *run) exec(sql string) Answer {
	if r.err != nil {
		return Answer{Code: "08000"}
	}
	r.asked = append(r.asked, sql)
	var a Answer
	if a, r.err = r.client.Exec(sql); r.err != nil {
		return Answer{Code: "08000"}
	}
	if strings.HasPrefix(a.Code, "XX") {
		r.fail("%s %s", a.Code, a.Message)
	}
	return a
}

// try is like exec, but an error makes the comparison inconclusive.
func (r *run) try(sql string) Answer {
	a := r.exec(sql)
	r.inconclusive = r.inconclusive || a.Code != ""
	return a
}

// with calls f while the settings are in effect.
func (r *run) with(settings []setting, f func()) {
	for _, s := range settings {
		r.try("SET " + s.name + " = " + s.value)
	}
	f()
	for _, s := range settings {
		r.try("SET " + s.name + " = " + s.normal)
	}
}

// tryWith runs one statement under a setting.
func (r *run) tryWith(s setting, sql string) (a Answer) {
	r.with([]setting{s}, func() { a = r.try(sql) })
	return a
}

// rolledBack calls f in a transaction that it then rolls back.
func (r *run) rolledBack(f func()) {
	r.try("BEGIN")
	f()
	r.try("ROLLBACK")
}

// fail records the first finding. The text before the first colon names its kind.
func (r *run) fail(format string, args ...any) {
	if r.finding == nil && r.err == nil {
		r.finding = &Finding{Why: fmt.Sprintf(format, args...), Asked: slices.Clone(r.asked)}
	}
}

// agree compares the answers of two plans. Only errors that the data causes may depend on the plan.
func (r *run) agree(a, b Answer, ordered bool, what string) {
	violations := smith.ConstraintError(a.Code) && smith.ConstraintError(b.Code)
	if a.Code != b.Code && !violations && !causedByData(a) && !causedByData(b) {
		r.fail("SQLSTATE %q against %q: %s%s", a.Code, b.Code, a.Message, b.Message)
	}
	r.same(a, b, ordered, what)
}

// causedByData reports whether a value caused the error.
func causedByData(a Answer) bool {
	return smith.DataError(a.Code) || smith.UnsupportedValue(a.Code, a.Message)
}

// same compares the rows of two answers, unless one of them is an error.
func (r *run) same(a, b Answer, ordered bool, what string) {
	if a.Code == "" && b.Code == "" {
		r.sameLines(lines(a.Rows, ordered), lines(b.Rows, ordered), what)
	}
}

func (r *run) sameLines(x, y []string, what string) {
	if slices.Equal(x, y) {
		return
	}
	i := 0
	for i < len(x) && i < len(y) && x[i] == y[i] {
		i++
	}
	at := func(l []string) string {
		if i < len(l) {
			return strconv.Quote(l[i])
		}
		return "missing"
	}
	r.fail("%s: %d and %d rows; row %d is %s and %s", what, len(x), len(y), i+1, at(x), at(y))
}

// lines returns each row as one string. The strings are sorted unless ordered is set.
func lines(rows [][]string, ordered bool) []string {
	out := make([]string, len(rows))
	for i, r := range rows {
		out[i] = strings.Join(r, " | ")
	}
	if !ordered {
		slices.Sort(out)
	}
	return out
}

// subtract returns the sorted multiset all without part, and the elements of part that all lacks.
func subtract(all, part []string) (rest, missing []string) {
	for _, line := range part {
		i, found := slices.BinarySearch(all, line)
		if rest, all = append(rest, all[:i]...), all[i:]; found {
			all = all[1:]
		} else {
			missing = append(missing, line)
		}
	}
	return append(rest, all...), missing
}
