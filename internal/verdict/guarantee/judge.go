package guarantee

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/checker"
)

// State is what one run shows about a guarantee. Of two states, the larger one counts.
type State int

// The states. A guarantee is Untested if its checks passed without the evidence that it needs. It is
// Undecided if one of its checks gave up, or if an anomaly may or may not concern it.
const (
	Untested State = iota
	Held
	Undecided
	Violated
)

// String returns "untested", "held", "undecided" or "violated".
func (s State) String() string { return [...]string{"untested", "held", "undecided", "violated"}[s] }

// Judgment is the state of one guarantee in one run.
type Judgment struct {
	Name   string
	State  State
	Checks []string
	// Implied is set for a consistency model that has held only as a part of a stronger one. Lists
	// leave it out, since all weaker models would hide the result.
	Implied bool
}

// Account is all that one run shows.
type Account struct {
	// Anomalies are those of the violations, each once, in the order of the verdicts.
	Anomalies []Anomaly
	// Judgments are in the order of Compare.
	Judgments []Judgment
	Models    Models
}

// judge builds an Account.
type judge struct {
	Account
	circumstances checker.Circumstances
	models        modelChecks
	doubts        []string
}

// Judge returns the account of a run. Nothing has held in a vacuous run, since too little happened in it.
func Judge(verdicts []checker.Verdict, c checker.Circumstances) *Account {
	verdicts = withModels(verdicts)
	j := &judge{circumstances: c, models: modelChecksOf(verdicts)}
	counts := isEvidence(verdicts)
	for i := range verdicts {
		switch v := &verdicts[i]; {
		case v.Valid == checker.Vacuous || slices.Contains(aboutTheTest, v.Check):
		case v.Valid == checker.Violation:
			j.addViolation(v)
		case v.Valid != checker.OK:
			j.addUnknown(v)
		case counts || v.Unjudged:
			j.addPass(v)
		}
	}
	// The check of races tolerates those that it cannot prove harmful, and any violation may be their harm.
	if len(j.Anomalies) > 0 && j.state(noRaces) == Held {
		j.doubts = append(j.doubts, noRaces)
	}
	for i := range j.Judgments {
		if g := &j.Judgments[i]; slices.Contains(j.doubts, g.Name) {
			g.State = max(g.State, Undecided)
		}
	}
	if slices.Contains(j.doubts, anyModel) {
		j.models.doubtPasses()
	}
	j.Models = j.models.result()
	j.Judgments = append(j.Judgments, j.models.judgments(j.Models)...)
	slices.SortFunc(j.Judgments, func(a, b Judgment) int { return Compare(a.Name, b.Name) })
	return &j.Account
}

// isEvidence reports whether the passing checks of a run count. They do not if a check is vacuous,
// or if the test itself is in doubt.
func isEvidence(verdicts []checker.Verdict) bool {
	return !slices.ContainsFunc(verdicts, func(v checker.Verdict) bool {
		return v.Valid == checker.Vacuous || v.Valid != checker.OK && slices.Contains(aboutTheTest, v.Check)
	})
}

// ownGuarantees returns what a check is about, apart from the model that its verdict names.
func ownGuarantees(v *checker.Verdict) []Guarantee {
	if checkedModel(v) != "" {
		return nil
	}
	return guaranteesOf(v.Check)
}

func (j *judge) addPass(v *checker.Verdict) {
	stateOf := func(g Guarantee, noticed bool) State {
		if v.Unjudged || !noticed || !g.Needs.isMet(j.circumstances) {
			return Untested
		}
		return Held
	}
	for _, g := range ownGuarantees(v) {
		j.add(g.Name, v.Check, stateOf(g, !g.aboutLosses || !missesLosses(v.Sensitivity)))
	}
	if v.Consistency != nil {
		j.add(durability, v.Check, stateOf(Named(durability), ShowsDurability(v)))
	}
	j.models.addPass(v, j.circumstances)
	for _, tolerated := range v.Anomalies {
		j.doubts = append(j.doubts, describe(tolerated.Kind, v.Check).refutes...)
	}
}

// ShowsDurability reports whether a verdict is a pass of a check that would have noticed lost writes.
func ShowsDurability(v *checker.Verdict) bool {
	if v.Valid != checker.OK || v.Unjudged || missesLosses(v.Sensitivity) {
		return false
	}
	if v.Consistency != nil {
		return v.Sensitivity != nil && v.Sensitivity.Covered > 0
	}
	return slices.Contains(Named(durability).checks, v.Check)
}

