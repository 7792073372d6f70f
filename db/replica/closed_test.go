package replica

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Each test here fails when the rule of closed timestamps that it names is taken away. More are
// in db/store/closed_test.go.

// desk is the process and the store of one replica, whose clocks are set by hand.
type desk struct {
	env.Process
	Host
	now  int64
	said []*Message
}

func (d *desk) Wall() int64           { return d.now }
func (d *desk) Mono() time.Duration   { return time.Duration(d.now) }
func (d *desk) Probe(env.Probe)       {}
func (d *desk) Followed(*Replica)     {}
func (d *desk) SendMessage(m Message) { d.said = append(d.said, &m) }

func wall(ns int64) hlc.Timestamp { return hlc.Timestamp{Wall: ns} }

// holding returns a leaseholder that is supported until 2000. The time is 1000, and the closed lag is 100.
func holding() (*Replica, *desk) {
	d := &desk{now: 1000}
	r := &Replica{rangeID: 7, cfg: &Config{Env: d, Host: d, Clock: hlc.NewClock(d, 50), Tunables: &Tunables{ClosedLag: 100}}}
	r.cfg.Requests.Tunables = &concurrency.Tunables{}
	r.state.Desc = descOf("1 2 3", 5)
	r.self = r.state.Desc.Replicas[0]
	r.state.Lease = kv.Lease{Sequence: 3, Replica: r.self}
	r.role, r.cfg.Support = raft.StateLeader, &support.Tracker{}
	r.supporters = supporters{until: wall(2000), desc: r.state.Desc}
	r.state.LeaseAppliedIndex = 20
	r.reads = concurrency.NewTimestampCache(concurrency.CacheLimits{}, hlc.Timestamp{})
	return r, d
}

// Nothing is closed at or above a command that is evaluated and not proposed yet.
func TestOpenWhileEvaluated(t *testing.T) {
	r, _ := holding()
	for _, ts := range []int64{700, 500, 500} {
		r.evaluated(wall(ts))
	}
	for _, c := range []struct{ proposed, closed hlc.Timestamp }{
		{wall(500), wall(500).Prev()}, // there is another
		{wall(500), wall(700).Prev()},
		{wall(700), wall(900)},
	} {
		r.closing.handedOn(c.proposed)
		if got := r.close(); got != c.closed {
			t.Errorf("after %s was proposed: closed to %s, want %s", c.proposed, got, c.closed)
		}
	}
}

// A command that others went past in the order of lease indexes gets a new index only if it writes
// above what is closed by now. Otherwise it is evaluated again.
func TestClosedOver(t *testing.T) {
	for _, c := range []struct {
		writes hlc.Timestamp
		again  bool
	}{{wall(899), true}, {wall(900), true}, {wall(901), false}, {hlc.Timestamp{}, false}} {
		r, _ := holding()
		r.close()
		r.role = raft.StateFollower // so that nothing reaches Raft
		p := &proposal{id: 1, sequence: 3, index: 20, writes: c.writes, data: make([]byte, commandHeader)}
		r.proposals.pending = []*proposal{p}
		r.decided(&Command{ID: 1, MaxLeaseIndex: 20}, RejectLeaseIndex)
		if again := p.outcome.Ready(); again != c.again || again == (p.index == 21) {
			t.Errorf("a write at %s: evaluated again: %t, or proposed with index %d", c.writes, again, p.index)
		}
	}
}

