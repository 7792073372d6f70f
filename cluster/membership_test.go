package cluster_test

import (
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/workloads/driver"
)

// withSpares runs a plan against a node in each of three regions and a spare in each,
// whose client writes all the time, for 20 s.
func withSpares(t *testing.T, plan string, look func(s *sim.Sim, c *cluster.Cluster)) []nemesis.Report {
	t.Helper()
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	w := invariants.New()
	topo := cluster.Uniform(regions, 1, 1, 1)
	for i, r := range regions {
		topo.Spares = append(topo.Spares, nemesis.Place{Name: []string{"n4", "n5", "n6"}[i], Region: r, Zone: "a"})
	}
	c := cluster.New(s, cluster.Config{Topology: topo, MaxOffset: 500 * time.Millisecond, Network: network.Config{Decode: true}, Observer: w})
	w.Attach(c)
	p, err := nemesis.ParsePlan(plan)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Check(c.Topology()); err != nil {
		t.Fatal(err)
	}
	r := nemesis.Run(s.World(), c, p, nemesis.Options{End: 15 * time.Second})
	c.Boot()
	served := sim.Time(0)
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for task.Sleep(100*time.Millisecond) == nil && s.Now() < sim.Time(19*time.Second) { // so that replicas can be compared at the end
			if _, err := session.Do(task, []driver.Op{{Kind: driver.Put, Key: []byte("a"), Value: []byte("7")}}, driver.Options{}); err == nil {
				served = s.Now()
			}
		}
	})
	look(s, c)
	s.RunUntil(sim.Time(20 * time.Second))
	if served < sim.Time(15*time.Second) {
		t.Errorf("the last write succeeded at %s", served)
	}
	wantAllWell(t, s, w)
	return r.Reports()
}

// A spare is not started with the others, nor by anybody who starts what is down; once it
// has joined it runs under the next identity, on an empty disk, with no replica.
func TestAddNode(t *testing.T) {
	reports := withSpares(t, "at T+5s add-node n4\nat T+6s crash n4 for 1s\nat T+7s crash n5 for 1s", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(4 * time.Second))
		if n := c.Nodes()[3]; n.Joined() || n.Server() != nil || !c.Ready() {
			t.Errorf("n4 is part of the cluster before it is added (ready: %v)", c.Ready())
		}
		s.RunUntil(sim.Time(12 * time.Second))
		n := c.Nodes()[3]
		if n.Server() == nil || n.ID() != 4 || len(c.Replicas("n4")) != 0 {
			t.Errorf("n4, added and crashed: server %v, id %d, replicas %v", n.Server() != nil, n.ID(), c.Replicas("n4"))
		}
	})
	if reports[0].Count != 1 || reports[1].Count != 1 || reports[2].Nothing == "" {
		t.Errorf("%v", reports)
	}
}

// Who comes back after its disk was lost is another node: the identity that voted before
// is never used again, though the machine, and so the address, is the same. One that is
// not replaced does not come back when everything heals.
func TestLostDisk(t *testing.T) {
	reports := withSpares(t, "at T+5s replace-node n2 for 2s", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(6 * time.Second))
		if c.NodeOf(2) != nil || c.ServerOf(2) != nil || c.Alive("n2") {
			t.Error("node 2 is still there without its disk")
		}
		s.RunUntil(sim.Time(12 * time.Second))
		n := c.Nodes()[1]
		if n.ID() != kv.NodeID(1002) || n.Server() == nil || c.NodeOf(1002) != n || len(c.Replicas("n2")) != 0 {
			t.Errorf("n2 is node %d, with replicas %v", n.ID(), c.Replicas("n2"))
		}
	})
	if reports[0].Count != 1 {
		t.Errorf("%v", reports)
	}
	withSpares(t, "at T+5s lose-disk n2", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(19 * time.Second))
		if c.Alive("n2") {
			t.Error("n2 has come back without a disk")
		}
	})
}

