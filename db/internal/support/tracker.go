package support

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// Host is the store that a Tracker belongs to.
type Host interface {
	// SendHeartbeat sends a heartbeat, which may be lost.
	SendHeartbeat(to kv.NodeID, h Heartbeat)
	// SupportChanged is called when an epoch of the promise to or from a store begins or ends. The store is
	// the host's own when it may vote again after a restart.
	SupportChanged(kv.StoreID)
	// HealthChanged is called when a store is found slow, or the host's own store stalls or recovers.
	HealthChanged(kv.StoreID)
	// Distance returns the shortest round trip that any node has measured between the host's region and a
	// node's. It is 0 within a region, and MaxDistance if it is unknown.
	Distance(kv.NodeID) time.Duration
	// Backlogged reports whether bulk data fills the link to a node.
	Backlogged(kv.NodeID) bool
	// Silent reports whether a node has stopped answering, so that nothing can be sent to it.
	Silent(kv.NodeID) bool
}

// Config is what a Tracker needs.
type Config struct {
	Env    env.Process
	Engine *storage.Engine
	Clock  *hlc.Clock
	Host   Host
	Store  kv.StoreID
	// Incarnation is higher at each start of the store.
	Incarnation uint32
	// Interval is the time between two rounds, and Duration how long a promise lasts on a quick link.
	Interval, Duration time.Duration
	// Served is above all that an earlier incarnation of the store has served.
	Served hlc.Timestamp
}

// Tracker sends the heartbeats of one store, and keeps the promises that it gives and gets.
type Tracker struct {
	cfg   Config
	peers []*peer // by ID

	lastEpoch int64
	bound     hlc.Timestamp // the highest that was written
	inherited hlc.Timestamp // of earlier incarnations; empty once the clock has passed it
	changes   int64

	roundTimer, expiryTimer env.Timer
	round                   []outgoing    // waits for its sync
	syncing                 bool          // a round is under way
	began                   time.Duration // the last round, by Mono
	urgent                  bool          // the next round follows this one at once
	stopped, stalled        bool
	batch                   storage.Batch
	slowUntil               time.Duration // of the own store, by Mono
	slowAbove               time.Duration // the longest delay that the last round has not found slow
}

// peer is another store. Its times are by Mono.
type peer struct {
	id          kv.StoreID
	node        kv.NodeID
	given, got  Promise
	incarnation int64         // of its last heartbeat
	givenTo     int64         // the incarnation with which the epoch of given began
	gotLapsed   bool          // the host knows that got has ended
	neededUntil time.Duration // this store shares a range with it
	wantedUntil time.Duration // it has asked for heartbeats
	sent        int64
	health
}

type outgoing struct {
	to        kv.NodeID
	heartbeat Heartbeat
}

// NeedFor is how long a call of Need lasts.
const NeedFor = 30 * time.Second

var boundKey = keys.StoreKey("support-bound")

// Open reads the bound of earlier promises, and starts the rounds.
func Open(cfg Config) (*Tracker, error) {
	t := &Tracker{cfg: cfg, lastEpoch: int64(cfg.Incarnation) << 32}
	v, found, err := cfg.Engine.Get(boundKey)
	if err != nil {
		return nil, err
	}
	if found {
		r := codec.MakeReader(v)
		if t.bound = hlc.Decode(&r); r.Done() != nil {
			return nil, fmt.Errorf("support: the bound of promises: %w", r.Done())
		}
	}
	t.inherited = t.bound.Forward(cfg.Served)
	t.roundTimer = cfg.Env.After(cfg.Interval, "support: round", t.tick)
	t.expire()
	return t, nil
}

// Stop ends the rounds.
func (t *Tracker) Stop() {
	t.stopped = true
	t.cfg.Env.Stop(t.roundTimer)
	t.cfg.Env.Stop(t.expiryTimer)
}

func (t *Tracker) find(id kv.StoreID) (i int, found bool) {
	return slices.BinarySearchFunc(t.peers, id, func(p *peer, id kv.StoreID) int { return cmp.Compare(p.id, id) })
}

