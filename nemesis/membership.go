package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The faults that change which nodes exist, and where replicas are.
const (
	AddNode      Kind = 23
	DrainNode    Kind = 24
	Decommission Kind = 25
	ReplaceNode  Kind = 26
	LoseDisk     Kind = 27
	NeedSnapshot Kind = 31
	Configure    Kind = 32
)

func init() {
	define(AddNode, definition{
		name: "add-node", family: Membership, operation: true, params: "stagger", spares: true, named: true, example: "n10,n11",
		doc:  "spare nodes of the topology join the cluster",
		draw: (*catalogue).spareNode, drawable: func(m Model) bool { return len(m.Topology.Spares) > 0 }, weight: 1,
		apply: (*Runner).addNodes, real: true,
		evidence: eachEndpoint, feasible: happensOnce,
		cost: &cost{forces: Model.afterJoining, changes: (*census).join},
	})
	define(DrainNode, definition{
		name: "drain", family: Membership, params: "stagger", lasting: true, nodes: true,
		doc:  "nodes transfer their leases, shut down, and restart when the fault ends",
		draw: (*catalogue).drain, weight: 1,
		apply: stopEach(Target.Drain), real: true,
		evidence: eachEndpoint,
		cost:     outage,
	})
	define(Decommission, definition{
		name: "decommission", family: Membership, operation: true, nodes: true, named: true,
		doc:  "nodes move their replicas away and leave permanently",
		draw: (*catalogue).oneNode, weight: 1,
		apply:    (*Runner).decommission,
		evidence: eachEndpoint, feasible: happensOnce,
		extraNodes: func(f Fault, topo Topology) int { return len(f.Targets(topo)) },
		cost:       &cost{forces: Model.afterLeaving, changes: (*census).leave},
	})
	define(ReplaceNode, definition{
		name: "replace-node", family: Membership, lasting: true, nodes: true, named: true,
		doc:  "nodes lose their disks, and are replaced when the fault ends",
		draw: (*catalogue).oneNode, weight: 1, atProbes: true,
		apply:    (*Runner).loseDisks,
		evidence: eachEndpoint, destroys: true,
		cost: &cost{forces: Model.untilRepaired, changes: (*census).loseDisks, disables: always[*force], down: true},
	})
	define(LoseDisk, definition{
		name: "lose-disk", family: Membership, nodes: true, named: true,
		doc:  "nodes lose power and their disks permanently",
		draw: (*catalogue).oneNode, weight: 1, atProbes: true,
		apply:    (*Runner).loseDisks,
		evidence: eachEndpoint, feasible: happensOnce, destroys: true,
		cost: &cost{forces: Model.afterLoss, changes: (*census).loseNodes, disables: always[*force], down: true},
	})
	define(NeedSnapshot, definition{
		name: "snapshot", family: Membership, lasting: true, nodes: true,
		doc:  "nodes are partitioned until the logs are truncated, so that they must catch up by snapshot",
		draw: (*catalogue).oneNode, weight: 1,
		apply:    (*Runner).outrun,
		evidence: eachEndpoint, feasible: needsRanges,
		cost: &cost{disables: hasUnknownVictim, deadLinks: Model.deadByIsolation, down: true},
	})
	define(Configure, definition{
		name: "configure", family: Membership, params: "copies survive", example: "region:us-east",
		doc:   "changes the default placement: lease preference and number of replicas, or the survival goal (zone or region)",
		check: Fault.checkSurvivalGoal,
		draw:  (*catalogue).wish, drawable: func(m Model) bool { return len(m.Copies) > 0 }, weight: 1,
		apply:    (*Runner).configure,
		evidence: asAWhole, feasible: Fault.checkPlacement,
		cost: &cost{forces: Model.afterChange, changes: (*census).configure, down: true},
	})
}

func (f Fault) checkSurvivalGoal(topo Topology) error {
	if f.Survive == "region" && len(topo.regions()) < 3 {
		return fmt.Errorf("%s: surviving a region failure needs nodes in three regions, and they are in %s: use survive=zone", f, strings.Join(topo.regions(), ", "))
	}
	return nil
}

