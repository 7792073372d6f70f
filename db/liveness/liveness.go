package liveness

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// Spreader tells others what was read and hears what they read. It is gossip.
type Spreader interface {
	PublishVersion(key string, value []byte, version hlc.Timestamp, ttl time.Duration) error
	OnChange(prefix string, f func(gossip.Info))
}

var _ Spreader = (*gossip.Gossip)(nil)

// Config is what a node's liveness needs.
type Config struct {
	Env    env.Process
	Clock  *hlc.Clock
	DB     *kv.DB // reaches the records, wherever they are
	NodeID kv.NodeID
	Gossip Spreader
	// Decommissioned is called, at most once, when the node finds that it does not
	// belong to the cluster any more.
	Decommissioned func()
}

// Liveness is one incarnation's view of who is alive, and its own place in it.
type Liveness struct {
	e     env.Process
	clock *hlc.Clock
	db    *kv.DB
	cfg   Config
	self  kv.NodeID
	rand  *rand.Rand

	expiry, every time.Duration
	settings      placement.Settings

	cache  []entry // by node, ascending
	untold bool    // heartbeats were served that tell will tell of
	// informed: all records were read by this incarnation. Gossip alone keeps of a node that was
	// up for hours, and then fell silent, the heartbeat with which it began.
	informed bool

	// held is what the last heartbeat of this incarnation confirmed; empty before the
	// first, and once a record with a higher epoch is seen.
	held       holding
	beats      int64         // heartbeats of this incarnation that were confirmed
	turn       env.Semaphore // one own write at a time
	increments map[kv.NodeID]*env.Promise[Seen]
	loop       env.Task
	reader     env.Task // of all records, until they were read; else nil

	// inherited is the expiration of the record that the first heartbeat has replaced.
	inherited hlc.Timestamp

	// took is how long the last heartbeat took, or the time after which it was given up.
	took time.Duration
}

type holding struct {
	epoch      int64
	expiration hlc.Timestamp
}

// New returns a node's liveness, which knows at once what gossip knows and has no
// heartbeats until Start.
func New(cfg Config) *Liveness {
	e := cfg.Env
	l := &Liveness{
		e: e, clock: cfg.Clock, db: cfg.DB, cfg: cfg, self: cfg.NodeID, rand: e.Rand("liveness"),
		expiry: env.Duration(e, knobExpiry), settings: placement.ReadSettings(e),
		turn: env.Semaphore{Free: 1}, increments: map[kv.NodeID]*env.Promise[Seen]{},
	}
	l.every = l.expiry * time.Duration(e.Knob(knobHeartbeat)) / 100
	l.cfg.Gossip.OnChange(gossip.LivenessPrefix, l.hear)
	l.cfg.Gossip.OnChange(gossip.HeartbeatsPrefix, l.hearAll)
	l.cfg.Gossip.OnChange(gossip.EpochEndPrefix, l.hearEpochEnd)
	return l
}

// hear takes in what gossip tells.
func (l *Liveness) hear(x gossip.Info) {
	r, err := DecodeRecord(x.Value)
	if err != nil {
		l.e.Log("liveness: gossip of %s: %v", x.Key, err)
		return
	}
	l.learn(Seen{Record: r, Version: x.Version})
}

// publish tells others of a record that says something new. What merely prolongs another
// is told by those who serve the records: see Served.
func (l *Liveness) publish(s Seen) {
	if err := l.cfg.Gossip.PublishVersion(gossip.LivenessKey(s.NodeID), s.Encode(nil), s.Version, 0); err != nil {
		l.e.Log("liveness: %s cannot be told: %v", &s.Record, err)
	}
}

// Start begins the node's heartbeats.
func (l *Liveness) Start() { l.loop = l.e.Go("liveness: heartbeats", l.run) }

// Stop ends them. The record expires when its time comes.
func (l *Liveness) Stop() {
	for _, t := range []env.Task{l.loop, l.reader} {
		if t != nil {
			t.Cancel(env.ErrCanceled)
		}
	}
}

// run has heartbeats for as long as the node belongs to the cluster. One that fails is
// soon tried again; one that takes too long is given up, for another may get through.
func (l *Liveness) run(t env.Task) {
	for t.Err() == nil {
		began := l.e.Mono()
		t.SetDeadline(began + l.patience())
		err := l.Heartbeat(t)
		l.took = min(l.e.Mono()-began, l.expiry)
		if err == nil && !l.informed && l.reader == nil { // they can be reached
			l.reader = l.e.Go("liveness: records", l.inform)
		}
		t.SetDeadline(0)
		pause := l.every*9/10 + time.Duration(l.rand.Int64N(int64(l.every/10)+1))
		switch {
		case err == ErrDecommissioned:
			if l.cfg.Decommissioned != nil {
				l.cfg.Decommissioned()
			}
			return
		case err != nil:
			l.e.Probe(ProbeHeartbeatFailed)
			l.e.Log("liveness: heartbeat: %v", err)
			pause = l.every / 10
			began = l.e.Mono()
		}
		t.Sleep(began + pause - l.e.Mono())
	}
}

// readPatience is how long the records of all nodes may take to be read.
const readPatience = time.Minute

// inform reads the records of all nodes. They may be in many ranges, each far away, and are read
// one after the other: no heartbeat can wait for that.
func (l *Liveness) inform(t env.Task) {
	t.SetDeadline(l.e.Mono() + readPatience)
	if err := l.ReadAll(t); err != nil {
		l.e.Log("liveness: the records cannot be read, for now: %v", err)
	}
	l.reader = nil
}

// patience returns how long a heartbeat of the loop may take. On quick links, the next one can still keep the
// node live. On slow ones, each attempt gets twice the time of the last.
func (l *Liveness) patience() time.Duration {
	return max((l.expiry-l.every)/2, time.Second, 2*l.took)
}

// String prints what is known of all nodes for people.
func (l *Liveness) String() string {
	var b strings.Builder
	now := l.clock.Present()
	fmt.Fprintf(&b, "liveness as n%d sees it at %s; it holds epoch %d until %s\n", l.self, now, l.held.epoch, l.held.expiration)
	for i := range l.cache {
		e := &l.cache[i]
		status, _ := l.Status(e.NodeID, now)
		fmt.Fprintf(&b, "  %s: %s\n", &e.Record, status)
	}
	return b.String()
}
