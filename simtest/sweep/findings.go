package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

const (
	// maxPageGroups limits the groups of an outside program's failures that are shown.
	maxPageGroups = 100
	// maxReportedGroups limits the findings whose smallest example is run again for its report.
	maxReportedGroups = 20
)

// finding is the failures of all scenarios that have one signature.
type finding struct {
	analysis.Finding
	signature string
	group     failureGroup
	rank      int  // of its run.Class
	isTriaged bool // its runs have one
	// joined are the findings that are probably other names of this one.
	joined []*finding
}

// findings merges the scenarios' groups, and orders them by class, gravity and frequency. Known ones come last.
// A group that has joined another is listed only there.
func (sum *summary) findings() []*finding {
	type key struct {
		signature string
		known     bool // a finding may be known in only some scenarios
	}
	all := map[key]*finding{}
	for _, t := range sum.Scenarios {
		for signature, g := range t.Groups {
			k := key{signature, g.Known}
			if all[k] == nil {
				all[k] = &finding{signature: signature, rank: len(classes)}
			}
			all[k].add(&t, g)
		}
	}
	for _, r := range sum.failures {
		if r.Triage == nil {
			continue
		}
		if f := all[key{signature: signatureOf(r)}]; f != nil {
			f.rank, f.isTriaged, f.Outcome = rank(r), true, classTitle(r.Triage.Class)
			f.Injected = r.Triage.Class == run.ClassError || r.Triage.Class == run.ClassDelay
		}
	}
	sorted := slices.SortedFunc(maps.Values(all), func(a, b *finding) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), graverFirst(a.Exit, b.Exit), cmp.Compare(b.Failed, a.Failed), cmp.Compare(a.signature, b.signature))
	})
	for _, f := range sorted {
		if f.group.PartOf != "" {
			whole := all[key{f.group.PartOf, f.Known}]
			whole.joined = append(whole.joined, f)
		}
	}
	return slices.DeleteFunc(sorted, func(f *finding) bool { return f.group.PartOf != "" })
}

func (f *finding) add(t *tally, g failureGroup) {
	if e := g.Smallest; f.Failed == 0 || e.compare(f.group.Smallest) < 0 {
		f.Smallest = analysis.Run{Scenario: t.Scenario, Seed: e.Seed}
		f.Exit, f.Outcome, f.Reason = e.Exit, run.Outcomes[e.Exit], e.Reason
		f.Anomaly, f.Headline, f.Faults, f.Example = e.Anomaly, e.Headline, e.Faults, e.Details
	}
	f.group = f.group.plus(g)
	f.Name, f.Known = g.Name, g.Known
	f.After, f.Without = f.group.After, f.group.Without
	if g.Known {
		f.rank = len(classes) + 1
	}
	f.Failed, f.CommonFaults = f.group.Runs, f.group.CommonFaults
	f.Runs += t.Runs
	f.Scenarios = append(f.Scenarios, t.Scenario)
}

func graverFirst(a, b int) int {
	switch {
	case a == b:
		return 0
	case run.Gravest(a, b) == a:
		return -1
	}
	return 1
}

// pageExamples returns the examples that the analysis links to, each once.
func (s *sweeping) pageExamples(sum *summary) (examples []*run.Result) {
	findings := sum.findings()
	var names []analysis.Run
	for _, f := range findings[:min(len(findings), maxReportedGroups)] {
		if !slices.Contains(names, f.Smallest) {
			names = append(names, f.Smallest)
			examples = append(examples, sum.resultOf(f.Smallest))
		}
	}
	return examples
}

// findings returns the findings with their commands and reports.
func (s *sweeping) findings(sum *summary) (all []analysis.Finding) {
	_, live := s.runner.(LiveRunner)
	repeatable := !live && !s.opts.Real && s.search == nil
	shrinkable := map[string][]*run.Result{}
	for _, r := range s.shrinkable(sum) {
		signature := s.goalOf(r)
		shrinkable[signature] = append(shrinkable[signature], r)
	}
	for i, f := range sum.findings() {
		example := *sum.resultOf(f.Smallest)
		example.Exit = f.Exit
		f.Command = s.reproduce(&example)
		if repeatable && i >= maxReportedGroups {
			// Writing a report adds to a run's explanation, and only an undivided sweep writes this one.
			f.Example = nil
		} else if s.results.reported(s.trialOf(&example)) {
			q := s.request(s.trialOf(&example), example.Lineage)
			f.Report = linkTo(q.Out)
			if f.Report != "" && example.Trace != run.NoTrace {
				f.View = q.View()
			}
		}
		if repeatable {
			s.addShrunk(f, shrinkable[strings.TrimSuffix(f.signature, splitSuffix+f.After)])
		}
		for _, j := range f.joined {
			f.Aliases = append(f.Aliases, analysis.Alias{Name: j.Name, Failed: j.Failed, Command: s.commandOfFinding(sum, j)})
		}
		all = append(all, f.Finding)
	}
	return all
}

// commandOfFinding returns the command that repeats the smallest run of a finding.
func (s *sweeping) commandOfFinding(sum *summary, f *finding) string {
	example := *sum.resultOf(f.Smallest)
	example.Exit = f.Exit
	return s.reproduce(&example)
}

// addShrunk replaces the example of a finding by the stored shrunk form of one of its runs, if that
// still has the anomaly. If none was shrunk yet, it adds the command that does so.
func (s *sweeping) addShrunk(f *finding, shrinkable []*run.Result) {
	for _, original := range shrinkable {
		goal := shrink.GoalOf(original, s.known(original.Scenario))
		if !f.group.admits(original, goal.Finding) {
			continue
		}
		small := s.shrunk[s.trialOf(original)]
		if small == nil {
			f.ShrinkCommand = s.command() + " -shrink"
			continue
		}
		if !goal.IsMet(small) {
			continue
		}
		g := groupOf(small, goal.Match(small))
		f.Smallest = analysis.Run{Scenario: original.Scenario, Seed: original.Seed}
		f.Reason, f.Faults, f.Example = g.Smallest.Reason, g.Smallest.Faults, g.Smallest.Details
		f.Shrunk, f.ShrinkCommand = true, ""
		again := run.Request{Scenario: small.Scenario, Seed: small.Seed, Into: s.opts.Into, Program: s.opts.Program}
		f.Location = analysis.Location{Command: again.Again(), Report: linkTo(s.request(s.trialOf(original), nil).Out + "-shrunk")}
		return
	}
}

// goalOf returns the signature of the group whose failure a shrinker keeps in a run.
func (s *sweeping) goalOf(r *run.Result) string {
	if f := shrink.GoalOf(r, s.known(r.Scenario)).Finding; f != nil && r.Triage == nil {
		return signatureOfFinding(f)
	}
	return signatureOf(r)
}

// shrinkable returns the first new failure of each scenario and check, and of its first findings. A
// vacuous run is none, since less of it would be vacuous too.
func (s *sweeping) shrinkable(sum *summary) []*run.Result {
	all := firsts{}
	goals := map[string]int{} // by scenario
	for _, r := range s.newFailures(sum) {
		if r.Exit == run.ExitVacuous {
			continue
		}
		all.add(r)
		if k := (kind{r.Scenario, s.goalOf(r)}); r.Violated() && all[k] == nil && goals[r.Scenario] < maxReportedGroups && !s.trials.blocked {
			all[k] = r
			goals[r.Scenario]++
		}
	}
	return all.list(s.trials.scenarios)
}
