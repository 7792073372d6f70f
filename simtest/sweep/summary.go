package sweep

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"simulacrum/sim/space"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// summary is what runs gave. Its JSON form is the last line of a sweep's -json output, and
// what is kept of a block. Summaries merge in any order.
type summary struct {
	Exit       int             `json:"exit"`
	Outcome    string          `json:"outcome"`
	Runs       int             `json:"runs"`
	Reused     int             `json:"reused"`  // results that were kept, of this build
	NotRun     int             `json:"not_run"` // the budget ended before
	Scenarios  []tally         `json:"scenarios"`
	Traces     string          `json:"traces"` // over all runs, whatever their order
	Differing  []string        `json:"differing_traces,omitempty"`
	Unreached  []string        `json:"probes_never_reached,omitempty"` // sorted
	Probes     int             `json:"probes,omitempty"`               // the number of probes; 0 if no run reported any
	Unused     []unusedSection `json:"never_used,omitempty"`           // set only for the final output
	NoCoverage bool            `json:"no_coverage,omitempty"`          // of any run
	Wall       int64           `json:"wall_ns"`
	Search     *searchSummary  `json:"search,omitempty"`
	failures   []*run.Result   // in order of scenario and seed; of blocks, the first of each kind
	runs       []*run.Result   // the same; nil if only blocks are kept

	Coverage *coverageSummary `json:"coverage,omitempty"` // nil: no program has coverage counters

	// ExitWithoutFindings is what Exit would be if all findings were known.
	ExitWithoutFindings int `json:"exit_without_findings,omitempty"`
	// KnownNotSeen are the known findings that no run had. They are set only for the final output.
	KnownNotSeen []string `json:"known_not_seen,omitempty"`
	hasKnown     bool     // some run had one

	Build *spec.Build `json:"build,omitempty"` // set only for the final output

	Spaces []space.Counts `json:"spaces,omitempty"`
	Filled []space.Report `json:"spaces_filled,omitempty"` // set only for the final output

	Matrix   []analysis.Row `json:"matrix,omitempty"`              // set only for the final output
	Untested []string       `json:"untested_guarantees,omitempty"` // the same
	document *analysis.Document
}

// tally counts the outcomes of one scenario.
type tally struct {
	Scenario string                  `json:"scenario"`
	Runs     int                     `json:"runs"`
	Outcomes map[string]int          `json:"outcomes"` // none of those that did not occur
	Events   uint64                  `json:"events"`
	Virtual  int64                   `json:"virtual_ns"`
	Wall     int64                   `json:"wall_ns"` // of the runs, one after another
	Blame    map[string]blameCount   `json:"checks,omitempty"`
	Groups   map[string]failureGroup `json:"signatures,omitempty"`
	Faults   map[string]kindCount    `json:"faults,omitempty"`
	Ranges   []run.EventCount        `json:"range_events,omitempty"`      // over all runs, every kind
	Counted  int                     `json:"range_events_runs,omitempty"` // runs that reported range events
	Goals    []run.EventCount        `json:"goals,omitempty"`             // with the number of runs that satisfied each
	Coverage run.Coverage            `json:"coverage,omitempty"`          // of guest programs, over all runs
	Missing  []string                `json:"missing_events,omitempty"`    // required events that never occurred
	Caveats  []string                `json:"caveats,omitempty"`
	Remarks  []string                `json:"remarks,omitempty"`

	Obligations run.Tally `json:"obligations,omitempty"`
	// Evidence is stored with a block. The final output has the matrix instead.
	Evidence analysis.Evidence `json:"evidence,omitzero"`

	detailed []string // see limitDetails
}

// EnoughRuns is the number of runs from which a required event or goal that never occurred makes a
// sweep vacuous. Fewer runs can miss it by chance.
const EnoughRuns = run.EnoughRuns

// blameCount tells how often a check objected, and where first.
type blameCount struct {
	Runs  int    `json:"runs"`
	First uint64 `json:"first_seed"`
}

// kindCount tells how many faults of a kind runs planned, and how many of them changed anything.
type kindCount struct {
	Planned   int `json:"planned"`
	Effective int `json:"effective"`
}

