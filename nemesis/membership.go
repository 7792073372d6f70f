package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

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
			if !r.t.Join(n) {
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

// loseDisks takes power and disk, but of those that are spared. A node that is replaced
// begins again, as another, when the fault is over; the others never do.
func (r *Runner) loseDisks(x *running, o *occurrence) {
	var count int64
	o.count = func() int64 { return count }
	var held []*endpoint
	for _, n := range r.victims(x) {
		if why := r.t.LoseDisk(n); why != "" {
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
func (r *Runner) decommission(x *running) {
	x.reason = "no node finished decommissioning before the run ended"
	for _, n := range r.victims(x) {
		x.later(r.t.Decommission(n))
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

// outrun isolates nodes, and before it lets them back has the logs of the ranges that
// they hold copies of cut short behind them: what they have missed they can only get as
// a snapshot. What is counted are the logs that were cut.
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
		var all []string
		for _, n := range names {
			for _, name := range r.t.Replicas(n) {
				if !slices.Contains(all, name) {
					all = append(all, name)
				}
			}
		}
		for _, name := range all {
			x.late = append(x.late, lateEffect{r.t.Range(name, RangeFault{Kind: CutLog}), o.hit})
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

// wanted is how many voters are to stand in a region.
type wanted struct {
	region string
	voters int
}

// leaves says what a plan would take away for good that must not go, or "": a majority
// of the copies of some range, whose data would be lost, or more nodes than can hold all
// copies. Disks that are lost one after another, with time for repair between them, count
// as if lost at once: how long a repair takes under other faults is not known. Nor is where
// copies have been moved meanwhile; that is for Target.LoseDisk to look at. A region that is to be
// home needs nodes for the voters that are to stand there: without them nobody could leave it.
func (p *Plan) leaves(m Model) string {
	var lost, off []string // disks that were replaced or lost, and nodes that went with theirs
	var home wanted
	here := map[string]int{} // nodes, by region
	for _, n := range m.Topology.Nodes {
		here[n.Region]++
	}
	count := func(nodes []string, by int) {
		for _, n := range m.Topology.All() {
			if slices.Contains(nodes, n.Name) {
				here[n.Region] += by
			}
		}
	}
	members := len(m.Topology.Nodes)
	need := 0
	for _, c := range m.Copies {
		need = max(need, c.N)
	}
	if need == 0 && len(m.Groups) > 0 {
		need = len(m.Groups[0])
	}
	for _, f := range p.inOrder() {
		switch f.Kind {
		case LoseDisk, ReplaceNode, BitRot, LostWrite, MisdirectedWrite, MisdirectedRead, UnreadableSectors:
			for _, n := range m.Topology.group(f.Who[0], false) {
				if !slices.Contains(lost, n) {
					lost = append(lost, n)
				}
				if f.Kind == LoseDisk && !slices.Contains(off, n) {
					off = append(off, n)
					members--
					count([]string{n}, -1)
				}
			}
		case Decommission:
			members -= len(m.Topology.group(f.Who[0], false))
			count(m.Topology.group(f.Who[0], false), -1)
		case Configure:
			home = wanted{region: f.wish(m.Topology).Region}
			switch f.Survive {
			case "zone":
				home.voters, need = 3, max(need, 3+len(here)-1)
			case "region":
				home.voters, need = 2, max(need, 5)
			default:
				need = max(need, int(f.Copies))
			}
		case AddNode:
			if f.At.Probe == "" { // at a probe it may never happen
				members += len(m.Topology.newcomers(f.Who[0]))
				count(m.Topology.newcomers(f.Who[0]), 1)
			}
		}
		if here[home.region] < home.voters {
			return fmt.Sprintf("%s leaves %d nodes in %s for %d voters", f, here[home.region], home.region, home.voters)
		}
		if members < need {
			return fmt.Sprintf("%s leaves %d nodes for %d replicas", f, members, need)
		}
	}
	for _, g := range m.Groups {
		left := 0
		for _, n := range g {
			if !slices.Contains(lost, n) {
				left++
			}
		}
		if left <= len(g)/2 {
			return fmt.Sprintf("%s: the lost disks hold a majority of the replicas on %s", strings.Join(lost, ","), strings.Join(g, ","))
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

// memberships are the forces of a fault that changes who is there: for as long as copies
// are lost with a node its vote is missing, and once nodes have come or gone ranges may
// have their copies elsewhere.
func (m Model) memberships(whole force) []force {
	var all []force
	for _, s := range whole.spans(whole.At.T, m.End) {
		x := whole
		x.from, x.to = s[0], m.End
		if whole.anyTime {
			x.from = 0
		}
		switch x.Kind {
		case LoseDisk, ReplaceNode, BitRot, LostWrite, MisdirectedWrite, MisdirectedRead, UnreadableSectors:
			out := x
			if m.Repair > 0 && !whole.anyTime {
				out.to = min(m.End, max(s[1], s[0])+m.Repair)
			}
			if x.Kind == LoseDisk {
				x.gone = x.who
			}
			x.who = nil
			all = append(all, out)
			if x.gone == nil {
				continue
			}
		case Decommission:
			x.gone, x.who = x.who, nil
		case AddNode:
			x.came, x.who = m.Topology.newcomers(x.Who[0]), nil
		case Configure:
			x.who = nil
		}
		all = append(all, x)
	}
	return all
}

// groups are the sets of nodes that may hold the copies of a range under these faults.
func (m Model) groups(in []*force) [][]string {
	var gone, came []string
	wished := false
	for _, x := range in {
		gone, came, wished = append(gone, x.gone...), append(came, x.came...), wished || x.Kind == Configure
	}
	if len(m.Copies) == 0 || len(gone)+len(came) == 0 && !wished {
		return m.Groups
	}
	var now Topology
	for _, p := range m.Topology.Nodes {
		if !slices.Contains(gone, p.Name) {
			now.Nodes = append(now.Nodes, p)
		}
	}
	for _, p := range m.Topology.Spares {
		if slices.Contains(came, p.Name) && !slices.Contains(gone, p.Name) {
			now.Nodes = append(now.Nodes, p)
		}
	}
	key := strings.Join(names(now.Nodes), ",")
	if wished {
		key += " anywhere"
	}
	if _, ok := m.spreads[key]; !ok {
		all := slices.Clone(m.Groups)
		for _, c := range m.Copies {
			all = append(all, Spread(now, c.N, c.Against)...)
		}
		if wished {
			all = append(all, pairsOf(names(now.Nodes))...)
		}
		m.spreads[key] = all
	}
	return m.spreads[key]
}

// pairsOf lists sets of three such that any two nodes are together in one. Where copies
// are after a new wish, and on the way there, only the system knows: whoever loses one
// node keeps a quorum, and whoever loses two may not.
func pairsOf(nodes []string) [][]string {
	var all [][]string
	for i, a := range nodes {
		for k := i + 1; k < len(nodes); k++ {
			if third := nodes[(k+1)%len(nodes)]; third != a {
				all = append(all, []string{a, nodes[k], third})
			} else if len(nodes) > 2 {
				all = append(all, []string{a, nodes[k], nodes[i+1]})
			}
		}
	}
	return all
}

// wish draws where ranges are to be led from, and mostly also how many copies there are to
// be, or what is to be survived.
func (g *swarm) wish(f *Fault) {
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
