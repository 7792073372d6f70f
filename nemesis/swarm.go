package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// Bounds are what a scenario allows Swarm to draw.
type Bounds struct {
	From, To time.Duration // the fault window: none begins or lasts outside of it
	Families []Family      // those that may be on
	Kinds    []Kind        // of those families, the only kinds that are drawn; nil: all
	Strength int           // how many and how hard, from 1 (few) to 5 (many)

	// MaxDown is how many nodes process, power and disk faults may take out at one
	// instant, those at probes counted as if always in force. 0: all of them.
	MaxDown int
	// MaxActive is how many faults may be in force at one instant, those at probes
	// apart. 0: any number.
	MaxActive int
	// MinAvailable is the share of the window, in ppm, in which a quorum of each
	// range must be left, faults at probes apart.
	MinAvailable int64
	// BeyondMaxOffset lets clocks come further apart than the model's MaxOffset.
	BeyondMaxOffset bool

	// Lease and Election are the system's own durations: faults last shorter than,
	// about as long as, and longer than these.
	Lease, Election time.Duration
	// Probes are the rare points at which faults may be asked for.
	Probes []env.Probe
	// Hooks allows wildcards, and the faults that need a Scheduler. Each of Probes must then be
	// reached whether or not the plan names it.
	Hooks bool
	// FrequentPaths are the buggify paths among Probes that a third of all plans force, at a steady rate.
	FrequentPaths []env.Probe
	// Guests is set if the nodes run guest programs. Faults may then wait for their functions, log
	// lines and syncs, unless Probes is empty.
	Guests bool
	// Replicated is set if several nodes replicate one state. Seeds then draw holds during which
	// another node can take over.
	Replicated bool
	// Damage has shell patterns for the files that seeds damage on a minority of the nodes.
	Damage []string
	// StrictFrom makes faults at probes ignore the visits before From.
	StrictFrom bool
	// ApplicationProbes are those of the machines in Topology.Applications. They are used only if
	// Probes is not empty.
	ApplicationProbes []env.Probe
	// Committed is the probe that a node reaches between a commit and its response to an application.
	// It is used only if it is among Probes.
	Committed env.Probe
	// FinalizationProbes are the rare points of a finalization. They are used only if Probes is not empty.
	FinalizationProbes []env.Probe
	// VersionReceived is the probe that a node reaches before it stores a cluster version. It is used only
	// if it is among FinalizationProbes.
	VersionReceived env.Probe
	// RaceEvents are the events that DrawRaces can draw.
	RaceEvents []RaceEvent
	// Given, if not nil, are faults that happen in any case, and may break bounds:
	// the plan holds them, and whatever is drawn keeps the bounds beside them.
	Given *Plan

	Model Model
}

// Swarm draws a plan. Each seed uses only some of the allowed faults, because many runs with a few
// kinds each find more than runs with all kinds.
func Swarm(rng *rand.Rand, b Bounds) *Plan {
	g := newSwarm(rng, b)
	if b.To <= b.From || len(b.Model.Topology.Nodes) == 0 {
		return g.plan
	}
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
	g.plan.Sort()
	return g.plan
}

// mixedFaults draws some of the allowed families, some kinds of each, and a rate for each family.
// For guests, it may return to the state initial and draw aimed faults instead.
func (g *swarm) mixedFaults(initial swarm) {
	g.sectorFaults() // first, because few disks can be lost
	on := subset(g.Rand, slices.DeleteFunc(slices.Clone(g.Families), func(family Family) bool {
		return g.Kinds != nil && !slices.ContainsFunc(g.Kinds, func(k Kind) bool { return k.DrawnIn(family) })
	}), 2)
	g.atProbes = len(g.Probes) > 0 && g.one(2)
	if g.one(2) {
		g.prey = g.node()
	}
	for _, family := range on {
		g.family(family)
	}
	if g.atProbes && !g.one(3) {
		g.crossroads(on)
	}
	g.absences()
	g.reboots(on)
	g.rots(on)
	g.precise()
	g.frequentPaths()
	g.guestFaults(initial)
	g.powerLossesAtEachProbe(initial)
}

