package queries

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
)

const (
	setAlternative = "SET optimizer_alternative = "
	setCostSeed    = "SET optimizer_cost_seed = "
	// A stored comparison that selects a plan runs with minPlans to maxPlans plans.
	minPlans, maxPlans = 8, 400
)

// Stored returns the finding as text, or nil if it has no steps or is too large.
func (f *Finding) Stored() *repro.Stored {
	whole := cmp.Or(f.unreduced, f) // see Case
	s := &repro.Stored{Oracle: f.Oracle, Why: firstLine(f.Why), Setup: whole.Schema, Assertion: whole.failure.Assertion, Codes: whole.failure.Codes}
	for _, step := range whole.failure.Steps {
		s.Steps = append(s.Steps, step.SQL)
	}
	if s.Validate() != nil {
		return nil
	}
	return s
}

// StoredVariants returns a stored comparison with each of several plans. A change of the optimizer gives
// the number of an alternative and the seed of costs another meaning, so the stored values alone could
// miss a bug that is still there.
func StoredVariants(s *repro.Stored, rng *rand.Rand) (variants []repro.Stored) {
	alternative, number := lastSetting(s.Steps, setAlternative)
	costSeed, _ := lastSetting(s.Steps, setCostSeed)
	if alternative < 0 && costSeed < 0 {
		return []repro.Stored{*s}
	}
	for i := range min(minPlans+2*min(number, maxPlans), maxPlans) {
		v := *s
		v.Steps = slices.Clone(s.Steps)
		if alternative >= 0 {
			v.Steps[alternative] = setAlternative + strconv.Itoa(i+1)
		}
		if costSeed >= 0 {
			v.Steps[costSeed] = setCostSeed + strconv.Itoa(1+rng.IntN(1000))
		}
		variants = append(variants, v)
	}
	return variants
}

// lastSetting returns the last step that sets a variable to a positive number, or -1, and that number.
func lastSetting(steps []string, prefix string) (index, value int) {
	for i, sql := range slices.Backward(steps) {
		text, isSet := strings.CutPrefix(sql, prefix)
		if n, _ := strconv.Atoi(text); isSet && n > 0 {
			return i, n
		}
	}
	return -1, 0
}

// RunStored runs a stored comparison on an empty database. It returns the failure or nil, and reports
// whether the comparison was judged.
func RunStored(c Client, s repro.Stored) (_ *Finding, judged bool, _ error) {
	for i, sql := range s.Setup {
		a, err := c.Exec(sql)
		switch {
		case err != nil:
			return nil, false, err
		case repro.IsInternal(a.Code):
			f := SchemaFinding(sql, a.Code, a.Code+" "+a.Message)
			f.Schema = s.Setup[:i]
			return f, true, nil
		case a.Code != "" && !mayFailInSetup(sql, a.Code):
			return nil, false, nil
		}
	}
	res, err := Comparison{Oracle: s.Oracle, Writes: true, check: func(r *run, _ []string) { r.checkStored(s) }}.Run(c)
	if res.Finding != nil {
		res.Finding.Schema = s.Setup
	}
	return res.Finding, res.Judged, err
}

// mayFailInSetup reports whether generators provoke an error on purpose. After any other, the tables
// may lack the rows that show the bug.
func mayFailInSetup(sql, code string) bool {
	const syntaxError = "42601"
	verb, _, _ := strings.Cut(sql, " ")
	changesSchema := slices.Contains([]string{"CREATE", "ALTER", "DROP", "TRUNCATE"}, verb)
	return changesSchema && code != syntaxError || smith.DataError(code) || smith.ConstraintError(code)
}

// checkStored runs the steps of a stored comparison, and evaluates its assertion. The fix of a bug may be
// that a constraint rejects a write that broke it, or that had an internal error. The assertion can then
// still pass, but its failure means nothing.
func (r *run) checkStored(s repro.Stored) {
	r.depends = repro.OnRows
	r.codes = slices.Clone(s.Codes)
	results := map[string]repro.Result{}
	wasRejected := false
	for i, sql := range s.Steps {
		a := r.exec(sql)
		// The fix of an internal error may be to return a proper one.
		mayFail := slices.Contains(s.Codes, a.Code) || s.Assertion == "" && smith.DataError(a.Code)
		if wasWrong := s.Oracle == "effects" || s.Assertion == "" && i == len(s.Steps)-1; wasWrong && !mayFail && smith.ConstraintError(a.Code) {
			mayFail, wasRejected = true, true
		}
		if a.Code != "" && !mayFail || lacksAlternative(a) {
			r.inconclusive = true
			return
		}
		results[repro.StepName(i)] = a.Answer
	}
	if s.Assertion == "" {
		return
	}
	outcome, err := repro.Assert(s.Assertion, results)
	r.inconclusive = err != nil || outcome.Skipped != "" || wasRejected && outcome.Failure != ""
	if outcome.Failure != "" && !wasRejected {
		r.fail(s.Assertion, "%s\n-- That is the stored failure. In this run: %s", s.Why, strings.ReplaceAll(outcome.Failure, "\n", "\n-- "))
	}
}
