package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// allocator sees to it that the replicas and the leases of the store's ranges are where
// they should be. Two queues ask placement.Decide about each range of which the store has
// the lease, or could take it since nobody has, and carry out what it says:
//
//	                     replicate queue: add, remove, replace, move replicas
//	Decide --> action --<
//	                     lease queue: hand the lease over
//
// What they do is done by requests that the range's leaseholder serves under its own
// conditions: if the range is not any more what the decision was made by, they are refused.
type allocator struct {
	isSlow   func(kv.StoreID) bool // may be nil
	p        env.Process
	clock    *hlc.Clock
	store    kv.StoreID
	world    ClusterView
	ranges   placedRanges
	observer MoveObserver // may be nil
	set      placement.Settings
	sizes    func(*placement.Config) // sets those that ranges may have
	rand     *rand.Rand
	window   time.Duration // over which stores count their load

	replicas, leases queue
	events           placementEvents

	wish    *placement.Layout  // as it was told
	layout  *placement.Layout  // the same with the sizes of ranges; nil if there is no wish
	wishes  uint64             // that there were
	seen    *placement.Cluster // as the world was at seenAt
	stores  []placement.Store  // of which it was made
	digest  uint64             // of who is there and in which state
	seenAt  time.Duration      // Mono
	own     []*ownMove         // that are not in all figures yet; oldest first
	refused []refusal
	missed  []unheard    // stores of this store's ranges of which nothing is known
	working []kv.RangeID // on which one of the queues works; the other leaves them alone

	changeObserver ChangeObserver // may be nil
	// reportedWaits has the generation at which each range was reported to wait for a spare node.
	reportedWaits map[kv.RangeID]int64
}

// placedRanges are the store's ranges as the allocator knows them.
type placedRanges interface {
	// describe is what placement has to know of a range, but for config and origins; ok is
	// false if it is not for this store to see to it. Without a leaseholder in it the store
	// has to take the lease first. Desc is set whenever the store has a replica.
	describe(id kv.RangeID) (r placedRange, ok bool)
	// send has this store's replica serve a request about its range.
	send(t env.Task, id kv.RangeID, req kv.Request) *kv.Error
}

// placedRange is a range with the gateways by which requests of clients come.
type placedRange struct {
	placement.Range
	gateways []gateway
}

// gateway is how many requests a second come by a node.
type gateway struct {
	node     kv.NodeID
	requests int64
}

// Movement is a decision about a range, with what became of it.
type Movement struct {
	At       hlc.Timestamp // when it was made
	Range    kv.RangeID
	Action   placement.Action
	Decision string // with its reason
	Outcome  string // "done", or why not
	Took     time.Duration
	Right    kv.RangeID // of a split or merge: the range on the right side; else 0
}

// String prints the movement on one line.
func (m *Movement) String() string { return fmt.Sprintf("%s: %s", m.Decision, m.Outcome) }

// MoveObserver is an Observer that wants to know what the allocator does.
type MoveObserver interface {
	// Moved is told of a decision when it has been carried out, or could not be.
	Moved(store kv.StoreID, m Movement)
}

func (a *allocator) init(s *Store) {
	p := s.cfg.Env
	interval := env.Duration(p, &knobAllocator)
	if s.cfg.Cluster == nil {
		interval = 0
	}
	a.p, a.clock, a.store, a.world, a.ranges = p, s.cfg.Clock, s.cfg.StoreID, s.cfg.Cluster, (*placedReplicas)(s)
	a.isSlow = func(id kv.StoreID) bool { return s.support.Avoided(id) }
	a.observer, _ = s.cfg.Observer.(MoveObserver)
	a.changeObserver, _ = s.cfg.Observer.(ChangeObserver)
	a.sizes = func(c *placement.Config) { c.MinBytes, c.MaxBytes = p.Knob(&knobRangeMin), p.Knob(&knobRangeMax) }
	a.begin((*heldRanges)(s), interval)
}

