package nemesis

import (
	"slices"
	"sync"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// replicatedBounds returns the bounds for three guests, two spares and an operator.
func replicatedBounds() Bounds {
	topo := Topology{Nodes: nine().Nodes[:3], Spares: nine().Nodes[3:5], Operations: []Operation{
		{Name: "add-node"}, {Name: "promote", After: "add-node"}, {Name: "decommission"}, {Name: "leader-transfer"}, {Name: "compact"},
	}}
	return Bounds{
		From: time.Second, To: 20 * time.Second, Strength: 3, Lease: 3 * time.Second, Election: time.Second,
		Families: []Family{Process, Network, Disk, Operations}, Probes: []env.Probe{"role: leader"},
		Guests: true, Replicated: true, Damage: []string{"*.blk"}, Model: Model{Topology: topo, Groups: topo.ProgramGroups(), MaxOffset: time.Second},
	}
}

// replicatedPlans returns the plans of some seeds within replicatedBounds. Tests share them, and must
// not change them.
var replicatedPlans = sync.OnceValues(func() (all []*Plan, topo Topology) {
	b := replicatedBounds()
	for seed := range uint64(200) {
		all = append(all, Swarm(stream(seed), b))
	}
	return slices.Clip(all), b.Model.Topology
})

func TestDrawnFaultsRespectMembers(t *testing.T) {
	plans, topo := replicatedPlans()
	// Few seeds mix the families, so this adds some that do.
	for seed := range uint64(60) {
		b := replicatedBounds()
		b.Kinds = []Kind{SlowCPU, AddNode, Decommission}
		plans = append(plans, Swarm(stream(seed), b))
	}
	onSpares := 0
	for _, p := range plans {
		if _, err := planOf(t, p.String()).Check(topo); err != nil {
			t.Fatal(err)
		}
		members := names(topo.Nodes)
		for _, f := range p.Faults {
			targets := f.Targets(topo)
			switch {
			case f.At.Probe != "" || f.hasRoles():
			case f.Kind == AddNode:
				members = append(members, targets...)
			case f.Kind == Decommission:
				members = without(members, targets)
			case f.Shape == Halves && len(without(members, targets)) > 0:
				t.Errorf("%s omits one of %v", f, members)
			case f.Kind == SlowCPU && isName(f.Who[0][0]):
				onSpares += len(without(targets, names(topo.Nodes)))
				if len(without(targets, members)) > 0 {
					t.Errorf("%s is not among %v", f, members)
				}
			}
		}
		if len(members) < 3 || len(without(names(topo.Nodes), members)) > 1 {
			t.Errorf("only %v remain of\n%s", members, p)
		}
	}
	if onSpares == 0 {
		t.Error("no fault hit a node that had joined")
	}
}

func TestHoldsOutlastChanges(t *testing.T) {
	plans, _ := replicatedPlans()
	missing := []Kind{Partition, Pause, LeaderTransfer, Operate}
	for _, p := range plans {
		for i := 1; i < len(p.Faults); i++ {
			hold, f := p.Faults[i-1], p.Faults[i]
			f.At.Delay = 0
			if hold.Kind == HoldTask && hold.At == f.At && hold.For > f.For {
				missing = slices.DeleteFunc(missing, func(k Kind) bool { return k == f.Kind })
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("no hold was drawn with %v", missing)
	}
}

func TestDrawnDamageSparesMajority(t *testing.T) {
	plans, _ := replicatedPlans()
	most := 0
	for _, p := range plans {
		var victims []string
		for _, f := range p.Faults {
			if f.Kind == DamageFile && f.Files == "*.blk" {
				victims = append(victims, without(f.Who[0], victims)...)
			}
		}
		most = max(most, len(victims))
	}
	if most != 1 {
		t.Errorf("a plan damages up to %d of 3 nodes", most)
	}
}
