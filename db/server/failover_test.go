package server

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

const failoverLimit = 4 * time.Second

// defaultTimers are the knobs of a world that fails over as a real cluster does.
var defaultTimers = map[string]int64{loudKnob: 1, "lease.duration": int64(2 * time.Second), "raft.quiesce.ticks": 6}

// newFailoverWorld returns a world with the default timers.
func newFailoverWorld(t *testing.T) *world {
	return newWorld(t, defaultTimers, nil)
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
	w.until(failoverLimit, "the requests are held", func() bool { return write.Ready() && read.Ready() })
	if err, _ := write.Value(); err == nil || !err.Ambiguous() {
		t.Errorf("the proposed write returned %v, want an ambiguous result", err)
	}
	if err, _ := read.Value(); err == nil || !err.Refused() {
		t.Errorf("the read returned %v, want a refusal", err)
	}
	w.until(time.Millisecond, "a new request is held", w.sendAt(1, &kv.RequestLeaseRequest{Key: dialogueKey("a")}).Ready)
	w.writeWithin(time.Second, 5, "a")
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
			w.wantProbes(rules.SteppedDown)
		})
	}
}

func TestRangeServesWithoutLiveness(t *testing.T) {
	for _, idle := range []time.Duration{0, 20 * time.Second} {
		t.Run(fmt.Sprint("idle for ", idle), func(t *testing.T) {
			w := newFailoverWorld(t)
			w.separateFromLiveness()
			w.node(2).kill()
			w.node(3).kill()
			sequence := w.node(1).server.Replica(2).State().Lease.Sequence
			w.run(idle)
			w.keepWriting(15*time.Second, time.Second)
			if l := w.node(1).server.Replica(2).State().Lease; l.Sequence != sequence {
				t.Errorf("r2 has changed its lease to %s", l)
			}
		})
	}
}

// The followers still hear and support the leader's store, so only the leader can free them.
func TestLeaderThatHearsNobodyFreesItsFollowers(t *testing.T) {
	w := newFailoverWorld(t)
	w.net.Cut([]string{"n2", "n3", "n4", "n5"}, []string{"n1"}, network.Drop)
	w.writeWithin(failoverLimit, 5, "a")
}

// The delay exceeds the time-out of pings, so the leader can neither get promises nor free its followers.
// Its last heartbeats are still in flight, and must not make the failover slower than after a crash.
func TestLateHeartbeatsDoNotDelayFailover(t *testing.T) {
	const lease = 4 * time.Second
	knobs := maps.Clone(defaultTimers)
	knobs["lease.duration"] = int64(lease)
	knobs["rpc.ping_interval"], knobs["rpc.ping_timeout"] = int64(500*time.Millisecond), int64(1500*time.Millisecond)
	w := newWorld(t, knobs, nil)
	w.run(5 * time.Second)
	leader, others, late := []string{"n1"}, []string{"n2", "n3", "n4", "n5"}, network.LinkFault{Delay: 2500 * time.Millisecond}
	w.net.Degrade(leader, others, late)
	w.net.Degrade(others, leader, late)
	w.writeWithin(lease+time.Second, 5, "a")
}

func TestSimultaneousCampaignsElectOne(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	_, term := w.node(2).server.Replica(2).Leader()
	w.node(1).kill()
	w.writeWithin(failoverLimit, 5, "a")
	if _, now := w.node(2).server.Replica(2).Leader(); now != term+1 {
		t.Errorf("the term went from %d to %d", term, now)
	}
}

func TestSlowNodeShedsLeases(t *testing.T) {
	others := []string{"n2", "n3", "n4", "n5"}
	for name, slow := range map[string]func(*world) (heal func()){
		"disk": func(w *world) func() { return w.node(1).disk.Slow(3000).Heal },
		"links": func(w *world) func() {
			return w.net.Degrade([]string{"n1"}, others, network.LinkFault{Delay: 600 * time.Millisecond}).Heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFailoverWorld(t)
			w.run(5 * time.Second)
			heal := slow(w)
			w.keepWriting(10*time.Second, failoverLimit)
			isSlow := func() bool { return w.node(2).server.Store().Support().Slow(1) }
			for range support.SlowPeriod / time.Second {
				if w.keepWriting(time.Second, 100*time.Millisecond); !isSlow() {
					t.Fatal("the store no longer counts as slow")
				}
			}
			heal()
			w.until(2*support.SlowPeriod, "the store stays slow", func() bool { return !isSlow() })
		})
	}
}

// A store counts as slow long after it has recovered. If both survivors do, neither may wait for the other.
func TestSlowSurvivorsElectAtOnce(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	for _, slow := range []string{"n2", "n3"} {
		others := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == slow })
		delay := w.net.Degrade([]string{slow}, others, network.LinkFault{Delay: 100 * time.Millisecond})
		w.run(4 * time.Second)
		delay.Heal()
		w.run(5 * time.Second)
	}
	w.keepWriting(time.Second, time.Second)
	for _, id := range []kv.NodeID{2, 3} {
		if health := w.node(id).server.Store().Support(); !health.Slow(2) || !health.Slow(3) {
			t.Fatalf("n%d does not find both survivors slow", id)
		}
	}
	if !w.node(1).server.Replica(2).IsLeader() {
		t.Fatal("n1 does not lead r2")
	}
	w.node(1).kill()
	w.writeWithin(failoverLimit, 5, "a")
}

func TestDelayOfAllLinksCostsNoLease(t *testing.T) {
	all := []string{"n1", "n2", "n3", "n4", "n5"}
	for _, delay := range []time.Duration{5 * time.Millisecond, 400 * time.Millisecond} {
		w := newFailoverWorld(t)
		w.run(5 * time.Second)
		before := w.node(1).server.Replica(2).State().Lease
		w.net.Degrade(all, all, network.LinkFault{Delay: delay})
		w.keepWriting(30*time.Second, time.Second+6*delay)
		for id := kv.StoreID(1); id <= replicas; id++ {
			if w.node(2).server.Store().Support().Slow(id) {
				t.Errorf("%v: s%d counts as slow", delay, id)
			}
		}
		if l := w.node(1).server.Replica(2).State().Lease; l.Sequence != before.Sequence {
			t.Errorf("%v: the lease has changed to %s", delay, l)
		}
	}
}

// The heartbeats that waited for the end of a partition show no slow link, on which promises would last longer.
func TestPartitionDoesNotSlowTheNextFailover(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	var cuts []network.Effect
	for _, other := range []string{"n1", "n2"} {
		cuts = append(cuts, w.net.Cut([]string{"n3"}, []string{other}, network.Hold), w.net.Cut([]string{other}, []string{"n3"}, network.Hold))
	}
	w.run(2900 * time.Millisecond) // the connections last
	slowly := w.net.Degrade([]string{"n3"}, []string{"n1", "n2"}, network.LinkFault{Bandwidth: 2000})
	for _, cut := range cuts {
		cut.Heal()
	}
	for range 20 {
		w.run(100 * time.Millisecond)
		if trip := w.node(3).server.Store().Support().RoundTrip(1); trip > time.Second {
			t.Fatalf("n3 takes the round trip to n1 for %v", trip)
		}
	}
	slowly.Heal()
}
