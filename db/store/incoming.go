package store

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// incoming is a snapshot that is half received. Its chunks are taken in by order of their
// numbers, whenever they come; those that come early wait, and their sender bounds how many.
type incoming struct {
	source
	snap replica.Snapshot
	next uint64        // number of the next chunk
	held int64         // bytes in memory
	last time.Duration // when a chunk was last taken in
	busy bool          // the next one is being written to the disk
	over bool          // it is complete, or dropped
	// moved is resolved, and another put in its place, when any of these changes.
	moved *env.Promise[struct{}]
	// received is the size of all chunks so far.
	received int64
}

func (in *incoming) move() {
	was := in.moved
	in.moved = new(env.Promise[struct{}])
	was.Resolve(struct{}{}, nil)
}

// snapshotRefusal is the Reason of a SnapshotReply, as an error that the sender can compare.
type snapshotRefusal string

func (r snapshotRefusal) Error() string { return string(r) }

const errNoSpace snapshotRefusal = "too little room on the disk"

// maxComplete bounds how many complete snapshots are remembered.
const maxComplete = 16

// HandleSnapshot takes in a chunk. It waits for those before it, and for the disk if the snapshot
// is larger than what is held in memory.
func (s *Store) HandleSnapshot(t env.Task, c *SnapshotChunk) *SnapshotReply {
	defer env.SetRange(s.cfg.Env, env.SetRange(s.cfg.Env, int64(c.Header.RangeID)))
	reason := s.snapshots.receive(t, c)
	if reason != "" {
		s.cfg.Env.Probe(probeSnapRefused)
	}
	return &SnapshotReply{Accepted: reason == "", Reason: reason}
}

// receive returns why the chunk is refused, if it is.
func (p *snapshots) receive(t env.Task, c *SnapshotChunk) string {
	of := source{c.Header.From.StoreID, c.ID}
	if slices.Contains(p.complete, of) {
		return ""
	}
	if _, reason := p.receiver(&c.Header); reason != "" {
		return reason
	}
	in, reason := p.turn(t, of, c)
	if in == nil {
		return reason
	}
	in.busy = true
	err := p.take(t, in, c)
	in.busy, in.last = false, p.s.cfg.Env.Mono()
	in.next++
	in.move()
	switch {
	case in.over: // meanwhile
		in.discard()
		return "overtaken by another snapshot"
	case err != nil:
		p.drop(in)
		return err.Error()
	case p.s.stopped:
		p.drop(in)
		return "the store is stopping"
	case !c.Last:
		p.s.cfg.Env.Probe(probeSnapHalf)
		return ""
	}
	p.s.cfg.Env.Probe(probeSnapComplete)
	p.end(in)
	if len(p.complete) == maxComplete {
		p.complete = slices.Delete(p.complete, 0, 1)
	}
	p.complete = append(p.complete, of)
	return p.install(in)
}

// turn finds the snapshot that a chunk belongs to, and waits until it is the next one. If it is
// nil the chunk is refused, or, without a reason, was taken in before.
func (p *snapshots) turn(t env.Task, of source, c *SnapshotChunk) (*incoming, string) {
	at := slices.IndexFunc(p.incoming, func(in *incoming) bool { return in.snap.RangeID == c.Header.RangeID })
	if c.Number == 0 && (at < 0 || p.incoming[at].source != of) {
		if at >= 0 {
			p.drop(p.incoming[at]) // the sender began anew, or another did
		}
		if len(p.incoming) >= p.limit {
			p.s.cfg.Env.Probe(rules.TooManySnapshots)
			return nil, "too many snapshots at once"
		}
		at = len(p.incoming)
		p.incoming = append(p.incoming, &incoming{source: of, snap: replica.Snapshot{SnapshotHeader: c.Header},
			last: p.s.cfg.Env.Mono(), moved: new(env.Promise[struct{}])})
	}
	if at < 0 || p.incoming[at].source != of {
		return nil, "of no snapshot that is under way"
	}
	in := p.incoming[at]
	for !in.over && (in.busy || in.next < c.Number) {
		if _, err := in.moved.Wait(t, "earlier chunks", -1); err != nil {
			return nil, fmt.Sprintf("chunk %d did not come in time: %v", in.next, err)
		}
	}
	switch {
	case c.Number < in.next:
		return nil, ""
	case in.over:
		return nil, "overtaken by another snapshot"
	}
	return in, ""
}

// take buffers a chunk, and stages the buffer on the disk if it is too large or ends a staged
// snapshot. It fails if the disk has no space for the buffer.
func (p *snapshots) take(t env.Task, in *incoming, c *SnapshotChunk) error {
	in.snap.Chunks = append(in.snap.Chunks, c.Data)
	p.hold(in, int64(len(c.Data)))
	in.received += int64(len(c.Data))
	if !p.s.space.fitsSnapshot(in, c.Last) {
		return errNoSpace
	}
	if in.held <= p.memory && (!c.Last || in.snap.Stage == nil) {
		return nil
	}
	if in.snap.Stage == nil {
		in.snap.Stage = p.s.cfg.Engine.NewStage()
	}
	until := t.SetDeadline(0)
	defer t.SetDeadline(until)
	if err := in.snap.Stage.Add(t, in.snap.Chunks...); err != nil {
		return err
	}
	in.snap.Chunks = nil
	p.hold(in, -in.held)
	if c.Last {
		in.snap.Stage.Finish()
	}
	p.s.cfg.Env.Probe(probeSnapStaged)
	return nil
}

