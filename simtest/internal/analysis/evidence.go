package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"simulacrum/checker"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
)

// Evidence is what some runs contribute to the document.
type Evidence struct {
	// Design is that of the largest run, and FewestNodes the size of the smallest.
	Design      *run.Design `json:"design,omitempty"`
	FewestNodes int         `json:"fewest_nodes,omitempty"`
	Operations  operations  `json:"operations,omitzero"`
	Parameters  parameters  `json:"parameters,omitzero"`
	Worst       worstRun    `json:"worst,omitzero"`
	// MostClients has, by region, the most that any run had.
	MostClients sums[string, highest] `json:"most_clients,omitempty"`

	Claims    sums[string, claim]       `json:"claims,omitempty"`    // by guarantee
	Anomalies sums[string, count]       `json:"anomalies,omitempty"` // by title: the runs that had it
	Models    sums[string, modelRuns]   `json:"models,omitempty"`
	Impacts   sums[run.Failure, impact] `json:"impacts,omitempty"`
	FaultRuns sums[string, count]       `json:"fault_runs,omitempty"` // by kind: the runs in which it had an effect
	Checks    sums[string, sensitivity] `json:"checks,omitempty"`
	Permitted sums[string, occurrences] `json:"permitted,omitempty"`
}

// summand is a value whose method plus is commutative and associative, and has the zero value as its
// identity. It may reuse the memory of its receiver, but keeps no map of its argument.
type summand[V any] interface{ plus(V) V }

type sums[K ~string, V summand[V]] map[K]V

func (s *sums[K, V]) add(key K, value V) {
	if *s == nil {
		*s = sums[K, V]{}
	}
	(*s)[key] = (*s)[key].plus(value)
}

func (s *sums[K, V]) merge(other sums[K, V]) {
	for key, value := range other {
		s.add(key, value)
	}
}

type count int

func (c count) plus(other count) count { return c + other }

type highest int

func (h highest) plus(other highest) highest { return max(h, other) }

// Run names a run.
type Run struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
}

// first returns the run with the lower seed. The zero Run stands for none.
func first(a, b Run) Run {
	if b == (Run{}) {
		return a
	}
	if a == (Run{}) || cmp.Or(cmp.Compare(b.Seed, a.Seed), cmp.Compare(b.Scenario, a.Scenario)) < 0 {
		return b
	}
	return a
}

// Cell counts runs by what they show about one guarantee.
type Cell struct {
	Held      int `json:"held,omitempty"`
	Undecided int `json:"undecided,omitempty"`
	Violated  int `json:"violated,omitempty"`
	// Example is the first of the runs with the worst state.
	Example Run `json:"example,omitzero"`
}

func cellOf(state guarantee.State, runs int) (c Cell) {
	switch state {
	case guarantee.Held:
		c.Held = runs
	case guarantee.Undecided:
		c.Undecided = runs
	case guarantee.Violated:
		c.Violated = runs
	}
	return c
}

// state returns what the runs show together. A few undecided ones do not hide the passes.
func (c Cell) state() guarantee.State {
	if c.Violated == 0 && c.Held > c.Undecided {
		return guarantee.Held
	}
	return c.worst()
}

// worst returns the worst state of the runs, or 0 if there are none.
func (c Cell) worst() guarantee.State {
	switch {
	case c.Violated > 0:
		return guarantee.Violated
	case c.Undecided > 0:
		return guarantee.Undecided
	case c.Held > 0:
		return guarantee.Held
	}
	return 0
}

// Runs returns the number of runs.
func (c Cell) Runs() int { return c.Held + c.Undecided + c.Violated }

func (c Cell) plus(other Cell) Cell {
	switch {
	case other.worst() > c.worst():
		c.Example = other.Example
	case other.worst() == c.worst():
		c.Example = first(c.Example, other.Example)
	}
	c.Held += other.Held
	c.Undecided += other.Undecided
	c.Violated += other.Violated
	return c
}

// claim is the evidence on one guarantee. It has no runs if its checks passed without testing it.
type claim struct {
	Checks []string                `json:"checks"`
	All    Cell                    `json:"all"`
	Under  sums[run.Failure, Cell] `json:"under,omitempty"`
	// Listed is set unless the guarantee has only held as a part of a stronger model.
	Listed bool `json:"listed,omitempty"`
	// Lacking is set if some run has not tested the guarantee because it lacked what that needs.
	// Idle is set if some run had that, but gave its checks nothing to judge.
	Lacking bool `json:"lacking,omitempty"`
	Idle    bool `json:"idle,omitempty"`
}

