package server

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

func TestCommitResolvesSpanInEachRange(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(4)
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: dialogueKey("x"), Value: []byte("1")})
	_, left := w.replica(2)
	before := left.State().Stats
	tx := n.mustBegin()
	n.runClient(func(task env.Task) error {
		_, err := tx.Batch(task, kv.Header{}, &kv.DeleteRangeRequest{Key: dialogueKey("a"), EndKey: dialogueKey("z")})
		return errors.Join(err, task.Sleep(100*time.Millisecond), tx.Commit(task))
	})
	w.run(time.Second)
	if after := left.State().Stats; after != before {
		t.Errorf("a deletion in r3 changed the statistics of r2 from %+v to %+v", before, after)
	}
}

func TestSnapshotAcrossSplitClearsRightSide(t *testing.T) {
	w := newLagging(t, 2, 0)
	s, at := w.node(3).server, dialogueKey("c")
	old := mvcc.Writer{Batch: s.Engine().NewBatch()} // stands for a write from before n3 fell behind
	old.PutNew(dialogueKey("d"), hlc.Timestamp{Wall: 1}, []byte("1"))
	s.Engine().Commit(old.Batch, false, nil)
	if err := asked(w, &kv.AdminSplitRequest{Key: at, SplitKey: at}); err != nil {
		t.Fatal(err)
	}
	w.until(3*time.Minute, "n3 does not catch up", func() bool { return s.Store().Replica(2).Desc().EndKey.Equal(at) })
	if v, err := mvcc.Get(s.Engine(), dialogueKey("d"), hlc.Max, mvcc.ReadOptions{}); v.Exists || err != nil {
		t.Errorf("a key outside of all replicas: %v, %v", v, err)
	}
}
