package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/hlc"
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

// After the leader fails, the first candidate wins: the other follower has stopped ignoring vote
// requests by then, although its own election timeout has not expired.
func TestFirstCandidateWins(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		c := newCluster(t, 3, sim.Config{Seed: seed})
		c.do(put("a", "0"))
		c.run(100 * time.Millisecond)
		c.leader().kill(false)
		var candidate *node
		c.hold = func(from, _ kv.NodeID, m *replica.Message) bool {
			if candidate == nil && m.Raft.Type == raftpb.MsgPreVote {
				candidate = c.node(from)
			}
			return false
		}
		c.until(10*time.Second, func() bool { return candidate != nil })
		if c.run(50 * time.Millisecond); c.leader() != candidate {
			t.Errorf("seed %d: n%d campaigned first and is not the leader\n%s", seed, candidate.id, c)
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

// stalledEpochs is node liveness whose heartbeats get no answer.
type stalledEpochs struct {
	replica.Epochs
	heartbeats int
}

func (*stalledEpochs) Self() (int64, hlc.Timestamp)         { return 0, hlc.Timestamp{} }
func (*stalledEpochs) Failing() bool                        { return false }
func (*stalledEpochs) HoldsEpoch(int64, hlc.Timestamp) bool { return false }

func (e *stalledEpochs) Heartbeat(t env.Task) error {
	e.heartbeats++
	return t.Sleep(time.Hour)
}

// Requests that need an epoch lease share one liveness heartbeat. If it gets no answer it times out,
// so that it does not block all later requests to the range.
func TestStalledHeartbeatTimesOut(t *testing.T) {
	c := newClusterOf(t, 1, sim.Config{Seed: 1}, disk.Config{}, "m")
	n, epochs := c.node(1), &stalledEpochs{}
	n.store.SetEpochs(epochs)
	c.until(10*time.Second, n.store.Replica(2).IsLeader)
	for round := 1; round <= 2; round++ {
		refused := 0
		for range 3 {
			n.proc.Go("client", func(task env.Task) {
				br := n.store.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{get("x")}})
				if br.Err != nil && br.Err.Kind == kv.NotLeaseholder {
					refused++
				}
			})
		}
		if c.run(6 * time.Second); refused != 3 || epochs.heartbeats != round {
			t.Fatalf("round %d: %d of 3 requests refused after %d heartbeats", round, refused, epochs.heartbeats)
		}
	}
}
