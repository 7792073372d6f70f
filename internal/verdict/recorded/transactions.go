package recorded

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/txn"
	"simulacrum/checker/verify"
	"simulacrum/internal/verdict/weak"
)

// decider judges transactions by what their reads prove: graph.ListAppend or
// graph.Registers.
type decider func(*history.History, graph.Options) graph.Result

func judgeLists(h *history.History, o Options) []checker.Verdict {
	return judgeModels(h, o, graph.ListAppend)
}

func judgeTransactions(h *history.History, o Options) []checker.Verdict {
	return judgeModels(h, o, graph.Registers)
}

// judgeModels checks each requested consistency model that no other requested one implies.
func judgeModels(h *history.History, o Options, decide decider) []checker.Verdict {
	var all []checker.Verdict
	for i, model := range o.Consistency.List() {
		implied := false
		for j, other := range o.Consistency.List() {
			implied = implied || other != model && Implies(other, model) || other == model && j < i
		}
		if implied {
			continue
		}
		j := &judgement{h: h, o: &o, decide: decide, model: model}
		all = append(all, j.verdicts()...)
	}
	if checker.Worst(all...) != checker.Violation {
		all = append(all, judgeFutureReads(h, o)...)
	}
	return append(all, judgeExtraAnomalies(h, o, decide)...)
}

// judgement is the work on one model.
type judgement struct {
	h      *history.History
	o      *Options
	decide decider
	model  string
	refuse *checker.Verdict // of evidence that does not hold
	// refuted are the weakest models that a violation rules out, once blame has run.
	refuted []string
}

func (j *judgement) verdicts() []checker.Verdict {
	var v checker.Verdict
	if _, exact := held(j.model, graph.Options{}); exact {
		v = j.exactly()
	} else {
		v = j.between()
	}
	if v.Valid == checker.Unknown {
		v = j.byOtherModels(v)
	}
	if v.Valid == checker.OK && j.o.Anomalies != "" {
		v.Summary += j.untested()
	}
	v.SetChecked(j.o.checkedLevel(j.model))
	if v.Valid == checker.Violation && len(j.refuted) > 0 {
		v.Consistency.Refuted = j.refuted
	}
	all := []checker.Verdict{v}
	if j.refuse != nil {
		all = append(all, *j.refuse)
	}
	// The second decider goes by the timestamps that the history tells, and asks for a
	// serial order. It counts when it decides: a history alone seldom says all that it
	// needs, and then the first verdict stands by itself.
	if !timed(j.h) || j.o.Incomplete || j.o.initialValue() != nil || j.o.Anomalies != "" || !Implies(j.model, noStaleReads) {
		return all
	}
	if w, _ := txn.Witness(j.h, txn.Options{}); w.Valid == checker.OK || w.Valid == checker.Violation {
		all = append(all, w)
	}
	return all
}

// byOtherModels settles an undecided model by the order of the models. The edges of real time or of sessions
// leave a search less to choose, so a stronger model can be easier to prove. A weaker one can be easier to refute.
func (j *judgement) byOtherModels(undecided checker.Verdict) checker.Verdict {
	if j.o.Anomalies != "" {
		return undecided
	}
	for _, model := range []string{strictSerializable, "strong-snapshot-isolation", "read-committed"} {
		stronger := Implies(model, j.model)
		if stronger == Implies(j.model, model) { // the same model, or an unrelated one
			continue
		}
		switch r := j.run(model); {
		case stronger && r.Verdict.Valid == checker.OK:
			r.Verdict.Summary += "; " + model + " implies " + j.model
			return r.Verdict
		case !stronger && r.Verdict.Valid == checker.Violation:
			r.Verdict.Summary += j.blame(r)
			return r.Verdict
		}
	}
	return undecided
}

// run decides a model that the deciders know, and has the evidence confirmed.
func (j *judgement) run(model string) graph.Result {
	g, _ := held(model, graph.Options{Imported: j.o.Incomplete, SkewExceeded: j.o.Skewed, Session: j.o.sessions(), Initial: j.o.initialValue()})
	j.o.narrow(&g)
	r := j.decide(j.h, g)
	if evidence := verify.Confirm(j.h, &r, g); evidence.Valid != checker.OK && j.refuse == nil {
		j.refuse = &evidence
	}
	return r
}

func (j *judgement) exactly() checker.Verdict {
	r := j.run(j.model)
	v := j.choose(r)
	switch v.Valid {
	case checker.OK:
		if j.model == noStaleReads && j.o.Anomalies == "" {
			v.Summary += "; not tested: " + strictSerializable + ", which requires real-time order between all transactions"
		}
	case checker.Violation:
		v.Summary += j.blame(r)
	}
	return v
}

