package store

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// snapshots are those on their way out of a store and into it.
type snapshots struct {
	s       *Store
	senders env.Semaphore
	nextID  uint64
	rate    int64 // bytes a second
	memory  int64 // held of one that is received
	limit   int   // received at once
	idle    time.Duration
	// incoming are half received, in order of arrival; at most one of a range.
	incoming []*incoming
	// outgoing are those under way. A leader that lost its place and regained it may
	// ask for one that is still being sent; two to the same replica would displace
	// each other there for ever, so the first stands for both. One of a replica that was
	// removed stands for nobody else's: its end would be told to who is gone.
	outgoing []target
	// creating are the ranges whose replicas are being made of snapshots. No two overlap, nor
	// does any with a replica that is there.
	creating []*kv.RangeDescriptor
	// complete are the last ones that were received whole. An answer may be lost, and then the
	// last chunk comes again.
	complete []source
	// refused are the replicas whose stores had no space for the last snapshot that was sent to them.
	refused []target
}

// source is a snapshot as its receiver knows it: two senders may use the same number.
type source struct {
	from kv.StoreID
	id   uint64
}

type target struct {
	from *replica.Replica
	to   kv.ReplicaDescriptor
}

func (p *snapshots) init(s *Store) {
	e := s.cfg.Env
	p.s = s
	p.senders.Free = int(e.Knob(&knobSnapSenders))
	p.rate, p.memory = e.Knob(&knobSnapRate), e.Knob(&knobSnapMemory)
	p.limit, p.idle = int(e.Knob(&knobSnapReceivers)), env.Duration(e, &knobSnapIdle)
	p.nextID = uint64(s.incarnated) << 32
}

// SendSnapshot implements replica.Host.
func (s *Store) SendSnapshot(r *replica.Replica, to kv.ReplicaDescriptor) {
	if s.snapshots.under(r, to) {
		return
	}
	key := s.snapshots.begin(r, to)
	s.cfg.Env.Go("store: snapshot", func(t env.Task) {
		if err := s.snapshots.finish(t, r, key); err != nil {
			s.cfg.Env.Log("snapshot of r%d to %s: %v", r.RangeID(), to, err)
		}
	})
}

// under reports that a snapshot of r is under way to the replica.
func (p *snapshots) under(r *replica.Replica, to kv.ReplicaDescriptor) bool {
	return slices.ContainsFunc(p.outgoing, func(k target) bool { return k.from == r && k.to.ReplicaID == to.ReplicaID })
}

func (p *snapshots) begin(r *replica.Replica, to kv.ReplicaDescriptor) target {
	key := target{r, to}
	p.outgoing = append(p.outgoing, key)
	return key
}

// transfer is SendSnapshot for who waits for the end of it. None may be under way.
func (p *snapshots) transfer(t env.Task, r *replica.Replica, to kv.ReplicaDescriptor) error {
	return p.finish(t, r, p.begin(r, to))
}

// finish sends a snapshot that begin has registered, and reports the outcome to its replica.
func (p *snapshots) finish(t env.Task, r *replica.Replica, key target) error {
	err := p.send(t, r, key.to)
	if err != nil {
		p.s.cfg.Env.Probe(probeSnapFailed)
	}
	p.outgoing = slices.DeleteFunc(p.outgoing, func(k target) bool { return k == key })
	p.refused = slices.DeleteFunc(p.refused, func(k target) bool { return k.isObsolete() || k.from == r && k.to.ReplicaID == key.to.ReplicaID })
	if errors.Is(err, errNoSpace) {
		p.refused = append(p.refused, key)
		p.s.allocator.events.watch(r.RangeID())
	}
	r.ReportSnapshot(key.to.ReplicaID, err == nil)
	return err
}

// isObsolete reports whether the sender is not the leader, or the receiver is not a member of the range.
func (k target) isObsolete() bool {
	d, ok := k.from.Desc().Replica(k.to.StoreID)
	return k.from.Gone() || !k.from.IsLeader() || !ok || d.ReplicaID != k.to.ReplicaID
}

// stranded returns those of the stores behind r that have refused its last snapshot for lack of space.
func (p *snapshots) stranded(r *replica.Replica, behind []kv.StoreID) (stores []kv.StoreID) {
	for _, k := range p.refused {
		if k.from == r && !k.isObsolete() && slices.Contains(behind, k.to.StoreID) {
			stores = append(stores, k.to.StoreID)
		}
	}
	return stores
}

// send streams the state as it is now, which may be newer than when consensus
// asked, chunk after chunk: an answered chunk is one that the receiver has room
// for.
func (p *snapshots) send(t env.Task, r *replica.Replica, to kv.ReplicaDescriptor) error {
	if err := p.senders.Acquire(t, "snapshot", -1); err != nil {
		return err
	}
	defer p.senders.Release()
	if is, ok := r.Desc().ReplicaByID(to.ReplicaID); !ok || is.StoreID != to.StoreID || r.Gone() {
		return fmt.Errorf("%s is not in the range any more", to)
	}
	if !r.IsLeader() { // who takes a snapshot takes its sender for the leader of the term
		return fmt.Errorf("%s does not lead any more", r)
	}
	rd := r.NewSnapshot(to)
	defer rd.Close()
	return p.stream(t, rd, to.NodeID)
}

// stream sends a snapshot. The receiver can refuse what it has no room for, so the first chunk is
// answered before there are more; each answer lets more be on its way at once, as in a slow start
// of TCP (Jacobson, 1988). If only one were, a state of some pages would be on its way across an
// ocean for a minute (scenarios/found/by-the-spoonful), and a large one for longer than anybody
// waits.
func (p *snapshots) stream(t env.Task, rd *replica.SnapshotReader, to kv.NodeID) error {
	p.nextID++
	id := p.nextID // there may be others meanwhile (internal/tools/mutants/bugs/two-in-flight.patch)
	f := flight{p: p, to: to}
	defer f.land()
	var number uint64
	for size := p.s.rcfg.Tunables.SnapshotChunkBytes; ; size = max(size, min(2*size, largestChunk)) {
		data, last, err := rd.Next(min(size, p.rate, f.chunkLimit())) // no more than a second's worth: the receiver's patience ends
		if err != nil {
			return p.s.readFailed(err)
		}
		if err := f.send(t, &SnapshotChunk{ID: id, Number: number, Header: rd.SnapshotHeader, Data: data, Last: last}); err != nil {
			return err
		}
		if last {
			return f.await(t, 0)
		}
		number++
		if err := t.Sleep(time.Duration(int64(len(data)) * int64(time.Second) / p.rate)); err != nil {
			return err
		}
	}
}

// largestChunk is how large chunks grow that begin smaller.
const largestChunk = 256 << 10
