package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The faults of the network.
const (
	Partition Kind = 5
	Degrade   Kind = 6
	Reset     Kind = 7
)

func init() {
	define(Partition, definition{
		name: "partition", family: Network, maxGroups: many, params: "mode", lasting: true, shaped: true,
		doc:     "groups cannot reach each other; instead of halves, the shape can be majority-ring, bridge, one-way, isolate or partial; messages are dropped, or with mode=hold arrive after healing",
		example: "halves n1,n2|n3,c1",
		draw:    (*catalogue).recurringPartition, aim: (*catalogue).aimPartition, weight: 3,
		apply: (*Runner).partition, real: true,
		evidence: asAWhole, absolute: true, feasible: Fault.checkCuts,
		cost: &cost{
			disables:  hasUnknownVictim,
			deadLinks: func(m Model, x force) []cut { return x.cuts(m.Topology) },
		},
	})
	define(Degrade, definition{
		name: "degrade", family: Network, maxGroups: 2, params: "loss dup reorder corrupt delay jitter bandwidth", lasting: true,
		doc:      "links between two groups, or between one and all others, degrade in one or more of these ways",
		validate: Fault.validateDegrade,
		draw:     (*catalogue).degradation, aim: (*catalogue).degradation, weight: 2,
		apply: (*Runner).degrade, real: true,
		evidence: asAWhole,
		cost: &cost{
			disables:  func(x *force) bool { return hasUnknownVictim(x) && x.Link.hopeless() },
			deadLinks: Model.deadByDegradation,
		},
	})
	define(Reset, definition{
		name: "reset", family: Network, maxGroups: 2,
		doc:  "connections between two groups, or between one and all others, are reset",
		draw: (*catalogue).resets, weight: 1,
		apply: (*Runner).reset, real: true,
		evidence: asAWhole,
		cost:     &cost{forces: Model.resets, deadLinks: Model.deadByResets},
	})
}

func (f Fault) checkCuts(topo Topology) error {
	separates := func(c cut) bool {
		return slices.ContainsFunc(c.from, func(name string) bool { return len(without(c.to, []string{name})) > 0 })
	}
	if !f.hitsAny() && !f.hasRoles() && !slices.ContainsFunc(f.cuts(topo), separates) {
		return errors.New("it cuts no link: put different endpoints on its sides")
	}
	return nil
}

func (f Fault) validateDegrade() error {
	if f.Link == (LinkFault{}) {
		return fmt.Errorf("degrade needs at least one of %s", strings.Join(strings.Fields(kinds[f.Kind].params), ", "))
	}
	return nil
}

// Shape is how a partition divides its groups.
type Shape uint8

// The shapes of partitions.
const (
	NoShape      Shape = iota
	Halves             // the groups hear nothing of each other; two or more
	MajorityRing       // each group, four or more in a ring, hears just enough neighbours to be a majority
	Bridge             // the first two groups hear nothing of each other, the third hears both
	OneWay             // what the first group sends does not reach the second
	Isolate            // the one group hears nothing of everyone else
	Partial            // within each group nobody hears anybody; the rest is whole
	numShapes
)

// String is the word in a plan's line.
func (s Shape) String() string {
	return [...]string{"", "halves", "majority-ring", "bridge", "one-way", "isolate", "partial"}[s]
}

func (f Fault) validateShape() error {
	if (f.Shape != NoShape) != kinds[f.Kind].shaped {
		return fmt.Errorf("a partition needs a shape, and no other fault takes one")
	}
	n, lo, hi := len(f.Who), 1, 1
	switch f.Shape {
	case NoShape:
		return nil
	case Halves:
		lo, hi = 2, many
	case MajorityRing:
		lo, hi = 4, many
	case Bridge:
		lo, hi = 3, 3
	case OneWay:
		lo, hi = 2, 2
	case Partial:
		hi = many
		for _, g := range f.Who {
			if len(g) < 2 {
				return fmt.Errorf("partial cuts within each group: name two or more endpoints in %s", g[0])
			}
		}
	}
	if n < lo || n > hi {
		return fmt.Errorf("partition %s takes %s, separated by |, not %d", f.Shape, groupsWord(lo, hi), n)
	}
	return nil
}

// cut is a direction in which nothing gets through.
type cut struct{ from, to []string }

// cuts lists what a partition cuts.
func (f Fault) cuts(topo Topology) []cut {
	groups := make([][]string, len(f.Who))
	for i, g := range f.Who {
		groups[i] = topo.group(g, true)
	}
	var all []cut
	apart := func(a, b []string) { all = append(all, cut{a, b}, cut{b, a}) }
	switch f.Shape {
	case Halves:
		for i := range groups {
			for j := range i {
				apart(groups[j], groups[i])
			}
		}
	case MajorityRing:
		n := len(groups)
		reach := (n/2 + 1) / 2 // neighbours on each side that make, with itself, a majority
		for i := range groups {
			for j := range i {
				if d := i - j; min(d, n-d) > reach {
					apart(groups[j], groups[i])
				}
			}
		}
	case Bridge:
		apart(groups[0], groups[1])
	case OneWay:
		all = append(all, cut{groups[0], groups[1]})
	case Isolate:
		apart(groups[0], without(topo.everyone(), groups[0]))
	case Partial:
		for _, g := range groups {
			for i := range g {
				for j := range i {
					apart(g[j:j+1], g[i:i+1])
				}
			}
		}
	}
	return all
}