// choose returns the verdict of a result without the anomalies that -anomalies allows.
func (j *judgement) choose(r graph.Result) checker.Verdict {
	v := r.Verdict
	if v.Valid != checker.Violation || j.o.Anomalies == "" {
		return v
	}
	var asked, others []string
	for _, a := range r.Anomalies {
		if a.Warning {
			continue
		}
		if j.o.wanted(a.Name) {
			asked = append(asked, a.Name)
		} else {
			others = append(others, a.Name)
		}
	}
	if len(asked) > 0 {
		return v
	}
	slices.Sort(others)
	found := strings.Join(slices.Compact(others), ", ")
	v.Valid, v.Summary = checker.OK, "none of the named anomalies; found and ignored: "+found
	if v.Count("cyclic components") > 1 {
		v.Valid, v.Summary = checker.Unknown, "found and ignored: "+found+"; there are too many cycles to rule out other anomalies"
	}
	return j.searchBehindCycles(j.unmask(v), r)
}

// blame names the weakest models that a violation rules out.
func (j *judgement) blame(r graph.Result) string {
	holds := ""
	if j.model == strictSerializable && !slices.ContainsFunc(r.Anomalies, func(a graph.Anomaly) bool { return !a.Warning && !graph.Timed(a.Name) }) {
		if less := j.run(noStaleReads); less.Verdict.Valid == checker.OK {
			holds = noStaleReads
		}
	}
	j.refuted = weakest(func(model string) bool {
		return model != holds && (ruledOut(r, model) || model == j.model && j.o.Anomalies == "")
	})
	text := "; weakest models violated: " + strings.Join(j.refuted, ", ")
	if holds != "" {
		text += "; " + holds + " holds"
	}
	return text
}

// ruledOut: something was found that the model forbids, whatever the order of writes was.
func ruledOut(r graph.Result, model string) bool {
	return slices.ContainsFunc(r.Anomalies, func(a graph.Anomaly) bool {
		return !a.Warning && rulesOut(a.Name, model) && !slices.ContainsFunc(a.Cases, func(c *graph.Cycle) bool { return !rulesOut(c.Name, model) })
	})
}

// between judges a model that package graph does not decide. It first checks a stronger model, which
// is quick and has a certificate. That settles the verdict if it holds, or if it fails with an
// anomaly that both the model and -anomalies forbid. Otherwise package weak decides.
func (j *judgement) between() checker.Verdict {
	var stronger string
	for _, model := range modelNames() {
		if _, exact := held(model, graph.Options{}); !exact {
			continue
		}
		if Implies(model, j.model) && (stronger == "" || Implies(stronger, model)) {
			stronger = model
		}
	}
	r := j.run(stronger)
	v := j.choose(r)
	if v.Valid == checker.OK || v.Valid == checker.Vacuous {
		v.Summary += "; " + stronger + " implies " + j.model
		return v
	}
	// One anomaly must be forbidden by both the model and -anomalies. It is not enough that each
	// of them forbids a different one.
	wanted := r
	wanted.Anomalies = slices.DeleteFunc(slices.Clone(r.Anomalies), func(a graph.Anomaly) bool { return !j.o.wanted(a.Name) })
	if v.Valid == checker.Violation && ruledOut(wanted, j.model) {
		v.Summary += j.blame(r)
		return v
	}
	v = j.weakly(j.model)
	if v.Valid == checker.Violation && !j.wantedIn(v) {
		v.Valid, v.Summary = checker.Unknown, v.Summary+", which -anomalies allows; it may hide other anomalies"
	}
	return v
}

// weakly decides a model of package weak. All of them include read committed.
func (j *judgement) weakly(model string) checker.Verdict {
	all := *j.o
	all.Anomalies = ""
	base := &judgement{h: j.h, o: &all, decide: j.decide, model: model}
	r := base.run("read-committed")
	if j.refuse == nil {
		j.refuse = base.refuse
	}
	v := r.Verdict
	switch {
	case v.Valid == checker.Violation:
		v.Summary += base.blame(r)
		j.refuted = base.refuted
	case v.Valid != checker.OK:
	case r.Order == nil:
		v.Valid, v.Summary = checker.Unknown, "read-committed holds; "+model+" is not decided, because a read of a deleted key does not show which delete it saw"
	default:
		o := weak.Options{Lists: v.Check == "list-append", Committed: r.Order, Initial: r.Initial, Session: j.o.sessions()}
		w := weak.Check(cmp.Or(r.History, j.h), model, o)
		w.Check, w.Counts, w.Details = v.Check, v.Counts, append(w.Details, v.Details...)
		return w
	}
	return v
}

// timed reports whether a history tells timestamps.
func timed(h *history.History) bool {
	for i := range h.Ops {
		if !h.Ops[i].TS.IsZero() {
			return true
		}
	}
	return false
}

// judgeLongFork checks that reads agree on the order of writes, and return only what was written.
func judgeLongFork(h *history.History, o Options) []checker.Verdict {
	v := txn.LongFork(h, nil)
	if fs := impossibleReads(h, o); len(fs) > 0 && v.Valid != checker.Violation {
		return conclude(v, fs, "", "", true)
	}
	return []checker.Verdict{v}
}
