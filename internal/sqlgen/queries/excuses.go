package queries

import (
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/verdict/excuse"
)

// NoWait reports whether a statement of the comparison refuses to wait for locks.
func (x Comparison) NoWait() bool {
	return slices.ContainsFunc(x.parts, func(sql string) bool { return strings.Contains(sql, " NOWAIT") })
}

// optimizerOff reports whether the settings in effect turn off all rules.
func (r *run) optimizerOff() bool {
	return r.suite != nil && slices.ContainsFunc(r.active, func(s setting) bool {
		return s.name == rulesVariable && s == rulesOff(r.suite.rules)
	})
}

// excusesPlans reports whether two plans of one statement may end with different SQLSTATEs.
func (r *run) excusesPlans(a, b namedAnswer) bool {
	if r.excuses.Allows(excuse.Difference{Code: a.Code, Message: a.Message, OtherCode: b.Code, OtherMessage: b.Message}, excuse.RowOrder) {
		return true
	}
	// Whether a statement is valid, and whether it violates a constraint, does not depend on its plan.
	return excuse.ValueError(a.Code, a.Message) && r.excusesError(a) || excuse.ValueError(b.Code, b.Message) && r.excusesError(b)
}

// requireExcuse fails the comparison if a statement has an error without an excuse.
func (r *run) requireExcuse(a namedAnswer) {
	if a.Failed() && r.err == nil && r.finding == nil && !r.excusesError(a) {
		r.fail(succeeds(a), "the optimizer adds the error %s: %s", a.Code, a.Message)
	}
}

// excusesError reports whether a statement may fail although an equivalent one succeeds.
func (r *run) excusesError(a namedAnswer) bool {
	d := excuse.Difference{SQL: a.sql, Code: a.Code, Message: a.Message, Unoptimized: a.unoptimized, Indirect: r.readsView(a.sql)}
	if r.excuses.Allows(d, excuse.MemoryLimit, excuse.AsWritten, excuse.EarlyEvaluation) {
		return true
	}
	// The other evidence costs an execution, so it comes last.
	d.Unoptimized = r.failsAsWritten(a)
	return r.excuses.Allows(d, excuse.AsWritten)
}

// failsAsWritten repeats a failed statement without the optimizer, and reports whether it fails again.
// If it succeeds, the comparison fails, so the effect of a write does not matter.
func (r *run) failsAsWritten(a namedAnswer) bool {
	if r.suite == nil || r.succeedsAsWritten {
		return false
	}
	return r.tryWith(rulesOff(r.suite.rules), a.sent).Code != ""
}

func (r *run) readsView(sql string) bool {
	return r.suite != nil && slices.ContainsFunc(r.suite.gen.Schema.Tables, func(t *smith.Table) bool {
		return t.View != "" && sqlname.Mentions(sql, t.Name)
	})
}

// checkArms fails the comparison if a statement has evaluated an unreachable arm.
func (r *run) checkArms(a namedAnswer) {
	if strings.Contains(a.Message, excuse.Unreachable) && smith.ArmsAreGuarded(a.sql) {
		r.fail(succeeds(a), "an arm of CASE or COALESCE that no row selects was evaluated: %s", a.Message)
	}
}