// checkPlacement returns an error if a part of a configure fault would be ignored, or cannot be met.
func (f Fault) checkPlacement(topo Topology) error {
	anywhere, targets := slices.Contains(f.Who[0], "all"), f.Targets(topo)
	home := f.wish(topo).Region
	elsewhere := func(p Place) bool { return p.Region != home && slices.Contains(targets, p.Name) }
	switch voters := map[string]int64{"zone": 3, "region": 5}[f.Survive]; {
	case anywhere && f.Survive != "":
		return errors.New("a survival goal needs a home region: name one instead of all")
	case !anywhere && !f.hitsAny() && !f.hasRoles() && slices.ContainsFunc(topo.All(), elsewhere):
		return errors.New("leases can prefer only one region: name one, or all for none")
	case f.Copies != 0 && voters != 0 && f.Copies != voters:
		return fmt.Errorf("survive=%s sets %d voters: leave out copies", f.Survive, voters)
	case int(f.Copies) > len(topo.All()):
		return fmt.Errorf("there are only %d nodes: lower copies, or add nodes", len(topo.All()))
	}
	return needsRanges(f, topo)
}

func happensOnce(f Fault, _ Topology) error {
	if f.Times > 1 {
		return errors.New("it is permanent, and cannot be repeated: leave out times and every")
	}
	return nil
}

func (r *Runner) configure(x *running, o *occurrence) {
	x.reason = "no node acted on the request before the run ended"
	o.await(x, wholeFault, r.t.Configure(x.wish(r.topo)))
}

// addNodes has spares join, with a stagger one a while after the other. One whose place
// has no power at that moment begins when it has.
func (r *Runner) addNodes(x *running, o *occurrence) {
	came := &tally{}
	x.later(came)
	for i, n := range r.topo.newcomers(x.Who[0]) {
		join := func() {
			if r.over {
				return
			}
			joined := r.t.Join(n)
			o.recordAction(n, joined, "it had already joined")
			r.endpoint(n).spare = false
			if !joined {
				x.reason = fmt.Sprintf("%s had already joined", n)
				return
			}
			came.n++
			if x.Stagger > 0 {
				r.turn(x, o, n, 1)
			}
			if r.endpoint(n).down == 0 {
				r.launch(n)
			}
		}
		if at := time.Duration(i) * x.Stagger; at > 0 {
			r.after(at, join)
		} else {
			join()
		}
	}
}

// tally is an effect that only counts.
type tally struct{ n int64 }

// Heal implements Effect: what was done is not undone.
func (t *tally) Heal() {}

// Count implements Effect.
func (t *tally) Count() int64 { return t.n }

// loseDisks cuts the power of nodes and destroys their disks. After ReplaceNode, new nodes start on
// empty disks when the fault ends.
func (r *Runner) loseDisks(x *running, o *occurrence) {
	var count int64
	o.count = func() int64 { return count }
	var held []*endpoint
	lose := r.t.LoseDisk
	if !x.maySpare() {
		lose = r.t.DestroyDisk
	}
	for _, n := range r.victims(x) {
		why := lose(n)
		o.recordAction(n, why == "", why)
		if why != "" {
			x.reason = why
			continue
		}
		count++
		e := r.endpoint(n)
		e.down++
		if x.Kind == LoseDisk {
			e.gone = true
		} else {
			held = append(held, e)
		}
	}
	o.heal = func() {
		for _, e := range held {
			if e.down--; e.down == 0 {
				r.launch(e.name)
			}
		}
		held = nil
	}
}

// decommission has nodes emptied and ended. It may take longer than the fault window:
// what was asked for is not taken back when everything heals.
func (r *Runner) decommission(x *running, o *occurrence) {
	x.reason = "no node finished decommissioning before the run ended"
	for _, n := range r.victims(x) {
		r.endpoint(n).leaving = !r.endpoint(n).spare
		o.await(x, n, r.t.Decommission(n))
	}
}

