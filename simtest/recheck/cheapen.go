package recheck

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/spec"
)

// The steps in this file make a run cheaper, but do not raise its failure rate. A random rewrite survives
// only if its first run fails, which most of these would not. The tuner therefore tries each step on its
// best candidate, for long enough to expect several failures.

const (
	// A cut follows a violation by 1/cutMargin of its time, and at least by minCutMargin. The failure
	// must survive a change that makes the system a little slower.
	cutMargin, minCutMargin = 5, 300 * time.Millisecond
	// minGain is the factor by which a form must promise to be better than another to be worth its runs.
	minGain = 1.3
)

// cheapener is a Subject that has cheaper forms.
type cheapener interface {
	// cheaperForms returns forms whose runs cost much less. c is the subject's candidate.
	cheaperForms(rng *rand.Rand, c *candidate) []Subject
}

// prefix is the start of a failing run that contains its violation.
type prefix struct {
	until  time.Duration
	events uint64
}

// failingPrefix returns the run up to the margin after its violation.
func (d *runDetails) failingPrefix() prefix {
	until := (d.violatedAt + max(d.violatedAt/cutMargin, minCutMargin)).Round(10 * time.Millisecond)
	events, _ := slices.BinarySearch(d.times, sim.Time(until))
	return prefix{until, uint64(events)}
}

// inOrder returns a copy of the prefixes, the shortest first.
func inOrder(prefixes []prefix) []prefix {
	return slices.SortedFunc(slices.Values(prefixes), func(a, b prefix) int { return cmp.Compare(a.until, b.until) })
}

// bestCut returns the time at which stopping the runs would have given the most failures for their cost,
// or 0 if whole runs, which cost wholeCost, are about as good. A single early failure may be luck.
func bestCut(failures []prefix, wholeCost float64) (until time.Duration) {
	failures = inOrder(failures)
	best := minGain * float64(len(failures)) / wholeCost
	for i := 1; i < len(failures); i++ {
		if score := float64(i+1) / costOf(failures[i].events); score > best {
			best = score
			until = failures[i].until
		}
	}
	return until
}

// withCutMargin returns the scenario with a cut that leaves the margin after at least half of the given
// failures. Rewrites move the cut without regard to it, and a slower system would then seem to be fixed.
func (s *scenario) withCutMargin(failures []prefix) *scenario {
	if s.until == 0 || len(failures) == 0 {
		return s
	}
	return s.stoppedAt(max(s.until, inOrder(failures)[len(failures)/2].until))
}

// cheaperForms implements cheapener.
func (s *scenario) cheaperForms(rng *rand.Rand, c *candidate) (forms []Subject) {
	if c.example.details == nil || s.isFallback {
		return nil
	}
	cut := func(w *rewriter) { w.stopAt(bestCut(c.prefixes, c.cost())) }
	for _, step := range []func(*rewriter){cut, (*rewriter).compress, (*rewriter).removeClients, (*rewriter).halve} {
		if form := s.rewritten(rng, c.example, step); form != nil {
			forms = append(forms, form)
		}
	}
	return forms
}

// stopAt cuts the runs at a time, unless that is 0 or they must be whole.
func (w *rewriter) stopAt(until time.Duration) {
	if until > 0 && w.canBeCut() {
		w.until = until
	}
}

// compress makes the faults happen in half the time. It removes those that aim.CanVary excludes, since a
// system need not survive them in quicker succession.
func (w *rewriter) compress() {
	from, to := time.Duration(w.spec.Faults.From), time.Duration(w.spec.Faults.To)
	if !w.isSafety || to-from < 2*minDuration || !slices.ContainsFunc(w.plan.Faults, aim.CanVary) {
		return
	}
	// Rounding goes up, so that no length becomes 0, which means the rest of the window.
	half := func(d time.Duration) time.Duration { return (d/2 + time.Millisecond - 1).Truncate(time.Millisecond) }
	moved := func(t time.Duration) time.Duration { return t - half(max(0, min(t, to)-from)) }
	w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(f nemesis.Fault) bool { return !aim.CanVary(f) })
	w.changeAll(func(f *nemesis.Fault) {
		f.At.T = moved(f.At.T)
		f.At.After = moved(f.At.After)
		f.For = half(f.For)
		f.Every = half(f.Every)
		f.Stagger = half(f.Stagger)
	})
	w.spec.Faults.To = spec.Duration(moved(to))
	w.spec.Duration = spec.Duration(moved(time.Duration(w.spec.Duration)))
	w.until = moved(w.until)
}

// removeClients halves the clients of each region, and removes the faults that are left without a target.
func (w *rewriter) removeClients() {
	if !w.isSafety {
		return
	}
	before := w.spec.Places().Clients
	for i := range w.spec.Topology.Regions {
		w.spec.Topology.Regions[i].Clients -= w.spec.Topology.Regions[i].Clients / 2
	}
	// Clients are numbered across regions, so those of later regions get other names. A removed one gets "".
	after, names := w.spec.Places().Clients, map[string]string{}
	for _, client := range before {
		names[client.Name] = ""
		if len(after) > 0 && after[0].Region == client.Region {
			names[client.Name] = after[0].Name
			after = after[1:]
		}
	}
	var kept []nemesis.Fault
	for _, f := range w.plan.Faults {
		if renameTargets(&f, names) {
			kept = append(kept, f)
		}
	}
	w.plan.Faults = kept
}

// renameTargets replaces the names in a fault that are keys of the map, and removes those that become "". It reports
// whether the fault still has its trigger and all its groups.
func renameTargets(f *nemesis.Fault, names map[string]string) bool {
	if name, ok := names[f.At.Node]; ok {
		if name == "" {
			return false
		}
		f.At.Node = name
	}
	for i, group := range f.Who {
		for j := range group {
			if name, ok := names[group[j]]; ok {
				group[j] = name
			}
		}
		f.Who[i] = slices.DeleteFunc(group, func(name string) bool { return name == "" })
	}
	return !slices.ContainsFunc(f.Who, func(group []string) bool { return len(group) == 0 })
}
