package server

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

const failoverLimit = 8 * time.Second

// newFailoverWorld returns a world with the default timers.
func newFailoverWorld(t *testing.T) *world {
	return newWorld(t, map[string]int64{"lease.epoch": 1, "lease.duration": int64(6 * time.Second), "raft.quiesce.ticks": 6}, nil)
}

// writeWithin fails the test unless a gateway can write a key in time. It retries after errors.
func (w *world) writeWithin(limit time.Duration, gateway kv.NodeID, key string) {
	w.tb.Helper()
	n, done := w.node(gateway), false
	n.proc.Go("write", func(t env.Task) {
		for !done {
			_, err := n.db.Put(t, dialogueKey(key), []byte("v"))
			done = err == nil
		}
	})
	w.until(limit, fmt.Sprintf("n%d cannot write %s", gateway, key), func() bool { return done })
}

// keepWriting writes to r2 four times a second. Each write must succeed within the limit.
func (w *world) keepWriting(d, limit time.Duration) {
	w.tb.Helper()
	for began := w.sim.Now(); time.Duration(w.sim.Now()-began) < d; {
		w.writeWithin(limit, 5, "a")
		w.run(250 * time.Millisecond)
	}
}

// sendAt sends a request to one node's replica of r2.
func (w *world) sendAt(id kv.NodeID, q kv.Request) *env.Promise[*kv.Error] {
	n, result := w.node(id), new(env.Promise[*kv.Error])
	n.proc.Go("send", func(t env.Task) {
		result.Resolve(n.server.send(t, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{q}}).Err, nil)
	})
	return result
}

// separateFromLiveness moves r2 to n1, n4 and n5, so that it has a quorum without that of r1.
func (w *world) separateFromLiveness() {
	moved := w.sendAt(1, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), LeaseTo: 1, Changes: []kv.ReplicaChange{
		{NodeID: 2, StoreID: 2, To: kv.RoleNone}, {NodeID: 3, StoreID: 3, To: kv.RoleNone},
		{NodeID: 4, StoreID: 4, To: kv.RoleVoter}, {NodeID: 5, StoreID: 5, To: kv.RoleVoter},
	}})
	w.until(time.Minute, "the replicas do not move", moved.Ready)
	if err, _ := moved.Value(); err != nil {
		w.tb.Fatal(err)
	}
}

// afterHeartbeat runs until a node's next heartbeat is confirmed.
func (w *world) afterHeartbeat(id kv.NodeID) {
	l := w.node(id).server.liveness
	_, before := l.Self()
	w.until(time.Minute, "no heartbeat", func() bool {
		_, now := l.Self()
		return now != before
	})
}

func TestStalledDiskFailsOver(t *testing.T) {
	for _, c := range []struct {
		name    string
		stalled kv.NodeID
		idle    time.Duration
	}{{"liveness range", 3, 0}, {"user range", 1, 0}, {"quiesced range", 1, 10 * time.Second}} {
		t.Run(c.name, func(t *testing.T) {
			w := newFailoverWorld(t)
			w.run(c.idle)
			n := w.node(c.stalled)
			stall := n.disk.Stall()
			w.run(c.idle)
			w.writeWithin(failoverLimit, c.stalled, "a")
			w.run(10 * time.Second)
			n.server.VisitReplicas(func(r *replica.Replica) bool {
				if r.IsLeader() {
					t.Errorf("the stalled store leads %s", r)
				}
				return true
			})
			w.afterHeartbeat(c.stalled) // its SQL sessions need them
			w.wantProbes(rules.StoreStalled)

			stall.Heal()
			w.lease(2, c.stalled)
		})
	}
}

func TestStalledStoreReleasesRequests(t *testing.T) {
	w := newFailoverWorld(t)
	w.node(1).disk.Stall()
	write := w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.run(time.Millisecond)
	read := w.sendAt(1, &kv.GetRequest{Key: dialogueKey("a")})
	w.until(store.StallTimeout+time.Second, "the requests are held", func() bool { return write.Ready() && read.Ready() })
	if err, _ := write.Value(); err == nil || !err.Ambiguous() {
		t.Errorf("the proposed write returned %v, want an ambiguous result", err)
	}
	if err, _ := read.Value(); err == nil || !err.Refused() {
		t.Errorf("the read returned %v, want a refusal", err)
	}
	w.until(time.Millisecond, "a new request is held", w.sendAt(1, &kv.RequestLeaseRequest{Key: dialogueKey("a")}).Ready)
	w.writeWithin(2500*time.Millisecond, 5, "a") // before the epoch would expire
	w.wantProbes(rules.EpochResigned)
}

