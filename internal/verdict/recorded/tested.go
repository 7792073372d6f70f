package recorded

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// maxExample is the number of transactions up to which a history can be the example of an anomaly.
// The examples of the literature have at most five, plus a set-up and a final read.
const maxExample = 8

// levelTest finds out whether a history that satisfies a consistency model could have violated it.
type levelTest struct {
	plant.Levels
	h      *history.History
	o      *Options
	decide decider
}

// testLevels sets the tested level of each passing verdict on transactions. If the user named a
// level or anomalies that the history does not test, a verdict becomes vacuous.
func testLevels(h *history.History, x *plant.Index, o *Options, verdicts []checker.Verdict) {
	if verdicts[0].Consistency == nil {
		return
	}
	t := &levelTest{h: h, o: o, decide: graph.Registers}
	t.Levels = plant.Levels{Index: x, Lists: verdicts[0].Check == "list-append", Session: o.sessions()}
	if t.Lists {
		t.decide = graph.ListAppend
	}
	t.Decide = func(excerpt *history.History, level string) checker.Valid {
		return t.check(excerpt, &Options{own: o.own}, level)
	}
	remaining := o.levelsToTest()
	for i := range verdicts {
		if v := &verdicts[i]; v.Valid == checker.OK && v.Consistency != nil && v.Consistency.Checked != "" {
			t.conclude(v)
			remaining = slices.DeleteFunc(remaining, func(level string) bool { return level == v.Consistency.Checked })
		}
	}
	// These have no verdict of their own, because a stronger level implies them or -anomalies weakens them.
	for _, level := range remaining {
		if Implies(level, "linearizable") { // as in conclude
			level = noStaleReads
		}
		if why := plant.Needs(level); why != "" && plant.Passed(verdicts) && t.Test(level) == "" {
			t.reportGap(&verdicts[0], "the history does not test "+level, why, true)
		}
	}
	if plant.Passed(verdicts) {
		t.testAnomalies(&verdicts[0])
	}
}

// levelsToTest returns the levels that the user named. It returns none if other options allow some
// cycles, since those may be all that separates a level from the next.
func (o *Options) levelsToTest() []string {
	allowsCycle := func(name string) bool { return strings.HasPrefix(plain(name), "G") || groups[plain(name)] != nil }
	if !o.named || o.Skewed || !o.wanted("lost-update") || slices.ContainsFunc(o.Anomalies.List(), allowsCycle) {
		return nil
	}
	return o.Consistency.List()
}

// testAnomalies reports the forbidden anomalies for which the history has no place. Users often give
// a standard list, so the verdict is vacuous only if that holds for all of them.
func (t *levelTest) testAnomalies(v *checker.Verdict) {
	names := slices.DeleteFunc(t.o.Anomalies.And(t.o.extra.List()...).List(), func(name string) bool { return strings.HasPrefix(name, "-") })
	var untested, reasons []string
	for _, name := range names {
		if why := t.whyUntested(plain(name)); why != "" {
			untested = append(untested, plain(name))
			reasons = append(reasons, why)
		}
	}
	gap := "the history cannot show " + strings.Join(untested, ", ")
	switch {
	case untested == nil:
	case len(names) == 1 && untested[0] == "lost-write": // not even an example can answer that
		makeVacuous(v, gap, reasons[0])
	default:
		t.reportGap(v, gap, reasons[0], len(untested) == len(names))
	}
}

// whyUntested returns what the history lacks to show an anomaly or a member of a group, or "".
func (t *levelTest) whyUntested(name string) string {
	if name == "lost-write" {
		return "it needs the versions that a store has applied; in a history, a lost write appears as G-single-realtime"
	}
	members := groups[name]
	if members == nil {
		members = []string{name}
	}
	var first string
	for _, member := range members {
		why := t.Lacks(member)
		if why == "" {
			return ""
		}
		first = cmp.Or(first, why)
	}
	return first
}

