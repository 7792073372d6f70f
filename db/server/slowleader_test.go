package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// n1 keeps its followers, but each of its leases has expired when it commits.
func TestLeaderThatGetsNoLeaseStepsDown(t *testing.T) {
	w := newWorld(t, map[string]int64{
		"lease.epoch": 0, "lease.duration": int64(2 * time.Second), "raft.election.ticks": 10, "rpc.ping_timeout": int64(10 * time.Second),
	}, nil)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	w.net.Degrade([]string{"n2", "n3"}, []string{"n1"}, network.LinkFault{Delay: 2200 * time.Millisecond})
	w.run(3 * time.Second)
	w.writeWithin(15*time.Second, 5, "a")
	if w.node(1).server.Replica(2).IsLeader() {
		t.Error("n1 still leads")
	}
}

// A transfer needs its target to catch up, which no follower can.
func TestLeaderWhoseEntriesAreLostFallsSilent(t *testing.T) {
	w := newWorld(t, map[string]int64{"lease.epoch": 0, "lease.duration": int64(2 * time.Second)}, nil)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	for _, follower := range []kv.NodeID{2, 3} {
		w.node(follower).proc.Machine().Intercept(env.MessagePrefix+"append", true).OnlyRange(2)
	}
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.until(12*time.Second, "n1 still leads", func() bool { return !w.node(1).server.Replica(2).IsLeader() })
}
