package server

import (
	"testing"
	"time"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// newLagging is a world in which n3 lacks a part of r2's log that nobody has any more, and
// takes no snapshot for a minute. It has all of r3, whose lease is given to holder.
func newLagging(t *testing.T, holder kv.NodeID, epochs int64) *world {
	w := newWorld(t, map[string]int64{loudKnob: epochs, "replicagc.interval": int64(time.Second),
		"snapshot.receivers": 1, "snapshot.idle": int64(time.Minute)}, nil)
	w.lease(1, 2)
	n := w.node(3)
	n.kill()
	if err := asked(w, &kv.PutRequest{Key: dialogueKey("a"), Value: []byte("1")}); err != nil {
		t.Fatal(err)
	}
	r := w.node(1).server.Store().Replica(2)
	lacks := r.State().AppliedIndex
	w.node(1).proc.Go("truncate", func(t env.Task) { _ = r.TruncateLog(t) })
	w.until(time.Minute, "the log is not truncated", func() bool {
		truncated, _ := r.LogBounds()
		return truncated >= lacks
	})
	n.boot()
	w.until(time.Minute, "n3 does not start", func() bool { return n.server != nil })
	half := snapshotOf(t, w.node(2), 1, 3) // takes the only place, and is never continued
	half.Last = false
	if reply := n.server.Store().HandleSnapshot(nil, half); !reply.Accepted {
		t.Fatal(reply.Reason)
	}
	w.lease(3, holder)
	return w
}

// asked is how a request ends that a client makes.
func asked(w *world, q kv.Request) error {
	w.tb.Helper()
	var end error
	done := false
	w.node(5).proc.Go("ask", func(t env.Task) {
		_, end = w.node(5).db.Batch(t, kv.Header{}, q)
		done = true
	})
	w.until(time.Minute, "no answer", func() bool { return done })
	return end
}

// A lagging replica catches up by a snapshot with a merge and a later split. The store removes the
// merged range: with the snapshot if they overlap, and otherwise by replica GC.
func TestMergedAndDividedWhileAway(t *testing.T) {
	for _, c := range []struct {
		name, at string
		holder   kv.NodeID
		epochs   int64
		removal  env.Probe // how n3 loses its replica of r3
	}{
		{"beyond the old bound", "t", 2, 0, "replica: taken in by a snapshot"},
		{"before the old bound", "c", 3, 1, store.ProbeReplicaGC},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newLagging(t, c.holder, c.epochs)
			at := dialogueKey(c.at)
			for _, q := range []kv.Request{&kv.PutRequest{Key: dialogueKey("x"), Value: []byte("1")}, &kv.AdminMergeRequest{Key: dialogueKey("a")},
				&kv.AdminSplitRequest{Key: at, SplitKey: at}} {
				if err := asked(w, q); err != nil {
					t.Fatal(err)
				}
				w.run(time.Second) // all who can have applied it
			}
			s := w.node(3).server.Store()
			if s.Replica(3) == nil || !s.Replica(2).Desc().EndKey.Equal(dialogueKey("m")) {
				t.Fatalf("n3 does not lag\n%s", s)
			}
			w.until(3*time.Minute, "n3 keeps what was merged", func() bool { return s.Replica(3) == nil })
			it := w.node(3).server.Engine().NewIter(dialogueKey("t"), keys.Max) // r4 has not come yet
			if it.First() {
				t.Errorf("n3 has %s, which is in no range there", keys.Key(it.Key()))
			}
			it.Close()
			w.until(time.Minute, "n3 does not get the two ranges", func() bool {
				return s.Replica(2).Desc().EndKey.Equal(at) && s.Replica(4) != nil
			})
			w.wantProbes(c.removal)
		})
	}
}

// A merge waits for each replica of the left side to be there: a store without one would
// remove that of the right side, which the left one is to take in when it has come.
func TestMergeWaitsForTheLeftSide(t *testing.T) {
	w := newLagging(t, 2, 0)
	at := dialogueKey("c")
	if err := asked(w, &kv.AdminSplitRequest{Key: at, SplitKey: at}); err != nil {
		t.Fatal(err)
	}
	if err := asked(w, &kv.AdminMergeRequest{Key: at}); err == nil {
		t.Errorf("r4 takes in r3, though n3 has no replica of it\n%s", w.node(3).server.Store())
	}
	w.until(3*time.Minute, "n3 does not get r4", func() bool { return w.node(3).server.Store().Replica(4) != nil })
	if err := asked(w, &kv.AdminMergeRequest{Key: at}); err != nil {
		t.Error(err)
	}
	w.wantProbes(rules.MergeWaitsForReplica)
}