func (t *Tracker) peer(id kv.StoreID, node kv.NodeID) *peer {
	i, found := t.find(id)
	if !found {
		t.peers = slices.Insert(t.peers, i, &peer{id: id, node: node, gotLapsed: true})
	}
	return t.peers[i]
}

// Need exchanges heartbeats with the stores of a range's replicas for the next NeedFor.
func (t *Tracker) Need(replicas []kv.ReplicaDescriptor) {
	now := t.cfg.Env.Mono()
	for _, d := range replicas {
		if d.StoreID == t.cfg.Store {
			continue
		}
		p := t.peer(d.StoreID, d.NodeID)
		if !p.isActive(now) {
			t.Hurry()
		}
		p.neededUntil = now + NeedFor
	}
}

func (p *peer) isActive(now time.Duration) bool { return now < max(p.neededUntil, p.wantedUntil) }

// hasRestarted reports whether the peer has restarted since the epoch of the promise to it began.
func (p *peer) hasRestarted() bool { return p.incarnation != p.givenTo }

// For returns this store's promise to another one, or none if that has ended.
func (t *Tracker) For(id kv.StoreID) Promise {
	if i, found := t.find(id); found && t.cfg.Clock.Present().LessEq(t.peers[i].given.Until) {
		return t.peers[i].given
	}
	return Promise{}
}

// hasPassed reports whether the clock is beyond a time. It then stays there even if the wall clock steps back,
// and each message takes that to its receiver. So a lease that follows a vote starts above the promise.
func (t *Tracker) hasPassed(until hlc.Timestamp) bool {
	if !until.Less(t.cfg.Clock.Present()) {
		return false
	}
	t.cfg.Clock.Forward(until.Next())
	return true
}

// From returns the latest promise of another store to this one. It may have ended.
func (t *Tracker) From(id kv.StoreID) Promise {
	if i, found := t.find(id); found {
		return t.peers[i].got
	}
	return Promise{}
}

// Changes returns a number that grows whenever a result of From changes.
func (t *Tracker) Changes() int64 { return t.changes }

// Inherited returns the time until which earlier incarnations of the store may have made promises or served
// reads. Until then, no replica may vote or campaign.
func (t *Tracker) Inherited() hlc.Timestamp { return t.inherited }

// Receive handles a heartbeat from a store on a node.
func (t *Tracker) Receive(from kv.NodeID, h *Heartbeat) {
	p, now := t.peer(h.From, from), t.cfg.Env.Mono()
	if h.Wanted {
		p.wantedUntil = now + 2*t.cfg.Duration
	}
	if p.note(h, now, t.cfg.Interval) && now >= max(p.bulkUntil, p.slowUntil, t.slowUntil) {
		t.Hurry() // more samples show sooner whether it lasts
	}
	p.incarnation = h.Incarnation
	changed := t.extend(p)
	if got := h.Promise; got.Epoch > p.got.Epoch || got.Epoch == p.got.Epoch && p.got.Until.Less(got.Until) {
		changed = changed || got.Epoch != p.got.Epoch || p.gotLapsed
		p.got, p.gotLapsed = got, false
		t.changes++
	}
	if changed {
		t.cfg.Host.SupportChanged(p.id)
	}
	if t.expiryTimer == 0 {
		t.expire()
	}
}

// extend prolongs the promise to a peer that was just heard, and reports whether that has begun an epoch.
//
// A promise runs out if it cannot reach the leaders that it was made for, since it would only hold their followers.
// The leaders of an earlier incarnation are gone, and a store that keeps crashing never frees its followers.
// A silent peer cannot free them either, although heartbeats that it sent earlier may still arrive.
func (t *Tracker) extend(p *peer) (began bool) {
	began = t.hasPassed(p.given.Until)
	if t.cfg.Env.Mono() < p.shunnedUntil || !began && (p.hasRestarted() || t.cfg.Host.Silent(p.node)) {
		return false
	}
	if began {
		t.lastEpoch++
		p.given.Epoch, p.givenTo = t.lastEpoch, p.incarnation
		t.Hurry()
	}
	// The promise must reach the peer, and last until the next one does. A delay counts only once it is
	// lasting, so that a store which alone becomes very slow loses its support at once.
	p.given.Until = p.given.Until.Forward(t.cfg.Clock.Present().Add(t.cfg.Duration + min(2*max(p.trip()-t.cfg.Interval, 0), maxExtension)))
	return began
}

