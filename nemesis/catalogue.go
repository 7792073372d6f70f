package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// catalogue draws single faults of each kind, and adds them to a plan if they keep its bounds. All
// shapes of plans draw from it.
type catalogue struct {
	*rand.Rand
	Bounds
	plan   *Plan
	load   load
	probed int   // how many faults wait for probes
	prey   Place // a node that attracts faults, if it has a name

	memberSalt uint64 // see amongMembers
}

// newCatalogue returns a catalogue whose plan has the given faults.
func newCatalogue(rng *rand.Rand, b Bounds) *catalogue {
	b.Strength = min(max(b.Strength, 1), 5)
	b.Model.spreads, b.Model.End = map[string][][]string{}, b.To
	g := &catalogue{Rand: rng, Bounds: b, plan: &Plan{}}
	g.load.skewed = !b.Model.budget(nil).ClocksWithin
	if b.Given != nil {
		g.plan.Faults = slices.Clone(b.Given.Faults)
		for _, f := range g.plan.Faults {
			g.load = g.load.with(f, b)
		}
	}
	return g
}

// one is true one time in n.
func (g *catalogue) one(n int) bool { return g.IntN(n) == 0 }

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

// excluded reports whether Bounds.Kinds rules a kind out.
func (g *catalogue) excluded(k Kind) bool { return g.Kinds != nil && !slices.Contains(g.Kinds, k) }

// below draws a time in [0, d), in whole milliseconds.
func (g *catalogue) below(d time.Duration) time.Duration {
	return time.Duration(g.Int64N(max(1, int64(d/time.Millisecond)))) * time.Millisecond
}

// between draws a time in [lo, hi), in whole milliseconds, at least one.
func (g *catalogue) between(lo, hi time.Duration) time.Duration {
	return max(time.Millisecond, lo.Truncate(time.Millisecond)) + g.below(hi-lo)
}

// length draws how long a fault lasts: an instant, long enough for an election, or
// for a lease to run out, or for most of the window.
func (g *catalogue) length() time.Duration {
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

// accept is acceptAsIs for a fault whose targets were drawn among the initial nodes.
func (g *catalogue) accept(f Fault) bool { return g.acceptAsIs(g.amongMembers(f)) }

// acceptAsIs adds a fault to the plan, marked as drawn, unless the plan would break its bounds.
func (g *catalogue) acceptAsIs(f Fault) bool {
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