// missesLosses reports whether a passing check is known to be blind to the loss of most writes.
func missesLosses(s *checker.Sensitivity) bool {
	return s != nil && (s.Noticed == "" && s.Covered == 0 || s.Unread > s.ReadBack)
}

// addUnknown adds a check that gave up, or whose violation may have an excuse.
func (j *judge) addUnknown(v *checker.Verdict) {
	j.models.addFailure(v)
	for _, g := range ownGuarantees(v) {
		if len(v.Anomalies) == 0 || g.exact || g.isUnnamedModel {
			j.add(g.Name, v.Check, Undecided)
		}
	}
	for _, suspected := range v.Anomalies {
		for _, name := range describe(suspected.Kind, v.Check).refutes {
			j.add(name, v.Check, Undecided)
		}
	}
	if v.Consistency != nil {
		j.add(durability, v.Check, Undecided)
	}
	if v.Check == "liveness" && len(v.Anomalies) == 0 {
		j.doubts = append(j.doubts, usualAnomaly(v).doubts...)
	}
}

func (j *judge) addViolation(v *checker.Verdict) {
	j.models.addFailure(v)
	for _, found := range AnomaliesOf(v) {
		a := describe(found.Kind, v.Check)
		if !slices.ContainsFunc(j.Anomalies, func(other Anomaly) bool { return other.Title == a.Title }) {
			j.Anomalies = append(j.Anomalies, a)
		}
		for _, name := range a.refutes {
			j.add(name, v.Check, Violated)
		}
		for _, g := range ownGuarantees(v) {
			switch {
			case g.exact, g.isUnnamedModel && a.ofModel:
				j.add(g.Name, v.Check, Violated)
			case slices.Contains(a.doubts, g.Name):
				j.add(g.Name, v.Check, Undecided)
			}
		}
		if v.Consistency != nil && slices.Contains(a.doubts, durability) {
			j.add(durability, v.Check, Undecided)
		}
		j.models.addAnomaly(v, a)
		j.doubts = append(j.doubts, a.doubts...)
	}
}

// add raises the state of a guarantee. Its checks are those that gave the highest state.
func (j *judge) add(name, check string, state State) {
	i := slices.IndexFunc(j.Judgments, func(g Judgment) bool { return g.Name == name })
	if i < 0 {
		i = len(j.Judgments)
		j.Judgments = append(j.Judgments, Judgment{Name: name})
	}
	switch g := &j.Judgments[i]; {
	case state > g.State:
		g.State, g.Checks = state, []string{check}
	case state == g.State && !slices.Contains(g.Checks, check):
		g.Checks = append(g.Checks, check)
	}
}

func (a *Account) state(name string) State {
	if i := slices.IndexFunc(a.Judgments, func(g Judgment) bool { return g.Name == name }); i >= 0 {
		return a.Judgments[i].State
	}
	return Untested
}

// With returns the names of the guarantees in a state, without the implied ones.
func (a *Account) With(state State) (all []string) {
	for _, g := range a.Judgments {
		if g.State == state && !g.Implied {
			all = append(all, g.Name)
		}
	}
	return all
}

// Phrase returns the guarantees in a state as a part of a sentence, or "" if there are none.
func (a *Account) Phrase(state State) string {
	all := a.With(state)
	for i, name := range all {
		all[i] = InSentence(name)
	}
	return strings.Join(all, "; ")
}

// Untested returns a line for each guarantee that the run has not tested, in the words of its meaning.
func (a *Account) Untested() (lines []string) {
	for _, name := range a.With(Untested) {
		meaning, _, _ := strings.Cut(cmp.Or(Named(name).Meaning, name), ". ")
		lines = append(lines, "whether "+InSentence(strings.TrimSuffix(meaning, ".")))
	}
	return lines
}

// Headline describes what held, such as "serializable; no acknowledged write was lost". It returns
// "" if nothing did.
func (a *Account) Headline() string {
	var major, minor []string
	for _, name := range a.With(Held) {
		if g := Named(name); g.Minor {
			minor = append(minor, g.Held)
		} else {
			major = append(major, g.Held)
		}
	}
	if len(major) == 0 {
		return strings.Join(minor, "; ")
	}
	return strings.Join(major, "; ")
}

// Titles returns the titles of the anomalies.
func (a *Account) Titles() (all []string) {
	for _, anomaly := range a.Anomalies {
		all = append(all, anomaly.Title)
	}
	return all
}

// InSentence returns the name of a guarantee as it is written within a sentence.
func InSentence(name string) string { return strings.ToLower(name[:1]) + name[1:] }