func TestStalledFollowersAreNoQuorum(t *testing.T) {
	w := newFailoverWorld(t)
	w.node(2).disk.Stall()
	w.node(3).disk.Stall()
	w.until(failoverLimit, "the write is held", w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")}).Ready)
}

func TestLeaseholderWithoutQuorum(t *testing.T) {
	for _, idle := range []time.Duration{0, 20 * time.Second} {
		t.Run(fmt.Sprint("idle for ", idle), func(t *testing.T) {
			w := newFailoverWorld(t)
			w.separateFromLiveness()
			w.run(idle)
			w.net.Cut([]string{"n1"}, []string{"n4", "n5"}, network.Drop)
			w.net.Cut([]string{"n4", "n5"}, []string{"n1"}, network.Drop)
			w.run(idle)
			w.writeWithin(failoverLimit, 2, "a")
			w.wantProbes(rules.RefusedWithoutQuorum, rules.EpochResigned)
		})
	}
}

// The leader hears the leaseholder, which reaches too few of the five voters to be elected.
func TestLeaseholderThatCannotBeElected(t *testing.T) {
	w := newFailoverWorld(t)
	added := w.sendAt(1, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{
		{NodeID: 4, StoreID: 4, To: kv.RoleVoter}, {NodeID: 5, StoreID: 5, To: kv.RoleVoter},
	}})
	w.until(time.Minute, "the voters are not added", added.Ready)
	w.writeWithin(time.Second, 3, "a")
	w.run(100 * time.Millisecond)
	others := []string{"n1", "n2", "n4", "n5"} // each reaches only n3
	w.net.Cut(others, others, network.Drop)
	holder := w.node(1).server.Replica(2)
	leader, _ := holder.Desc().Replica(3)
	w.node(1).proc.Go("transfer", func(env.Task) { holder.TransferLeadership(leader) })
	w.writeWithin(failoverLimit+4*time.Second, 3, "a") // one election fails first
	w.wantProbes(rules.EpochResigned)
}

func TestLeaseholderThatWinsItsElectionsKeepsItsEpoch(t *testing.T) {
	w := newFailoverWorld(t)
	holder, other := w.node(1).server.Replica(2), w.node(2).server.Replica(2)
	epoch, _ := w.node(1).server.liveness.Self()
	for range 3 {
		w.writeWithin(time.Second, 1, "a")
		w.run(100 * time.Millisecond) // the followers catch up
		w.node(2).proc.Go("campaign", func(env.Task) { other.TakeOver() })
		w.until(time.Second, "n2 is not elected", other.IsLeader)
		w.until(2*time.Second, "leadership does not return", holder.IsLeader)
	}
	if now, _ := w.node(1).server.liveness.Self(); now != epoch {
		t.Errorf("the epoch of n1 went from %d to %d", epoch, now)
	}
}

func TestResignedEpochEndsAboveClockBound(t *testing.T) {
	w := newFailoverWorld(t)
	w.afterHeartbeat(1)
	n := w.node(1)
	l := n.server.liveness
	epoch, expiration := l.Self()
	w.node(2).proc.Go("contest", func(task env.Task) { _ = w.node(2).server.liveness.Contest(task, 1) })
	w.until(time.Second, "n1 does not learn of the contest", func() bool { return l.Record(1).Contested })
	bound := n.server.clockBound
	if n.server.Replica(2).HoldsLease() {
		t.Error("n1 serves under the epoch that it is about to end")
	}
	n.proc.Go("early heartbeat", func(task env.Task) { _ = l.Heartbeat(task) })
	w.until(2*time.Second, "the epoch does not end", func() bool { return l.Record(1).Epoch > epoch })
	if end := l.Record(1).Version; !bound.Less(end) || !end.Less(expiration) {
		t.Errorf("the epoch ended at %s, want between %s and %s", end, bound, expiration)
	}
}

