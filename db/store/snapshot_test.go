package store

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// begin sends a store the first chunk of a snapshot of a range, and says what it answers.
func (c *cluster) begin(id kv.RangeID, to kv.NodeID) *SnapshotReply {
	r := c.node(1).store.Replica(id)
	d, _ := r.Desc().Replica(kv.StoreID(to))
	rd := r.NewSnapshot(d)
	defer rd.Close()
	return c.node(to).store.HandleSnapshot(nil, &SnapshotChunk{ID: uint64(id), Header: rd.SnapshotHeader, Data: []byte("half of it")})
}

// A store receives no more snapshots at once than it is told to, from whomever they come.
// What the others receive does not count, and one that is not continued makes room.
func TestSnapshotsReceived(t *testing.T) {
	for _, limit := range []int64{1, 2, 3} {
		c := newClusterOf(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"snapshot.receivers": limit, "snapshot.idle": int64(5 * time.Second)}},
			disk.Config{}, "b", "c", "d")
		for id := kv.RangeID(1); id <= 4; id++ {
			if a := c.begin(id, 2); a.Accepted != (int64(id) <= limit) {
				t.Errorf("limit %d: snapshot %d at n2: %+v", limit, id, a)
			}
		}
		if a := c.begin(4, 3); !a.Accepted {
			t.Errorf("limit %d: the first snapshot at n3: %+v", limit, a)
		}
		c.run(7 * time.Second)
		if a := c.begin(4, 2); !a.Accepted {
			t.Errorf("limit %d: after the others were dropped: %+v", limit, a)
		}
	}
}

// The chunks of a snapshot may come in any order after the first, and more than once.
func TestSnapshotChunksAstray(t *testing.T) {
	for _, memory := range []int64{256, 8 << 20} {
		c := newClusterOf(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"snapshot.memory.bytes": memory}}, disk.Config{})
		for _, k := range []string{"a", "b", "c", "d"} {
			c.do(put(k, strings.Repeat(k, 300)))
		}
		r, n := c.leader().store.Replica(1), c.node(2)
		d, _ := r.Desc().Replica(2)
		rd := r.NewSnapshot(d)
		var chunks []*SnapshotChunk
		for last := false; !last; {
			chunk := &SnapshotChunk{ID: 7, Number: uint64(len(chunks)), Header: rd.SnapshotHeader}
			chunk.Data, last, _ = rd.Next(256)
			chunk.Last = last
			chunks = append(chunks, chunk)
		}
		rd.Close()
		if len(chunks) < 5 {
			t.Fatalf("%d chunks are too few to be in disorder", len(chunks))
		}
		var answers []*env.Promise[*SnapshotReply]
		send := func(chunk *SnapshotChunk) {
			a := new(env.Promise[*SnapshotReply])
			answers = append(answers, a)
			n.proc.Go("chunk", func(t env.Task) { a.Resolve(n.store.HandleSnapshot(t, chunk), nil) })
			c.run(time.Millisecond)
		}
		send(chunks[0])
		for i := len(chunks) - 1; i > 0; i-- {
			send(chunks[i])
			if i%2 == 0 {
				send(chunks[i])
			}
			send(chunks[0])
		}
		for i, a := range answers {
			if reply, _ := a.Value(); !a.Ready() || !reply.Accepted { // also the last one, which comes when all is over
				t.Errorf("memory %d: chunk sent as number %d: %v", memory, i, reply)
			}
		}
		if got := c.sim.ProbeCount("store: snapshot received, before it is installed"); got != 1 {
			t.Errorf("memory %d: %d snapshots received", memory, got)
		}
	}
}

