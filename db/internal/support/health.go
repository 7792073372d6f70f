package support

import (
	"math"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

const (
	// Of the last samples of a link, the one of this rank counts. So one hiccup, which spoils a heartbeat
	// and its echo, is ignored, and a link that loses every third heartbeat is not.
	samples, sampleRank = 8, 3
	// A store is slow if its delay exceeds slowFactor times the usual one by slowMargin.
	slowFactor, slowMargin = 4, 20 * time.Millisecond
	// silentRounds without an echo show that a link was cut, and not only slow.
	silentRounds = 4
	// MaxDistance limits the distance between regions. A slow node that is alone in its region would
	// otherwise only seem far away.
	MaxDistance = 150 * time.Millisecond
	// SlowPeriod is how long a store still counts as slow after the last sign of it. It keeps leases from
	// moving back and forth.
	SlowPeriod = 30 * time.Second
)

// health is what the heartbeats of one peer have shown. Its times are by Mono.
type health struct {
	trips         [samples]time.Duration // a ring
	count         int                    // of all samples
	pending       time.Duration          // the sample of the present round, or 0
	broke         bool                   // a short-lived connection has been replaced in the present round
	number        int64                  // of its last heartbeat
	lastSent      time.Duration          // likewise; 0 once it has been echoed
	heardAt       time.Duration
	reconnectedAt time.Duration
	echoedAt      time.Duration // when its last echo arrived
	resumedAt     time.Duration // when its echoes last came back after a silence
	delay, peak   time.Duration // as it has reported them

	bulkUntil, slowUntil, shunnedUntil, avoidedUntil time.Duration
}

// note records a heartbeat, and reports whether it shows a delay or a loss that does not count yet. Of the
// heartbeats that a backlog delivers in one round, only the last gives a sample.
func (p *health) note(h *Heartbeat, now, interval time.Duration) (isSurprise bool) {
	var sample time.Duration
	if h.Echo > 0 {
		if now-p.echoedAt > silentRounds*interval {
			p.resumedAt = now
		}
		// A heartbeat that waited for the end of a partition counts as lost. Taken for a round trip, it would
		// lengthen the promises, and with them the next failover.
		if sample = max(now-h.Echo, 1); h.Echo < p.resumedAt {
			sample = min(sample, interval)
		}
		p.pending, p.echoedAt = sample, now
	}
	for lost := min(h.Number-p.number-1, sampleRank); p.number > 0 && lost > 0; lost-- {
		sample = max(sample, interval)
		p.add(interval) // a request would have had to wait as long for its retry
	}
	p.number, p.lastSent, p.heardAt, p.delay, p.peak = h.Number, h.Sent, now, h.Delay, h.Peak
	return p.count >= sampleRank && sample > slowLimit(p.trip())
}

// slowLimit returns the longest delay that is not slow beside a usual one.
func slowLimit(usual time.Duration) time.Duration { return slowFactor*usual + slowMargin }

func (p *health) add(trip time.Duration) {
	p.trips[p.count%samples] = trip
	p.count++
}

// echo returns the Echo of a round that starts now.
func (p *health) echo(now time.Duration) (echo time.Duration) {
	if p.lastSent != 0 {
		echo, p.lastSent = p.lastSent+now-p.heardAt, 0
	}
	return echo
}

// trip returns the round trip that counts, or 0 if there are too few samples.
func (p *health) trip() time.Duration {
	sorted := p.trips
	slices.Sort(sorted[:])
	return sorted[samples-sampleRank]
}

// excess returns the part of a round trip to a peer that distance does not explain. It is never 0.
// Routes between regions vary, so twice the shortest round trip is still normal.
func (t *Tracker) excess(p *peer, trip time.Duration) time.Duration {
	return max(trip-2*min(t.cfg.Host.Distance(p.node), MaxDistance), 1)
}

// takeSamples ends the round of each link, and returns the peers whose links have enough samples.
func (t *Tracker) takeSamples(now time.Duration) (heard []*peer) {
	for _, p := range t.peers {
		if t.cfg.Host.Backlogged(p.node) { // another leader would have to send the same data
			p.bulkUntil = now + 2*t.cfg.Interval
		}
		if p.broke { // it has lost requests, even if no heartbeat was among them
			p.pending = max(p.pending, t.cfg.Interval)
		}
		if p.pending > 0 && now >= p.bulkUntil {
			p.add(p.pending)
		}
		p.pending, p.broke = 0, false
		if p.count >= sampleRank && p.given.Epoch != 0 || now < p.shunnedUntil {
			heard = append(heard, p)
		}
	}
	return heard
}

// Reconnected records that a connection to a node has broken and is back, and starts the next round soon.
// If it has not even lasted for a round, that counts like a lost heartbeat.
func (t *Tracker) Reconnected(n kv.NodeID) {
	now := t.cfg.Env.Mono()
	for _, p := range t.peers {
		if p.node == n {
			p.broke, p.reconnectedAt = p.broke || now < p.reconnectedAt+t.cfg.Interval, now
		}
	}
	t.Hurry()
}

// ownDelay returns the Delay and the Peak of this store. If two peers are in its region, only those count,
// since distance hides a small delay.
func (t *Tracker) ownDelay(heard []*peer) (delay, peak time.Duration) {
	near := slices.DeleteFunc(slices.Clone(heard), func(p *peer) bool { return t.cfg.Host.Distance(p.node) > 0 })
	if len(near) < 2 {
		near = heard
	}
	delay, peak = math.MaxInt64, math.MaxInt64
	for _, p := range near {
		delay, peak = min(delay, t.excess(p, p.trip())), min(peak, t.excess(p, slices.Max(p.trips[:])))
	}
	return delay, peak
}

// judgeHealth decides which stores are slow, and returns the Delay and the Peak of this one.
//
// It compares each store's delay with the peaks of the others. If all links slow down together, the peaks
// rise two rounds before any delay does, so no store is ahead of the reports that it gets.
func (t *Tracker) judgeHealth(now time.Duration) (own, peak time.Duration) {
	if stalled := t.syncing && now-t.began > t.cfg.Duration; stalled != t.stalled {
		t.stalled = stalled
		t.cfg.Host.HealthChanged(t.cfg.Store)
	}
	heard := t.takeSamples(now)
	if len(heard) == 0 {
		return 0, 0
	}
	own, peak = t.ownDelay(heard)
	peaks := []time.Duration{peak}
	for _, p := range heard {
		if p.peak > 0 {
			peaks = append(peaks, p.peak)
		}
	}
	if slices.Sort(peaks); len(peaks) < 2 {
		return own, peak
	}
	// The second lowest is the usual one. A single quick store has no quick peer to share a range with.
	t.slowAbove = slowLimit(peaks[1])
	if own > t.slowAbove {
		t.markSlow(t.cfg.Store, &t.slowUntil, now)
	}
	for _, p := range heard {
		if p.delay > t.slowAbove && t.markSlow(p.id, &p.slowUntil, now) {
			// It is supported again afterwards, since some range may have no other possible leader.
			t.cfg.Env.Probe(rules.SupportWithdrawn)
			p.shunnedUntil = now + time.Duration(p.given.Until.Wall-t.cfg.Clock.Present().Wall) + t.cfg.Interval
		}
	}
	return own, peak
}

// markSlow renews the time until which a store counts as slow, and reports whether it did not before.
func (t *Tracker) markSlow(id kv.StoreID, until *time.Duration, now time.Duration) (began bool) {
	if began, *until = now >= *until, now+SlowPeriod; began {
		t.cfg.Env.Log("support: s%d finds s%d slow", t.cfg.Store, id)
		t.cfg.Host.HealthChanged(id)
	}
	return began
}

// Slow reports whether a store, which may be this one, was far slower than its peers within the last SlowPeriod.
func (t *Tracker) Slow(id kv.StoreID) bool {
	now := t.cfg.Env.Mono()
	if i, found := t.find(id); found {
		return now < t.peers[i].slowUntil
	}
	return id == t.cfg.Store && now < t.slowUntil
}

// Lags reports whether another node is slow, and its last heartbeats still show that.
func (t *Tracker) Lags(n kv.NodeID) bool {
	now := t.cfg.Env.Mono()
	return slices.ContainsFunc(t.peers, func(p *peer) bool {
		return p.node == n && now < p.slowUntil && t.excess(p, p.trip()) > t.slowAbove
	})
}

// NoteFailedHandover records that a store did not take over a range when this one called on it. It may
// reach this store and no quorum, which its heartbeats do not show.
func (t *Tracker) NoteFailedHandover(id kv.StoreID) {
	if i, found := t.find(id); found {
		t.peers[i].avoidedUntil = t.cfg.Env.Mono() + SlowPeriod
	}
}

// Avoided reports whether a store is a poor choice for a lease: it is slow, or a handover to it has failed
// within the last SlowPeriod.
func (t *Tracker) Avoided(id kv.StoreID) bool {
	i, found := t.find(id)
	return t.Slow(id) || found && t.cfg.Env.Mono() < t.peers[i].avoidedUntil
}

// Stalled reports whether this store's heartbeats have waited for a sync for longer than a promise lasts.
func (t *Tracker) Stalled() bool { return t.stalled }

// RoundTrip returns the time of a heartbeat to a store and back, with both syncs. It is 0 if that is unknown.
func (t *Tracker) RoundTrip(id kv.StoreID) time.Duration {
	if i, found := t.find(id); found {
		return t.peers[i].trip()
	}
	return 0
}