// maxExtension limits how much longer a promise lasts on a slow link.
const maxExtension = 20 * time.Second

// expire notifies the host of the promises that have ended, and sets the timer for the next one.
func (t *Tracker) expire() {
	t.expiryTimer = 0
	var ended []kv.StoreID
	next := hlc.Max
	isOver := func(until hlc.Timestamp) bool {
		over := until.Less(t.cfg.Clock.Present())
		if !over && until.Less(next) {
			next = until
		}
		return over
	}
	if !t.inherited.IsEmpty() && isOver(t.inherited) && t.hasPassed(t.inherited) {
		t.inherited, ended = hlc.Timestamp{}, append(ended, t.cfg.Store)
	}
	for _, p := range t.peers {
		givenEnded := !p.given.Until.IsEmpty() && isOver(p.given.Until) && t.hasPassed(p.given.Until)
		if givenEnded {
			t.cfg.Env.Probe(rules.SupportEnded)
			p.given = Promise{}
		}
		gotEnded := !p.gotLapsed && isOver(p.got.Until)
		if p.gotLapsed = p.gotLapsed || gotEnded; givenEnded || gotEnded {
			ended = append(ended, p.id)
		}
	}
	if next != hlc.Max { // the limit covers steps of the clock
		wait := min(time.Duration(next.Wall-t.cfg.Clock.Present().Wall)+time.Millisecond, t.cfg.Duration)
		t.expiryTimer = t.cfg.Env.After(wait, "support: expiry", t.expire)
	}
	for _, id := range ended {
		t.cfg.Host.SupportChanged(id)
	}
}

// Hurry starts the next round soon, so that a new promise or a new connection need not wait for it.
func (t *Tracker) Hurry() {
	if t.urgent || t.stopped {
		return
	}
	t.urgent = true
	t.cfg.Env.Stop(t.roundTimer)
	t.roundTimer = t.cfg.Env.After(max(t.began+t.cfg.Interval/16-t.cfg.Env.Mono(), 0), "support: round", t.tick)
}

// tick judges the health of all stores, and starts a round unless the last one still waits for its sync.
func (t *Tracker) tick() {
	t.urgent = false
	t.roundTimer = t.cfg.Env.After(t.cfg.Interval, "support: round", t.tick)
	now := t.cfg.Env.Mono()
	t.peers = slices.DeleteFunc(t.peers, func(p *peer) bool {
		return !p.isActive(now) && p.given.Until.IsEmpty() && p.gotLapsed && now > p.slowUntil
	})
	delay, peak := t.judgeHealth(now)
	if t.syncing {
		return
	}
	t.round, t.began = t.round[:0], now
	for _, p := range t.peers {
		if p.isActive(now) {
			p.sent++
			h := Heartbeat{From: t.cfg.Store, To: p.id, Incarnation: int64(t.cfg.Incarnation), Wanted: now < p.neededUntil,
				Number: p.sent, Sent: now, Echo: p.echo(now), Delay: delay, Peak: peak}
			if !p.hasRestarted() { // otherwise it could be elected on a promise that is about to end
				h.Promise = t.For(p.id)
			}
			t.round, t.bound = append(t.round, outgoing{p.node, h}), t.bound.Forward(h.Promise.Until)
		}
	}
	if len(t.round) == 0 {
		return
	}
	t.syncing = true
	t.batch.Reset()
	t.batch.Put(boundKey, t.bound.Encode(nil))
	t.cfg.Engine.Commit(&t.batch, true, t.send)
}

// send sends the heartbeats of a round, whose promises are now durable.
func (t *Tracker) send() {
	if t.syncing = false; t.stopped {
		return
	}
	for _, o := range t.round {
		t.cfg.Host.SendHeartbeat(o.to, o.heartbeat)
	}
}
