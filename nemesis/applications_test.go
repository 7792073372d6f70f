package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// Application machines get the faults of machines and their upgrades, within the bounds of the plan.
func TestSwarmAimsAtApplications(t *testing.T) {
	topo := Topology{Ranges: 2, Clients: []Place{{Name: "c1", Region: "r", Zone: "a"}}}
	for _, zone := range []string{"a", "b", "c"} {
		topo.Nodes = append(topo.Nodes, Place{Name: "n" + zone, Region: "r", Zone: zone})
		topo.Applications = append(topo.Applications, Place{Name: "a" + zone, Region: "r", Zone: zone, Program: "api", Versions: 2})
	}
	m := Model{Topology: topo, Groups: topo.ProgramGroups(), MaxOffset: time.Second, End: 20 * time.Second}
	b := Bounds{
		To: m.End, Families: []Family{Process, Power, Network, Clock, Disk, Ranges, Membership}, Strength: 3, MinAvailable: 1_000_000, Model: m,
		Probes: []env.Probe{"node"}, ApplicationProbes: []env.Probe{"application"},
	}
	var kinds []Kind
	var probes []env.Probe
	for seed := range soak.Size[uint64](12, 40) {
		plan := Swarm(rand.New(rand.NewPCG(seed, 0)), b)
		if _, err := plan.Check(topo); err != nil {
			t.Fatal(err)
		}
		timed := &Plan{Faults: slices.DeleteFunc(slices.Clone(plan.Faults), func(f Fault) bool { return f.At.Probe != "" })}
		if timed.Budget(m).Share(0, m.End) < b.MinAvailable {
			t.Fatalf("seed %d takes the quorum away:\n%s", seed, plan)
		}
		for _, f := range plan.Faults {
			if !slices.ContainsFunc(f.Targets(topo), func(name string) bool { return name[0] != 'a' }) && !isRange(f.Who[0][0]) {
				kinds, probes = append(kinds, f.Kind), append(probes, f.At.Probe)
			}
		}
	}
	for _, k := range []Kind{Crash, PowerLoss, Partition, ClockStep, SlowDisk, Upgrade} {
		if !slices.Contains(kinds, k) {
			t.Errorf("no %s was drawn for application machines alone", k)
		}
	}
	if i := slices.IndexFunc(kinds, func(k Kind) bool { return k.Family() == Ranges || k.Family() == Membership }); i >= 0 {
		t.Errorf("%s was drawn for an application machine", kinds[i])
	}
	if !slices.Contains(probes, "application") || slices.Contains(probes, "node") {
		t.Errorf("application machines wait for the probes %q", slices.Compact(slices.Sorted(slices.Values(probes))))
	}
}

func TestSwarmLosesCommitResponses(t *testing.T) {
	topo := Topology{Nodes: []Place{{Name: "n1"}}, Applications: []Place{{Name: "a1", Program: "api", Versions: 2}}}
	b := Bounds{
		From: time.Second, To: 20 * time.Second, Families: []Family{Process, Network}, Probes: []env.Probe{"committed"}, Committed: "committed",
		Model: Model{Topology: topo, Groups: topo.ProgramGroups(), MaxOffset: time.Second},
	}
	count := func() (plans, undisturbed int) {
		for seed := range uint64(60) {
			faults := Swarm(rand.New(rand.NewPCG(seed, 0)), b).Faults
			if slices.ContainsFunc(faults, func(f Fault) bool { return f.At.Probe == b.Committed && f.Kind == Reset && f.Who[0][0] == "a1" }) {
				if plans++; len(faults) == 2 && faults[0].Kind == Upgrade {
					undisturbed++
				}
			}
		}
		return plans, undisturbed
	}
	if plans, undisturbed := count(); plans < 10 || plans > 30 || undisturbed < 3 {
		t.Errorf("%d of 60 plans lose responses, %d of them with only an upgrade besides", plans, undisturbed)
	}
	b.Families = []Family{Process}
	if plans, _ := count(); plans > 0 {
		t.Errorf("%d plans lose responses without the family network", plans)
	}
}
