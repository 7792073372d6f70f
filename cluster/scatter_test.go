package cluster_test

import (
	"slices"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/placement"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// A range of five replicas has lost two disks. Four nodes could take a replica, but only three
// replicas can leave, so a scatter moves three.
func TestScatterAfterDiskLoss(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": 0}})
	defer s.Close()
	cfg := cluster.Config{Topology: cluster.Uniform([]string{"here"}, 9, 1, 1), MaxOffset: 500 * time.Millisecond,
		Placement: placement.Layout{Default: placement.DefaultConfig()}}
	cfg.Placement.Default.Replicas = 5
	c := cluster.New(s, cfg)
	c.Boot()
	runUntil := func(what string, done func() bool) {
		t.Helper()
		for limit := s.Now().Add(20 * time.Second); !done(); s.RunUntil(s.Now().Add(time.Second)) {
			if s.Now() > limit {
				t.Fatalf("timed out waiting for %s", what)
			}
		}
	}
	runUntil("the nodes", c.Ready)
	var lost, empty []string
	for _, n := range c.Nodes() {
		switch name := n.Name(); {
		case !slices.Contains(c.Replicas(name), "r2"):
			empty = append(empty, name)
		case len(lost) < 2 && c.LoseDisk(name) == "":
			lost = append(lost, name)
		}
	}
	if len(lost) != 2 || len(empty) != 4 {
		t.Fatalf("%v lost their disks and %v have no replica, want 2 and 4 nodes", lost, empty)
	}
	served := false
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for !served && task.Sleep(500*time.Millisecond) == nil {
			_, err := session.Do(task, []driver.Op{{Kind: driver.Put, Key: []byte("a"), Value: []byte("7")}}, driver.Options{})
			served = err == nil
		}
	})
	runUntil("a leaseholder", func() bool { return served })

	defer func() {
		if p := recover(); p != nil {
			t.Errorf("scatter panicked: %v", p)
		}
	}()
	scatter := c.Range("r2", nemesis.RangeFault{Kind: nemesis.Scatter})
	runUntil("the scatter", func() bool { return scatter.Count() == 1 })
	added := slices.DeleteFunc(empty, func(name string) bool { return !slices.Contains(c.Replicas(name), "r2") })
	if len(added) != 3 {
		t.Errorf("the scatter added replicas on %v, want 3 nodes", added)
	}
}