// summarize sums up runs, which it puts in the order of scenarios and seeds.
func summarize(runs []*run.Result, scenarios []string) *summary {
	slices.SortFunc(runs, func(a, b *run.Result) int { return inOrder(scenarios, a, b) })
	sum := &summary{runs: runs}
	digest := fnv.New64a()
	for _, r := range runs {
		sum.add(r)
		fmt.Fprintf(digest, "%s %d %s\n", r.Scenario, r.Seed, r.Trace)
		if r.Exit != run.ExitOK {
			sum.failures = append(sum.failures, r)
		}
	}
	sum.Outcome, sum.Traces = run.Outcomes[sum.Exit], fmt.Sprintf("%016x", digest.Sum64())
	return sum
}

// judge says how the sweep ended. Of a part of it that what never happened tells nothing.
func (sum *summary) judge(whole bool) {
	for i := range sum.Scenarios {
		t := &sum.Scenarios[i]
		if t.Missing = t.missing(); !whole {
			t.Missing = nil
		}
		if len(t.Missing) > 0 {
			sum.Exit = run.Gravest(sum.Exit, run.ExitVacuous)
		}
	}
	if sum.Runs == 0 {
		sum.Exit = run.Gravest(sum.Exit, run.ExitVacuous)
	}
	if len(sum.Differing) > 0 {
		sum.Exit = run.Gravest(sum.Exit, run.ExitNotDeterministic)
	}
	sum.Outcome = run.Outcomes[sum.Exit]
}

// of is the tally of a scenario.
func (sum *summary) of(scenario string) *tally {
	i := slices.IndexFunc(sum.Scenarios, func(t tally) bool { return t.Scenario == scenario })
	if i < 0 {
		i = len(sum.Scenarios)
		sum.Scenarios = append(sum.Scenarios, tally{Scenario: scenario, Outcomes: map[string]int{}, Blame: map[string]blameCount{}, Faults: map[string]kindCount{}})
	}
	return &sum.Scenarios[i]
}

// add counts a run.
func (sum *summary) add(r *run.Result) {
	sum.Runs++
	sum.Exit = run.Gravest(sum.Exit, r.Exit)
	sum.ExitWithoutFindings = run.Gravest(sum.ExitWithoutFindings, r.ExitWithoutFindings())
	if !r.TestsApplication() {
		sum.miss(r.Probes, slices.Sorted(slices.Values(r.Unreached)))
	}
	sum.NoCoverage = sum.NoCoverage || r.NoCoverage
	sum.Spaces = space.Merge(sum.Spaces, r.Spaces)
	t := sum.of(r.Scenario)
	t.Runs++
	t.Outcomes[run.Outcomes[r.Exit]]++
	if r.Exit != run.ExitOK {
		for signature, g := range groupsOf(r) {
			t.group(signature, g)
		}
	}
	t.Events += r.Events
	t.Virtual += r.Virtual
	t.Wall += r.Wall
	for _, f := range r.Faults {
		c := t.Faults[f.Kind]
		c.Planned++
		if f.Effects > 0 {
			c.Effective++
		}
		t.Faults[f.Kind] = c
	}
	t.Ranges, t.Goals = addCounts(t.Ranges, r.Ranges), addGoals(t.Goals, r.Goals)
	t.Caveats, t.Remarks = addCaveats(t.Caveats, r.Caveats), addCaveats(t.Remarks, r.Remarks)
	t.Obligations.Add(r.Obligations)
	t.Evidence.Add(r)
	t.Coverage = t.Coverage.Union(r.Coverage)
	if len(r.Ranges) > 0 {
		t.Counted++
	}
	for _, v := range r.Verdicts {
		if v.Verdict == run.WordViolation {
			t.blame(v.Check, blameCount{1, r.Seed})
		}
	}
}

// merge counts all that another summary counts.
func (sum *summary) merge(other *summary) {
	sum.Runs += other.Runs
	sum.Exit = run.Gravest(sum.Exit, other.Exit)
	sum.ExitWithoutFindings = run.Gravest(sum.ExitWithoutFindings, other.ExitWithoutFindings)
	sum.miss(other.Probes, other.Unreached)
	sum.NoCoverage = sum.NoCoverage || other.NoCoverage
	sum.Spaces = space.Merge(sum.Spaces, other.Spaces)
	for i := range other.Scenarios {
		o := &other.Scenarios[i]
		t := sum.of(o.Scenario)
		t.Runs += o.Runs
		t.Events += o.Events
		t.Virtual += o.Virtual
		t.Wall += o.Wall
		t.Counted += o.Counted
		for outcome, n := range o.Outcomes {
			t.Outcomes[outcome] += n
		}
		for kind, n := range o.Faults {
			c := t.Faults[kind]
			t.Faults[kind] = kindCount{c.Planned + n.Planned, c.Effective + n.Effective}
		}
		t.Ranges, t.Goals = addCounts(t.Ranges, o.Ranges), addGoals(t.Goals, o.Goals)
		t.Caveats, t.Remarks = addCaveats(t.Caveats, o.Caveats), addCaveats(t.Remarks, o.Remarks)
		t.Obligations.Merge(o.Obligations)
		t.Evidence.Merge(&o.Evidence)
		t.Coverage = t.Coverage.Union(o.Coverage)
		for signature, g := range o.Groups {
			t.group(signature, g)
		}
		for check, b := range o.Blame {
			t.blame(check, b)
		}
	}
}