// partition draws a shape and its groups.
func (g *catalogue) partition(f *Fault) {
	if g.one(4) {
		f.Mode = Hold
	}
	nodes := g.shuffled()
	n := len(nodes)
	f.Shape = pick(g.Rand, []Shape{Halves, Halves, MajorityRing, Bridge, OneWay, Isolate, Isolate, Isolate, Partial})
	switch {
	case f.Shape == MajorityRing && n >= 4:
		for i := range nodes {
			f.Who = append(f.Who, g.with(nodes[i:i+1]))
		}
	case f.Shape == Bridge && n >= 3:
		cut := 1 + g.IntN(n-2)
		f.Who = [][]string{g.with(nodes[1 : 1+cut]), g.with(nodes[1+cut:]), names(nodes[:1])}
	case f.Shape == OneWay && n >= 2:
		cut := 1 + g.IntN(n-1)
		f.Who = [][]string{g.with(nodes[:cut]), g.with(nodes[cut:])}
	case f.Shape == Partial && n >= 2:
		f.Who = [][]string{names(nodes[:2])}
		if n >= 4 && g.one(2) {
			f.Who = append(f.Who, names(nodes[2:4]))
		}
	case f.Shape == Halves && n >= 2:
		cut := 1 + g.IntN(n-1)
		if g.one(2) {
			cut = max(1, n/2)
		}
		f.Who = [][]string{g.with(nodes[:cut]), g.with(nodes[cut:])}
	default:
		f.Shape = Isolate
		at := g.node()
		f.Who = [][]string{pick(g.Rand, [][]string{
			g.with([]Place{at}), g.with([]Place{at}),
			{g.around(at)}, {"region:" + at.Region},
		})}
	}
}

func (g *catalogue) recurringPartition(f *Fault) {
	g.partition(f)
	g.repeat(f)
}

func (g *catalogue) aimPartition(f *Fault) {
	g.partitionByRole(f)
	f.Mode = pick(g.Rand, []CutMode{Drop, Hold})
}

// links draws the links that a fault affects.
func (g *catalogue) links(f *Fault) {
	a, b := g.node(), g.node()
	switch g.IntN(4) {
	case 0:
		f.Who = [][]string{{a.Name}}
	case 1:
		f.Who = [][]string{{"region:" + a.Region}}
	case 2:
		f.Who = [][]string{{"all"}}
	default:
		f.Who = [][]string{{a.Name}, {b.Name}}
		if a == b {
			f.Who = f.Who[:1]
		}
	}
}

func (g *catalogue) resets(f *Fault) {
	g.links(f)
	if g.one(2) {
		f.Times, f.Every = 2+g.IntN(20), g.between(50*time.Millisecond, time.Second)
	}
}

func (g *catalogue) degradation(f *Fault) {
	g.links(f)
	rates := []int64{1_000, 10_000, 50_000, 200_000, 500_000}
	for _, what := range subset(g.Rand, []int{0, 1, 2, 3, 4, 5}, 5) {
		switch what {
		case 0:
			f.Link.Loss = pick(g.Rand, rates)
		case 1:
			f.Link.Duplicate = pick(g.Rand, rates)
		case 2:
			f.Link.Reorder = pick(g.Rand, rates)
		case 3:
			f.Link.Corrupt = pick(g.Rand, rates[:3])
		case 4:
			f.Link.Delay = g.between(time.Millisecond, pick(g.Rand, []time.Duration{20, 200, 2000})*time.Millisecond)
			if g.one(2) {
				f.Link.Jitter = g.between(time.Millisecond, 300*time.Millisecond)
			}
		case 5:
			f.Link.Bandwidth = pick(g.Rand, []int64{20_000, 100_000, 1_000_000, 10_000_000})
		}
	}
}

// partitionByRole draws a partition of any shape around one or two roles.
func (g *catalogue) partitionByRole(f *Fault) {
	first, second, others := g.role(), g.role(), []string{roleSelector + othersRole}
	if second == first || g.one(2) {
		second = g.node().Name
	}
	if g.one(4) {
		f.Mode = Hold
	}
	switch g.IntN(7) {
	case 0:
		f.Shape, f.Who = Isolate, [][]string{{first}}
	case 1:
		f.Shape, f.Who = Halves, [][]string{{first}, others} // clients still reach it
	case 2:
		f.Shape, f.Who = Halves, [][]string{{first, second}, others}
	case 3:
		f.Shape, f.Who = OneWay, [][]string{{first}, others}
	case 4:
		f.Shape, f.Who = OneWay, [][]string{others, {first}}
	case 5:
		f.Shape, f.Who = Bridge, [][]string{{first}, others, {second}}
	default:
		g.partition(f)
	}
}