// What was read ahead of all clocks in a range that was merged away moves no clock of who learns
// of it by a snapshot, or peers would refuse what that node says.
func TestReadsOfTheFutureMoveNoClock(t *testing.T) {
	w := newLagging(t, 2, 0)
	if err := asked(w, &kv.AdminMergeRequest{Key: dialogueKey("a")}); err != nil {
		t.Fatal(err)
	}
	n := w.node(3)
	s := n.server.Store()
	rest := snapshotOf(t, w.node(2), 1, 3)
	rest.Number = 1
	s.HandleSnapshot(nil, rest) // there is room again
	chunk := snapshotOf(t, w.node(1), 2, 3)
	future := hlc.Timestamp{Wall: n.proc.Wall() + int64(400*time.Millisecond)}
	reads := concurrency.ReadSummary{Low: hlc.Timestamp{Wall: 1}, Marks: []concurrency.SpanRead{
		{Span: keys.Span{Key: dialogueKey("x"), EndKey: dialogueKey("y")}, ReadMark: concurrency.ReadMark{TS: future}}}}
	var b storage.Batch
	if err := b.AppendRepr(chunk.Data); err != nil {
		t.Fatal(err)
	}
	b.Put(keys.ReadSummaryKey(2), reads.Encode(nil))
	chunk.Data = b.Repr()
	if reply := s.HandleSnapshot(nil, chunk); !reply.Accepted {
		t.Fatal(reply.Reason)
	}
	w.until(100*time.Millisecond, "n3 does not take in the merge", func() bool { return s.Replica(3) == nil })
	if last, now := n.server.clock.Last(), n.proc.Wall(); last.Wall > now {
		t.Errorf("the clock of n3 is %s ahead", time.Duration(last.Wall-now))
	}
	w.wantProbes("replica: taken in by a snapshot")
}

// deafMerge is a world in which n1, which has the lease of r2, hears neither n2 nor n3 from where it
// commits a merge, though they hear it.
type deafMerge struct {
	*world
	cut network.Effect // nil: not yet
}

// sends, held and answered implement watcher.
func (w *deafMerge) sends(_, _ kv.NodeID, ba *kv.BatchRequest) mishap {
	if q, ok := ba.Requests[0].(*kv.EndTxnRequest); ok && q.Trigger != nil && w.cut == nil {
		w.cut = w.net.Cut([]string{endpoint(2), endpoint(3)}, []string{endpoint(1)}, network.Drop)
	}
	return noMishap
}

func (w *deafMerge) held(*kv.BatchRequest) bool { return false }

func (w *deafMerge) answered(_, _ kv.NodeID, _ *kv.BatchRequest, _ *kv.BatchResponse, _ error) {}

// A leaseholder may learn of a merge by a snapshot. What its clock said before tells nothing about
// what others wrote on the right side then either (see testdata/merge_uncertain.txt).
func TestUncertainAfterASnapshot(t *testing.T) {
	w := &deafMerge{world: newWorld(t, nil, map[kv.NodeID]time.Duration{2: 350 * time.Millisecond})}
	w.watch = w
	// Neither the leaseholder nor the reader knows how far the clock of n2 is ahead.
	ignorant := w.net.Cut([]string{endpoint(2), endpoint(3)}, []string{endpoint(1), endpoint(4)}, network.Drop)
	w.run(500 * time.Millisecond)
	if err := asked(w.world, &kv.PutRequest{Key: dialogueKey("q"), Value: []byte("1")}); err != nil {
		t.Fatal(err)
	}
	var tx *kv.TxnHandle
	read := func(k string) (v kv.Value) {
		n, done := w.node(4), false
		n.proc.Go("read", func(task env.Task) {
			var err error
			if tx == nil {
				tx, err = n.db.Begin(task, kv.TxnOptions{})
			}
			if err == nil {
				v, err = tx.Get(task, dialogueKey(k))
			}
			if err != nil {
				t.Errorf("%s: %s", k, err)
			}
			done = true
		})
		w.until(time.Minute, "no answer", func() bool { return done })
		return v
	}
	read("a")
	begun := tx.ReadTimestamp()
	ignorant.Heal()
	w.node(5).proc.Go("merge", func(task env.Task) {
		_, _ = w.node(5).db.Batch(task, kv.Header{}, &kv.AdminMergeRequest{Key: dialogueKey("a")})
	})
	w.until(time.Minute, "n2 does not commit the merge", func() bool { return w.node(2).server.Store().Replica(3) == nil })
	s := w.node(1).server.Store()
	if s.Replica(3) == nil {
		t.Fatal("n1 needs no snapshot")
	}
	if reply := s.HandleSnapshot(nil, snapshotOf(t, w.node(2), 2, 1)); !reply.Accepted || s.Replica(3) != nil {
		t.Fatalf("n1 answers %+v\n%s", reply, s)
	}
	w.cut.Heal()
	if v := read("q"); !v.Exists || v.Timestamp.LessEq(begun) {
		t.Errorf("who began at %s reads what was written before, and later by its clock, as %+v", begun, v)
	}
	w.wantProbes("replica: taken in by a snapshot")
}
