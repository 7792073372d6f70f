package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// Upgrader is a Target whose nodes can run several versions of their programs.
type Upgrader interface {
	// SetVersion selects the version with which a node starts next: from 1, or 0 for the one after its
	// present one. It reports false if there is no such version, or the node has it already.
	SetVersion(name string, version int) bool
}

// upgrade stops a node so that it restarts with another version. A node that is down gets that
// version when it returns.
func (r *Runner) upgrade(name string, version int64) bool {
	u, ok := r.t.(Upgrader)
	if !ok || !u.SetVersion(name, int(version)) {
		return false
	}
	r.t.Stop(name)
	return true
}

// checkUpgrade reports an upgrade to a version that none of its nodes has, and a finalization without a Finalizer.
func (f Fault) checkUpgrade(topo Topology) error {
	if f.Kind == Finalize && !topo.finalizes() {
		return fmt.Errorf("%s: only an upgrade of the database can be finalized: add the table [upgrade] to its scenario", f)
	}
	if f.Kind != Upgrade {
		return nil
	}
	names, needed := topo.group(f.Who[0], false), max(int(f.Version), 2)
	if !slices.ContainsFunc(slices.Concat(topo.All(), topo.Applications), func(p Place) bool { return p.Versions >= needed && slices.Contains(names, p.Name) }) {
		return fmt.Errorf("%s: none of these nodes runs a program with %d versions: list later versions as upgrades in [program], or add [upgrade] for the two builds of the database", f, needed)
	}
	return nil
}

func (topo Topology) finalizes() bool { return len(topo.Nodes) > 0 && topo.Nodes[0].Finalizes }

// upgrades draws one rolling upgrade for each later version, unless the given plan has its own. A
// quarter of the seeds leave some nodes out of the last one, so that the run ends with mixed versions.
func (g *swarm) upgrades() {
	steps := 0
	for _, n := range g.Model.Topology.Nodes {
		steps = max(steps, n.Versions-1)
	}
	if steps == 0 || !slices.Contains(g.Families, Process) || g.excluded(Upgrade) ||
		slices.ContainsFunc(g.plan.Faults, func(f Fault) bool { return f.Kind == Upgrade }) {
		return
	}
	if g.Model.Topology.finalizes() {
		g.finalizedUpgrade()
		return
	}
	slot := (g.To - g.From) / time.Duration(steps)
	for step := range steps {
		var names []string
		for _, n := range g.Model.Topology.Nodes {
			if n.Versions > step+1 {
				names = append(names, n.Name)
			}
		}
		g.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		if step == steps-1 && len(names) > 1 && g.one(4) {
			names = names[:1+g.IntN(len(names)-1)]
		}
		turn := slot / 2 / time.Duration(len(names))
		f := Fault{Kind: Upgrade, Who: [][]string{names}, Times: 1, Version: int64(step + 2), Stagger: g.between(turn/2, turn)}
		f.For = g.between(f.Stagger/10, f.Stagger/2)
		f.At.T = (g.From + time.Duration(step)*slot + g.below(slot/2)).Truncate(time.Millisecond)
		g.accept(f)
	}
}
