package store

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// otherFollower returns the node of a three-node cluster that is neither r.at nor r.follower().
func (r *ruleCluster) otherFollower() *node { return r.node(r.follower().id%3 + 1) }

// lastIndex returns the index of the last entry in the node's log of r1.
func (n *node) lastIndex() uint64 {
	_, last := n.store.Replica(1).LogBounds()
	return last
}

// runTask runs fn as a task of the node and returns its error. The test fails if that takes longer
// than limit.
func (n *node) runTask(limit time.Duration, fn func(t env.Task) error) error {
	n.c.tb.Helper()
	var done env.Promise[struct{}]
	n.proc.Go("test", func(t env.Task) { done.Resolve(struct{}{}, fn(t)) })
	n.c.until(limit, done.Ready)
	_, err := done.Value()
	return err
}

// The heartbeat that quiesces a range carries the leader's commit index. A follower that lags and
// counts as down must not get it, because Raft panics on a commit index beyond the end of the log.
func TestQuiesceSkipsLaggingFollower(t *testing.T) {
	r := newRules(t, 3, nil)
	lagging, notified := r.follower(), map[kv.NodeID]bool{}
	r.cut[[2]kv.NodeID{lagging.id, r.at.id}] = true // it counts as down, but still receives
	r.hold = func(_, to kv.NodeID, m *replica.Message) bool {
		notified[to] = notified[to] || m.Quiesce
		return to == lagging.id && m.Raft.Type == raftpb.MsgApp
	}
	r.ok(nil, put("a", "1"))
	r.until(10*time.Second, func() bool { return notified[r.otherFollower().id] })
	if lagging.lastIndex() >= r.at.lastIndex() {
		t.Fatalf("n%d does not lag\n%s", lagging.id, r)
	}
	r.run(100 * time.Millisecond)
	if notified[lagging.id] || !lagging.proc.Alive() {
		t.Errorf("lagging follower: got the quiesce heartbeat: %t, exit reason %q", notified[lagging.id], lagging.proc.Reason())
	}
}

// A proposal that is in the leader's log is not reproposed, however long it takes to commit. On a
// slow link, the duplicates would make the log grow faster than it is replicated.
func TestProposalInLogIsNotReproposed(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.repropose.ticks": 1})
	r.lose(raftpb.MsgAppResp)
	before := r.at.lastIndex()
	write := r.at.send(0, put("a", "1"))
	r.run(4 * r.at.store.rcfg.Tunables.Tick)
	if write.Ready() || r.leader() != r.at {
		t.Fatalf("the write is not pending at the leader\n%s", r)
	}
	r.want("log entries for one write", r.at.lastIndex()-before, 1)
	r.heal(r.at)
	r.until(time.Second, write.Ready)
	br, _ := write.Value()
	r.want("write", result(br), "ok")
}

// A command above the limit on uncommitted bytes can be proposed only when nothing else is
// uncommitted. Later commands queue behind it, or a steady load would starve it.
func TestLargeProposalIsNotStarved(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.uncommitted.bytes": 1 << 10})
	r.far = r.at.id
	const roundTrip = 2 * farDelay
	r.at.proc.Go("small writes", func(task env.Task) {
		for i := 0; task.Sleep(roundTrip/4) == nil; i++ {
			r.at.send(0, put(fmt.Sprint("small", i), "1"))
		}
	})
	r.run(roundTrip)
	large := r.at.send(0, put("large", strings.Repeat("x", 2<<10)))
	if r.run(3 * roundTrip); !large.Ready() {
		t.Fatalf("the large write is still pending after three round trips\n%s", r)
	}
	br, _ := large.Value()
	r.want("large write", result(br), "ok")
	if r.sim.ProbeCount(rules.ProposalQueued) == 0 {
		t.Error("no small write queued behind the large one")
	}
}

// A leader that has called its successor serves no more. If the successor stops, the range must not wait for it
// longer than for a dead leader, even if the election time-out is longer.
func TestRangeOutlivesItsSuccessor(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.tick": int64(300 * time.Millisecond), "raft.election.ticks": 20})
	target, calls := r.follower(), r.lose(raftpb.MsgTimeoutNow)
	r.run(100 * time.Millisecond)
	r.ok(nil, &kv.TransferLeaseRequest{Key: key("a"), Target: kv.StoreID(target.id)})
	r.until(time.Second, func() bool { return len(*calls) > 0 })
	target.kill(false)
	r.want("the old leaseholder serves", r.at.store.Replica(1).HoldsLease(), false)
	r.until(3*time.Second, func() bool { return r.holder() != nil })
}

// cutFollowerOffFromQuorum returns a follower that only the leaseholder's store still supports.
func (r *ruleCluster) cutFollowerOffFromQuorum() *node {
	r.run(time.Second)
	n := r.follower()
	r.isolate(n, true)
	r.cut[[2]kv.NodeID{r.at.id, n.id}], r.cut[[2]kv.NodeID{n.id, r.at.id}] = false, false
	r.run(5 * time.Second)
	return n
}

