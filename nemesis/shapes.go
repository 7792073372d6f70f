package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// PlanShape is how the faults of a drawn plan are arranged in time.
type PlanShape uint8

// The shapes of plans.
const (
	// Storm has many short faults that overlap. It tests safety, but each fault excuses the outage
	// of the one before.
	Storm PlanShape = iota
	// OneAtATime has faults that leave a majority and outlast a failover, with a calm between them.
	OneAtATime
	// Lasting has a storm, after which a minority stays broken until the window ends.
	Lasting
)

// String returns the name that scenario files use.
func (s PlanShape) String() string { return [...]string{"storm", "one-at-a-time", "lasting"}[s] }

// ParsePlanShape is the inverse of PlanShape.String.
func ParsePlanShape(name string) (PlanShape, error) {
	for s := range Lasting + 1 {
		if s.String() == name {
			return s, nil
		}
	}
	return 0, fmt.Errorf("unknown shape %q: use storm, one-at-a-time or lasting", name)
}

// Draw draws a plan of this shape within the window of the bounds.
func (s PlanShape) Draw(rng *rand.Rand, b Bounds) *Plan {
	stormEnd := b.From + (b.To-b.From)/3
	return s.draw(rng, b, stormEnd.Truncate(time.Millisecond))
}

// DrawExtended is like Draw, but treats the window as that of a storm, and adds the time that the
// shape needs. It returns the new end of the window.
func (s PlanShape) DrawExtended(rng *rand.Rand, b Bounds) (*Plan, time.Duration) {
	// An idle minute costs less in a small cluster, which therefore gets more faults.
	const lastingTime, maxTurns, nodeTime = 2 * time.Minute, 6, 10 * time.Minute
	stormEnd := b.To
	switch s {
	case OneAtATime:
		turn := turnLength(b.Failover)
		affordable := nodeTime / time.Duration(max(len(b.Model.Topology.Nodes), 1)) / turn
		b.To = max(b.To, b.givenEnd()+turn*min(maxTurns, max(1, affordable)))
	case Lasting:
		b.To += max(min(lastingTime, 12*b.Failover), 3*b.Failover).Truncate(time.Millisecond)
	}
	return s.draw(rng, b, stormEnd), b.To
}

// draw draws plans until one has a timed fault, and one of each family in b.Always. It gives up if the
// bounds seem to allow none. Guests need no timed fault, since some of their plans only wait for probes.
func (s PlanShape) draw(rng *rand.Rand, b Bounds, stormEnd time.Duration) (plan *Plan) {
	const maxDraws = 50
	if b.To <= b.From || len(b.Model.Topology.Nodes) == 0 {
		return newCatalogue(rng, b).plan
	}
	isLacking := func(family Family) bool {
		return !slices.ContainsFunc(plan.Faults, func(f Fault) bool { return f.Kind.Family() == family && f.At.Probe == "" })
	}
	for range maxDraws {
		switch g := newCatalogue(rng, b); s {
		case Storm:
			plan = storm{&swarm{catalogue: *g}}.draw()
		case OneAtATime:
			plan = oneAtATime{g}.draw()
		case Lasting:
			plan = lasting{g, stormEnd}.draw()
		}
		if (plan.HasTimedDrawnFault() || len(b.Families) == 0 || b.Guests) && !slices.ContainsFunc(b.Always, isLacking) {
			break
		}
	}
	plan.Sort()
	return plan
}

// HasTimedDrawnFault reports whether a drawn fault begins at a fixed time. The others wait for a probe or
// force a rare path, so a run with only those may test nothing.
func (p *Plan) HasTimedDrawnFault() bool {
	return slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Drawn && f.At.Probe == "" && f.Kind != Buggify })
}

// givenEnd returns when the given faults with fixed times have ended, but no less than From.
func (b Bounds) givenEnd() time.Duration {
	end := b.From
	if b.Given != nil {
		for _, f := range b.Given.Faults {
			end = max(end, f.LastStart(b.Model.Topology, f.EarliestStart())+f.For)
		}
	}
	return end
}

// storm draws the shape Storm.
type storm struct{ patterns *swarm }

func (s storm) draw() *Plan {
	g := s.patterns
	g.upgrades()
	g.memberChanges()
	g.damagedFiles()
	initial := g.snapshot()
	if g.hasThemes() {
		g.drawTheme(initial)
	} else {
		g.mixedFaults(initial)
		g.takeovers(initial)
		g.operations()
	}
	g.applications()
	g.lostCommitResponses(initial)
	return g.plan
}

// oneAtATime draws the shape OneAtATime.
type oneAtATime struct{ *catalogue }

// turnLength returns the time of one fault of the shape OneAtATime and of the calm after it.
func turnLength(failover time.Duration) time.Duration {
	return max(failover*2, time.Second).Truncate(time.Millisecond)
}