// miss notes which probes some runs did not reach: what is left are those that no run did.
func (sum *summary) miss(probes int, unreached []string) {
	switch {
	case probes == 0: // they broke down and tell of none
	case sum.Probes == 0:
		sum.Probes, sum.Unreached = probes, slices.Clone(unreached)
	default:
		sum.Unreached = slices.DeleteFunc(sum.Unreached, func(p string) bool {
			_, also := slices.BinarySearch(unreached, p)
			return !also
		})
	}
}

func addCounts(sum, more []run.EventCount) []run.EventCount {
	for _, e := range more {
		if i := slices.IndexFunc(sum, func(o run.EventCount) bool { return o.Kind == e.Kind }); i >= 0 {
			sum[i].Count += e.Count
		} else {
			sum = append(sum, e)
		}
	}
	return sum
}

// addGoals is addCounts with the result sorted: runs know different goals, and the order must not
// depend on which of them was counted first.
func addGoals(sum, more []run.EventCount) []run.EventCount {
	sum = addCounts(sum, more)
	slices.SortFunc(sum, func(a, b run.EventCount) int { return cmp.Compare(a.Kind, b.Kind) })
	return sum
}

func (t *tally) blame(check string, b blameCount) {
	if was, ok := t.Blame[check]; ok {
		b = blameCount{was.Runs + b.Runs, min(was.First, b.First)}
	}
	t.Blame[check] = b
}

// missing returns the required events, goals and obligations that no run had. Those that are meant
// to be rare count only from EnoughRuns runs on.
func (t *tally) missing() []string {
	var kinds []string
	for _, e := range t.Ranges {
		if e.Wanted && e.Count == 0 && t.Counted >= EnoughRuns {
			kinds = append(kinds, e.Kind)
		}
	}
	for _, e := range t.Goals {
		if e.Count == 0 && (e.Always || t.Runs >= EnoughRuns) {
			kinds = append(kinds, e.Kind)
		}
	}
	for _, c := range t.Obligations {
		if c.Vacuous() {
			kinds = append(kinds, c.Title)
		}
	}
	return kinds
}

// kind is what a failure is the first of: a scenario's run with this outcome by this check.
type kind struct{ scenario, what string }

// firsts are the failures that are kept of blocks: of each kind the one with the lowest seed.
type firsts map[kind]*run.Result

// add notes a run that failed.
func (f firsts) add(r *run.Result) {
	if r.Exit == run.ExitOK {
		return
	}
	offer := func(what string) {
		k := kind{r.Scenario, what}
		if was := f[k]; was == nil || r.Seed < was.Seed {
			f[k] = r
		}
	}
	for _, v := range r.Verdicts {
		if v.Exit() != run.ExitOK {
			offer(v.Check + ": " + run.Outcomes[v.Exit()])
		}
	}
	if r.Internal+r.Unwritten+r.Difference != "" {
		offer(r.Outcome)
	}
}

// list puts them in the order of scenarios and seeds, each once.
func (f firsts) list(scenarios []string) []*run.Result {
	once := map[trial]*run.Result{}
	for _, r := range f {
		once[trial{Scenario: r.Scenario, Seed: r.Seed}] = r
	}
	return slices.SortedFunc(maps.Values(once), func(a, b *run.Result) int { return inOrder(scenarios, a, b) })
}

func inOrder(scenarios []string, a, b *run.Result) int {
	return cmp.Or(cmp.Compare(slices.Index(scenarios, a.Scenario), slices.Index(scenarios, b.Scenario)), cmp.Compare(a.Seed, b.Seed))
}