// claimOf returns what one run shows about a guarantee under each of its failures.
func claimOf(j guarantee.Judgment, name Run, had checker.Circumstances, exposures []run.Exposure) claim {
	if j.State == guarantee.Untested {
		lacking := guarantee.Named(j.Name).Needs.IsLacking(had)
		return claim{Lacking: lacking, Idle: !lacking}
	}
	c := claim{Checks: j.Checks, All: cellOf(j.State, 1), Listed: !j.Implied}
	c.All.Example = name
	for _, x := range exposures {
		if j.State == guarantee.Violated || putsAtRisk(x, j) {
			c.Under.add(x.Failure, c.All)
		}
	}
	return c
}

// exposuresBefore returns the failures that began before a guarantee was first seen to be violated. An outage
// is dated from its start, and a later fault can prolong it.
func exposuresBefore(r *run.Result, j guarantee.Judgment, all []run.Exposure) []run.Exposure {
	evident := int64(math.MaxInt64)
	for _, a := range r.Anomalies() {
		if j.State == guarantee.Violated && a.Exit == run.ExitSafety && a.At > 0 && slices.Contains(j.Checks, a.Check) {
			evident = min(evident, a.At)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(x run.Exposure) bool { return x.First > evident })
}

// putsAtRisk reports whether a failure has met the work that a guarantee is about.
func putsAtRisk(x run.Exposure, j guarantee.Judgment) bool {
	if !x.AtRisk || j.State != guarantee.Held {
		return x.AtRisk
	}
	switch guarantee.Named(j.Name).Needs {
	case guarantee.NeedsSurvival:
		return x.Survived
	case guarantee.NeedsFailover:
		return x.FailedOver
	}
	return true
}

func (c claim) plus(other claim) claim {
	c.Checks = union(c.Checks, other.Checks)
	c.All = c.All.plus(other.All)
	c.Under.merge(other.Under)
	c.Listed = c.Listed || other.Listed
	c.Lacking, c.Idle = c.Lacking || other.Lacking, c.Idle || other.Idle
	return c
}

// union returns the sorted elements of both lists. The first must be sorted, and neither is changed.
func union(sorted, more []string) []string {
	for _, s := range more {
		if i, found := slices.BinarySearch(sorted, s); !found {
			sorted = slices.Insert(slices.Clip(sorted), i, s)
		}
	}
	return sorted
}

// maxKinds limits the names of operations, which a user's clients choose freely.
const maxKinds = 12

type operations struct {
	OK      int64    `json:"ok"`
	Failed  int64    `json:"failed"`
	Unknown int64    `json:"unknown"`
	Kinds   []string `json:"kinds"`
}

func (o operations) plus(other operations) operations {
	kinds := union(o.Kinds, other.Kinds)
	return operations{o.OK + other.OK, o.Failed + other.Failed, o.Unknown + other.Unknown, kinds[:min(len(kinds), maxKinds)]}
}

// Total returns the number of operations.
func (o operations) Total() int64 { return o.OK + o.Failed + o.Unknown }

// sensitivity sums up the checker.Sensitivity of one check's passes.
type sensitivity struct {
	Runs     int    `json:"runs"`
	Noticed  int    `json:"noticed"`
	Writes   int    `json:"writes,omitempty"`
	Covered  int    `json:"covered,omitempty"`
	Untested string `json:"untested,omitempty"` // of one of the runs
}

func (s sensitivity) plus(o sensitivity) sensitivity {
	return sensitivity{s.Runs + o.Runs, s.Noticed + o.Noticed, s.Writes + o.Writes, s.Covered + o.Covered, max(s.Untested, o.Untested)}
}

// occurrences counts a permitted anomaly.
type occurrences struct {
	Searched int   `json:"searched"` // the runs that looked for it
	Runs     int   `json:"runs,omitempty"`
	Times    int64 `json:"times,omitempty"`
	Example  Run   `json:"example,omitzero"`
}

func (o occurrences) plus(p occurrences) occurrences {
	return occurrences{o.Searched + p.Searched, o.Runs + p.Runs, o.Times + p.Times, first(o.Example, p.Example)}
}

// Add counts a run.
func (e *Evidence) Add(r *run.Result) {
	name, verdicts, exposures := Run{r.Scenario, r.Seed}, r.JudgedVerdicts(), exposuresOf(r)
	account, parameters := guarantee.Judge(verdicts, r.Circumstances), parametersOf(r)
	e.Parameters.merge(&parameters)
	if e.addDesign(r.Design, r.Nodes); r.Design != nil {
		for _, region := range r.Design.Regions {
			e.MostClients.add(region.Name, highest(region.Clients))
		}
	}
	if r.Figures != nil {
		e.Worst = e.Worst.plus(worstRun{name, r.Figures.LongestOutage(figures.Always)})
	}
	for _, op := range r.Operations {
		e.Operations = e.Operations.plus(operations{op.OK, op.Failed, op.Info, []string{op.Kind}})
	}
	for _, j := range account.Judgments {
		e.Claims.add(j.Name, claimOf(j, name, r.Circumstances, exposuresBefore(r, j, exposures)))
	}
	for _, title := range account.Titles() {
		e.Anomalies.add(title, 1)
	}
	e.addModels(account.Models, r.Permitted)
	for _, x := range exposures {
		e.Impacts.add(x.Failure, impactOf(x))
	}
	for _, kind := range EffectiveKinds(r.Faults) {
		e.FaultRuns.add(kind, 1)
	}
	e.addSensitivity(verdicts)
	for _, c := range r.Permitted {
		o := occurrences{Searched: 1}
		if c.N > 0 {
			o.Runs, o.Times, o.Example = 1, c.N, name
		}
		e.Permitted.add(c.Name, o)
	}
}

// Merge adds the evidence of other runs.
func (e *Evidence) Merge(other *Evidence) {
	e.addDesign(other.Design, other.FewestNodes)
	e.Operations = e.Operations.plus(other.Operations)
	e.Parameters.merge(&other.Parameters)
	e.Worst = e.Worst.plus(other.Worst)
	e.MostClients.merge(other.MostClients)
	e.Claims.merge(other.Claims)
	e.Anomalies.merge(other.Anomalies)
	e.Models.merge(other.Models)
	e.Impacts.merge(other.Impacts)
	e.FaultRuns.merge(other.FaultRuns)
	e.Checks.merge(other.Checks)
	e.Permitted.merge(other.Permitted)
}

func (e *Evidence) addDesign(d *run.Design, nodes int) {
	if d == nil {
		return
	}
	if e.Design == nil {
		e.Design, e.FewestNodes = d, nodes
		return
	}
	e.FewestNodes = min(e.FewestNodes, nodes)
	// The text only breaks ties, so that the order of the runs does not matter.
	size, largest := countNodes(d.Regions), countNodes(e.Design.Regions)
	if size > largest || size == largest && fmt.Sprint(d) > fmt.Sprint(e.Design) {
		e.Design = d
	}
}

func countNodes(regions []run.Region) (nodes int) {
	for _, r := range regions {
		for _, z := range r.Zones {
			nodes += z.Nodes
		}
	}
	return nodes
}

func (e *Evidence) addSensitivity(verdicts []checker.Verdict) {
	for _, v := range verdicts {
		if s := v.Sensitivity; s != nil {
			one := sensitivity{Runs: 1, Writes: s.Writes, Covered: s.Covered, Untested: s.Untested}
			if s.Noticed != "" {
				one.Noticed = 1
			}
			e.Checks.add(v.Check, one)
		}
	}
}

// EffectiveKinds returns the kinds of the faults that had an effect, sorted.
func EffectiveKinds(faults []run.FaultCount) (kinds []string) {
	for _, f := range faults {
		if f.Effects > 0 {
			kinds = append(kinds, f.Kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// exposuresOf returns the failures of a run. Faults at an application's statements are not the
// nemesis's, so nothing has measured them, but they meet a request by their nature.
func exposuresOf(r *run.Result) []run.Exposure {
	atStatement := func(f run.FaultCount) bool { return f.Effects > 0 && describeKind(f.Kind) == "" }
	isClientFault := func(x run.Exposure) bool { return x.Failure == run.ClientFault }
	if slices.ContainsFunc(r.Faults, atStatement) && !slices.ContainsFunc(r.Exposures, isClientFault) {
		return append(slices.Clip(r.Exposures), run.Exposure{Failure: run.ClientFault, AtRisk: true})
	}
	return r.Exposures
}

// describeKind returns what a kind of fault does, or "" if the nemesis has no such kind.
func describeKind(name string) string {
	for _, kind := range nemesis.AllKinds() {
		if kind.String() == name {
			return kind.Doc()
		}
	}
	return ""
}