// A disk is lost while another node is down, since that one will be back; the disk of a
// second one is spared, since nothing makes new copies here.
func TestSecondDiskIsSpared(t *testing.T) {
	reports := withSpares(t, "at T+5s crash n3 for 3s\nat T+6s replace-node n2 for 1s\nat T+10s lose-disk n3 spare=quorum", func(s *sim.Sim, c *cluster.Cluster) {
		s.RunUntil(sim.Time(12 * time.Second))
		if c.NodeOf(2) != nil || c.NodeOf(3) == nil {
			t.Errorf("the disk of n2 is lost: %v, and that of n3: %v", c.NodeOf(2) == nil, c.NodeOf(3) == nil)
		}
	})
	if reports[1].Count != 1 || reports[2].Count != 0 || reports[2].Nothing != "without the disk of n3 most voters of r1 would be lost" {
		t.Errorf("%v", reports)
	}
}

// A node that is drained has handed over its leases when it ends; one that is stopped has not,
// so that others must wait for them.
func TestDrainHandsOverStopDoesNot(t *testing.T) {
	for _, test := range []struct {
		plan  string
		waits bool
	}{{"at T+5s drain n1 for 5s", false}, {"at T+5s stop n1 for 5s", true}} {
		t.Run(test.plan, func(t *testing.T) {
			withSpares(t, test.plan, func(s *sim.Sim, c *cluster.Cluster) {
				s.RunUntil(sim.Time(5 * time.Second))
				for c.Alive("n1") {
					s.RunUntil(s.Now().Add(time.Millisecond))
				}
				s.RunUntil(s.Now().Add(time.Second)) // until n2 has heard of all
				left := 0
				c.Nodes()[1].Server().Store().VisitReplicas(func(r *replica.Replica) bool {
					if r.State().Lease.Replica.NodeID == 1 {
						left++
					}
					return true
				})
				if left > 0 != test.waits {
					t.Errorf("n1 ended with %d leases", left)
				}
			})
		})
	}
}

// Who drains gives its leases to where they are preferred, not to whoever comes first.
func TestDrainHeedsPreferences(t *testing.T) {
	for _, next := range []string{"us-east", "europe-west"} {
		s := sim.New(sim.Config{Seed: 1})
		cfg := cluster.Config{Topology: cluster.Uniform(regions, 1, 1, 1), MaxOffset: 500 * time.Millisecond, Network: network.Config{Decode: true},
			Splits: [][]byte{[]byte("g"), []byte("p")}, Placement: placement.Layout{Default: placement.DefaultConfig()}}
		cfg.Placement.Default.LeasePreferences = [][]placement.Constraint{{{Key: placement.RegionKey, Value: next}}}
		c := cluster.New(s, cfg)
		c.Boot()
		c.Clients()[0].Run(func(task env.Task, session *cluster.Session) { // or nobody would have the leases
			for task.Sleep(20*time.Millisecond) == nil {
				for _, k := range []string{"a", "h", "q"} {
					_, _ = session.Do(task, []driver.Op{{Kind: driver.Put, Key: []byte(k), Value: []byte("7")}}, driver.Options{})
				}
			}
		})
		s.RunUntil(s.Now().Add(10 * time.Second))
		for _, r := range []string{"r2", "r3", "r4"} {
			c.Range(r, nemesis.RangeFault{Kind: nemesis.MoveLease, To: "n2"})
		}
		s.RunUntil(s.Now().Add(5 * time.Second))
		if !c.Drain("n2") {
			t.Fatal("n2 does not drain")
		}
		s.RunUntil(s.Now().Add(8 * time.Second))
		for _, n := range c.Nodes() {
			if got := len(c.Leases(n.Name())); (n.Place().Region == next) != (got >= 3) {
				t.Errorf("%s has %d leases, preferred are %s", n.Name(), got, next)
			}
		}
		s.Close()
	}
}

// Nobody waits for a node to leave that has never begun: its disk is lost, and none has come in its place.
func TestOnlyWhoBeganLeaves(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	c, _ := boot(t, s, 2, 1)
	if why := c.LoseDisk("n1"); why != "" {
		t.Fatal(why)
	}
	c.Decommission("n1")
	c.Decommission("n2")
	if c.MachineOf(1).Leaves() || !c.MachineOf(2).Leaves() {
		t.Errorf("n1 leaves: %t, n2: %t", c.MachineOf(1).Leaves(), c.MachineOf(2).Leaves())
	}
}
