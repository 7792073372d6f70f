package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// newLossyWorld returns a world in which n1 leads r2 and has its lease. No election time-out passes
// and no lease expires in less than ten seconds.
func newLossyWorld(t *testing.T, epochLeases int64) *world {
	w := newWorld(t, map[string]int64{
		"lease.epoch": epochLeases, "liveness.expiry": int64(30 * time.Second), "raft.election.ticks": 20, "rpc.ping_timeout": int64(10 * time.Second),
	}, nil)
	w.lease(1, 2)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	return w
}

// stallLinks delays the messages from n1 to some peers, until each side sees signs of loss. To pings,
// such a passing delay looks like retransmissions.
func (w *world) stallLinks(peers ...string) {
	stall := w.net.Degrade([]string{"n1"}, peers, network.LinkFault{Delay: 700 * time.Millisecond})
	w.run(2 * time.Second)
	stall.Heal()
	w.run(2 * time.Second)
	for _, peer := range peers {
		if !w.node(1).server.rpc.Lossy(peer) {
			w.tb.Fatalf("n1 sees no loss on its link to %s", peer)
		}
	}
}

func (w *world) dropAppendsToFollowers() {
	for _, follower := range []kv.NodeID{2, 3} {
		w.node(follower).proc.Machine().Intercept(env.MessagePrefix+"append", true).OnlyRange(2)
	}
}

func (w *world) dropVotes() {
	for _, n := range w.nodes[:replicas] {
		n.proc.Machine().Intercept(env.MessagePrefix+"vote", true).OnlyRange(2)
	}
}

func TestLeaderWithLossyLinksAbdicates(t *testing.T) {
	for name, test := range map[string]struct {
		lossy        []string
		isCommitLate bool
		want         bool
	}{
		"lossy links and a late commit": {[]string{"n2", "n3"}, true, true},
		"one good link":                 {[]string{"n2"}, true, false},
		"timely commits":                {[]string{"n2", "n3"}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLossyWorld(t, 1)
			w.stallLinks(test.lossy...)
			n1 := w.node(1).server
			epoch, _ := n1.liveness.Self()
			if test.isCommitLate {
				w.dropAppendsToFollowers()
			}
			w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
			w.run(2500 * time.Millisecond)
			if steppedDown := !n1.Replica(2).IsLeader(); steppedDown != test.want {
				t.Errorf("n1 has stepped down: %t", steppedDown)
			}
			if resigned := !n1.liveness.HoldsEpoch(epoch, n1.clock.Now()); resigned != test.want {
				t.Errorf("n1 has resigned its epoch: %t", resigned)
			}
		})
	}
}

func TestLossyLeaseholderIsNotOfferedLeadership(t *testing.T) {
	for _, epochLeases := range []int64{0, 1} {
		w := newLossyWorld(t, epochLeases)
		w.stallLinks("n2", "n3")
		next := w.node(2).server.Replica(2)
		w.node(2).proc.Go("take over", func(env.Task) { next.TakeOver() })
		w.run(2 * time.Second)
		if !next.IsLeader() {
			t.Errorf("lease.epoch = %d: n2 has returned the leadership", epochLeases)
		}
		if epochLeases == 1 {
			w.writeWithin(5*time.Second, 5, "a") // n2 has contested the epoch
		}
	}
}

func TestLeadershipFollowsTransferOverLossyLink(t *testing.T) {
	w := newLossyWorld(t, 0)
	w.stallLinks("n2")
	w.sendAt(1, &kv.TransferLeaseRequest{Key: dialogueKey("a"), Target: 2})
	w.until(time.Second, "n2 does not lead", w.node(2).server.Replica(2).IsLeader)
}

// n2 is called to an election, although it lacks an entry that n3 has.
func TestFollowerWithLongerLogWinsAfterCalledElection(t *testing.T) {
	w := newLossyWorld(t, 1)
	w.stallLinks("n2", "n3")
	w.node(2).proc.Machine().Intercept(env.MessagePrefix+"append", true).OnlyRange(2)
	w.writeWithin(time.Second, 1, "a")
	w.node(2).proc.Go("take over", func(env.Task) { w.node(2).server.Replica(2).TakeOver() })
	w.until(time.Second, "n3 does not lead", w.node(3).server.Replica(2).IsLeader)
}

// n1 has the longest log, and n3 takes no part in elections.
func TestDeposedLeaderWithLossyLinksDefersCampaign(t *testing.T) {
	w := newLossyWorld(t, 0)
	w.stallLinks("n2", "n3")
	w.dropAppendsToFollowers()
	w.node(3).proc.Machine().Intercept(env.MessagePrefix+"vote", true).OnlyRange(2)
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	leader := w.node(1).server.Replica(2)
	w.until(5*time.Second, "n1 still leads", func() bool { return !leader.IsLeader() })
	hasLed := false
	w.node(1).proc.Go("watch", func(t env.Task) {
		for t.Sleep(100*time.Millisecond) == nil {
			hasLed = hasLed || leader.IsLeader()
		}
	})
	// A deferred campaign begins after 30 s, and any other within 21 s.
	for range 7 {
		w.stallLinks("n2", "n3")
	}
	if hasLed {
		t.Error("n1 has led again")
	}
}

// Without votes, there is no next leader that could contest the epoch.
func TestLeaderWithLossyLinksResignsEpoch(t *testing.T) {
	w := newLossyWorld(t, 1)
	w.stallLinks("n2", "n3")
	w.dropAppendsToFollowers()
	w.dropVotes()
	n1 := w.node(1).server
	epoch, _ := n1.liveness.Self()
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.until(2*time.Second, "n1 holds its epoch", func() bool { return !n1.liveness.HoldsEpoch(epoch, n1.clock.Now()) })
}

// n1 is elected again at once, because n3 takes no part in elections and n2 lacks an entry.
func TestAbdicationEndsWithItsTerm(t *testing.T) {
	w := newWorld(t, map[string]int64{"lease.epoch": 0, "lease.duration": int64(2 * time.Second), "raft.election.ticks": 10}, nil)
	w.lease(2, 1)
	w.writeWithin(time.Second, 5, "a")
	w.node(3).proc.Machine().Intercept(env.MessagePrefix+"vote", true).OnlyRange(2)
	w.node(3).proc.Machine().Intercept(env.MessagePrefix+"append", true).OnlyRange(2)
	appends := w.node(2).proc.Machine().Intercept(env.MessagePrefix+"append", true)
	appends.OnlyRange(2)
	w.sendAt(1, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")})
	w.run(15 * time.Second)
	appends.Heal()
	w.writeWithin(2*failoverLimit, 5, "a")
}
