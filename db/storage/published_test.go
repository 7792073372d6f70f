package storage

import (
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// The tests in this file cover mechanisms in which pebble has published bugs.

// A table whose first block is unreadable must not pass for an empty table.
func TestScanReportsErrorInNextTable(t *testing.T) {
	w := newWorld(t, 1, with(scrubbed, map[string]int64{"storage.scrub.interval": int64(time.Hour), "storage.table": 4 << 10}))
	w.run(func(task env.Task) {
		e := w.open(task)
		want := loadNumbered(t, task, e, 400, "value")
		must(t, e.Compact(task))
		flipByte(t, e.state.levels[numLevels-1][1], 10)
		it, keys := e.NewIter(nil, nil), 0
		defer it.Close()
		for ok := it.First(); ok; ok = it.Next() {
			keys++
		}
		if it.Err() == nil {
			t.Errorf("the scan returned %d of %d keys and no error", keys, len(want))
		}
	})
}

// putSynced writes k=v and waits until the engine reports it durable.
func putSynced(t *testing.T, task env.Task, e *Engine) {
	var b Batch
	var synced env.Promise[struct{}]
	b.Put([]byte("k"), []byte("v"))
	e.Commit(&b, true, func() { synced.Resolve(struct{}{}, nil) })
	_, err := synced.Wait(task, "sync", -1)
	must(t, err)
}

// expectRecovered opens the store and checks that it has the write of putSynced.
func (w *world) expectRecovered() {
	w.run(func(task env.Task) {
		e, err := w.tryOpen(task)
		if err != nil {
			w.t.Errorf("the store does not open: %v", err)
		} else if v, _, err := e.Get([]byte("k")); string(v) != "v" {
			w.t.Errorf("the synced write is lost: got %q, %v", v, err)
		}
	})
}

// Syncing a new file does not sync its directory entry, which a power loss drops at random.
func TestNewFilesSurvivePowerLoss(t *testing.T) {
	for seed := range uint64(20) {
		w := newWorld(t, seed, nil)
		w.run(func(task env.Task) {
			e := w.open(task)
			if putSynced(t, task, e); seed%2 == 1 {
				must(t, e.Flush(task))
			}
		})
		w.crash(true)
		w.expectRecovered()
	}
}

// Only the newest log may have a torn tail, so an interrupted recovery must not leave a newer one.
func TestCrashDuringRecoveryOfTornLog(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		putSynced(t, task, e)
		record := appendRecord(nil, e.wal.file, e.wal.off, e.wal.synced, make([]byte, 100), nil)
		_, err := e.wal.f.Write(record[:len(record)/2])
		must(t, err)
	})
	w.crash(false)
	manifests := w.s.ProbeCount(ProbeManifestNew)
	w.e.Go("recovery", func(task env.Task) { w.open(task) })
	for w.s.ProbeCount(ProbeManifestNew) == manifests {
		if !w.s.Step() {
			t.Fatal("recovery wrote no manifest")
		}
	}
	w.crash(false)
	w.expectRecovered()
}

// Only the newest log may have a torn tail, so the old log must be synced before a new one exists.
func TestPowerLossDuringLogRotation(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, seed, nil)
		var e *Engine
		w.run(func(task env.Task) {
			e = w.open(task)
			putSynced(t, task, e)
		})
		syncs := w.s.ProbeCount(ProbeBeforeSync)
		w.e.Go("writer", func(env.Task) {
			var b Batch
			b.Put([]byte("unsynced"), []byte(strings.Repeat("x", 4000)))
			e.Commit(&b, false, nil)
			e.nextLog()
			e.Commit(&b, true, nil)
		})
		for w.s.ProbeCount(ProbeBeforeSync) == syncs {
			if !w.s.Step() {
				t.Fatal("the old log was not synced")
			}
		}
		w.crash(true)
		w.expectRecovered()
	}
}

func TestSnapshotKeepsTableUnderRangeDeletion(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.run(func(task env.Task) {
		e := w.open(task)
		putSynced(t, task, e)
		must(t, e.Compact(task))
		snapshot := e.NewSnapshot()
		defer snapshot.Close()
		var b Batch
		b.DeleteRange([]byte("a"), []byte("z"))
		e.Commit(&b, false, nil)
		must(t, e.Compact(task))
		if v, _, err := snapshot.Get([]byte("k")); string(v) != "v" {
			t.Errorf("the snapshot lost a key that was deleted later: got %q, %v", v, err)
		}
	})
}
