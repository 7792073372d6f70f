package storage

import (
	"bytes"
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// A fault splits a log write and makes its first part durable, and the sync of the rest fails. The
// split must leave only states that a single write can leave, so the store opens again.
func TestSplitLogWriteSurvivesFailedSync(t *testing.T) {
	for seed := uint64(1); seed <= 32; seed++ {
		w := newWorld(t, seed, nil)
		var e *Engine
		commit := func(task env.Task, key string, size int) {
			var b Batch
			b.Put([]byte(key), bytes.Repeat([]byte("v"), size))
			e.Commit(&b, true, task.Wake)
			_ = task.Park("sync", -1)
		}
		w.run(func(task env.Task) {
			e = w.open(task)
			commit(task, "acknowledged", 1)
		})

		var failure *disk.Effect
		w.s.OnProbe(func(_ *sim.Proc, p env.Probe, _ int64) {
			if p == probeLogPrefix {
				failure = w.d.SyncError(disk.Trigger{Pattern: "*.log", Next: 1})
			}
		})
		split := w.m.Buggify(buggifySplitLog, 1_000_000)
		// Recovery recognizes a torn record by a sector of zeros. A short record often has none.
		w.e.Go("test", func(task env.Task) { commit(task, "lost", int(seed)*sectorSize/16) })
		for w.p.Alive() && w.s.Step() {
		}
		if split.Heal(); failure == nil || failure.Count() == 0 {
			t.Fatalf("seed %d: no sync failed after a split write", seed)
		}

		for _, power := range []bool{seed%2 == 0, true} {
			w.crash(power)
			w.run(func(task env.Task) {
				e, err := w.tryOpen(task)
				if err != nil {
					t.Errorf("seed %d: %v", seed, err)
				} else if _, ok, err := e.Get([]byte("acknowledged")); !ok || err != nil {
					t.Errorf("seed %d: the acknowledged write is missing: %v", seed, err)
				}
			})
		}
	}
}

// The batches are committed in one event, and none asks for a sync.
func TestPowerLossBetweenBatches(t *testing.T) {
	const batches = 4
	for kept := range uint64(batches) {
		w := newWorld(t, 1, nil)
		var e *Engine
		w.run(func(task env.Task) { e = w.open(task) })
		e.SetBoundaryFilter(func(*Batch) bool { return e.Seq() == kept })
		w.m.Buggify(BuggifySyncBetweenBatches, 1_000_000)
		w.s.OnProbe(func(_ *sim.Proc, p env.Probe, _ int64) {
			if p == ProbeBetweenBatches {
				w.m.Kill("power loss")
			}
		})
		w.e.Go("test", func(env.Task) {
			for i := range byte(batches) {
				var b Batch
				b.Put([]byte{'a' + i}, nil)
				e.Commit(&b, false, nil)
			}
		})
		for w.p.Alive() && w.s.Step() {
		}
		if w.p.Alive() || e.DurableSeq() != kept {
			t.Fatalf("reached the probe: %t, with %d durable batches, want %d", !w.p.Alive(), e.DurableSeq(), kept)
		}
		w.crash(true)
		w.run(func(task env.Task) {
			if got := w.open(task).Seq(); got != kept {
				t.Errorf("%d batches survived, want %d", got, kept)
			}
		})
	}
}
