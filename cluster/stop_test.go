package cluster_test

import (
	"slices"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/nemesis"
)

// A node that is slow to stop ignores further requests to stop, and shuts down once.
func TestSlowNodeIsStoppedOnce(t *testing.T) {
	c := newDiskCluster(t, 1, nil)
	n := c.Nodes()[0]
	stall := c.Disk(n.Name(), nemesis.DiskFault{Kind: nemesis.DiskStall})
	if !c.Stop(n.Name()) {
		t.Fatal("the first Stop had no effect")
	}
	if c.wait(time.Second); len(n.Deaths()) > 0 {
		t.Fatalf("the node did not wait for its disk: %q", n.Deaths())
	}
	if c.Stop(n.Name()) {
		t.Error("the second Stop began another shutdown")
	}
	c.wait(time.Second)
	stall.Heal()
	c.wait(time.Second)
	if got, want := n.Deaths(), []string{"stopped"}; !slices.Equal(got, want) {
		t.Errorf("the node exited with %q, want %q", got, want)
	}
	for _, f := range c.Sim().Findings() {
		t.Error(f.String())
	}
}

func TestOnlyNodeDrainsWithoutWaitingForAnother(t *testing.T) {
	c := sqltest.New(t, 1).Cluster
	n := c.Nodes()[0]
	c.Drain(n.Name())
	if c.Sim().RunUntil(c.Sim().Now().Add(time.Second)); len(n.Deaths()) != 1 {
		t.Errorf("after a second the node has exited with %q", n.Deaths())
	}
}
