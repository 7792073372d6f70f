package guarantee

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/internal/verdict/recorded"
)

// Models is what a run shows about consistency models. The lists are sorted.
type Models struct {
	// Tested have held, with all weaker ones. Refuted are violated, with all stronger ones.
	Tested  []string `json:"tested,omitempty"`
	Refuted []string `json:"refuted,omitempty"`
	// Failed are the models whose checks did not pass. That leaves open whether weaker ones hold.
	Failed []string `json:"failed,omitempty"`
}

// State returns the state of any model.
func (m Models) State(model string) State {
	impliesThis := func(stronger string) bool { return recorded.Implies(stronger, model) }
	switch {
	case Refutes(m.Refuted, model):
		return Violated
	case slices.ContainsFunc(m.Failed, impliesThis):
		return Undecided
	case slices.ContainsFunc(m.Tested, impliesThis):
		return Held
	}
	return Untested
}

// Refutes reports whether a history that violates the given models also violates another one.
func Refutes(violated []string, model string) bool {
	return slices.ContainsFunc(violated, func(weaker string) bool { return recorded.Implies(model, weaker) })
}

// modelResult is what one check has shown about a model.
type modelResult struct {
	check, model string
	state        State
}

// modelChecks collects the results of a run on consistency models.
type modelChecks struct {
	// transactions and objects say which kinds of models the run's checks are about. A lost write
	// rules out all models, but a store without transactions has not violated serializability.
	transactions, objects bool
	results               []modelResult
}

func modelChecksOf(verdicts []checker.Verdict) (m modelChecks) {
	for i := range verdicts {
		v := &verdicts[i]
		switch model := checkedModel(v); {
		case isTransactional(model), slices.Contains(names("list-append", "rw-register", "programs"), v.Check):
			m.transactions = true
		case model != "", checksLinearization(v):
			m.objects = true
		}
	}
	return m
}

func checksLinearization(v *checker.Verdict) bool {
	return v.Check == "register" || v.Check == "porcupine"
}

func isTransactional(model string) bool { return recorded.Implies(model, "read-uncommitted") }

func (m *modelChecks) concerns(model string) bool {
	if isTransactional(model) {
		return m.transactions
	}
	return m.objects
}

func checkedModel(v *checker.Verdict) string {
	if v.Consistency == nil {
		return ""
	}
	return v.Consistency.Checked
}

// withModels names the model of each search for a linearization that names none. Porcupine confirms
// the verdict before it if that is on registers, and otherwise judges an object such as a lock.
func withModels(verdicts []checker.Verdict) []checker.Verdict {
	verdicts = slices.Clone(verdicts)
	model := &checker.Consistency{Checked: "linearizable", Tested: "linearizable"}
	for i := range verdicts {
		switch v := &verdicts[i]; {
		case !checksLinearization(v):
		case v.Consistency == nil:
			v.Consistency = model
		default:
			model = v.Consistency
		}
	}
	return verdicts
}

func (m *modelChecks) add(v *checker.Verdict, model string, state State) {
	if model != "" {
		m.results = append(m.results, modelResult{v.Check, model, state})
	}
}

// addPass adds a pass. It counts only for the model that the history was able to violate, which can
// be weaker than the one that was checked. Isolation also needs concurrent transactions.
func (m *modelChecks) addPass(v *checker.Verdict, c checker.Circumstances) {
	checked := checkedModel(v)
	switch {
	case checked == "":
	case v.Unjudged, v.Consistency.Tested == "", isTransactional(checked) && !c.Concurrent:
		m.add(v, checked, Untested)
	default:
		m.add(v, v.Consistency.Tested, Held)
	}
}

func (m *modelChecks) addFailure(v *checker.Verdict) { m.add(v, checkedModel(v), Undecided) }

func (m *modelChecks) addAnomaly(v *checker.Verdict, a Anomaly) {
	for _, model := range a.models {
		if m.concerns(model) {
			m.add(v, model, Violated)
		}
	}
	if !a.ofModel || v.Consistency == nil {
		return
	}
	m.add(v, v.Consistency.Checked, Violated)
	if v.Consistency.Checked == "" && checksLinearization(v) {
		m.add(v, "linearizable", Violated) // the check has tolerated stale reads, and failed even so
	}
	for _, model := range v.Consistency.Refuted {
		m.add(v, model, Violated)
	}
}

// doubtPasses makes the models that have held undecided.
func (m *modelChecks) doubtPasses() {
	for i := range m.results {
		if m.results[i].state == Held {
			m.results[i].state = Undecided
		}
	}
}

func (m *modelChecks) result() Models {
	with := func(state State) (models []string) {
		for _, r := range m.results {
			if r.state == state {
				models = append(models, r.model)
			}
		}
		slices.Sort(models)
		return slices.Compact(models)
	}
	return Models{Tested: with(Held), Refuted: with(Violated), Failed: with(Undecided)}
}

// judgments returns those on the models of the table, and on any other that a check is about.
func (m *modelChecks) judgments(result Models) (all []Judgment) {
	if len(m.results) == 0 {
		return nil
	}
	var asked []string
	for _, r := range m.results {
		if r.state != Violated {
			asked = append(asked, withWeaker(r.model)...)
		}
	}
	models := slices.Clone(asked)
	for _, g := range table {
		if g.model != "" && m.concerns(g.model) {
			models = append(models, g.model)
		}
	}
	slices.Sort(models)
	for _, model := range slices.Compact(models) {
		j := Judgment{Name: nameOfModel(model), State: result.State(model)}
		isAsked := slices.Contains(asked, model)
		if !isAsked && (j.State == Untested || j.State == Undecided) {
			continue
		}
		j.Implied = !isAsked && j.State == Held
		j.Checks = m.checksOf(model, j.State)
		all = append(all, j)
	}
	return all
}

// checksOf returns the checks that have given a model its state.
func (m *modelChecks) checksOf(model string, state State) (checks []string) {
	for _, r := range m.results {
		stronger, weaker := r.model, model
		if state == Violated {
			stronger, weaker = model, r.model
		}
		if r.state == state && !slices.Contains(checks, r.check) && recorded.Implies(stronger, weaker) {
			checks = append(checks, r.check)
		}
	}
	return checks
}

// withWeaker returns a model and the kinds of serializability that it implies, which users ask for by name.
func withWeaker(model string) []string {
	models := []string{model}
	for _, weaker := range []string{"no-stale-reads", "serializable"} {
		if weaker != model && recorded.Implies(model, weaker) {
			models = append(models, weaker)
		}
	}
	return models
}
