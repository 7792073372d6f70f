package queries

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
	"simulacrum/internal/verdict/excuse"
)

// Comparison is one use of an oracle. It can be run more than once.
type Comparison struct {
	Oracle string
	// Writes is set if the statements write or lock rows, even if they roll back.
	Writes bool
	// Excuses counts the differences that the comparison tolerates. It may be nil.
	Excuses *excuse.Ledger
	// suite has generated the statements, or is nil.
	suite *Suite
	// keeps is set if the first part is a write that is not rolled back.
	keeps bool
	// independent is set if the parts are statements that are judged one by one.
	independent bool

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
	r := &run{client: c, excuses: x.Excuses, suite: x.suite}
	r.with(x.settings, func() { x.check(r, x.parts) })
	if r.err != nil && (r.finding == nil || !r.finding.Internal()) {
		return Result{}, r.err
	}
	if r.finding != nil {
		r.finding.Oracle, r.finding.comparison = x.Oracle, x
	}
	return Result{Finding: r.finding, Judged: !r.inconclusive, Written: r.written}, r.err
}

// Reduce shortens the statements of x for as long as try returns the same kind of finding as best.
// It calls try at most budget times, and returns the last comparison that failed and its finding.
func (x Comparison) Reduce(best *Finding, budget int, try func(Comparison) *Finding) (Comparison, *Finding) {
	if x.keeps { // another run would start from other rows
		return x, best
	}
	x = x.simplify(func(smaller Comparison) (accepted, more bool) {
		f := try(smaller)
		if accepted = f != nil && f.kind() == best.kind(); accepted {
			best = f
		}
		budget--
		return accepted, budget > 0
	})
	return x, best
}

// simplify calls accept with comparisons that have fewer settings or shorter statements, until more
// is false. It returns the last one that was accepted.
func (x Comparison) simplify(accept func(Comparison) (accepted, more bool)) Comparison {
	more := true
	try := func(smaller Comparison) (accepted bool) {
		if accepted, more = accept(smaller); accepted {
			x = smaller
		}
		return accepted
	}
	for i := len(x.settings) - 1; i >= 0 && more; i-- {
		smaller := x
		smaller.settings = slices.Delete(slices.Clone(x.settings), i, i+1)
		try(smaller)
	}
	for i := 0; x.independent && len(x.parts) > 1 && i < len(x.parts) && more; i++ {
		smaller := x
		smaller.parts = x.parts[i : i+1]
		try(smaller)
	}
	for i := 0; i < len(x.parts) && more; i++ {
		smith.ReduceText(x.parts[i], func(sql string) (bool, bool) {
			if x.keeps && returningClause(sql) != returningClause(x.parts[i]) { // it is compared with the table
				return false, true
			}
			smaller := x
			smaller.parts = lists.With(x.parts, i, sql)
			accepted := try(smaller)
			return accepted, more
		})
	}
	return x
}

// returningClause returns the text from the last RETURNING of a statement to its end, or "".
func returningClause(sql string) string {
	if i := strings.LastIndex(sql, " RETURNING "); i >= 0 {
		return sql[i:]
	}
	return ""
}

// setting is a session variable with the value to test and the value to restore.
type setting struct{ name, value, normal string }

// run is the state of a running comparison.
type run struct {
	client   Client
	excuses  *excuse.Ledger
	suite    *Suite // may be nil
	active   []setting
	prepared string // the text of the last PREPARE
	asked    []repro.Step
	codes    []string // of the statements that failed
	finding  *Finding
	err      error
	written  string
	// depends is what the current check assumes about the schema.
	depends repro.Dependency
	// succeedsAsWritten is set if the only statement is known to raise no error of values without the optimizer.
	succeedsAsWritten bool
	// inconclusive is set once a generated statement has raised an error.
	inconclusive bool
}