func TestDeafNodeSendsNoHeartbeat(t *testing.T) {
	w := newFailoverWorld(t)
	w.afterHeartbeat(1)
	_, expiration := w.node(1).server.liveness.Self()
	w.run(1400 * time.Millisecond) // the next heartbeat is due before the connections time out
	w.net.Cut([]string{"n2", "n3", "n4", "n5"}, []string{"n1"}, network.Drop)
	w.run(3 * time.Second)
	if got := w.node(3).server.liveness.Record(1).Expiration; got != expiration {
		t.Errorf("the record was extended from %s to %s", expiration, got)
	}
}

func TestRangeServesWithoutLiveness(t *testing.T) {
	for _, idle := range []time.Duration{0, 20 * time.Second} {
		t.Run(fmt.Sprint("idle for ", idle), func(t *testing.T) {
			w := newFailoverWorld(t)
			w.separateFromLiveness()
			w.node(2).kill()
			w.node(3).kill()
			w.run(idle)
			w.keepWriting(15*time.Second, time.Second)
			w.wantProbes(rules.LeaseKindChanged)

			w.node(2).boot()
			r := w.node(1).server.Replica(2)
			sequence := r.State().Lease.Sequence
			w.keepWriting(15*time.Second, time.Second)
			if l := r.State().Lease; l.Sequence != sequence {
				t.Errorf("r2 was in use, and has changed its lease to %s", l)
			}
			w.run(20 * time.Second)
			w.writeWithin(time.Second, 5, "a")
			if l := r.State().Lease; l.Epoch == 0 {
				t.Errorf("heartbeats work again, and r2 still has %s", l)
			}
		})
	}
}

func TestLeadershipReturnsToHolderWithoutLiveness(t *testing.T) {
	w := newFailoverWorld(t)
	w.separateFromLiveness()
	w.run(5 * time.Second)
	w.node(2).kill()
	w.node(3).kill()
	w.run(10 * time.Second)
	other := w.node(4).server.Replica(2)
	w.node(4).proc.Go("campaign", func(env.Task) { other.TakeOver() })
	w.until(time.Second, "n4 is not elected", other.IsLeader)
	w.until(time.Second, "leadership does not return", w.node(1).server.Replica(2).IsLeader)
	w.writeWithin(time.Second, 5, "a")
}

func TestChangeOfLeaseKindIsSafe(t *testing.T) {
	for _, c := range []struct{ lease, expiry time.Duration }{{2 * time.Second, 20 * time.Second}, {20 * time.Second, 6 * time.Second}} {
		w := newWorld(t, map[string]int64{"lease.epoch": 1, "lease.duration": int64(c.lease), "liveness.expiry": int64(c.expiry)}, nil)
		w.separateFromLiveness()
		r, l := w.node(1).server.Replica(2), w.node(1).server.liveness
		w.node(2).kill()
		w.node(3).kill()
		w.until(time.Minute, "no change is proposed", func() bool { return w.sim.ProbeCount(rules.LeaseKindChanged) > 0 })
		if r.HoldsLease() {
			t.Errorf("%s is still in use", r.State().Lease)
		}
		w.until(time.Second, "the change does not apply", func() bool { return r.State().Lease.Epoch == 0 })
		fallback := r.State().Lease
		if fallback.Expiration.Less(l.Record(1).Expiration) {
			t.Errorf("%s ends before the epoch", fallback)
		}

		// After a restart, n1 needs a new lease although its last one has not ended.
		w.node(2).boot()
		w.node(1).kill()
		w.node(1).boot()
		w.writeWithin(time.Minute, 5, "a")
		next := w.node(5).server.Replica(2).State().Lease
		if end := w.node(1).server.liveness.Record(next.Replica.NodeID).Expiration; next.Epoch > 0 && end.Less(fallback.Expiration) {
			t.Errorf("the epoch of %s ends before %s", next, fallback)
		}
	}
}

func TestSimultaneousCampaignsElectOne(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.node(1).kill()
	w.run(10 * time.Second)
	w.sendAt(2, &kv.GetRequest{Key: dialogueKey("a")})
	w.sendAt(3, &kv.GetRequest{Key: dialogueKey("a")})
	w.until(100*time.Millisecond, "n2 is not elected", w.node(2).server.Replica(2).IsLeader)
	w.wantProbes(rules.CampaignWithdrawn)
}

