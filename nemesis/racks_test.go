package nemesis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
)

// racked is a zone of six nodes, which stand in three racks in turn, and a client.
func racked(nodes int) Topology {
	topo := Topology{Ranges: 3, Clients: []Place{{Name: "c1", Region: "us-east", Zone: "a"}}}
	for i := range nodes {
		topo.Nodes = append(topo.Nodes, Place{Name: fmt.Sprintf("n%d", i+1), Region: "us-east", Zone: "a", Rack: fmt.Sprint(i%3 + 1)})
	}
	return topo
}

// Copies are spread over racks where they cannot be further apart, whether all sets are looked at
// or some: so a rack may go, and of two nodes that go together it matters where they stand.
func TestBudgetOfRacks(t *testing.T) {
	for _, nodes := range []int{6, 60} {
		topo := racked(nodes)
		m := Model{Topology: topo, Groups: Spread(topo, 3, nil), End: time.Minute}
		if nodes == 6 && len(m.Groups) != 8 {
			t.Errorf("%d sets of one node in each of three racks of two", len(m.Groups))
		}
		for fault, available := range map[string]bool{
			"power-loss rack:us-east/a/1 for 5s":                       true,
			"partition isolate rack:us-east/a/2 for 5s":                true,
			"power-loss n1,n4 for 5s":                                  true,
			"power-loss rack:us-east/a/1,rack:us-east/a/2 for 5s":      false,
			"partition partial rack:us-east/a/1,zone:us-east/a for 5s": false,
		} {
			p, err := ParsePlan("at T+10s " + fault)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := p.Check(topo); err != nil {
				t.Fatal(err)
			}
			if b := p.Budget(m); b.Available(12*time.Second) != available {
				t.Errorf("%d nodes, %s:\n%s", nodes, fault, b)
			}
		}
	}
}

// A rack that is not there is no place, and one that is takes its nodes with it, as one loss.
func TestRackIsAPlace(t *testing.T) {
	topo := racked(6)
	p, err := ParsePlan("at T+10s power-loss rack:us-east/a/2 for 5s")
	if err != nil {
		t.Fatal(err)
	}
	losses := Disruptions([]Report{{Fault: p.Faults[0], Count: 1, Hits: []Hit{{Count: 1}}}}, Model{Topology: topo, End: time.Minute})
	if len(losses) != 1 || losses[0].Extent != "rack" || strings.Join(losses[0].Endpoints, ",") != "n2,n5" {
		t.Errorf("%+v", losses)
	}
	for _, place := range []string{"rack:us-east/a/4", "rack:us-east/b/2"} {
		p, err := ParsePlan("at T+10s power-loss " + place + " for 5s")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := p.Check(topo); err == nil || !strings.Contains(err.Error(), "there is no \""+place+"\" in this topology") {
			t.Errorf("%s: %v", place, err)
		}
	}
	for _, place := range []string{"rack:1", "rack:us-east/a", "rack:us-east/a/", "rack:us-east/a/1/2", "zone:us-east/a/1"} {
		if f, err := Parse("at T+10s power-loss " + place + " for 5s"); err == nil || !strings.Contains(err.Error(), "rack:us-east/a/1") {
			t.Errorf("%s: %v", f, err)
		}
	}
}

// Seeds draw racks where there are some: to lose power, to be cut off, and to be hit otherwise.
func TestSwarmDrawsRacks(t *testing.T) {
	topo, count := racked(6), map[Family]int{}
	seeds := soak.Size(60, 300)
	for seed := range uint64(seeds) {
		p := Swarm(stream(seed), bounds(topo))
		if _, err := p.Check(topo); err != nil {
			t.Fatal(err)
		}
		for _, f := range p.Faults {
			if strings.HasPrefix(f.Who[0][0], "rack:") {
				count[f.Kind.Family()]++
			}
		}
	}
	for _, f := range []Family{Process, Power, Network, Disk} {
		if count[f] < seeds/30 {
			t.Errorf("%s: only %d racks in %d seeds", f, count[f], seeds)
		}
	}
}