func (r *Runner) partition(x *running, o *occurrence) {
	var effects []Effect
	for _, c := range x.cuts(r.topo) {
		if len(c.from) > 0 && len(c.to) > 0 {
			effects = append(effects, r.t.Cut(c.from, c.to, x.Mode))
		}
	}
	o.holdLinks(effects)
}

// holdLinks keeps the effects on links in place until the occurrence heals.
func (o *occurrence) holdLinks(effects []Effect) {
	o.hold(effects)
	o.record(evidence{item: wholeFault, standing: len(effects) > 0, whyNot: "it selected no link"})
}

func (r *Runner) reset(x *running, o *occurrence) {
	n := r.t.Reset(r.sides(x))
	o.count = func() int64 { return n }
	o.record(evidence{item: wholeFault, standing: true})
	x.reason = "no connection was open"
}

// sides are the two ends of the links that a network fault touches: both groups,
// or the only one and everybody.
func (r *Runner) sides(x *running) (a, b []string) {
	a = r.topo.group(x.Who[0], true)
	if len(x.Who) > 1 {
		return a, r.topo.group(x.Who[1], true)
	}
	return a, r.topo.everyone()
}

// degrade worsens every link between the two sides, in both directions. What those in both
// send to the second side is among what the first sends there, and is not touched twice.
func (r *Runner) degrade(x *running, o *occurrence) {
	a, b := r.sides(x)
	onlyA, onlyB := without(a, b), without(b, a)
	var effects []Effect
	for _, c := range []cut{{a, b}, {onlyB, a}, {without(b, onlyB), onlyA}} {
		if len(c.from) > 0 && len(c.to) > 0 {
			effects = append(effects, r.t.Degrade(c.from, c.to, x.Link))
		}
	}
	o.holdLinks(effects)
	x.degradations = append(x.degradations, effects...)
}

// hasUnknownVictim reports whether the run chooses the target. All its links then count as dead.
func hasUnknownVictim(x *force) bool { return x.one }

// farSide returns the endpoints at the other end of the links that a fault affects.
func (m Model) farSide(x *force) []string {
	if len(x.Who) > 1 {
		return m.Topology.group(x.Who[1], true)
	}
	return m.Topology.everyone()
}

// redialPause is the most that passes between the end of a connection that stood and the next
// attempt.
const redialPause = 75 * time.Millisecond

// A system can dial again at once, and send again what was lost. There remains what distance
// takes: a connection stands after two round trips, since the first dials and the second proves
// the peer's clock; a write takes a third to the leaseholder, and a fourth to its quorum. Where
// connections between two regions break again sooner than that, no write from one to the other
// is ever answered, though each part of it succeeds (TestWritesBetweenResets in db/rpc). That
// is an excuse, for these regions alone.

// unanswered reports that no write from one region to another is answered while f lasts.
func (m Model) unanswered(f Fault, a, b string) bool {
	return f.Times > 1 && a != b && m.RoundTrip != nil && f.Every < 4*m.RoundTrip(a, b)+redialPause
}

// resets returns the period in which repeated resets keep some calls from being answered.
func (m Model) resets(whole force) []force {
	if whole.anyTime {
		return []force{whole}
	}
	if len(whole.dead) == 0 {
		return nil
	}
	whole.from, whole.to = whole.At.T, min(m.End, whole.At.T+time.Duration(whole.Times)*whole.Every)
	return []force{whole}
}

// deadByResets cuts endpoints off from those in regions that are too far away for the pace at
// which their connections break. Those that wait for a probe are few, and are over soon.
func (m Model) deadByResets(x force) []cut {
	if x.anyTime {
		return nil
	}
	others := m.farSide(&x)
	everyone := slices.Concat(m.Topology.All(), m.Topology.Clients)
	var regions []string
	for _, p := range everyone {
		if !slices.Contains(regions, p.Region) {
			regions = append(regions, p.Region)
		}
	}
	in := func(region string, names []string) (all []string) {
		for _, p := range everyone {
			if p.Region == region && slices.Contains(names, p.Name) {
				all = append(all, p.Name)
			}
		}
		return all
	}
	var all []cut
	for _, a := range regions {
		for _, b := range regions {
			if !m.unanswered(x.Fault, a, b) {
				continue
			}
			if near, far := in(a, x.who), in(b, others); len(near) > 0 && len(far) > 0 {
				all = append(all, cut{near, far}, cut{far, near})
			}
		}
	}
	return all
}
