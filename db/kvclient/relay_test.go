package kvclient

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// newBridgedCluster returns a cluster in which n7 is the only path between a gateway's side and the
// other voters. The gateway has no way to tell n7 from n4, n5 and n6.
func newBridgedCluster(t *testing.T, gateway string, side ...string) *linkedCluster {
	c := newLinkedClusterOf(t, []kv.NodeID{1, 2, 3, 4, 5, 6, 7})
	for n := 1; n <= 7; n++ {
		c.procs[gateway].node.Connect(fmt.Sprint("n", n))
	}
	c.run(time.Second)
	c.net.Cut([]string{gateway, "n4", "n5", "n6"}, side, network.Drop)
	c.run(2 * time.Second)
	return c
}

func TestRelay(t *testing.T) {
	for gateway, beyond := range map[string][]string{"n4": {"n1", "n2", "n3"}, "n3": {"n1", "n2"}} {
		t.Run(gateway, func(t *testing.T) {
			c := newBridgedCluster(t, gateway, beyond...)
			c.mustIncrement(gateway, 10*time.Second) // includes the search
			for range 20 {
				c.run(700 * time.Millisecond)
				c.mustIncrement(gateway, 20*time.Millisecond)
			}
			wantProbes(t, c.s, rules.BatchRelayed)
		})
	}
}

func TestRelayKeepsAmbiguity(t *testing.T) {
	c := newBridgedCluster(t, "n4", "n1", "n2", "n3")
	c.mustIncrement("n4", 10*time.Second)
	c.beforeServe = func(_ env.Task, at kv.NodeID, _ *kv.BatchRequest) {
		if at == 1 { // the relay's response is lost
			c.net.Reset([]string{"n7"}, []string{"n4"})
			c.beforeServe = nil
		}
	}
	if got := c.increment("n4"); got.err == nil || !got.err.Ambiguous() || got.writes != 1 {
		t.Errorf("%d writes, error %v; want one, and an ambiguous result", got.writes, got.err)
	}
}

// In an ordinary failover, all replicas refuse for a while. A relay would only add load.
func TestNoRelayWithMajority(t *testing.T) {
	c := newBridgedCluster(t, "n4", "n1")
	c.setHolder("k", 0)
	c.beforeServe = func(_ env.Task, at kv.NodeID, _ *kv.BatchRequest) {
		if at > 3 {
			t.Errorf("n%d was asked", at)
		}
	}
	if got := c.increment("n4"); got.err == nil {
		t.Error("a range without a leaseholder served a write")
	}
}