// begin makes the queues, for whoever has filled in the rest.
func (a *allocator) begin(host queueHost, interval time.Duration) {
	a.set, a.window = placement.ReadSettings(a.p), env.Duration(a.p, &knobLoadWindow)
	if interval > 0 {
		a.rand = a.p.Rand("allocator")
	}
	a.replicas.init(a.p, host, "store: replicate queue", interval, replicatePatience, &replicateWork{allocator: a, halfDone: map[kv.RangeID]sighting{}})
	a.replicas.width, a.replicas.urgent = int(a.p.Knob(&knobRepairs)), urgency(placement.Rebalance)+1
	a.leases.init(a.p, host, "store: lease queue", interval, leasePatience, &leaseWork{a})
	a.events = placementEvents{a: a, host: host}
}

func (a *allocator) tick() {
	a.events.tick()
	a.replicas.tick()
	a.leases.tick()
}

// wanted is what is wanted of all ranges; nil if that is not known, or not known yet. As long as
// the wish is the same, so is the pointer.
func (a *allocator) wanted() *placement.Layout {
	if a.world == nil {
		return nil
	}
	if told := a.world.Wanted(); told != a.wish {
		if a.wish != nil {
			a.p.Probe(rules.PlacementConfigReplaced)
		}
		a.wish, a.layout, a.seen = told, told.Clone(), nil
		for _, c := range a.layout.Configs() {
			a.sizes(c)
		}
		a.wishes++
	}
	return a.layout
}

// cluster is the state of the world at this moment, with what this store has done and the
// others have not told yet.
func (a *allocator) cluster() *placement.Cluster {
	now := a.p.Mono()
	if a.seen != nil && a.seenAt == now {
		return a.seen
	}
	stores := a.withDead(a.world.Stores(a.clock.Now()))
	a.refused = slices.DeleteFunc(a.refused, func(r refusal) bool { return r.until <= now })
	h := uint64(offset64) + a.wishes
	for i := range stores {
		s := &stores[i]
		s.Throttled = slices.ContainsFunc(a.refused, func(r refusal) bool { return r.store == s.ID })
		s.Slow = a.isSlow != nil && a.isSlow(s.ID)
		a.addOwn(s)
		for _, v := range []uint64{uint64(s.ID), uint64(s.Status), uint64(len(s.Locality))} {
			h = (h ^ v) * prime64
		}
		if s.Throttled {
			h++
		}
	}
	a.p.Charge(env.ClassKey, int64(len(stores)))
	a.seen, a.stores, a.seenAt, a.digest = placement.NewCluster(a.set, stores, a.world.RoundTrips()), stores, now, h
	return a.seen
}

// FNV-1a.
const (
	offset64 = 14695981039346656037
	prime64  = 1099511628211
)

// view implements queueWork for both queues.
func (a *allocator) view() uint64 {
	a.wanted()
	a.cluster()
	return a.digest
}

// decide returns the next action for a range. ok is false if another store is responsible for it.
func (a *allocator) decide(id kv.RangeID, chance *rand.Rand) (r placement.Range, d placement.Decision, ok bool) {
	r, c := a.look(id)
	if c == nil {
		return r, d, false
	}
	return r, a.decideIn(c, &r, chance), true
}

// decideIn returns the next action for a range that look has returned.
func (a *allocator) decideIn(c *placement.Cluster, r *placement.Range, chance *rand.Rand) placement.Decision {
	d := c.Decide(r, chance)
	cause := d.Reason.Cause
	nothingUrgent := cause == placement.InPlace || cause == placement.Uneven || cause == placement.NoSpareNode
	if nothingUrgent && a.events.spreading(r.Desc.RangeID) {
		if move := c.Spread(r, chance); move.Action != placement.NoAction {
			return move
		}
	}
	return d
}

// look returns the range and the cluster as placement sees them. The cluster is nil if another store
// is responsible for the range.
func (a *allocator) look(id kv.RangeID) (r placement.Range, c *placement.Cluster) {
	layout := a.wanted()
	if layout == nil {
		a.world.AskWanted()
		return r, nil
	}
	at, ok := a.ranges.describe(id)
	if at.Desc != nil { // followers count too, or each move of the lease would restart the time
		a.miss(at.Desc)
	}
	if !ok {
		return r, nil
	}
	c = a.cluster()
	r = at.Range
	r.Config = layout.For(r.Desc.StartKey)
	for _, g := range at.gateways {
		if i := slices.IndexFunc(a.stores, func(s placement.Store) bool { return s.Node == g.node }); i >= 0 {
			r.Origins = append(r.Origins, placement.Origin{Locality: a.stores[i].Locality, Requests: g.requests})
		}
	}
	a.p.Charge(env.ClassRequest, 1)
	return r, c
}

