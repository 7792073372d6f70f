package storage

import (
	"testing"

	"simulacrum/sim/env"
)

func TestSnapshotIgnoresLaterRangeDeletionDuringFlush(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		putSynced(t, task, e)
		snapshot := e.NewSnapshot()
		defer snapshot.Close()
		var b Batch
		b.DeleteRange([]byte("a"), []byte("z"))
		e.Commit(&b, false, nil)
		e.rotate()
		it := snapshot.NewIter(nil, nil)
		defer it.Close()
		if !it.First() {
			t.Errorf("the snapshot is empty; error: %v", it.Err())
		}
	})
}

// A power loss drops unsynced directory entries at random, so it may keep only the new CURRENT.
func TestPowerLossDuringManifestSwitch(t *testing.T) {
	for seed := range uint64(40) {
		w := newWorld(t, seed, nil)
		w.run(func(task env.Task) { putSynced(t, task, w.open(task)) })
		w.crash(false)
		renames := w.s.ProbeCount(ProbeCurrentRenamed)
		w.e.Go("recovery", func(task env.Task) { w.open(task) })
		for w.s.ProbeCount(ProbeCurrentRenamed) == renames {
			if !w.s.Step() {
				t.Fatal("recovery did not replace CURRENT")
			}
		}
		w.crash(true)
		w.expectRecovered()
	}
}