// reportGap adds a warning to a pass, or makes it vacuous if the user requested what is not tested.
func (t *levelTest) reportGap(v *checker.Verdict, gap, why string, requested bool) {
	if !requested || t.isExample() {
		v.Remarks.Add(checker.NotReached, gap)
		return
	}
	makeVacuous(v, gap, why)
}

func makeVacuous(v *checker.Verdict, gap, why string) {
	plant.Withdraw(v, checker.Vacuous, gap)
	v.Sensitivity = nil
	v.Details = slices.Insert(v.Details, 0, why)
}

func (t *levelTest) check(h *history.History, o *Options, level string) checker.Valid {
	j := &judgement{h: h, o: o, decide: t.decide, model: level}
	return j.verdicts()[0].Valid
}

func (t *levelTest) conclude(v *checker.Verdict) {
	level := v.Consistency.Checked
	why := "no read returned a write of another transaction; read again after the system has caught up"
	tests := "no consistency model"
	if t.Index.ObservesWrite() {
		why = plant.Needs(level)
		if why == "" { // any anomaly tests the weakest level
			if v.Sensitivity != nil && v.Sensitivity.Noticed != "" {
				v.Consistency.Tested = level
			}
			return
		}
		if anomaly := t.Test(level); anomaly != "" {
			v.Consistency.Tested = level
			v.Sensitivity = cmp.Or(v.Sensitivity, &checker.Sensitivity{})
			v.Sensitivity.Noticed, v.Sensitivity.Untested = anomaly, ""
			return
		}
		v.Consistency.Tested = t.Strongest(levelsBelow(level)...)
		if v.Consistency.Tested != "" {
			tests = "only " + v.Consistency.Tested
		}
	}
	gap := "the history does not test " + level + "; it tests " + tests
	if Implies(level, "linearizable") && v.Consistency.Tested != "" {
		why = plant.Needs(noStaleReads)
	}
	// The literature has no level between sessions and strict serializability, so a user who asks
	// for the latter has tested it with a stale read.
	requested := t.o.named && t.o.Consistency.has(level) && v.Consistency.Tested != noStaleReads
	t.reportGap(v, gap, why, requested)
}

// isExample reports whether the history is a few transactions with an anomaly that its recorded order
// shows. Its author asks whether the model allows that anomaly, and ok is the answer.
func (t *levelTest) isExample() bool {
	stronger := strictSerializable
	if t.o.sessionsOnly {
		stronger = sessionSerializable
	}
	if !t.Index.ObservesWrite() {
		stronger = "serializable" // discarding all writes is no example of a stale read
	}
	all := *t.o
	all.Anomalies = ""
	return len(t.h.Ops) <= maxExample && t.check(t.h, &all, stronger) == checker.Violation
}

// levelsBelow returns the models that hold wherever the given one does, the strongest first.
func levelsBelow(level string) []string {
	if level == "linearizable" { // the same for transactions
		level = strictSerializable
	}
	implied := func(model string) []string {
		return slices.DeleteFunc(modelNames(), func(other string) bool { return other == model || !Implies(model, other) })
	}
	// The session guarantees are checked together with read committed, which the lattice does not show.
	below := slices.DeleteFunc(implied(level), func(model string) bool { return model == "read-committed" })
	strength := map[string]int{}
	for _, model := range below {
		strength[model] = len(implied(model))
	}
	slices.SortStableFunc(below, func(a, b string) int { return strength[b] - strength[a] })
	if g, _ := held(level, graph.Options{}); g.Isolation != graph.ReadUncommitted {
		below = append(below, "read-committed")
	}
	return below
}

// checkedLevel returns the model that a check applies with these options, or "" if it has no name.
func (o *Options) checkedLevel(model string) string {
	switch {
	case o.Anomalies != "":
		return ""
	case !o.Skewed || Implies("serializable", model):
		return model
	case Implies(model, "serializable"):
		return "serializable"
	}
	return ""
}

func (n Names) has(name string) bool { return slices.Contains(n.List(), name) }