// wish is what a fault wants of ranges without a placement of their own.
func (f Fault) wish(topo Topology) Wish {
	w := Wish{Copies: int(f.Copies), Survive: f.Survive}
	if slices.Contains(f.Who[0], "all") {
		return w
	}
	first := topo.group(f.Who[0], false)[0]
	for _, p := range slices.Concat(topo.All(), topo.Clients) {
		if p.Name == first {
			w.Region = p.Region
		}
	}
	return w
}

// snapshotLead is how long before its return a node is outrun: the logs of its ranges
// are cut short while it cannot hear of it.
const snapshotLead = 500 * time.Millisecond

// outrun isolates nodes, and truncates the logs of their ranges before they return, so that they must
// catch up by snapshot. It counts the truncated logs.
func (r *Runner) outrun(x *running, o *occurrence) {
	names := r.victims(x)
	others := without(r.topo.everyone(), names)
	cuts := []Effect{r.t.Cut(names, others, Drop), r.t.Cut(others, names, Drop)}
	x.reason = fmt.Sprintf("no log of the ranges of %s could be truncated", strings.Join(names, ","))
	asked := false
	ask := func() {
		if asked {
			return
		}
		asked = true
		requests := map[string]Effect{} // looked up only
		for _, n := range names {
			var own []Effect
			for _, name := range r.t.Replicas(n) {
				if requests[name] == nil {
					requests[name] = r.t.Range(name, RangeFault{Kind: CutLog})
					x.late = append(x.late, lateEffect{requests[name], o.hit})
				}
				own = append(own, requests[name])
			}
			o.record(evidence{item: n, count: sumOf(own), late: true, whyNot: "no log of its ranges could be truncated"})
		}
	}
	if x.For > 0 {
		r.after(max(x.For/2, x.For-snapshotLead), ask)
	}
	o.heal = func() {
		ask()
		for _, c := range cuts {
			c.Heal()
		}
	}
}

// census tracks the permanent changes of a plan, fault by fault.
type census struct {
	topo       Topology
	members    int
	inRegion   map[string]int // members
	joined     []string
	lostDisks  []string
	lostNodes  []string // those of lostDisks that are not replaced
	replicas   int      // the most that a range needs
	home       string   // the region of the last survival goal
	homeVoters int
}

func (c *census) add(nodes []string, delta int) {
	c.members += delta * len(nodes)
	for _, n := range c.topo.All() {
		if slices.Contains(nodes, n.Name) {
			c.inRegion[n.Region] += delta
		}
	}
}

// join counts the nodes that a fault adds, unless an earlier one has added them.
func (c *census) join(f *Fault) {
	if f.At.Probe == "" { // at a probe it may never happen
		added := without(f.Targets(c.topo), c.joined)
		c.joined = append(c.joined, added...)
		c.add(added, 1)
	}
}

func (c *census) leave(f *Fault) { c.add(f.Targets(c.topo), -1) }

func (c *census) loseDisks(f *Fault) {
	c.lostDisks = append(c.lostDisks, without(f.Targets(c.topo), c.lostDisks)...)
}

func (c *census) loseNodes(f *Fault) {
	c.loseDisks(f)
	lost := without(f.Targets(c.topo), c.lostNodes)
	c.lostNodes = append(c.lostNodes, lost...)
	c.add(lost, -1)
}

func (c *census) configure(f *Fault) {
	c.home = f.wish(c.topo).Region
	switch f.Survive {
	case "zone":
		c.homeVoters, c.replicas = 3, max(c.replicas, 3+len(c.inRegion)-1)
	case "region":
		c.homeVoters, c.replicas = 2, max(c.replicas, 5)
	default:
		c.homeVoters, c.replicas = 0, max(c.replicas, int(f.Copies))
	}
}

