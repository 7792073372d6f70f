package shrink

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// Section is a spec.Section with parts that can be left out, such as the connections of a recorded
// session.
type Section interface {
	// Shrink calls try with changes that make the section smaller. try applies a change to a copy of
	// the smallest scenario so far, and keeps the copy and reports true if it still fails.
	Shrink(try func(change func(*spec.Scenario)) bool)
}

// Scenario returns a smaller version of a pinned scenario that still fails: with fewer faults that
// repeat less often, knobs at their defaults, fewer clients, less time, and clocks that agree. It
// removes large parts first and single ones last (Zeller and Hildebrandt, Simplifying and Isolating
// Failure-Inducing Input, 2002), and stops when nothing more can be removed.
//
// fails makes a run, and is called once for each candidate. The result may fail for another reason
// than the original if fails cannot tell the two apart.
func Scenario(s *spec.Scenario, fails func(*spec.Scenario) bool) *spec.Scenario {
	x := &shrinker{least: s, fails: fails, tried: map[string]bool{s.String(): true}}
	// A smaller run has fewer events, and would be vacuous once its bug is fixed.
	x.try(func(s *spec.Scenario) { s.Require = nil })
	for before := ""; before != x.least.String(); {
		before = x.least.String()
		for i := range x.least.Sections {
			if section, ok := x.least.Sections[i].(Section); ok {
				section.Shrink(x.try)
			}
		}
		x.try(func(s *spec.Scenario) { s.Faults.Forks = nil })
		x.faults()
		x.knobs()
		x.clients()
		x.duration()
		x.try(func(s *spec.Scenario) { clear(s.Clocks.Offsets) })
	}
	return x.least
}

// Describe returns how much of a scenario is left in its shrunk version.
func Describe(whole, least *spec.Scenario) string {
	return fmt.Sprintf("%d of %d faults, %d of %d knobs, %d of %d clients, %v of %v are left",
		len(least.Faults.Plan), len(whole.Faults.Plan), len(least.Knobs.Set), len(whole.Knobs.Set),
		least.Topology.Clients(), whole.Topology.Clients(), least.Duration, whole.Duration)
}

// shrinker is one search. least always fails.
type shrinker struct {
	least *spec.Scenario
	fails func(*spec.Scenario) bool
	tried map[string]bool
}

// try keeps a change if the scenario is still valid and still fails.
func (x *shrinker) try(change func(*spec.Scenario)) bool {
	s := x.least.Clone()
	change(s)
	text := s.String()
	if x.tried[text] {
		return false
	}
	x.tried[text] = true
	if _, err := s.Validate(); err != nil || !x.fails(s) {
		return false
	}
	x.least = s
	return true
}

func (x *shrinker) faults() {
	nemesis.Thin(x.least.Faults.Plan, func(rest []string) bool {
		return x.try(func(s *spec.Scenario) { s.Faults.Plan = append([]string{}, rest...) })
	})
	for i := range x.least.Faults.Plan {
		for x.halveRepetitions(i) {
		}
	}
}

func (x *shrinker) halveRepetitions(i int) bool {
	p, err := nemesis.ParsePlan(x.least.Faults.Plan[i])
	if err != nil || p.Faults[0].Times < 2 {
		return false
	}
	f := p.Faults[0]
	if f.Times /= 2; f.Times == 1 {
		f.Every = 0
	}
	return x.try(func(s *spec.Scenario) { s.Faults.Plan[i] = f.String() })
}

func (x *shrinker) knobs() {
	nemesis.Thin(slices.Sorted(maps.Keys(x.least.Knobs.Set)), func(rest []string) bool {
		return x.try(func(s *spec.Scenario) {
			maps.DeleteFunc(s.Knobs.Set, func(name string, _ spec.Setting) bool { return !slices.Contains(rest, name) })
		})
	})
}

func (x *shrinker) clients() {
	for i := range x.least.Topology.Regions {
		for x.least.Topology.Regions[i].Clients > 0 && x.try(func(s *spec.Scenario) { s.Topology.Regions[i].Clients /= 2 }) {
		}
	}
}

// minCut is the least virtual time whose removal is worth another run.
const minCut = 2 * time.Second

func (x *shrinker) duration() {
	for cut := time.Duration(x.least.Duration) / 2; cut >= minCut; cut /= 2 {
		x.try(func(s *spec.Scenario) {
			s.Duration -= spec.Duration(cut.Truncate(time.Second))
			s.Faults.To = min(s.Faults.To, s.Duration)
		})
	}
}
