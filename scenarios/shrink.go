package scenarios

import (
	"maps"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/scenarios/outside"
)

// Shrink looks for less of a pinned scenario that fails as well: without faults, or with fewer
// that are done less often, with knobs at their defaults, clocks that agree, fewer clients, less
// time. It tries to do without large parts first and without single ones last (after Zeller and
// Hildebrandt, Simplifying and Isolating Failure-Inducing Input, 2002), and ends when nothing
// more can go. fails makes a run, and is asked once about each scenario. What is left may fail
// for another reason than the whole if fails cannot tell the two apart.
func Shrink(s *Scenario, fails func(*Scenario) bool) *Scenario {
	x := &shrinking{least: s, fails: fails, tried: map[string]bool{s.String(): true}}
	for before := ""; before != x.least.String(); {
		before = x.least.String()
		x.session()
		x.faults()
		x.knobs()
		x.clients()
		x.duration()
		x.try(func(s *Scenario) { clear(s.Clocks.Offsets) })
	}
	return x.least
}

// shrinking is one search. What least is has failed.
type shrinking struct {
	least *Scenario
	fails func(*Scenario) bool
	tried map[string]bool
}

// try takes over a change if the scenario is one by the rules of files, and still fails.
func (x *shrinking) try(change func(*Scenario)) bool {
	s := *x.least
	s.Clocks.Offsets = slices.Clone(s.Clocks.Offsets)
	s.Topology.Regions = slices.Clone(s.Topology.Regions)
	change(&s)
	text := s.String()
	if x.tried[text] {
		return false
	}
	x.tried[text] = true
	changed, err := Parse(text)
	if err != nil || !x.fails(changed) {
		return false
	}
	x.least = changed
	return true
}

// session leaves out connections and faults of a recorded session.
func (x *shrinking) session() {
	if x.least.Outside == "" {
		return
	}
	inputs, err := outside.Read(x.least.Outside)
	if err != nil {
		return
	}
	all := outside.Names(inputs)
	kept := slices.DeleteFunc(slices.Clone(all), func(n string) bool { return slices.Contains(x.least.Without, n) })
	nemesis.Thin(kept, func(rest []string) bool {
		return x.try(func(s *Scenario) {
			s.Without = slices.DeleteFunc(slices.Clone(all), func(n string) bool { return slices.Contains(rest, n) })
		})
	})
}

func (x *shrinking) faults() {
	nemesis.Thin(x.least.Faults.Plan, func(rest []string) bool {
		return x.try(func(s *Scenario) { s.Faults.Plan = rest })
	})
	for i := range x.least.Faults.Plan {
		for x.lessOften(i) {
		}
	}
}

// lessOften has a fault that is repeated done half as often.
func (x *shrinking) lessOften(i int) bool {
	p, err := nemesis.ParsePlan(x.least.Faults.Plan[i])
	if err != nil || p.Faults[0].Times < 2 {
		return false
	}
	f := p.Faults[0]
	if f.Times /= 2; f.Times == 1 {
		f.Every = 0
	}
	return x.try(func(s *Scenario) {
		s.Faults.Plan = slices.Clone(s.Faults.Plan)
		s.Faults.Plan[i] = f.String()
	})
}

func (x *shrinking) knobs() {
	set := x.least.Knobs.Set
	nemesis.Thin(slices.Sorted(maps.Keys(set)), func(rest []string) bool {
		return x.try(func(s *Scenario) {
			s.Knobs.Set = map[string]Setting{}
			for _, name := range rest {
				s.Knobs.Set[name] = set[name]
			}
		})
	})
}

func (x *shrinking) clients() {
	for i := range x.least.Topology.Regions {
		for x.least.Topology.Regions[i].Clients > 0 && x.try(func(s *Scenario) { s.Topology.Regions[i].Clients /= 2 }) {
		}
	}
}

// leastCut is the time, of a run, that is not worth another run.
const leastCut = 2 * time.Second

func (x *shrinking) duration() {
	for cut := time.Duration(x.least.Duration) / 2; cut >= leastCut; cut /= 2 {
		x.try(func(s *Scenario) {
			s.Duration -= Duration(cut.Truncate(time.Second))
			s.Faults.To = min(s.Faults.To, s.Duration)
		})
	}
}