// Two senders may give their snapshots the same number. What the one has sent is no part of what the
// other sends.
func TestSnapshotsOfTwoSenders(t *testing.T) {
	c := newClusterOf(t, 3, sim.Config{Seed: 1}, disk.Config{})
	to, _ := c.node(1).store.Replica(1).Desc().Replica(2)
	accepted := func(from kv.NodeID, number uint64) bool {
		rd := c.node(from).store.Replica(1).NewSnapshot(to)
		defer rd.Close()
		return c.node(2).store.HandleSnapshot(nil, &SnapshotChunk{ID: 7, Number: number, Header: rd.SnapshotHeader, Data: []byte("half of it")}).Accepted
	}
	if !accepted(1, 0) || !accepted(1, 1) || !accepted(3, 0) {
		t.Error("a snapshot that begins is refused")
	}
	if accepted(1, 2) || !accepted(3, 1) {
		t.Error("the first sender goes on with the snapshot of the second")
	}
}

// While a snapshot is on its way, another to the same replica is not sent; but it stands for none of
// the replica that comes after its sender, which would wait for the end of it for ever.
func TestSnapshotOfWhoIsGone(t *testing.T) {
	c := newClusterOf(t, 3, sim.Config{Seed: 1}, disk.Config{})
	s := c.node(1).store
	r := s.Replica(1)
	to, _ := r.Desc().Replica(2)
	next, err := replica.Load(&s.rcfg, r.Desc())
	if err != nil {
		t.Fatal(err)
	}
	for i, of := range []*replica.Replica{r, r, next, next} {
		s.SendSnapshot(of, to)
		if want := 1 + i/2; len(s.snapshots.outgoing) != want {
			t.Errorf("%d snapshots are under way after %d were asked for", len(s.snapshots.outgoing), i+1)
		}
	}
}

// A copy for which there is no room is refused: the old one is there until the new one is, and a node
// whose disk is full dies with all its ranges.
func TestSnapshotFillsNoDisk(t *testing.T) {
	c := newClusterOf(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"snapshot.memory.bytes": 256}}, disk.Config{Capacity: 4 << 20})
	to, _ := c.node(1).store.Replica(1).Desc().Replica(2)
	rd := c.node(1).store.Replica(1).NewSnapshot(to)
	defer rd.Close()
	var b storage.Batch
	b.Put([]byte("k"), make([]byte, 4<<20-4<<20/30))
	var a env.Promise[*SnapshotReply]
	n := c.node(2)
	n.proc.Go("chunk", func(t env.Task) {
		a.Resolve(n.store.HandleSnapshot(t, &SnapshotChunk{ID: 7, Header: rd.SnapshotHeader, Data: b.Repr()}), nil)
	})
	c.run(time.Second)
	if reply, _ := a.Value(); !a.Ready() || reply.Accepted || !strings.Contains(reply.Reason, "room") {
		t.Errorf("%+v", reply)
	}
}

// A sender gives up at the first chunk that fails. It does not read the rest of the range while
// other snapshots wait for its slot.
func TestFailedSnapshotEndsEarly(t *testing.T) {
	for name, fail := range map[string]func(c *cluster, to *node){
		"refused":     func(c *cluster, to *node) { c.begin(2, to.id) }, // takes the receiver's only slot
		"unreachable": func(_ *cluster, to *node) { to.kill(false) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClusterOf(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"snapshot.receivers": 1, "snapshot.rate": 64 << 10}}, disk.Config{}, "m")
			for _, k := range "abcdefghij" { // ten seconds at that rate
				c.do(put(string(k), strings.Repeat("x", 64<<10)))
			}
			from := c.leader()
			r, to := from.store.Replica(1), c.node(from.id%3+1)
			fail(c, to)
			target, _ := r.Desc().Replica(kv.StoreID(to.id))
			var done env.Promise[struct{}]
			from.proc.Go("snapshot", func(t env.Task) { done.Resolve(struct{}{}, from.store.snapshots.transfer(t, r, target)) })
			c.until(4*time.Second, done.Ready)
			if _, err := done.Value(); err == nil {
				t.Error("the snapshot succeeded")
			}
		})
	}
}
