package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

// maxConsequences limits the consequences and the aliases that a group names.
const maxConsequences = 20

// failureGroup summarizes the runs of one scenario that have the same finding, or another failure with
// the same signature.
type failureGroup struct {
	// Name is that of the run.Finding; "" for a failure of another kind.
	Name     string  `json:"name,omitempty"`
	Runs     int     `json:"runs"`
	Smallest example `json:"smallest"`
	// Seeds are the lowest ones.
	Seeds []uint64 `json:"seeds,omitempty"`
	// Consequences are the names of the anomalies that the finding can explain in some run, sorted.
	Consequences []string `json:"consequences,omitempty"`
	// CommonFaults are the kinds of faults that may have caused the failure in each of the runs.
	CommonFaults []string `json:"common_faults,omitempty"`
	// Aliases counts, by name, the runs in which the finding had that alias.
	Aliases map[string]int `json:"aliases,omitempty"`
	// Parts divides the runs by the lasting kinds of faults that may have caused them, which the key
	// lists. Their examples have no details. The final output has no parts.
	Parts map[string]failureGroup `json:"parts,omitempty"`

	// Follows is the name of the finding whose distinct consequence this is, or "". The final output has such a
	// group only if that finding is known.
	Follows string `json:"follows,omitempty"`

	// The following fields are set only in the final output.

	// Known is set if the user has named the finding.
	Known bool `json:"known,omitempty"`
	// After or Without is the kind of fault by which the runs of the finding were split.
	After   string `json:"after,omitempty"`
	Without string `json:"without,omitempty"`
	// PartOf is the signature of the group that this one has joined.
	PartOf string `json:"part_of,omitempty"`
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
	g.Seeds = lowest(g.Seeds, other.Seeds, maxListedSeeds)
	g.Consequences = lowest(g.Consequences, other.Consequences, maxConsequences)
	g.CommonFaults = slices.DeleteFunc(slices.Clone(g.CommonFaults), func(kind string) bool { return !slices.Contains(other.CommonFaults, kind) })
	g.Aliases = addAliases(g.Aliases, other.Aliases)
	g.Parts = addParts(g.Parts, other.Parts)
	// Scenarios may split a finding differently.
	if g.Without != other.Without {
		g.Without = ""
	}
	return g
}

// addAliases returns the sums of two counts, for the lowest names.
func addAliases(a, b map[string]int) (sums map[string]int) {
	for _, name := range lowest(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b)), maxConsequences) {
		if sums == nil {
			sums = map[string]int{}
		}
		sums[name] = a[name] + b[name]
	}
	return sums
}

// addParts returns the parts of the runs of two groups. It changes neither, since summaries share them.
func addParts(a, b map[string]failureGroup) map[string]failureGroup {
	if len(a) == 0 {
		return b
	}
	sums := maps.Clone(a)
	for kinds, part := range b {
		sums[kinds] = sums[kinds].plus(part)
	}
	return sums
}

// lowest returns the n lowest elements of the union of two lists, which do not depend on the order of merges.
func lowest[T cmp.Ordered](a, b []T, n int) []T {
	union := slices.Concat(a, b)
	slices.Sort(union)
	union = slices.Compact(union)
	return union[:min(len(union), n)]
}

// example is one failing run.
type example struct {
	Seed   uint64 `json:"seed"`
	Exit   int    `json:"exit"`
	Faults int    `json:"faults"` // that may have caused the failure
	Events uint64 `json:"events"`
	Reason string `json:"reason"`
	// Anomaly is the title of the finding, or "".
	Anomaly string `json:"anomaly,omitempty"`
	// Headline is that of the finding, or "".
	Headline string `json:"headline,omitempty"`
	// Earlier counts the run's findings before this one.
	Earlier int `json:"earlier_findings,omitempty"`

	Details *analysis.Example `json:"details,omitempty"`
}

// compare orders examples from the easiest to debug: those whose reports begin with the finding, then those
// with few faults, and then those with few events.
func (e example) compare(other example) int {
	return cmp.Or(cmp.Compare(e.Earlier, other.Earlier), cmp.Compare(e.Faults, other.Faults), cmp.Compare(e.Events, other.Events), cmp.Compare(e.Seed, other.Seed))
}

// maxReasonRunes limits an example's description, which is stored with every block.
const maxReasonRunes = 300

// groupsOf returns a group with only this run for each of its findings, by signature. A failure of
// another kind has a group too. A run that a LiveRunner has classified has only that of its class.
func groupsOf(r *run.Result) map[string]failureGroup {
	groups := map[string]failureGroup{}
	if !r.Violated() || len(r.Findings) == 0 || r.Triage != nil {
		groups[signatureOf(r)] = groupOf(r, analysis.DecidingFinding(r))
	}
	if r.Triage != nil {
		return groups
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		g := groupOf(r, f)
		g.Name, g.Smallest.Earlier = f.Name, i
		for _, c := range f.Consequences {
			g.Consequences = lowest(g.Consequences, []string{c.Name}, maxConsequences)
		}
		for _, alias := range f.Aliases {
			g.Aliases = addAliases(g.Aliases, map[string]int{alias: 1})
		}
		part := g
		part.Smallest.Details = nil
		g.Parts = map[string]failureGroup{strings.Join(lastingKinds(g.CommonFaults), " "): part}
		groups[signatureOfFinding(f)] = g
		for _, c := range f.Distinct() {
			later := groupOf(r, c)
			later.Name, later.Follows, later.Smallest.Earlier, later.Smallest.Details = c.Name, f.Name, i+1, nil
			groups[signatureOfFinding(c)+"; behind "+f.Name] = later
		}
	}
	return groups
}

// groupOf returns the group that has only one failing run. f is nil if that has no violation.
func groupOf(r *run.Result, f *run.Finding) failureGroup {
	e := example{Seed: r.Seed, Exit: r.Exit, Events: r.Events, Details: analysis.ExampleOf(r, f)}
	check, text := cause(r)
	if f != nil {
		check, text = f.Check, f.Message
		e.Exit, e.Anomaly, e.Headline = f.Exit, f.Title, f.Headline()
	}
	text, _, _ = strings.Cut(text, "\n")
	e.Reason = check + ": " + text
	if runes := []rune(e.Reason); len(runes) > maxReasonRunes {
		e.Reason = string(runes[:maxReasonRunes]) + "…"
	}
	suspects := analysis.SuspectFaults(r, f)
	e.Faults = len(suspects)
	return failureGroup{Runs: 1, Smallest: e, Seeds: []uint64{r.Seed}, CommonFaults: analysis.EffectiveKinds(suspects)}
}

func signatureOfFinding(f *run.Finding) string { return run.Outcomes[f.Exit] + ": " + f.Name }

// signatureOf returns what the runs that fail like r have in common, if they are not grouped by their
// findings. The title of a group must be true of all its runs.
func signatureOf(r *run.Result) string {
	check, text := cause(r)
	signature := run.Signature(r.Exit, check, text)
	if r.Triage != nil {
		signature = outcomeOf(r) + ": " + r.Triage.Group
	}
	if r.Exit == run.ExitInternal && r.Difference != "" {
		signature += ", and not deterministic"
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
