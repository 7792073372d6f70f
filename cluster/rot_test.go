package cluster_test

import (
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// A node that finds its disk rotten ends itself, and nobody starts it again with that disk. When
// the disk has been replaced another node begins there; so does it if the rot was never noticed.
func TestRottenDisk(t *testing.T) {
	reports := withSpares(t, "at T+5s bit-rot n2 for 6s sectors=1000\nat T+6s crash n2 for 500ms", func(s *sim.Sim, c *cluster.Cluster) {
		n := c.Nodes()[1]
		s.RunUntil(sim.Time(10 * time.Second))
		if deaths := n.Deaths(); len(deaths) != 2 || !cluster.FoundRot(deaths[1]) {
			t.Errorf("n2 ended %q", deaths)
		}
		if c.Start("n2") || n.ID() != 2 {
			t.Errorf("n2 came back with a rotten disk, as node %d", n.ID())
		}
		s.RunUntil(sim.Time(14 * time.Second))
		if n.ID() != 1002 || n.Server() == nil || n.Rotten() {
			t.Errorf("n2 is node %d, up: %v", n.ID(), n.Server() != nil)
		}
	})
	if reports[0].Count == 0 {
		t.Errorf("%v", reports)
	}
	withSpares(t, "at T+5s bit-rot n2 for 3s sectors=1", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(14 * time.Second))
		if n := c.Nodes()[1]; n.ID() != 1002 || n.Server() == nil {
			t.Errorf("n2 is node %d, up: %v", n.ID(), n.Server() != nil)
		}
	})
}

// The disk of a second node neither rots nor is lost, since nothing makes new copies here.
func TestSecondDiskDoesNotRot(t *testing.T) {
	reports := withSpares(t, "at T+5s bit-rot n2 for 6s\nat T+6s lose-disk n3 drawn\nat T+12s bit-rot n3 for 1s drawn", func(*sim.Sim, *cluster.Cluster) {})
	if reports[0].Count == 0 || reports[1].Nothing == "" || reports[2].Nothing == "" {
		t.Errorf("%v", reports)
	}
}

// One disk is bad at a time: copies may be moved to one that has rotted, and a range with two of them
// would have no quorum when its nodes notice.
func TestOneRottenDiskAtATime(t *testing.T) {
	reports := withSpares(t, "at T+2s add-node n4\nat T+5s bit-rot n1 for 6s sectors=1000 drawn\nat T+5s bit-rot n4 for 6s sectors=1000 drawn\nat T+6s move-replica r2 to=n4\nat T+9s crash n1,n4 for 500ms", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(20 * time.Second))
		for _, n := range c.Nodes() {
			if n.Joined() && n.Server() == nil {
				t.Errorf("%s is down: %q", n.Name(), n.Deaths())
			}
		}
	})
	rotted := 0
	for _, r := range reports {
		if r.Fault.Kind == nemesis.BitRot && r.Count > 0 {
			rotted++
		}
	}
	if rotted != 1 {
		t.Errorf("%d disks rotted at once: %v", rotted, reports)
	}
}