// The target of a transfer hears the leaseholder, but no quorum. It must not start an election that
// it cannot win, and the allocator must not choose it again for each range.
func TestSuccessorWithoutQuorum(t *testing.T) {
	r := newRules(t, 5, nil)
	target := r.cutFollowerOffFromQuorum()
	id := kv.StoreID(target.id)
	_, term := r.at.store.Replica(1).Leader()

	r.ok(nil, &kv.TransferLeaseRequest{Key: key("a"), Target: id})
	r.run(50 * time.Millisecond)
	_, targetTerm := target.store.Replica(1).Leader()
	r.want("the target's term", targetTerm, term)
	r.until(3*time.Second, func() bool { return r.holder() != nil })
	r.want("the allocator avoids the target", r.at.store.allocator.isSlow(id), true)
	r.run(support.SlowPeriod)
	r.want("the allocator still avoids the target", r.at.store.allocator.isSlow(id), false)
}

// A successor that was called too early campaigns as soon as a quorum supports it, without another call.
func TestSuccessorCampaignsOnceSupported(t *testing.T) {
	r := newRules(t, 5, nil)
	target := r.cutFollowerOffFromQuorum()
	r.ok(nil, &kv.TransferLeaseRequest{Key: key("a"), Target: kv.StoreID(target.id)})
	r.run(10 * time.Millisecond)
	r.want("the target leads", r.leader() == target, false)

	r.lose(raftpb.MsgTimeoutNow)
	r.isolate(target, false)
	r.until(time.Second, func() bool { return r.holder() != nil })
	r.want("the leaseholder", r.holder().id, target.id)
}

// A leader that cannot read the log for a lagging follower exits. It must not return the error to
// Raft, which would panic.
func TestUnreadableLogIsFatal(t *testing.T) {
	for _, tc := range []struct {
		name string
		// Raft first asks for the term of the follower's last entry. That needs no read if the log
		// is truncated at this entry.
		truncate bool
	}{{"term", false}, {"entries", true}} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRules(t, 3, map[string]int64{"raft.entry.cache.bytes": 0, "storage.cache": 0})
			r.run(100 * time.Millisecond)
			r.isolate(r.follower(), true)
			if tc.truncate {
				r.at.proc.Go("truncate", func(task env.Task) {
					if err := r.at.store.Replica(1).TruncateLog(task); err != nil {
						t.Error(err)
					}
				})
				r.run(100 * time.Millisecond)
			}
			r.ok(nil, put("a", "1"))
			r.ok(nil, put("a", "2"))
			if err := r.at.runTask(time.Second, r.at.engine.Flush); err != nil {
				t.Fatal(err)
			}
			r.at.disk.ReadError(disk.Trigger{})
			r.isolate(r.follower(), false)
			r.run(2 * time.Second)
			if reason := r.at.proc.Reason(); !strings.HasPrefix(reason, "fatal: ") || !strings.Contains(reason, "input/output error") {
				t.Fatalf("exit reason %q, want a fatal I/O error", reason)
			}
			r.want("failed while reading entries", r.sim.ProbeCount(rules.DiskReadFailed) > 0, tc.truncate)
		})
	}
}

// The whole range waits for a lease, so a dropped request does not wait for raft.repropose.ticks.
func TestDroppedLeaseRequestIsReproposedAtNextTick(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.repropose.ticks": 20})
	tick, next := r.at.store.rcfg.Tunables.Tick, r.follower()
	r.run(time.Second)
	drops := next.machine.Buggify(env.BuggifyPrefix+"drop-range-change", 1_000_000)
	r.want("resigns", r.at.store.Replica(1).Resign(next.store.Replica(1).Self()), true)
	r.until(3*time.Second, func() bool { return drops.Count() > 0 })
	r.want("holds the lease", next.store.Replica(1).HoldsLease(), false)
	drops.Heal()
	r.until(2*tick, next.store.Replica(1).HoldsLease)
}

func TestDroppedWriteIsReproposedOnceItBlocksOthers(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.repropose.ticks": 20})
	tick := r.at.store.rcfg.Tunables.Tick
	drops := r.at.machine.Buggify(env.BuggifyPrefix+"drop-proposal", 1_000_000)
	dropped := r.at.send(0, put("a", "1"))
	r.until(time.Second, func() bool { return drops.Count() > 0 })
	drops.Heal()
	if r.run(3 * tick); dropped.Ready() {
		t.Fatalf("a write that blocks no request did not wait for raft.repropose.ticks\n%s", r)
	}
	blocked := r.at.send(0, put("a", "2"))
	if r.run(2 * tick); !dropped.Ready() || !blocked.Ready() {
		t.Fatalf("the writes are still pending after two ticks\n%s", r)
	}
	br, _ := blocked.Value()
	r.want("second write", result(br), "ok")
}

func TestDroppedChecksumIsReproposedOnceItBlocksOthers(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"raft.repropose.ticks": 20})
	drops := r.at.machine.Buggify(env.BuggifyPrefix+"drop-range-change", 1_000_000)
	r.at.proc.Go("checksum", func(task env.Task) {
		if _, err := r.at.store.Replica(1).RequestChecksum(task); err != nil {
			t.Error(err)
		}
	})
	r.until(time.Second, func() bool { return drops.Count() > 0 })
	drops.Heal()
	transfer := r.at.send(0, &kv.TransferLeaseRequest{Key: key("a"), Target: kv.StoreID(r.follower().id)})
	if r.run(3 * r.at.store.rcfg.Tunables.Tick); !transfer.Ready() {
		t.Fatalf("the transfer still waits for the checksum's latch after three ticks\n%s", r)
	}
}