// lead takes the lease of a range that nobody holds. It reports whether the store is in
// charge then.
func (a *allocator) lead(t env.Task, r *placement.Range) (bool, error) {
	if err := a.ranges.send(t, r.Desc.RangeID, &kv.RequestLeaseRequest{Key: r.Desc.StartKey}); err != nil {
		return false, err
	}
	now, ok := a.ranges.describe(r.Desc.RangeID)
	return ok && now.Leaseholder == a.store, nil
}

// hesitates reports that a move for load is left to others this time. All leaseholders
// read the same news, and what relieves a store seems good to each of them: if all acted
// at once, they would carry the surplus to the other side, and then back, for ever
// (TestHerd). Each range that could go goes with a chance by which, of what is too much
// on the source, a quarter goes in the time in which all are looked at, and no more than
// one in as many as there are stores, since others may have a surplus for the same target.
func (a *allocator) hesitates(d placement.Decision) bool {
	if d.Reason.Cause != placement.Uneven || d.FreesDisk() { // a filling disk cannot wait
		return false
	}
	n := int64(1)
	for i := range a.stores {
		if a.stores[i].Status == placement.Live {
			n++
		}
	}
	if gap := d.Reason.Source - d.Reason.Target; gap > 0 {
		n = max(n, 8*d.Reason.Source/gap) // half of the gap is too much
	}
	if a.rand.Int64N(n) == 0 {
		return false
	}
	a.p.Probe(rules.MoveSkipped)
	return true
}

// take reserves a range for one of the queues. It fails if the other has it.
func (a *allocator) take(id kv.RangeID) bool {
	if slices.Contains(a.working, id) {
		return false
	}
	a.working = append(a.working, id)
	return true
}

func (a *allocator) giveBack(id kv.RangeID) {
	a.working = slices.DeleteFunc(a.working, func(w kv.RangeID) bool { return w == id })
}

// carryOut sends the request that a decision stands for, and notes what became of it.
func (a *allocator) carryOut(t env.Task, r *placement.Range, d placement.Decision, req kv.Request) *kv.Error {
	m := Movement{At: a.clock.Now(), Range: d.Range, Action: d.Action, Decision: d.String(), Outcome: "done"}
	began := a.p.Mono()
	move := a.start(r, d)
	err := a.ranges.send(t, d.Range, req)
	m.Took = a.p.Mono() - began
	if err == nil {
		move.done = a.clock.Now()
		a.probeMove(r, d)
		a.events.watch(d.Range) // it may need another step
	} else {
		m.Outcome = err.Error()
		a.forget(move)
	}
	a.seen = nil
	a.note(m)
	return err
}

// note logs a movement and tells of it.
func (a *allocator) note(m Movement) {
	a.p.Log("allocator: %s: %s", m.Decision, m.Outcome)
	a.tell(m)
}

// tell tells of a movement who wants to know.
func (a *allocator) tell(m Movement) {
	if a.observer != nil {
		a.observer.Moved(a.store, m)
	}
}

// placedReplicas is a store as the placedRanges of its allocator.
type placedReplicas Store

// describe returns what placement needs to know of a range. It reports false unless this store is in charge of it.
func (k *placedReplicas) describe(id kv.RangeID) (r placedRange, ok bool) {
	rep := (*Store)(k).Replica(id)
	if rep == nil {
		return r, false
	}
	charge := rep.Charge()
	if charge == replica.NoCharge {
		r.Desc = rep.Desc()
		return r, false
	}
	r.Range = placement.Range{Desc: rep.Desc(), Size: rep.State().Stats.Total(), Load: rep.Load()}
	if charge == replica.InCharge {
		r.Leaseholder, r.Behind = k.cfg.StoreID, rep.Behind()
		r.Stranded = k.snapshots.stranded(rep, r.Behind)
	}
	rep.VisitOrigins(func(n kv.NodeID, requests int64) { r.gateways = append(r.gateways, gateway{n, requests}) })
	return r, true
}

func (k *placedReplicas) send(t env.Task, id kv.RangeID, req kv.Request) *kv.Error {
	return (*Store)(k).Send(t, &kv.BatchRequest{Header: kv.Header{RangeID: id, Gateway: k.cfg.NodeID}, Requests: []kv.Request{req}}).Err
}