// exec runs a statement. An internal error is a finding, and so is one from an unreachable arm.
func (r *run) exec(sql string) namedAnswer {
	if r.err != nil {
		return namedAnswer{Answer: Answer{Code: "08000"}}
	}
	name := repro.StepName(len(r.asked))
	r.asked = append(r.asked, repro.Step{SQL: sql, Name: name})
	a := namedAnswer{sql: sql, sent: sql, unoptimized: r.optimizerOff()}
	if strings.HasPrefix(sql, "EXECUTE ") {
		a.sql = r.prepared
	}
	if a.Answer, r.err = r.client.Exec(sql); r.err != nil {
		return namedAnswer{Answer: Answer{Code: "08000"}}
	}
	if a.name = name; repro.IsInternal(a.Code) {
		r.fail("", "%s %s", a.Code, a.Message)
	} else if a.Code != "" {
		r.codes = append(r.codes, a.Code)
		r.checkArms(a)
	}
	return a
}

// try is like exec, but an error makes the comparison inconclusive.
func (r *run) try(sql string) namedAnswer {
	a := r.exec(sql)
	r.inconclusive = r.inconclusive || a.Code != ""
	return a
}

// with calls f while the settings are in effect.
func (r *run) with(settings []setting, f func()) {
	for _, s := range settings {
		r.try("SET " + s.name + " = " + s.value)
	}
	r.active = append(r.active, settings...)
	f()
	r.active = r.active[:len(r.active)-len(settings)]
	for _, s := range settings {
		r.try("SET " + s.name + " = " + s.normal)
	}
}

// tryWith runs one statement under a setting.
func (r *run) tryWith(s setting, sql string) (a namedAnswer) {
	r.with([]setting{s}, func() { a = r.try(sql) })
	return a
}

// rolledBack calls f in a transaction that it then rolls back.
func (r *run) rolledBack(f func()) {
	r.try("BEGIN")
	f()
	r.try("ROLLBACK")
}

// fail records the first finding. assertion is the condition that was violated, in the syntax of
// repro.Assert. The text before the first colon of the message names the finding's kind.
func (r *run) fail(assertion, format string, args ...any) {
	if r.finding != nil || r.err != nil {
		return
	}
	f := &Finding{Why: fmt.Sprintf(format, args...)}
	f.failure = repro.Failure{Kind: f.kind(), Why: f.Why, Steps: slices.Clone(r.asked), Assertion: assertion, Codes: slices.Clone(r.codes), Depends: r.depends}
	if f.Internal() { // clients word the message differently
		f.failure.Kind, f.failure.Depends = f.Why[:len(repro.Success)], repro.OnNothing
	}
	f.Asked = lists.Map(r.asked, func(s repro.Step) string { return s.SQL })
	r.finding = f
}

// succeeds returns the assertion that a statement does not fail.
func succeeds(a namedAnswer) string { return "code(" + a.name + ") = " + strconv.Quote(repro.Success) }

// equality returns the assertion that two operands have the same rows.
func equality(a, b string, ordered bool) string {
	return a + " = " + b + sqltext.If(ordered, " ordered")
}

// agree compares the answers of two plans of one statement.
func (r *run) agree(a, b namedAnswer, ordered bool, what string) {
	if a.Code == b.Code {
		r.same(a, b, ordered, what)
	} else if !r.excusesPlans(a, b) {
		r.fail("code("+a.name+") = code("+b.name+")", "SQLSTATE %q against %q: %s%s", a.Code, b.Code, a.Message, b.Message)
	}
}

// same compares the rows of two equivalent statements. If only one fails, it needs an excuse.
func (r *run) same(a, b namedAnswer, ordered bool, what string) {
	switch {
	case a.Code == "" && b.Code == "":
		r.sameLines(equality(a.name, b.name, ordered), lines(a.Rows, ordered), lines(b.Rows, ordered), what)
	case a.Code == "":
		r.requireExcuse(b)
	case b.Code == "":
		r.requireExcuse(a)
	}
}

func (r *run) sameLines(assertion string, x, y []string, what string) {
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
	r.fail(assertion, "%s: %d and %d rows; row %d is %s and %s", what, len(x), len(y), i+1, at(x), at(y))
}

// lines returns each row as one string. The strings are sorted unless ordered is set.
func lines(rows [][]string, ordered bool) []string {
	out := repro.Result{Rows: rows}.Lines()
	if !ordered {
		slices.Sort(out)
	}
	return out
}