func (s oneAtATime) draw() *Plan {
	turn := turnLength(s.Failover)
	for at := s.givenEnd(); at+turn <= s.To; at += turn {
		// The offset varies the phase against the system's periodic timers.
		s.addSurvivable(s.singleKinds(), at+s.below(turn/32), (turn * 2 / 3).Truncate(time.Millisecond))
	}
	return s.plan
}

// lasting draws the shape Lasting.
type lasting struct {
	*catalogue
	stormEnd time.Duration
}

func (s lasting) draw() *Plan {
	first, whole := s.Bounds, s.Bounds
	first.To = s.stormEnd
	whole.Given = Swarm(s.Rand, first)
	// No healing follows this storm, so a staggered fault could continue past the window whose bounds were checked.
	whole.Given.Faults = slices.DeleteFunc(whole.Given.Faults, func(f Fault) bool {
		return f.Drawn && f.Stagger > 0 && f.LastStart(s.Model.Topology, f.EarliestStart())+f.For > s.stormEnd
	})
	for i := range whole.Given.Faults {
		// A fault without a duration would end with the window, and not with the storm.
		if f := &whole.Given.Faults[i]; f.Drawn && f.For == 0 && kinds[f.Kind].lasting {
			f.For = max(s.stormEnd-f.EarliestStart(), time.Millisecond)
		}
	}
	g := newCatalogue(s.Rand, whole)
	// These begin at the instant at which the storm heals, so the majority must recover from it
	// without the others.
	for range 1 + g.IntN(3) {
		g.addSurvivable(g.durableKinds(), s.stormEnd, s.To-s.stormEnd)
	}
	return g.plan
}

// durableKinds returns those of singleKinds that can stay in force for a whole window.
func (g *catalogue) durableKinds() []Kind {
	return slices.DeleteFunc(g.singleKinds(), func(k Kind) bool { return k.isMomentary() || k.Family() == Clock })
}

// singleKinds returns the allowed kinds that need no trigger, each as often as its weight. Those that
// can force a failover weigh most.
func (g *catalogue) singleKinds() (weighted []Kind) {
	for _, k := range g.allowedKinds(AllKinds()...) {
		weight := kinds[k].weight
		switch {
		case !k.Drawable(g.Model), kinds[k].draw == nil, kinds[k].onRequest && g.Kinds == nil:
			continue
		case k.Corrupts():
			weight = 2 * min(len(g.Model.Copies), 1) // only if the system replaces lost replicas
		case k.CausesIOErrors():
			weight *= 2 // the three kinds have the same effect
		case k.cost().disables != nil:
			weight *= 6
		}
		weighted = append(weighted, slices.Repeat([]Kind{k}, weight)...)
	}
	return weighted
}

// addSurvivable adds one fault of the given kinds that the system is configured to survive. It adds
// none if many draws all break the bounds.
func (g *catalogue) addSurvivable(from []Kind, at, length time.Duration) {
	const kindsTried, targetsTried = 8, 6
	for range min(kindsTried, len(from)) {
		k := pick(g.Rand, from)
		for range targetsTried {
			f := g.fault(k, k.Family())
			f.At.T, f.Times, f.Every, f.Stagger = at, 1, 0, 0
			if f.Who == nil { // kinds that corrupt data draw no victim
				g.oneNode(&f)
				g.pickDisk(&f)
			}
			if !k.isMomentary() {
				f.For = length
			}
			f = g.amongMembers(f)
			f.Drawn = true
			isNew := !slices.ContainsFunc(g.plan.Faults, func(other Fault) bool { return other.String() == f.String() })
			if isNew && g.leavesMajority(f, at+length) && g.acceptAsIs(f) {
				return
			}
		}
	}
}

// leavesMajority reports whether the ranges with the most voters keep a majority just before a time,
// if f is added to the plan. They must then be served, whatever becomes of the other ranges.
func (g *catalogue) leavesMajority(f Fault, before time.Duration) bool {
	m := g.Model
	var in []*force
	for _, x := range slices.Concat(g.load.timed, m.forces(f)) {
		if x.inForce(before - 1) {
			in = append(in, &x)
		}
	}
	groups, most := m.groups(in), 0
	for _, voters := range groups {
		most = max(most, len(voters))
	}
	out, unknown := m.out(in)
	return !slices.ContainsFunc(groups, func(voters []string) bool {
		return len(voters) == most && !m.survives(voters, out, unknown, deadOf(in))
	})
}

// isMomentary reports whether faults of the kind are short by nature. An upgrade is a restart, and a
// frozen clock soon exceeds the maximum offset.
func (k Kind) isMomentary() bool { return !kinds[k].lasting || k == Upgrade || k == ClockFreeze }
