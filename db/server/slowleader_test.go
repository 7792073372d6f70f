package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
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

// Each of n1's leases commits shortly before it ends, and the next one takes as long.
func TestLeaderThatSeldomHasLeaseStepsDown(t *testing.T) {
	for _, delay := range []time.Duration{2200 * time.Millisecond, 2800 * time.Millisecond} {
		w := newWorld(t, map[string]int64{
			"lease.epoch": 0, "lease.duration": int64(4 * time.Second), "raft.election.ticks": 10, "rpc.ping_timeout": int64(10 * time.Second),
		}, nil)
		w.lease(2, 1)
		w.writeWithin(time.Second, 5, "a")
		// n4 and n5 stay near, so n1 does not take its own links for slow.
		w.net.Degrade([]string{"n2", "n3"}, []string{"n1"}, network.LinkFault{Delay: delay})
		leader := w.node(1).server.Replica(2)
		for i := 0; i < 50 && leader.IsLeader(); i++ {
			w.sendAt(1, &kv.GetRequest{Key: dialogueKey("a")})
			w.run(400 * time.Millisecond)
		}
		if leader.IsLeader() {
			t.Errorf("n1 still leads with a delay of %v", delay)
		}
	}
}

// A transfer needs its target to catch up, which no follower can.
func TestLeaderWhoseEntriesAreLostFallsSilent(t *testing.T) {
	w := newWorld(t, map[string]int64{"lease.epoch": 0, "lease.duration": int64(2 * time.Second)}, nil)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	w.dropAppendsToFollowers()
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.until(12*time.Second, "n1 still leads", func() bool { return !w.node(1).server.Replica(2).IsLeader() })
}

// Entries that n1 resent after each reset would restart the election time-outs of its followers.
func TestAbdicatingLeaderIsSilentAfterReset(t *testing.T) {
	w := newWorld(t, map[string]int64{"lease.epoch": 0, "lease.duration": int64(2 * time.Second), "raft.election.ticks": 10}, nil)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	w.dropAppendsToFollowers()
	w.dropVotes() // or n1 would be replaced at once
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.run(9 * time.Second) // the lease has ended, and an election time-out has passed since
	leader := w.node(1).server.Replica(2)
	if !leader.IsLeader() {
		t.Fatal("n1 has stepped down before the reset")
	}
	resent := w.sim.ProbeCount(rules.ResentAfterReconnect)
	w.node(1).proc.Go("reconnected", func(env.Task) {
		leader.Reconnected(2)
		leader.Reconnected(3)
	})
	w.run(time.Millisecond)
	if w.sim.ProbeCount(rules.ResentAfterReconnect) != resent {
		t.Error("n1 resent entries")
	}
}

// A fifth of the lease is less than the maximum clock offset, and each extension takes 400 ms.
func TestLeaseIsExtendedBeforeStasis(t *testing.T) {
	w := newWorld(t, map[string]int64{"lease.epoch": 0, "lease.duration": int64(2 * time.Second), "lease.renew.percent": 20}, nil)
	w.lease(2, 1)
	w.net.Degrade([]string{"n2", "n3"}, []string{"n1"}, network.LinkFault{Delay: 400 * time.Millisecond})
	leader := w.node(1).server.Replica(2)
	for elapsed := time.Duration(0); elapsed < 8*time.Second; elapsed += 50 * time.Millisecond {
		w.sendAt(1, &kv.GetRequest{Key: dialogueKey("a")})
		w.run(50 * time.Millisecond)
		// The first extension shows how slow the links are.
		if elapsed > 3*time.Second && !leader.HoldsLease() {
			t.Fatalf("n1 has no valid lease after %v", elapsed)
		}
	}
}
