package recorded

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// specialCases lists the anomalies that are forbidden along with another, as in Elle.
func specialCases(name string) []string {
	switch name {
	case "G2-item":
		return []string{"G-nonadjacent", "G-single", "lost-update"}
	case "G-nonadjacent":
		return []string{"G-single", "lost-update"}
	case "G-single":
		return []string{"lost-update"}
	case "G1c":
		return []string{"G0", "future-read"}
	case "G1a":
		return []string{"incompatible-order", "dirty-update", "aborted-write"}
	case "aborted-write": // without the stored versions, only reads show it
		return []string{"G1a", "dirty-update"}
	}
	return nil
}

// judgeExtraAnomalies looks for the anomalies that are forbidden in addition to the named models.
// A name's suffix selects the edges that its cycles may use.
func judgeExtraAnomalies(h *history.History, o Options, decide decider) []checker.Verdict {
	var all []checker.Verdict
	for _, level := range [][2]string{{"", "serializable"}, {"session", "strong-session-serializable"}, {"realtime", strictSerializable}} {
		var asked []string
		only := o
		for _, name := range o.extra.List() {
			base, suffix := splitName(name)
			if suffix != level[0] {
				continue
			}
			asked = append(asked, name)
			only.Anomalies = only.Anomalies.And(base)
		}
		if asked == nil {
			continue
		}
		j := &judgement{h: h, o: &only, decide: decide, model: level[1]}
		v := j.exactly()
		if v.Valid == checker.OK {
			v.Summary, v.Details, v.Figures, v.Ops = "none found", nil, nil, nil
		}
		v.Summary = "anomalies " + strings.Join(asked, ", ") + ": " + v.Summary
		if all = append(all, v); j.refuse != nil {
			all = append(all, *j.refuse)
		}
	}
	return all
}

// untested returns the part of a passing verdict that names what -anomalies left out.
func (j *judgement) untested() string {
	var names []string
	for _, name := range graph.Names() {
		if !j.o.wanted(name) {
			names = append(names, name)
		}
	}
	if names == nil { // only cycles with a suffix are allowed
		for _, name := range j.o.Anomalies.List() {
			if strings.HasPrefix(name, "-") {
				names = append(names, plain(name))
			}
		}
	}
	if names == nil {
		return ""
	}
	return "; not tested: " + strings.Join(names, ", ")
}

// wantedIn reports whether a violation shows an anomaly that counts.
func (j *judgement) wantedIn(v checker.Verdict) bool {
	return j.o.Anomalies == "" || slices.ContainsFunc(v.Figures, func(f checker.Figure) bool { return j.o.wanted(f.Name) })
}

// unmask looks for wanted anomalies behind those that were left out of a verdict: the graph
// reports only the worst cycle of each component, and the first refutation of a search.
func (j *judgement) unmask(v checker.Verdict) checker.Verdict {
	for _, by := range [][2]string{{"lost-update", "cursor-stability"}, {"G-single", "consistent-view"}} {
		if !j.o.wanted(by[0]) || !rulesOut(by[0], j.model) {
			continue
		}
		if w := j.weakly(by[1]); w.Valid == checker.Violation && j.wantedIn(w) {
			return w
		}
	}
	return v
}

// maxOmittedReads bounds how often searchBehindCycles checks the history again.
const maxOmittedReads = 32

// searchBehindCycles reviews a pass that has ignored the cycles of r. They may hide a milder cycle in the
// same component, which -anomalies forbids. So it omits each read of their transactions in turn. That
// only removes edges, so any cycle that then appears is also in the whole history.
func (j *judgement) searchBehindCycles(v checker.Verdict, r graph.Result) checker.Verdict {
	if v.Valid != checker.OK || !j.o.wantsCycles() {
		return v
	}
	if _, exact := held(j.model, graph.Options{}); !exact {
		return v // between has applied a stronger model, whose cycles need not count
	}
	known := opsInCycles(r)
	reads := readsOf(j.h, known)
	undecided := len(reads) > maxOmittedReads
	for _, read := range reads[:min(len(reads), maxOmittedReads)] {
		partial := &judgement{h: read.omitFrom(j.h), o: j.o, decide: j.decide, model: j.model}
		rest := partial.run(j.model)
		isWanted := func(a graph.Anomaly) bool {
			return a.Cycle != nil && !a.Warning && j.o.wanted(a.Name) && addsTo(known, a.Ops)
		}
		if slices.ContainsFunc(rest.Anomalies, isWanted) && partial.refuse == nil {
			return rest.Verdict
		}
		undecided = undecided || addsTo(known, opsInCycles(rest))
	}
	if undecided {
		v.Valid = checker.Unknown
		v.Summary = "the cycles that -anomalies allows may hide others; name a -consistency model that allows them"
	}
	return v
}

// cycleNames returns the names of the cycles, without suffixes.
func cycleNames() []string { return []string{"G0", "G1c", "G-single", "G-nonadjacent", "G2-item"} }

// wantsCycles reports whether any cycle counts.
func (o *Options) wantsCycles() bool {
	return slices.ContainsFunc(cycleNames(), func(name string) bool {
		return o.wanted(name) || o.wanted(name+"-session") || o.wanted(name+"-realtime")
	})
}

func opsInCycles(r graph.Result) (ids []int) {
	for _, a := range r.Anomalies {
		if a.Cycle != nil && !a.Warning {
			ids = append(ids, a.Ops...)
		}
	}
	return ids
}

// addsTo reports whether ids has an operation that known lacks.
func addsTo(known, ids []int) bool {
	return slices.ContainsFunc(ids, func(id int) bool { return !slices.Contains(known, id) })
}

// readPosition is the index of an operation in a history, and that of a read among its actions.
type readPosition struct{ op, action int }

func readsOf(h *history.History, ids []int) (all []readPosition) {
	for i, op := range h.Ops {
		for k, a := range op.Actions {
			if !a.F.Writes() && slices.Contains(ids, op.ID) {
				all = append(all, readPosition{i, k})
			}
		}
	}
	return all
}

// omitFrom returns a copy of the history without the read.
func (p readPosition) omitFrom(h *history.History) *history.History {
	without := *h
	without.Ops = slices.Clone(h.Ops)
	op := &without.Ops[p.op]
	op.Actions = slices.Delete(slices.Clone(op.Actions), p.action, p.action+1)
	return &without
}
