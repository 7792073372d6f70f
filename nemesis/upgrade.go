package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// The steps of an upgrade. They are drawn together, by swarm.upgrades.
const (
	Upgrade  Kind = 35
	Finalize Kind = 44
)

func init() {
	define(Upgrade, definition{
		name: "upgrade", family: Process, params: "stagger version", lasting: true, nodes: true, versions: true,
		doc:   "programs or database nodes shut down cleanly, and restart as their next version or the given one; version=1 rolls back",
		check: Fault.checkUpgrade, onRequest: true,
		apply:    (*Runner).upgradeNodes,
		evidence: eachEndpoint, exempts: Topology.hasOneVersion,
		cost: outage,
	})
	define(Finalize, definition{
		name: "finalize", family: Process, nodes: true, versions: true,
		doc:   "SET CLUSTER SETTING version runs on the node, and then on others until it succeeds or finds an old build; needs [upgrade]",
		check: Fault.checkFinalize, onRequest: true,
		apply:    (*Runner).finalize,
		evidence: eachEndpoint, supported: implements[Finalizer],
		cost: &cost{down: true},
	})
}

func (r *Runner) upgradeNodes(x *running, o *occurrence) {
	r.takeDown(x, o, "had no other version to run", func(names []string) []string {
		return succeeded(names, func(name string) bool {
			upgraded := r.upgrade(name, x.Version)
			o.recordAction(name, upgraded, "it had no other version to run")
			return upgraded
		})
	})
}

// upgrade stops a node so that it restarts with another version. A node that is down gets that
// version when it returns.
func (r *Runner) upgrade(name string, version int64) bool {
	if !r.t.SetVersion(name, int(version)) {
		return false
	}
	if r.topo.finalizes() {
		r.t.Drain(name) // as SIGTERM does to a real node
	} else {
		r.t.Stop(name)
	}
	return true
}

func (f Fault) checkFinalize(topo Topology) error {
	if !topo.finalizes() {
		return fmt.Errorf("%s: only an upgrade of the database can be finalized: add the table [upgrade] to its scenario", f)
	}
	return nil
}

// checkUpgrade returns an error if none of the fault's nodes has the version.
func (f Fault) checkUpgrade(topo Topology) error {
	names, needed := topo.group(f.Who[0], false), max(int(f.Version), 2)
	if !slices.ContainsFunc(slices.Concat(topo.All(), topo.Applications), func(p Place) bool { return p.Versions >= needed && slices.Contains(names, p.Name) }) {
		return fmt.Errorf("%s: none of these nodes runs a program with %d versions: list later versions as upgrades in [program], or add [upgrade] for the two builds of the database", f, needed)
	}
	return nil
}

func (topo Topology) hasOneVersion(name string) bool {
	return slices.ContainsFunc(slices.Concat(topo.All(), topo.Applications), func(p Place) bool { return p.Name == name && p.Versions < 2 })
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

// Finalizer is a Target whose nodes can return to their first version until an operator finalizes
// the upgrade.
type Finalizer interface {
	// Finalize starts the finalization on a node. The count is 1 once it has succeeded or was refused.
	Finalize(name string) Effect
}

func (r *Runner) finalize(x *running, o *occurrence) {
	x.reason = "no node answered before the run ended"
	if f, ok := r.t.(Finalizer); ok {
		for _, name := range r.victims(x) {
			o.await(x, name, f.Finalize(name))
		}
	}
}

// The versions of the nodes of a Finalizer.
const (
	oldVersion = 1
	newVersion = 2
)

// finalizedUpgrade draws an operator's steps, spreads them over the window or its first quarter, and
// aims some faults at the node that finalizes and at the members that it needs.
func (g *swarm) finalizedUpgrade() {
	steps, window := g.operatorSteps(), g.To-g.From
	// A finalization takes seconds, so only an early one reaches its last points before the faults end.
	early := g.one(3)
	if early {
		window /= 4
		if last := steps[len(steps)-1]; last.Version == oldVersion { // a rollback so soon would prevent a finalization
			steps = steps[:len(steps)-1]
		}
	}
	slot := window / time.Duration(len(steps)+1)
	for i, f := range steps {
		f.At.T = (g.From + time.Duration(i)*slot + g.below(slot/4)).Truncate(time.Millisecond)
		if f.Kind == Upgrade {
			f.For = g.between(slot/20, slot/2)
		}
		g.accept(f)
	}
	if len(g.Probes) == 0 || len(g.FinalizationProbes) == 0 {
		return
	}
	for range g.IntN(3) {
		f := g.brief(pick(g.Rand, []Kind{Crash, Pause, PowerLoss}))
		if g.one(4) { // a rollback races with the finalization
			f = stepOn(g.node().Name, Upgrade, oldVersion)
			f.For = g.between(time.Millisecond, slot)
		} else {
			f.Who = [][]string{{Any}}
		}
		if f.At = (Trigger{Probe: pick(g.Rand, g.FinalizationProbes), Node: Any, Nth: 1 + g.Int64N(3)/2}); slices.Contains(g.Families, f.Kind.Family()) {
			g.accept(f)
		}
	}
	if g.one(4) && slices.Contains(g.FinalizationProbes, g.VersionReceived) && slices.Contains(g.Families, Disk) && !g.excluded(SyncError) {
		// A node must not acknowledge a version that it could not store.
		f := g.brief(SyncError)
		f.Rate = 1_000_000
		f.At = Trigger{Probe: g.VersionReceived, Node: Any, Nth: 1 + g.Int64N(4)}
		g.accept(f)
	}
	if early || g.one(2) {
		g.absentMember()
	}
}

// minAbsence is longer than a finalization waits for the answer of a member.
const minAbsence = 4 * time.Second

// absentMember stops any one node at a point of the finalization. The other aimed faults hit the node
// that reaches the point, so they never leave it waiting for a member.
func (g *swarm) absentMember() {
	f := g.brief(pick(g.Rand, []Kind{Crash, Pause}))
	f.Who = [][]string{{g.node().Name}}
	f.For = g.between(minAbsence, 3*minAbsence)
	f.At = Trigger{Probe: pick(g.Rand, g.FinalizationProbes), Node: Any, Nth: 1}
	g.accept(f)
}

func stepOn(node string, kind Kind, version int64) Fault {
	return Fault{Kind: kind, Who: [][]string{{node}}, Times: 1, Version: version}
}

// operatorSteps draws a rolling upgrade with up to two rollbacks. Some operators finalize too early,
// stop halfway, or try to roll back too late.
func (g *swarm) operatorSteps() (steps []Fault) {
	old, upgraded := names(g.Model.Topology.Nodes), []string(nil)
	move := func(from, to *[]string, version int64) {
		i := g.IntN(len(*from))
		steps, *to = append(steps, stepOn((*from)[i], Upgrade, version)), append(*to, (*from)[i])
		*from = slices.Delete(*from, i, i+1)
	}
	for rollbacks := g.IntN(3); len(old) > 0; {
		move(&old, &upgraded, newVersion)
		for ; rollbacks > 0 && len(upgraded) > 0 && g.one(2); rollbacks-- {
			move(&upgraded, &old, oldVersion)
		}
	}
	if g.one(3) {
		steps = slices.Insert(steps, g.IntN(len(steps)), stepOn(g.node().Name, Finalize, 0))
	}
	if len(steps) > 2 && g.one(8) {
		return steps[:2+g.IntN(len(steps)-1)]
	}
	steps = append(steps, stepOn(g.node().Name, Finalize, 0))
	if g.one(2) {
		steps = append(steps, stepOn(g.node().Name, Upgrade, oldVersion))
	}
	return steps
}
