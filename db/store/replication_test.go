package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// A write commits as soon as a quorum has synced it. If the leader's own sync completes the quorum,
// no message follows that would make the store process the replica before its next tick.
func TestWriteCommitsAfterLeaderSync(t *testing.T) {
	for _, nodes := range []int{1, 2} {
		c := newClusterOn(t, nodes, sim.Config{Seed: 1}, disk.Config{Profile: disk.Spinning()})
		c.do(put("a", "0"))
		leader := c.holder()
		leader.disk.Slow(3)
		for i := range 10 {
			start := c.sim.Now()
			c.until(5*time.Second, leader.send(0, put("a", fmt.Sprint(i))).Ready)
			if took, tick := time.Duration(c.sim.Now()-start), leader.store.rcfg.Tunables.Tick; took > tick/2 {
				t.Fatalf("%d nodes: write %d took %s, with a tick of %s", nodes, i, took, tick)
			}
		}
	}
}

// Proposals that exceed the limit on uncommitted bytes wait in order. A small proposal that
// overtook a large one would cause the large one to be rejected and replicated a second time.
func TestThrottledProposalsKeepTheirOrder(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.uncommitted.bytes": 1 << 10})
	r.far = r.at.id // the first write stays uncommitted until all have been proposed
	var events []string
	r.tell = func(format string, args ...any) { events = append(events, fmt.Sprintf(format, args...)) }
	var writes []*env.Promise[*kv.BatchResponse]
	for i, size := range []int{600, 600, 2000, 1, 600, 2000, 1} {
		writes = append(writes, r.at.send(0, put(fmt.Sprint("k", i), strings.Repeat("x", size))))
		r.run(time.Millisecond)
	}
	for i, w := range writes {
		r.until(200*time.Millisecond, w.Ready) // one round trip, and less than a tick
		if br, _ := w.Value(); br.Err != nil {
			t.Fatalf("write %d: %v", i, br.Err)
		}
	}
	if slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, "rejected") }) {
		t.Errorf("a command was rejected: %q", events)
	}
}

// The followers of a failed leader become free at nearly the same time. They must not split their votes.
func TestFirstElectionSucceeds(t *testing.T) {
	for seed := uint64(1); seed <= 20; seed++ {
		c := newCluster(t, 3, sim.Config{Seed: seed})
		c.do(put("a", "0"))
		c.run(100 * time.Millisecond)
		c.leader().kill(false)
		began := false
		c.hold = func(_, _ kv.NodeID, m *replica.Message) bool {
			began = began || m.Raft.Type == raftpb.MsgPreVote
			return false
		}
		c.until(10*time.Second, func() bool { return began })
		if c.run(50 * time.Millisecond); c.leader() == nil {
			t.Errorf("seed %d: the first election has failed\n%s", seed, c)
		}
	}
}

// A leaseholder that learns of its successor from a snapshot drops its lock table, as it does when
// it applies the new lease from the log. Only the new leaseholder hears of released locks.
func TestSnapshotWithNewLeaseDropsLocks(t *testing.T) {
	const installed = "replica: snapshot installed, before sync"
	r := newRules(t, 3, nil)
	old := r.at
	locks := func() string { return fmt.Sprint(old.store.Replica(1).Requests().Locks()) }
	r.ok(r.begin(r.now()), &kv.GetRequest{Key: key("first"), Locking: kv.Locking{Lock: kv.LockExclusive}})
	if !strings.Contains(locks(), "first") {
		t.Fatalf("the locking read left no lock: %s", locks())
	}
	for _, n := range r.nodes {
		r.cut[[2]kv.NodeID{old.id, n.id}], r.cut[[2]kv.NodeID{n.id, old.id}] = true, true
	}
	if br := r.onOthers(old, put("k", "v")); br.Err != nil {
		t.Fatal(br.Err)
	}
	next := r.holder()
	var truncated env.Promise[*kv.Error]
	next.proc.Go("truncate", func(t env.Task) { truncated.Resolve(next.store.Replica(1).TruncateLog(t), nil) })
	r.until(time.Second, truncated.Ready)
	if err, _ := truncated.Value(); err != nil {
		t.Fatal(err)
	}
	r.run(time.Second)
	clear(r.cut)
	r.until(10*time.Second, func() bool { return r.sim.ProbeCount(installed) > 0 })
	r.want("locks", locks(), "no locks\n")
}
