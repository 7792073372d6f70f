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
	Always   []Family      // of those families, the ones of which each plan has a fault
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
	// Failover is the longest time that the system may take to serve again after one fault. The shapes
	// other than Storm need it.
	Failover time.Duration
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

// Swarm draws a plan of the shape Storm. Each seed uses only some of the allowed faults, because many
// runs with a few kinds each find more than runs with all kinds.
func Swarm(rng *rand.Rand, b Bounds) *Plan { return Storm.Draw(rng, b) }

// swarm combines faults of the catalogue into the patterns of a storm.
type swarm struct {
	catalogue
	atProbes bool  // some faults wait for probes
	dense    bool  // faults at triggers recur often, and soon
	victim   Place // of faults at probes, where the bounds leave room for one node only
}

// newSwarm returns a swarm whose plan has the given faults.
func newSwarm(rng *rand.Rand, b Bounds) *swarm { return &swarm{catalogue: *newCatalogue(rng, b)} }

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

// snapshot returns a state that g can return to. Its slices have no spare capacity, so that plans
// which grow from it do not overwrite each other.
func (g *swarm) snapshot() swarm {
	s := *g
	s.plan = &Plan{Faults: slices.Clip(g.plan.Faults)}
	s.load.clocks, s.load.timed, s.load.all = slices.Clip(g.load.clocks), slices.Clip(g.load.timed), slices.Clip(g.load.all)
	return s
}