func (p *snapshots) hold(in *incoming, n int64) {
	in.held += n
	p.s.cfg.Env.Memory(n)
}

// install makes a complete snapshot the state of its replica. Who that is, and whether it may,
// can have changed since the last chunk came.
func (p *snapshots) install(in *incoming) string {
	r, reason := p.receiver(&in.snap.SnapshotHeader)
	switch {
	case reason != "":
		in.discard()
	case r == nil:
		p.create(&in.snap)
	case !r.Receive(&in.snap): // whether it was of use is seen by the leader from the follower's answers
		in.discard()
	}
	return reason
}

// receiver is the replica that a snapshot is for, nil if it is to be made, or why there is none.
func (p *snapshots) receiver(h *replica.SnapshotHeader) (*replica.Replica, string) {
	r := p.s.Replica(h.RangeID)
	if r != nil && r.Self().ReplicaID < h.To.ReplicaID {
		p.s.succeed(r, h.To.ReplicaID)
		r = nil
	}
	return r, p.refuses(r, h)
}

// refuses says why a snapshot cannot be for r, which is nil if there is no replica of the
// range. One is made of the snapshot then, unless this store has removed it before, or what
// the snapshot holds is a part of another replica here: that will be divided when it has
// applied the split, or is left over and will be removed. What others
// hold of it must be theirs no more: see replica.Subsumes.
func (p *snapshots) refuses(r *replica.Replica, h *replica.SnapshotHeader) string {
	if d, ok := h.Desc.ReplicaByID(h.To.ReplicaID); !ok || d.StoreID != p.s.cfg.StoreID {
		return "no such replica"
	}
	if r == nil && p.s.overlapsDamage(h.Desc) {
		return "overlaps a damaged block, which must be discarded first"
	}
	for _, d := range p.creating { // one of them may be from before a split, and the other its right side
		if d.Span().Overlaps(h.Desc.Span()) || d.RangeID == h.RangeID {
			p.s.cfg.Env.Probe(rules.OverlappingSnapshotRefused)
			return fmt.Sprintf("overlaps r%d, which is being made", d.RangeID)
		}
	}
	if h.To.ReplicaID < p.s.tombstone(h.RangeID) || r != nil && h.To.ReplicaID < r.Self().ReplicaID {
		return fmt.Sprintf("replica %d was removed", h.To.ReplicaID)
	}
	for _, o := range p.s.Overlapping(h.Desc.Span()) {
		if o != r && !replica.Subsumes(r, h.Desc, o) {
			p.s.Suspect(o) // if it is not behind, it is left over
			return fmt.Sprintf("overlaps r%d", o.RangeID())
		}
	}
	return ""
}

// makes reports that a replica of the range is being made: what it begins with is decided.
func (p *snapshots) makes(id kv.RangeID) bool {
	return slices.ContainsFunc(p.creating, func(d *kv.RangeDescriptor) bool { return d.RangeID == id })
}

// create makes a replica, once its state is synced.
func (p *snapshots) create(s *replica.Snapshot) {
	b := p.s.cfg.Engine.NewBatch()
	if err := replica.WriteSnapshot(b, p.s.cfg.Engine, s); err != nil {
		p.s.cfg.Env.Fatal(err)
	}
	p.creating = append(p.creating, s.Desc)
	p.s.cfg.Engine.Commit(b, true, func() {
		p.creating = slices.DeleteFunc(p.creating, func(d *kv.RangeDescriptor) bool { return d == s.Desc })
		r, err := replica.Load(&p.s.rcfg, s.Desc)
		if err != nil {
			p.s.cfg.Env.Fatal(err)
		}
		p.s.cfg.Env.Probe(probeBorn)
		p.s.add(r)
		if o := p.s.cfg.Observer; o != nil {
			o.SnapshotApplied(r, s.Index)
		}
	})
}

// forget drops what is half received of a range.
func (p *snapshots) forget(id kv.RangeID) {
	if i := slices.IndexFunc(p.incoming, func(in *incoming) bool { return in.snap.RangeID == id }); i >= 0 {
		p.drop(p.incoming[i])
	}
}

// end takes a snapshot off the list.
func (p *snapshots) end(in *incoming) {
	p.incoming = slices.DeleteFunc(p.incoming, func(o *incoming) bool { return o == in })
	p.hold(in, -in.held)
	in.over = true
	in.move()
}

// drop gives up what is half received. Who is writing to the disk sees to what is there.
func (p *snapshots) drop(in *incoming) {
	p.end(in)
	if !in.busy {
		in.discard()
	}
}

// discard removes what is on the disk.
func (in *incoming) discard() {
	if in.snap.Stage != nil {
		in.snap.Stage.Drop()
	}
}

// tick drops what has not been continued for long.
func (p *snapshots) tick() {
	for _, in := range slices.Clone(p.incoming) {
		if !in.busy && p.s.cfg.Env.Mono()-in.last > p.idle {
			p.s.cfg.Env.Probe(probeSnapDropped)
			p.drop(in)
		}
	}
}
