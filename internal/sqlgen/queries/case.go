package queries

import (
	"slices"

	"simulacrum/internal/sqlgen/repro"
)

// Case returns the finding in the form that package repro reduces. check names its verdict.
func (f *Finding) Case(check string) repro.Case {
	if f.unreduced != nil { // the reduction in memory does not preserve the constraints that audits rely on
		f = f.unreduced
	}
	// Comparisons on a cluster run in a transaction, which few failures need.
	setups := [][]string{f.Schema, append(slices.Clip(f.Schema), "BEGIN")}
	return repro.Case{Check: check, Setups: setups, Probe: probe{f.comparison}, Kind: f.failure.Kind}
}

// PanicCase returns the case that the comparison causes a panic after the setup.
func (x Comparison) PanicCase(setup []string) repro.Case {
	return (&Finding{Schema: setup, comparison: x, failure: repro.Failure{Kind: internalError}}).Case("")
}

// internalError is the SQLSTATE as which a repro.Session returns a panic.
const internalError = "XX000"

// Statement returns a comparison that runs one statement, and fails only on an internal error.
func Statement(sql string) Comparison {
	return Comparison{Oracle: "statements", Writes: true, parts: []string{sql}, check: func(r *run, parts []string) { r.exec(parts[0]) }}
}

// SchemaFinding returns the finding that a statement of a generated schema failed with a SQLSTATE.
func SchemaFinding(sql, code, why string) *Finding {
	kind := "a valid statement failed with " + code
	x := Comparison{Oracle: "schema", check: func(r *run, _ []string) {
		r.depends = repro.OnRows // the statement may be invalid in any other schema
		if a := r.exec(sql); a.Code == code && !repro.IsInternal(code) {
			r.fail(succeeds(a), "%s: %s", kind, a.Message)
		}
	}}
	if repro.IsInternal(code) {
		kind = code
	}
	return &Finding{Oracle: x.Oracle, Asked: []string{sql}, Why: why, comparison: x, failure: repro.Failure{Kind: kind}}
}

// probe is a comparison as a repro.Probe.
type probe struct{ Comparison }

// Run implements repro.Probe.
func (p probe) Run(s repro.Session, _ []string) *repro.Failure {
	res, _ := p.Comparison.Run(sessionClient{s}) // its Exec returns no error
	if res.Finding == nil {
		return nil
	}
	return &res.Finding.failure
}

// Simplify implements repro.Probe.
func (p probe) Simplify(accept func(repro.Probe) (accepted, more bool)) {
	p.simplify(func(x Comparison) (bool, bool) { return accept(probe{x}) })
}

type sessionClient struct{ repro.Session }

// Exec implements Client.
func (c sessionClient) Exec(sql string) (Answer, error) { return c.Session.Exec(sql), nil }
