package cluster_test

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// A node that cannot read its disk ends itself, and begins again when it can. Whoever looks into it
// meanwhile reads as little, and does not take that for a broken promise.
func TestFailedReadEndsTheNode(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"storage.memtable": 4096, "storage.cache": 0}})
	defer s.Close()
	c, w := boot(t, s, 1, 1)
	writing := func(n int) {
		c.Clients()[0].Run(func(task env.Task, kv *cluster.Session) {
			for i := range n {
				_, _ = kv.Do(task, []driver.Op{{Kind: driver.Put, Key: []byte("a"), Value: driver.EncodeInt(int64(i))}}, driver.Options{})
			}
		})
		s.RunUntil(s.Now().Add(20 * time.Second))
	}
	writing(150) // so that there are tables
	node := c.Nodes()[0]
	e := c.Disk(node.Name(), nemesis.DiskFault{Kind: nemesis.DiskReadError, Rate: 1_000_000})
	w.CompareReplicas()
	if e.Count() == 0 {
		t.Fatal("no table was read")
	}
	writing(150)
	if deaths := strings.Join(node.Deaths(), "\n"); !strings.Contains(deaths, "input/output error") {
		t.Errorf("the node ended %q", deaths)
	}
	e.Heal()
	if !c.Start(node.Name()) {
		t.Error("the node lives on")
	}
	s.RunUntil(s.Now().Add(20 * time.Second))
	if node.Server() == nil {
		t.Error("the node does not serve again")
	}
	w.CompareReplicas()
	for _, v := range w.Verdicts() {
		if v.Valid == checker.Violation {
			t.Error(v)
		}
	}
}