// leaves returns why no system could recover from the plan, or "": it loses a majority of some range's
// replicas, or leaves too few nodes for them, overall or in the home region. Disks that are lost one
// after another count as lost at once, because the time of a repair under other faults is unknown.
// Replicas may also have moved meanwhile, which only Target.LoseDisk can see.
func (p *Plan) leaves(m Model) string {
	c := census{topo: m.Topology, members: len(m.Topology.Nodes), inRegion: map[string]int{}}
	for _, n := range m.Topology.Nodes {
		c.inRegion[n.Region]++
	}
	for _, copies := range m.Copies {
		c.replicas = max(c.replicas, copies.N)
	}
	if c.replicas == 0 && len(m.Groups) > 0 {
		c.replicas = len(m.Groups[0])
	}
	for _, f := range p.inOrder() {
		if change := f.Kind.cost().changes; change != nil {
			change(&c, f)
		}
		if c.inRegion[c.home] < c.homeVoters {
			return fmt.Sprintf("%s leaves %d nodes in %s for %d voters", f, c.inRegion[c.home], c.home, c.homeVoters)
		}
		if c.members < c.replicas {
			return fmt.Sprintf("%s leaves %d nodes for %d replicas", f, c.members, c.replicas)
		}
	}
	for _, g := range m.Groups {
		left := 0
		for _, n := range g {
			if !slices.Contains(c.lostDisks, n) {
				left++
			}
		}
		if left <= len(g)/2 {
			return fmt.Sprintf("%s: the lost disks hold a majority of the replicas on %s", strings.Join(c.lostDisks, ","), strings.Join(g, ","))
		}
	}
	return ""
}

// inOrder returns the faults sorted by time. Those at probes come first, since they may fire at any time.
func (p *Plan) inOrder() []*Fault {
	all := make([]*Fault, len(p.Faults))
	for i := range p.Faults {
		all[i] = &p.Faults[i]
	}
	slices.SortStableFunc(all, func(a, b *Fault) int { return cmp.Compare(a.At.T, b.At.T) })
	return all
}

// untilRepaired returns the periods in which the votes of lost disks are missing.
func (m Model) untilRepaired(whole force) (all []force) {
	for _, s := range whole.spans(whole.At.T, m.End) {
		x := whole
		if !x.anyTime {
			x.from = s[0]
			if m.Repair > 0 {
				x.to = min(m.End, s[1]+m.Repair)
			}
		}
		all = append(all, x)
	}
	return all
}

// afterChange returns the periods in which replicas may have moved. They disable no node.
func (m Model) afterChange(whole force) []force {
	m.Repair, whole.who = 0, nil
	return m.untilRepaired(whole)
}

func (m Model) afterJoining(whole force) []force {
	whole.came = m.Topology.newcomers(whole.Who[0])
	return m.afterChange(whole)
}

func (m Model) afterLeaving(whole force) []force {
	whole.gone = whole.who
	return m.afterChange(whole)
}

func (m Model) afterLoss(whole force) []force {
	return append(m.untilRepaired(whole), m.afterLeaving(whole)...)
}

func (m Model) deadByIsolation(x force) []cut {
	others := without(m.Topology.everyone(), x.who)
	return []cut{{x.who, others}, {others, x.who}}
}

func (g *catalogue) spareNode(f *Fault) {
	g.node() // unused, but without this draw every seed would get another plan
	f.Who = [][]string{{pick(g.Rand, g.Model.Topology.Spares).Name}}
}

func (g *catalogue) drain(f *Fault) {
	g.oneNode(f)
	if g.one(3) {
		g.rolling(f)
	}
}

// wish draws a lease preference, and usually also a number of replicas or a survival goal.
func (g *catalogue) wish(f *Fault) {
	g.node() // unused, as in spareNode
	f.Who = [][]string{{"region:" + g.node().Region}}
	switch g.IntN(4) {
	case 0:
	case 1:
		if f.Survive = pick(g.Rand, []string{"zone", "region"}); len(g.Model.Topology.regions()) < 3 {
			f.Survive = "zone"
		}
	default:
		if f.Copies = pick(g.Rand, []int64{3, 5}); g.one(2) {
			f.Who = [][]string{{"all"}}
		}
	}
}
