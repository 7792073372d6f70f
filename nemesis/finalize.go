package nemesis

import (
	"slices"
	"time"
)

// Finalizer is an Upgrader whose nodes can return to their first version until an operator finalizes
// the upgrade.
type Finalizer interface {
	// Finalize starts the finalization on a node. The count is 1 once it has succeeded or was refused.
	Finalize(name string) Effect
}

func (r *Runner) finalize(x *running) {
	x.reason = "no node answered before the run ended"
	if f, ok := r.t.(Finalizer); ok {
		for _, name := range r.victims(x) {
			x.later(f.Finalize(name))
		}
	}
}

// The versions of the nodes of a Finalizer.
const (
	oldVersion = 1
	newVersion = 2
)

// finalizedUpgrade draws an operator's steps, spreads them over the window, and aims some faults at
// the finalization.
func (g *swarm) finalizedUpgrade() {
	steps := g.operatorSteps()
	slot := (g.To - g.From) / time.Duration(len(steps)+1)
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