// What a message closes counts if it is of the holder of the applied lease, and from when the
// follower has applied as much as the holder had.
func TestHeardOfTheHolder(t *testing.T) {
	for _, c := range []struct {
		what        string
		sequence    int64
		index       uint64
		then        func(s *State)
		first, last bool // it counts at once, and after that
	}{
		{"all is applied", 3, 20, func(*State) {}, true, true},
		{"of an earlier lease", 2, 20, func(*State) {}, false, false},
		{"of a later lease", 4, 20, func(s *State) { s.Lease.Sequence = 4 }, false, false},
		{"more is to be applied", 3, 22, func(s *State) { s.LeaseAppliedIndex = 21 }, false, false},
		{"more was to be applied", 3, 22, func(s *State) { s.LeaseAppliedIndex = 22 }, false, true},
		{"it is, under another lease", 3, 22, func(s *State) { s.LeaseAppliedIndex, s.Lease.Sequence = 22, 4 }, false, false},
	} {
		r, _ := holding()
		r.state.Lease.Replica, r.state.Closed = r.state.Desc.Replicas[1], wall(300)
		r.hear(ClosedUpdate{Sequence: c.sequence, LeaseIndex: c.index, TS: wall(800)})
		want := map[bool]hlc.Timestamp{true: wall(800), false: wall(300)}
		if got := r.Closed(); got != want[c.first] {
			t.Errorf("%s: closed to %s at once", c.what, got)
		}
		c.then(&r.state)
		if got := r.Closed(); got != want[c.last] {
			t.Errorf("%s: closed to %s in the end", c.what, got)
		}
	}
}

// Nobody closes anything without a lease in force, nor where the next incarnation of his node
// might write.
func TestNothingClosedBeyondTheLease(t *testing.T) {
	for what, change := range map[string]func(r *Replica, d *desk){
		"another has the lease":     func(r *Replica, _ *desk) { r.state.Lease.Replica = r.state.Desc.Replicas[1] },
		"it is being handed over":   func(r *Replica, _ *desk) { r.lease.revoked = 3 },
		"it is about to end":        func(_ *Replica, d *desk) { d.now = 1950 },
		"it is over":                func(_ *Replica, d *desk) { d.now = 3000 },
		"its clock is at its bound": func(r *Replica, _ *desk) { r.cfg.Clock.SetBound(wall(1000)) },
	} {
		r, d := holding()
		change(r, d)
		if got := r.close(); !got.IsEmpty() {
			t.Errorf("%s: closed to %s", what, got)
		}
	}
}

// Who gets the lease writes above what was closed before, though his lease begins below: he is told
// with the lease, and knows what he has heard himself.
func TestNextHolderWritesAboveWhatWasClosed(t *testing.T) {
	r, _ := holding()
	closed := r.close()
	next, _ := holding()
	next.state.Closed = closed
	next.noteReadsBefore(kv.Lease{Replica: next.self, Start: wall(400)}, concurrency.ReadSummary{})
	if got := next.closing.mark().TS; got.Less(closed) {
		t.Errorf("the next holder writes above %s, closed to %s", got, closed)
	}
}

// An idle range closes its past by messages to those who are read. One with proposals in flight
// does not, since they may write there; nor does the right side of a merge, which the left side
// may write to.
func TestWhoClosesByMessage(t *testing.T) {
	for _, c := range []struct {
		what   string
		change func(r *Replica)
		told   bool
	}{
		{"idle", func(*Replica) {}, true},
		{"frozen", func(r *Replica) { r.frozen = &freeze{} }, false},
		{"with a proposal in flight", func(r *Replica) { r.proposals.pending = []*proposal{{}} }, false},
	} {
		r, d := holding()
		r.followed(2)
		c.change(r)
		if !r.TellClosed() {
			t.Errorf("%s: the follower is forgotten", c.what)
		}
		if told := len(d.said) == 1 && d.said[0].Closed == (ClosedUpdate{3, 20, wall(900)}); told != c.told || !told && len(d.said) > 0 {
			t.Errorf("%s: said %v", c.what, d.said)
		}
	}
}

// A range that is closed ahead of the present goes on being told of when its holder was out of
// touch for a moment: a heartbeat makes the lease valid again, and nobody hears of that.
func TestAheadStaysListed(t *testing.T) {
	r, d := holding()
	r.cfg.Tunables.ClosedLead = 10
	r.CloseAhead(true)
	for _, c := range []struct {
		now  int64
		told int
	}{{1000, 2}, {1960, 0}, {1100, 2}} {
		d.now, d.said = c.now, nil
		if !r.TellClosed() || len(d.said) != c.told {
			t.Errorf("at %d: told %v", c.now, d.said)
		}
	}
}
