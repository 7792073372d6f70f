package sweep

import (
	"cmp"
	"maps"
	"slices"

	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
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
	rank      int // of its run.Class
}

// findings merges the scenarios' groups, and orders them by class, gravity and frequency.
func (sum *summary) findings() []*finding {
	bySignature := map[string]*finding{}
	for _, t := range sum.Scenarios {
		for signature, g := range t.Groups {
			if bySignature[signature] == nil {
				bySignature[signature] = &finding{signature: signature, rank: len(classes)}
			}
			bySignature[signature].add(&t, g)
		}
	}
	for _, r := range sum.failures {
		if f := bySignature[signatureOf(r)]; f != nil && r.Triage != nil {
			f.rank, f.Outcome, f.Injected = rank(r), classTitle(r.Triage.Class), r.Triage.Class == run.ClassError || r.Triage.Class == run.ClassDelay
		}
	}
	return slices.SortedFunc(maps.Values(bySignature), func(a, b *finding) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), graverFirst(a.Exit, b.Exit), cmp.Compare(b.Failed, a.Failed), cmp.Compare(a.signature, b.signature))
	})
}

func (f *finding) add(t *tally, g failureGroup) {
	if e := g.Smallest; f.Failed == 0 || e.compare(f.group.Smallest) < 0 {
		f.Smallest = analysis.Run{Scenario: t.Scenario, Seed: e.Seed}
		f.Exit, f.Outcome, f.Reason = e.Exit, run.Outcomes[e.Exit], e.Reason
		f.Anomaly, f.Faults, f.Example = e.Anomaly, e.Faults, e.Details
	}
	f.group = f.group.plus(g)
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

// pageExamples returns the examples that the analysis links to.
func (s *sweeping) pageExamples(sum *summary) (examples []*run.Result) {
	findings := sum.findings()
	for _, f := range findings[:min(len(findings), maxReportedGroups)] {
		examples = append(examples, sum.resultOf(f.Smallest))
	}
	return examples
}

// findings returns the findings with their commands and reports.
func (s *sweeping) findings(sum *summary) (all []analysis.Finding) {
	_, live := s.runner.(LiveRunner)
	repeatable := !live && !s.opts.Real && s.search == nil
	shrinkable := map[string][]*run.Result{}
	for _, r := range s.shrinkable(sum) {
		signature := signatureOf(r)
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
			s.addShrunk(f, shrinkable[f.signature])
		}
		all = append(all, f.Finding)
	}
	return all
}

// addShrunk replaces the example of a finding by the stored shrunk form of one of its runs, if that
// still has the anomaly. If none was shrunk yet, it adds the command that does so.
func (s *sweeping) addShrunk(f *finding, shrinkable []*run.Result) {
	for _, original := range shrinkable {
		small := s.shrunk[s.trialOf(original)]
		if small == nil {
			f.ShrinkCommand = s.command() + " -shrink"
		}
		if small == nil || small.Exit != original.Exit || analysis.AnomalyOf(small) != f.Anomaly {
			continue
		}
		_, g := groupOf(small)
		f.Smallest = analysis.Run{Scenario: original.Scenario, Seed: original.Seed}
		f.Reason, f.Faults, f.Example = g.Smallest.Reason, g.Smallest.Faults, g.Smallest.Details
		f.Shrunk, f.ShrinkCommand = true, ""
		again := run.Request{Scenario: small.Scenario, Seed: small.Seed, Into: s.opts.Into, Program: s.opts.Program}
		f.Location = analysis.Location{Command: again.Again(), Report: linkTo(s.request(s.trialOf(original), nil).Out + "-shrunk")}
		return
	}
}

// shrinkable returns the first failure of each scenario and check. A vacuous run is none, since less
// of it would be vacuous too.
func (s *sweeping) shrinkable(sum *summary) []*run.Result {
	all := firsts{}
	for _, r := range sum.failures {
		if r.Exit != run.ExitVacuous {
			all.add(r)
		}
	}
	return all.list(s.trials.scenarios)
}