func TestDeposedLeaderCampaignsAtOnce(t *testing.T) {
	w := newFailoverWorld(t)
	leader, rival := w.node(1).server.Replica(2), w.node(2).server.Replica(2)
	_, term := leader.Leader()
	// The rival lacks the entry of this write, so it ends the term and cannot win the next one.
	write := w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.run(5 * time.Millisecond)
	w.node(2).proc.Go("campaign", func(env.Task) { rival.TakeOver() })
	w.until(200*time.Millisecond, "the write waits for an election time-out", write.Ready)
	if _, now := leader.Leader(); now != term+2 {
		t.Errorf("the term is %d, want %d", now, term+2)
	}
}

func TestSlowNodeShedsLeases(t *testing.T) {
	for _, c := range []struct {
		name string
		slow func(*world) (heal func())
	}{
		{"disk", func(w *world) func() { return w.node(1).disk.Slow(3000).Heal }},
		{"links", func(w *world) func() {
			return w.net.Degrade([]string{"n1"}, []string{"n2", "n3", "n4", "n5"}, network.LinkFault{Delay: 100 * time.Millisecond}).Heal
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, map[string]int64{"lease.epoch": 1, "allocator.interval": int64(10 * time.Minute)}, nil)
			heal := c.slow(w)
			w.keepWriting(20*time.Second, failoverLimit)
			w.wantProbes(rules.SlowStoreShedLease)
			d := w.node(1).server.disks[0]
			for range store.SlowPeriod / time.Second {
				w.keepWriting(time.Second, 60*time.Millisecond)
				if !d.slow {
					t.Fatal("the store no longer counts as slow")
				}
			}
			heal()
			w.until(2*store.SlowPeriod, "the store stays slow", func() bool { return !d.slow })
		})
	}
}

// No heartbeat succeeds behind such a delay, so by their records no node could take the lease.
func TestDelayedNodeShedsLivenessRange(t *testing.T) {
	const ping = 3 * time.Second
	w := newWorld(t, map[string]int64{"lease.epoch": 1, "allocator.interval": int64(time.Second), "liveness.expiry": int64(2 * time.Second),
		"rpc.ping_interval": int64(ping), "rpc.ping_timeout": int64(5 * time.Second), "raft.tick": int64(500 * time.Millisecond)}, nil)
	w.run(8 * ping)
	holder := w.node(1).server.Replica(1).State().Lease.Replica.NodeID
	others := slices.DeleteFunc([]string{"n1", "n2", "n3", "n4", "n5"}, func(n string) bool { return n == endpoint(holder) })
	w.net.Degrade([]string{endpoint(holder)}, others, network.LinkFault{Delay: 600 * time.Millisecond})
	w.net.Degrade(others, []string{endpoint(holder)}, network.LinkFault{Delay: 600 * time.Millisecond})
	w.until(2*ping+failoverLimit, "the lease stays", func() bool {
		return w.node(holder).server.Replica(1).State().Lease.Replica.NodeID != holder
	})
}

func TestOnlyOwnDelayedLinksAreSlow(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name                 string
		near, next, far, lag time.Duration
		want                 bool
	}{
		{"all links", 21 * ms, 21 * ms, 80 * ms, 0, true},
		{"one peer", 21 * ms, ms, 60 * ms, 0, false},
		{"between regions", ms, ms, 500 * ms, 0, false},
		{"one peer is far too late", 2000 * ms, ms, 60 * ms, 0, false},
		{"busy processor", 21 * ms, 21 * ms, 80 * ms, 10 * ms, false},
	} {
		var m linkMonitor
		m.check(0, 0, []roundTrip{{1, 60 * ms, 0}, {2, ms, 0}, {3, ms, 0}})
		for range delayedChecks {
			m.check(0, c.lag, []roundTrip{{1, c.far, c.far}, {2, c.near, c.near}, {3, c.next, c.next}})
		}
		if got := m.slow(0); got != c.want {
			t.Errorf("%s: slow = %t, want %t", c.name, got, c.want)
		}
	}
}
