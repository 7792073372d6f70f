package invariants

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/internal/oldbuild/adapter"
	"simulacrum/db/keys"
	"simulacrum/db/storage"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/network"
)

// The adapter is compiled with this tree's database here, which hides its nodes like those of a commit.
func TestWatcherFollowsNodesOfAnOldBuild(t *testing.T) {
	s, w := sim.New(sim.Config{Seed: 1}), New()
	defer s.Close()
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 3, 1, 1), MaxOffset: time.Second / 2,
		Network: network.Config{Decode: true}, Observer: w, Upgrade: &cluster.Upgrade{Old: adapter.Build("this tree")}})
	w.Attach(c)
	settle := func() {
		for end := s.Now().Add(10 * time.Second); (s.Now() < end || !w.CaughtUp()) && s.Step(); {
		}
	}
	c.SetVersion("n3", int(cluster.BuildNew))
	c.Boot()
	settle()
	for _, to := range []string{"n1", "n3"} { // the second transfer is by an old node
		c.Range("r1", nemesis.RangeFault{Kind: nemesis.MoveLease, To: to})
		if settle(); !strings.Contains(strings.Join(c.Leases(to), " "), "r1") {
			t.Fatalf("%s does not hold the lease", to)
		}
	}
	w.CompareReplicas()
	if v := w.Verdicts()[0]; v.Valid != checker.OK || !strings.HasSuffix(v.Summary, oldBuildCaveat) || c.Nodes()[0].Server() != nil {
		t.Fatalf("got %s", v.Summary)
	}
	var b storage.Batch
	b.Put(keys.GCThresholdKey(1), []byte("differs"))
	c.ServerOf(3).Engine().Commit(&b, false, nil)
	if w.CompareReplicas(); w.Differ() == 0 {
		t.Error("the new node's replica was not compared with those of the old nodes")
	}
}
