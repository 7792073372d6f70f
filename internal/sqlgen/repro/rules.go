package repro

import (
	"slices"
	"strings"

	"simulacrum/internal/base/reduce"
)

// Plan is the output of EXPLAIN for a step of a script.
type Plan struct {
	// Step is the name of the step, or "" for the one that returns an internal error.
	Step string
	// Without names the rules that were turned off, if any.
	Without string
	Text    string
}

// setRulesOff starts the statement that turns optimizer rules off.
const setRulesOff = "SET optimizer_rules_off = "

func rulesOffStatement(rules []string) string {
	return setRulesOff + "'" + strings.Join(rules, ",") + "'"
}

// disabledRules returns the rules that a statement turns off, and whether it sets that variable.
func disabledRules(sql string) ([]string, bool) {
	list, ok := strings.CutPrefix(sql, setRulesOff)
	if !ok {
		return nil, false
	}
	return strings.FieldsFunc(list, func(c rune) bool { return c == '\'' || c == ',' }), true
}

// withoutRules returns the script with further rules turned off in all its statements.
func (s *Script) withoutRules(rules []string) *Script {
	changed := *s
	changed.Setup, changed.Steps = slices.Concat([]string{rulesOffStatement(rules)}, s.Setup), slices.Clone(s.Steps)
	for i, step := range s.Steps {
		if off, ok := disabledRules(step.SQL); ok {
			changed.Steps[i].SQL = rulesOffStatement(append(off, rules...))
		}
	}
	return &changed
}

// shortenRuleLists keeps only those rules turned off that the failure needs.
func (r *reduction) shortenRuleLists(s *Script) {
	for i := range s.Steps {
		if off, _ := disabledRules(s.Steps[i].SQL); len(off) > 0 {
			needed := reduce.List(off, func(fewer []string) bool {
				s.Steps[i].SQL = rulesOffStatement(fewer)
				return r.runScript(s).Failure != ""
			})
			s.Steps[i].SQL = rulesOffStatement(needed)
		}
	}
}

// explain adds the rules and the plans to a reduction.
func (r *reduction) explain(out *Reduction) {
	s := out.Script
	passesWithout := func(rules ...string) bool { return r.err == nil && r.runScript(s.withoutRules(rules)) == Outcome{} }
	var enough []string // a minimal set of rules without which the script passes
	if passesWithout(r.Rules...) {
		enough = reduce.List(r.Rules, func(fewer []string) bool { return passesWithout(fewer...) })
	}
	for _, rule := range r.Rules {
		r.expired = r.expired || !r.HasTime()
		if slices.Equal(enough, []string{rule}) || !r.expired && passesWithout(rule) {
			out.Rules = append(out.Rules, rule)
		}
	}
	without := out.Rules[:min(1, len(out.Rules))]
	if len(out.Rules) == 0 && len(enough) > 0 {
		out.Rules, out.Together, without = enough, true, enough
	}
	out.Plans = r.plans(s, "")
	if len(out.Rules) > 0 && !slices.ContainsFunc(out.Plans, func(p Plan) bool { return p.Text != out.Plans[0].Text }) {
		// There is only one plan so far, so the other one is that of the correct result.
		if plans := r.plans(s.withoutRules(without), strings.Join(without, " and ")); len(plans) > 0 {
			out.Plans = append(out.Plans, plans[len(plans)-1])
		}
	}
}

// plans returns the plans of the steps that the assertion compares, each under its own settings.
func (r *reduction) plans(s *Script, without string) (plans []Plan) {
	r.withSession(s.Cluster, func(session Session) {
		for _, sql := range s.Setup {
			session.Exec(sql)
		}
		for i, step := range s.Steps {
			compared := mentions(s.Assertion, step.Name) || s.Assertion == "" && i == len(s.Steps)-1
			if compared && hasAnyPrefix(step.SQL, "SELECT", "WITH", "(", "VALUES", "TABLE", "INSERT", "UPSERT", "UPDATE", "DELETE", "EXECUTE") {
				if plan := session.Exec("EXPLAIN " + step.SQL); plan.Code == "" && len(plan.Rows) > 0 {
					plans = append(plans, Plan{step.Name, without, strings.Join(plan.Lines(), "\n")})
				}
			}
			session.Exec(step.SQL)
		}
	})
	return plans
}
