package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/placement"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// racked is a zone of nodes n1, n2 ... that stand in these racks.
func racked(racks ...string) nemesis.Topology {
	t := nemesis.Topology{Clients: []nemesis.Place{{Name: "c1", Region: "us-east", Zone: "a"}}}
	for i, r := range racks {
		t.Nodes = append(t.Nodes, nemesis.Place{Name: fmt.Sprintf("n%d", i+1), Region: "us-east", Zone: "a", Rack: r})
	}
	return t
}

// No range begins with two copies in a rack while another has none, however nodes are dealt to
// racks, and each node gets some.
func TestLaidOutOverRacks(t *testing.T) {
	for _, topo := range []nemesis.Topology{racked("1", "2", "3", "1", "2"), racked("1", "1", "2", "2", "3", "3")} {
		s := sim.New(sim.Config{Seed: 1})
		defer s.Close()
		c := cluster.New(s, cluster.Config{Topology: topo, Splits: manySplits(12)})
		held := map[string]int{}
		for _, d := range c.Ranges() {
			racks := map[string]bool{}
			for _, r := range d.Replicas {
				p := topo.Nodes[r.NodeID-1]
				racks[p.Rack] = true
				held[p.Name]++
			}
			if len(racks) != 3 || len(d.Replicas) != 3 {
				t.Errorf("%s is in %d racks", d, len(racks))
			}
		}
		if len(held) != len(topo.Nodes) {
			t.Errorf("copies by node: %v", held)
		}
	}
}

// A third rack comes to two. That copies are closer together than they need be is found as long
// as nobody moves them, and the allocator puts one of each range there.
func TestCopiesSpreadOverRacks(t *testing.T) {
	soak.Slow(t)
	for _, allocates := range []bool{true, false} {
		knobs := map[string]int64{"server.publish": int64(time.Second), "allocator.interval": 0}
		if allocates {
			knobs["allocator.interval"], knobs["replicagc.interval"] = int64(time.Second), int64(time.Second)
		}
		s := sim.New(sim.Config{Seed: 1, Knobs: knobs})
		defer s.Close()
		w := invariants.New()
		topo := racked("1", "2", "1", "2")
		topo.Spares = []nemesis.Place{{Name: "n5", Region: "us-east", Zone: "a", Rack: "3"}}
		c := cluster.New(s, cluster.Config{Topology: topo, MaxOffset: 500 * time.Millisecond, Observer: w, Splits: manySplits(5)})
		w.Attach(c)
		c.Boot()
		s.RunUntil(sim.Time(5 * time.Second))
		c.Join("n5")
		c.Start("n5")
		look := survey.New(c, w, s.Now())
		for s.Now() < sim.Time(60*time.Second) {
			s.RunUntil(s.Now().Add(500 * time.Millisecond))
			look.Look()
		}
		v := look.Placement(40 * time.Second)
		if allocates != (v.Valid == checker.OK) || !allocates && !strings.Contains(v.Summary, "less diverse than they could be: n5 would be better than") {
			t.Errorf("allocates %t: %v", allocates, v)
		}
		for _, d := range w.Ranges() {
			if _, there := d.Replica(5); there != allocates {
				t.Errorf("allocates %t: %s", allocates, d)
			}
		}
	}
}

// Constraints may name a rack, and mean the same to the database and to those who judge it.
func TestRackInConstraints(t *testing.T) {
	all, err := placement.ParseConstraints("[+rack=us-east-a-2]")
	if err != nil {
		t.Fatal(err)
	}
	topo := racked("1", "2", "")
	if n := cluster.Violated(all, topo.Nodes); n != 2 {
		t.Errorf("%d copies violate %v", n, all)
	}
	const want = "us-east-a-1: n1\nus-east-a-2: n2\nus-east-a: n3 c1\n"
	if got := cluster.Describe(topo); got != want {
		t.Errorf("described as\n%s", got)
	}
}
