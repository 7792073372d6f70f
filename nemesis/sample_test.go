package nemesis

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// frequency is how many of the drawn plans, or of the drawn faults, must have a property.
type frequency string

const (
	inAll  frequency = "all"
	inMany frequency = "more than a third but not all"
	inSome frequency = "some but not all"
	inAny  frequency = "at least one"
	inNone frequency = "none"
)

// verdict reports whether counts have the frequency, and whether there are enough of them to stop.
func (f frequency) verdict(yes, no, seeds int) (ok, enough bool) {
	switch f {
	case inAll:
		return yes > 0 && no == 0, yes+no >= 40
	case inMany:
		return 2*yes > no && no > 0, yes+no >= 200
	case inSome:
		return yes > 0 && no > 0, yes > 0 && no > 0
	case inAny:
		return yes > 0, yes > 0
	}
	return yes == 0 && no > 0, no >= 40 || seeds >= 40
}

// sample is the plans that one function draws within some bounds. It draws only as many seeds as its
// assertions need. Faults stay in the order of their draws.
type sample struct {
	t      *testing.T
	bounds Bounds
	draw   func(*swarm)
	swarms []*swarm
	texts  []string
}

func newSample(t *testing.T, b Bounds, draw func(*swarm)) *sample {
	return &sample{t: t, bounds: b, draw: draw}
}

// of returns the sample of another function within the same bounds.
func (s *sample) of(draw func(*swarm)) *sample { return newSample(s.t, s.bounds, draw) }

// ofKind returns the sample of single faults of a kind.
func (s *sample) ofKind(k Kind) *sample {
	return s.of(func(g *swarm) {
		f := g.fault(k, k.Family())
		if f.Who == nil {
			g.oneNode(&f)
		}
		g.plan.Faults = append(g.plan.Faults, f)
	})
}

// with returns the sample of the same function within changed bounds.
func (s *sample) with(change func(*Bounds)) *sample {
	b := s.bounds
	change(&b)
	return newSample(s.t, b, s.draw)
}

func (s *sample) only(allowed ...Kind) *sample { return s.with(func(b *Bounds) { b.Kinds = allowed }) }

func (s *sample) without(excluded ...Kind) *sample {
	return s.only(slices.DeleteFunc(AllKinds(), func(k Kind) bool { return slices.Contains(excluded, k) })...)
}

func (s *sample) families(allowed ...Family) *sample {
	return s.with(func(b *Bounds) { b.Families = allowed })
}

func (s *sample) given(plan string) *sample {
	return s.with(func(b *Bounds) { b.Given = planOf(s.t, plan) })
}

// nodes returns the sample for the first n nodes. It drops the groups, since the swarm refuses every
// fault if they need more nodes.
func (s *sample) nodes(n int) *sample {
	return s.with(func(b *Bounds) { b.Model.Topology.Nodes, b.Model.Groups = b.Model.Topology.Nodes[:n], nil })
}

func (s *sample) maxDown(n int) *sample { return s.with(func(b *Bounds) { b.MaxDown = n }) }

func (s *sample) withoutProbes() *sample { return s.with(func(b *Bounds) { b.Probes = nil }) }

// drawNext draws the next seed. Each fault must be valid, fit the topology, and not be timed outside
// of the window.
func (s *sample) drawNext() {
	s.t.Helper()
	g := newSwarm(stream(uint64(len(s.swarms))), s.bounds)
	s.draw(g)
	if _, err := g.plan.Check(g.Model.Topology); err != nil {
		s.t.Fatal(err)
	}
	drawn := Plan{}
	for _, f := range g.plan.Faults {
		if !f.Drawn && s.bounds.Given != nil {
			continue
		}
		outside := f.Drawn && f.At.Probe == "" && (f.At.T < s.bounds.From || f.At.T > g.To)
		if err := f.Validate(); err != nil || outside {
			s.t.Fatalf("%s is invalid or outside of the window: %v", f, err)
		}
		drawn.Faults = append(drawn.Faults, f.Unmarked())
	}
	s.swarms, s.texts = append(s.swarms, g), append(s.texts, drawn.String())
}

// check fails unless the results of has, for one seed after another, are true with the frequency.
func (s *sample) check(want frequency, property string, has func(seed int) []bool) *sample {
	s.t.Helper()
	counts := map[bool]int{}
	ok, enough := false, false
	for seed := 0; seed < 1000 && !enough; seed++ {
		if seed == len(s.swarms) {
			s.drawNext()
		}
		for _, result := range has(seed) {
			counts[result]++
		}
		ok, enough = want.verdict(counts[true], counts[false], seed+1)
	}
	if !ok {
		s.t.Errorf("%s: in %d of %d, want in %s", property, counts[true], counts[true]+counts[false], want)
	}
	return s
}

// plans checks how many plans match each regular expression.
func (s *sample) plans(want frequency, patterns ...string) *sample {
	s.t.Helper()
	for _, pattern := range patterns {
		re := regexp.MustCompile(pattern)
		s.check(want, pattern, func(seed int) []bool { return []bool{re.MatchString(s.texts[seed])} })
	}
	return s
}

// faults checks how many of the lines that contain a text match each regular expression.
func (s *sample) faults(containing string, want frequency, patterns ...string) *sample {
	s.t.Helper()
	for _, pattern := range patterns {
		re := regexp.MustCompile(pattern)
		s.check(want, containing+": "+pattern, func(seed int) (results []bool) {
			for line := range strings.Lines(s.texts[seed]) {
				if strings.Contains(line, containing) {
					results = append(results, re.MatchString(line))
				}
			}
			return results
		})
	}
	return s
}

// plansWhere checks how many seeds have a property.
func (s *sample) plansWhere(want frequency, property string, has func(*swarm) bool) *sample {
	s.t.Helper()
	return s.check(want, property, func(seed int) []bool { return []bool{has(s.swarms[seed])} })
}

// pairs checks how many of the faults that are drawn just after one of a kind have a property.
func (s *sample) pairs(first Kind, want frequency, property string, has func(a, b Fault) bool) *sample {
	s.t.Helper()
	return s.check(want, property, func(seed int) (results []bool) {
		faults := s.swarms[seed].plan.Faults
		for i := 1; i < len(faults); i++ {
			if faults[i-1].Kind == first {
				results = append(results, has(faults[i-1], faults[i]))
			}
		}
		return results
	})
}

// drawsNothing checks that no plan has a drawn fault.
func (s *sample) drawsNothing() {
	s.t.Helper()
	s.plans(inNone, "at ")
}