// newSwarm returns a swarm whose plan has the given faults.
func newSwarm(rng *rand.Rand, b Bounds) *swarm {
	b.Strength = min(max(b.Strength, 1), 5)
	b.Model.spreads, b.Model.End = map[string][][]string{}, b.To
	g := &swarm{Rand: rng, Bounds: b, plan: &Plan{}}
	g.load.skewed = !b.Model.budget(nil).ClocksWithin
	if b.Given != nil {
		g.plan.Faults = slices.Clone(b.Given.Faults)
		for _, f := range g.plan.Faults {
			g.load = g.load.with(f, b)
		}
	}
	return g
}

// swarm is a plan being drawn.
type swarm struct {
	*rand.Rand
	Bounds
	plan     *Plan
	load     load
	atProbes bool  // some faults wait for probes
	dense    bool  // faults at triggers recur often, and soon
	probed   int   // how many do
	victim   Place // of those, where the bounds leave room for one node only
	prey     Place // a node that attracts faults, if it has a name

	memberSalt uint64 // see amongMembers
}

// one is true one time in n.
func (g *swarm) one(n int) bool { return g.IntN(n) == 0 }

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// subset draws each with a chance of one in n, and at least one of them.
func subset[T any](r *rand.Rand, from []T, n int) []T {
	if len(from) == 0 {
		return nil
	}
	sure := r.IntN(len(from))
	var some []T
	for i, x := range from {
		if r.IntN(n) == 0 || i == sure {
			some = append(some, x)
		}
	}
	return some
}

// family draws the faults of one family over the whole window.
func (g *swarm) family(family Family) {
	var all []Kind
	for _, k := range Kinds() {
		switch d := kinds[k]; {
		case family == Clients && d.clients && len(g.Model.Topology.Clients) > 0:
			all = append(all, k)
		case family == d.family && k.Drawable(g.Model):
			all = append(all, slices.Repeat([]Kind{k}, d.weight)...)
		}
	}
	on := subset(g.Rand, slices.DeleteFunc(all, g.excluded), 2)
	if len(on) == 0 {
		return
	}
	// From one fault in a whole window to one every second or two.
	gap := (g.To - g.From) / time.Duration(1+g.IntN(4*g.Strength))
	for at := g.From + g.below(gap); at < g.To; at += gap/4 + g.below(gap*3/2) {
		for range 4 { // a draw that breaks the bounds is drawn again, a few times
			f := g.fault(pick(g.Rand, on), family)
			f.At.T = at.Truncate(time.Millisecond)
			g.trigger(&f, family)
			if g.accept(f) {
				break
			}
		}
	}
}

// excluded reports whether Bounds.Kinds rules a kind out.
func (g *swarm) excluded(k Kind) bool { return g.Kinds != nil && !slices.Contains(g.Kinds, k) }

// below draws a time in [0, d), in whole milliseconds.
func (g *swarm) below(d time.Duration) time.Duration {
	return time.Duration(g.Int64N(max(1, int64(d/time.Millisecond)))) * time.Millisecond
}

// between draws a time in [lo, hi), in whole milliseconds, at least one.
func (g *swarm) between(lo, hi time.Duration) time.Duration {
	return max(time.Millisecond, lo.Truncate(time.Millisecond)) + g.below(hi-lo)
}

// length draws how long a fault lasts: an instant, long enough for an election, or
// for a lease to run out, or for most of the window.
func (g *swarm) length() time.Duration {
	e, l := max(g.Election, 100*time.Millisecond), max(g.Lease, 100*time.Millisecond)
	switch g.IntN(8) {
	case 0:
		return g.between(10*time.Millisecond, 300*time.Millisecond)
	case 1, 2:
		return g.between(300*time.Millisecond, e)
	case 3, 4:
		return g.between(e, e*5/2)
	case 5, 6:
		return g.between(l*3/4, l*7/4)
	}
	return g.between(l*3/2, l*7/2)
}

// snapshot returns a state that g can return to. Its slices have no spare capacity, so that plans
// which grow from it do not overwrite each other.
func (g *swarm) snapshot() swarm {
	s := *g
	s.plan = &Plan{Faults: slices.Clip(g.plan.Faults)}
	s.load.clocks, s.load.timed, s.load.all = slices.Clip(g.load.clocks), slices.Clip(g.load.timed), slices.Clip(g.load.all)
	return s
}

// accept is acceptAsIs for a fault whose targets were drawn among the initial nodes.
func (g *swarm) accept(f Fault) bool { return g.acceptAsIs(g.amongMembers(f)) }

