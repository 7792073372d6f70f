package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

// failureGroup summarizes the failing runs of one scenario that have the same signature.
type failureGroup struct {
	Runs     int     `json:"runs"`
	Smallest example `json:"smallest"`
	// CommonFaults are the kinds of faults that may have caused the failure in each of the runs.
	CommonFaults []string `json:"common_faults,omitempty"`
}

// plus returns the group of the runs of both. Only the receiver may be empty.
func (g failureGroup) plus(other failureGroup) failureGroup {
	if g.Runs == 0 {
		return other
	}
	if other.Smallest.compare(g.Smallest) < 0 {
		g.Smallest = other.Smallest
	}
	g.Runs += other.Runs
	g.CommonFaults = slices.DeleteFunc(slices.Clone(g.CommonFaults), func(kind string) bool { return !slices.Contains(other.CommonFaults, kind) })
	return g
}

// example is one failing run.
type example struct {
	Seed   uint64 `json:"seed"`
	Exit   int    `json:"exit"`
	Faults int    `json:"faults"` // that may have caused the failure
	Events uint64 `json:"events"`
	Reason string `json:"reason"`
	// Anomaly is the title of the one that accounts for Exit, or "".
	Anomaly string `json:"anomaly,omitempty"`

	Details *analysis.Example `json:"details,omitempty"`
}

// compare orders examples from the easiest to debug: few faults first, then few events.
func (e example) compare(other example) int {
	return cmp.Or(cmp.Compare(e.Faults, other.Faults), cmp.Compare(e.Events, other.Events), cmp.Compare(e.Seed, other.Seed))
}

// maxReasonRunes limits an example's description, which is stored with every block.
const maxReasonRunes = 300

// groupOf returns the signature of a failing run, and the group that has only this run.
func groupOf(r *run.Result) (signature string, g failureGroup) {
	check, text := cause(r)
	text, _, _ = strings.Cut(text, "\n")
	e := example{Seed: r.Seed, Exit: r.Exit, Events: r.Events, Reason: check + ": " + text, Anomaly: analysis.AnomalyOf(r), Details: analysis.ExampleOf(r)}
	if runes := []rune(e.Reason); len(runes) > maxReasonRunes {
		e.Reason = string(runes[:maxReasonRunes]) + "…"
	}
	suspects := analysis.SuspectFaults(r)
	e.Faults = len(suspects)
	return signatureOf(r), failureGroup{Runs: 1, Smallest: e, CommonFaults: analysis.EffectiveKinds(suspects)}
}

// signatureOf returns what the runs that fail in the same way as r have in common. A check can have one
// message for several anomalies, and the title of a finding must be true of all its runs.
func signatureOf(r *run.Result) string {
	check, text := cause(r)
	signature := run.Signature(r.Exit, check, text)
	if r.Triage != nil {
		signature = outcomeOf(r) + ": " + r.Triage.Group
	}
	if anomaly := analysis.AnomalyOf(r); anomaly != "" {
		signature += " (" + anomaly + ")"
	}
	return signature
}

// cause returns the first check that accounts for a run's exit code, and its summary.
func cause(r *run.Result) (check, text string) {
	for _, v := range r.Verdicts {
		if v.Exit() == r.Exit {
			return v.Check, v.Summary
		}
	}
	if r.Exit == run.ExitNotDeterministic {
		return "determinism", "two runs of one seed differ"
	}
	return "simulator", cmp.Or(r.Internal, r.Unwritten)
}

// group adds failing runs to the tally.
func (t *tally) group(signature string, g failureGroup) {
	if t.Groups == nil {
		t.Groups = map[string]failureGroup{}
	}
	t.Groups[signature] = t.Groups[signature].plus(g)
	if len(t.Groups) > maxDetailed {
		t.limitDetails(signature)
	}
}

// maxDetailed limits the examples of a scenario that keep their pictures, of up to 20 kB each. Messages
// with random names can give each run its own signature.
const maxDetailed = 100

// limitDetails drops the details of all but the first groups, after one has changed. It orders them
// by signature, so that the order of the runs does not matter.
func (t *tally) limitDetails(changed string) {
	if t.detailed == nil {
		t.detailed = slices.Sorted(maps.Keys(t.Groups))
	} else if i, found := slices.BinarySearch(t.detailed, changed); !found {
		t.detailed = slices.Insert(t.detailed, i, changed)
	}
	for _, signature := range t.detailed[maxDetailed:] {
		g := t.Groups[signature]
		g.Smallest.Details = nil
		t.Groups[signature] = g
	}
	t.detailed = t.detailed[:maxDetailed]
}