// acceptAsIs adds a fault to the plan, marked as drawn, unless the plan would break its bounds.
func (g *swarm) acceptAsIs(f Fault) bool {
	f.Drawn = true
	if f.At.Probe == "" {
		if f.At.T+f.For >= g.To {
			f.For = g.To - f.At.T
		}
		for f.Times > 1 && f.At.T+time.Duration(f.Times-1)*f.Every+f.For > g.To {
			f.Times--
		}
		if f.Times == 1 {
			f.Every = 0
		}
		if kinds[f.Kind].lasting && f.For < time.Millisecond {
			return false
		}
	} else if g.StrictFrom {
		f.At.After = max(f.At.After, g.From)
	}
	if g.excluded(f.Kind) || f.Validate() != nil {
		return false
	}
	plan := &Plan{Faults: append(g.plan.Faults, f)}
	load := g.load.with(f, g.Bounds)
	if !load.within(g.Bounds) || plan.leaves(g.Model) != "" {
		return false
	}
	g.plan, g.load = plan, load
	if f.At.Probe != "" {
		g.probed++
	}
	return true
}

// load is what a plan weighs, as far as it has bounds. It grows by a fault at a time, and
// only what that fault can change is reckoned again: bounds are asked for each fault that
// is drawn.
type load struct {
	all, timed, clocks []force // timed: those that wait for no probe
	skewed             bool    // clocks may come further apart than they should
	budget             Budget  // of the timed ones
	down               int     // the greatest number of nodes out at one instant
	active             int     // the greatest number of timed faults in force at one instant
}

// with returns the load of the plan with one more fault. Like append it may reuse the memory of l,
// so only the latest result for one load is valid.
func (l load) with(f Fault, b Bounds) load {
	if f.At.Probe != "" && f.Kind.Family() != Clock && b.MaxDown == 0 {
		return l // no bound counts this fault
	}
	m := b.Model
	added := m.forces(f)
	clock, timed := f.Kind.Family() == Clock, f.At.Probe == ""
	if clock && !b.BeyondMaxOffset {
		l.clocks = append(l.clocks, added...)
		l.skewed = !m.budget(l.clocks).ClocksWithin
	}
	if timed {
		l.timed = append(l.timed, added...)
	}
	if timed && !clock && b.MinAvailable > 0 { // no clock takes a quorum away
		l.budget = m.budget(l.timed)
	}
	if timed && b.MaxActive > 0 {
		_, active := m.peak(l.timed, added)
		l.active = max(l.active, active)
	}
	if b.MaxDown > 0 {
		l.all = append(l.all, added...)
		down, _ := m.peak(l.all, added)
		l.down = max(l.down, down)
	}
	return l
}

// within reports whether a load keeps all bounds.
func (l load) within(b Bounds) bool {
	return (b.BeyondMaxOffset || !l.skewed) && l.budget.Share(b.From, b.To) >= b.MinAvailable &&
		(b.MaxDown == 0 || l.down <= b.MaxDown) &&
		(b.MaxActive == 0 || l.active <= b.MaxActive)
}

// peak is the greatest number of nodes that process, power and disk faults take out at one
// instant, and that of faults in force, of all instants at which one of the added is.
func (m Model) peak(all, added []force) (down, active int) {
	in := make([]*force, 0, len(all))
	for i := range all { // a peak begins where some fault begins
		from := all[i].from
		if !slices.ContainsFunc(added, func(y force) bool { return y.inForce(from) }) {
			continue
		}
		in = in[:0]
		for j := range all {
			if all[j].inForce(from) {
				in = append(in, &all[j])
			}
		}
		active = max(active, len(in))
		down = max(down, m.down(in))
	}
	return down, active
}

// inForce reports that a force is there at t, if only for that instant.
func (x *force) inForce(t time.Duration) bool {
	return x.from <= t && (t < x.to || t == x.from)
}

// down returns the number of nodes that count towards Bounds.MaxDown under these faults.
func (m Model) down(in []*force) int {
	var names []string
	some, nodes := 0, m.Topology.Nodes
	if m.Topology.declares(AddNode) { // drawn faults then aim at spares too
		nodes = m.Topology.All()
	}
	for _, x := range in {
		switch {
		case !x.Kind.cost().down:
		case x.one:
			some += x.unknownVictims(m.Topology)
		default:
			for _, n := range nodes {
				if slices.Contains(x.who, n.Name) && !slices.Contains(names, n.Name) {
					names = append(names, n.Name)
				}
			}
		}
	}
	return min(len(nodes), len(names)+some)
}
