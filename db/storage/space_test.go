package storage

import (
	"bytes"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

var largeValue = bytes.Repeat([]byte("v"), 1<<10)

func putLargeValues(e *Engine, n int) {
	for i := range n {
		var b Batch
		b.Put([]byte{byte(i)}, largeValue)
		e.Commit(&b, true, nil)
	}
}

// leaveSpaceForEstimate limits the disk so that a merge of all tables passes the estimate and then
// runs out of space: the small output tables occupy nearly twice their size in pages.
func leaveSpaceForEstimate(w *world, e *Engine) *disk.Effect {
	return w.d.Full(w.d.Used() + e.reservedSpace() + e.Metrics().TableBytes + 4<<10)
}

func TestCompactionStopsBeforeTheDiskIsFull(t *testing.T) {
	for name, tiered := range map[string]int64{"leveled": 0, "tiered": 1} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, with(small, map[string]int64{"storage.compaction.tiered": tiered}))
			w.run(func(task env.Task) {
				e := w.open(task)
				putLargeValues(e, 200)
				if err := e.Compact(task); err != nil {
					t.Error(err)
				}
				putLargeValues(e, 1)
				if err := e.Flush(task); err != nil {
					t.Error(err)
				}
				used, started := w.d.Used(), e.stats.Compactions
				full := leaveSpaceForEstimate(w, e)

				if err := e.Compact(task); err != nil {
					t.Error(err)
				}
				if e.stats.Compactions == started || e.SpaceNeeded() == 0 {
					t.Errorf("%d compactions started, and %d bytes are needed: want one that stops", e.stats.Compactions-started, e.SpaceNeeded())
				}
				if full.Count() > 0 {
					t.Errorf("%d writes found the disk full", full.Count())
				}
				if now := w.d.Used(); now > used {
					t.Errorf("the disk holds %d bytes after the compaction, and held %d before", now, used)
				}

				stopped := e.stats.Compactions
				if err := e.Compact(task); err != nil || e.stats.Compactions != stopped {
					t.Errorf("the same job has started again without more space (error %v)", err)
				}

				full.Heal()
				if err := e.Compact(task); err != nil || e.SpaceNeeded() != 0 {
					t.Errorf("with space: error %v, and %d bytes are needed", err, e.SpaceNeeded())
				}
				for i := range 200 {
					if got, _, err := e.Get([]byte{byte(i)}); err != nil || !bytes.Equal(got, largeValue) {
						t.Errorf("key %d: %d bytes, error %v", i, len(got), err)
					}
				}
			})
		})
	}
}

func TestTieredCompactionWithoutSpaceTakesSmallSteps(t *testing.T) {
	w := newWorld(t, 1, with(small, map[string]int64{"storage.compaction.tiered": 1}))
	w.run(func(task env.Task) {
		e := w.open(task)
		e.opts.NoCompaction = true
		putLargeValues(e, 200)
		if err := e.Flush(task); err != nil {
			t.Error(err)
		}
		leaveSpaceForEstimate(w, e)
		e.opts.NoCompaction = false
		e.lookForCompactions()
		_ = task.Sleep(time.Second)
		if e.stats.Compactions == 0 {
			t.Error("the tiered merge did not start")
		}
		if n := len(e.state.levels[0]); n >= e.limits.level0 {
			t.Errorf("level 0 still has %d tables", n)
		}
	})
}

// The running merge consumes the wake-up of Close, so the task must not park after it has stopped.
func TestCloseDuringCompactionWithoutSpace(t *testing.T) {
	w := newWorld(t, 1, with(small, map[string]int64{"storage.compaction.rate": 1 << 20}))
	w.run(func(task env.Task) {
		e := w.open(task)
		e.opts.NoCompaction = true
		putLargeValues(e, 200)
		if err := e.Flush(task); err != nil {
			t.Error(err)
		}
		leaveSpaceForEstimate(w, e)
		e.wantAll = true
		e.lookForCompactions()
		_ = task.Sleep(time.Millisecond)
		if !e.compacting {
			t.Error("the merge is not running")
		}
		if err := e.Close(task); err != nil || e.shortage.inputs == 0 {
			t.Errorf("error %v, and %+v: want a merge that has stopped", err, e.shortage)
		}
	})
}

// The disk gets its space back while a compaction that has stopped removes its output.
func TestShortageThatHasPassedBlocksNoCompaction(t *testing.T) {
	w := newWorld(t, 1, small)
	w.run(func(task env.Task) {
		e := w.open(task)
		putLargeValues(e, 200)
		if err := e.Compact(task); err != nil {
			t.Error(err)
		}
		putLargeValues(e, 1)
		if err := e.Flush(task); err != nil {
			t.Error(err)
		}
		full := leaveSpaceForEstimate(w, e)
		e.fs = removalHook{e.fs, full.Heal}
		for range 2 {
			if err := e.Compact(task); err != nil {
				t.Error(err)
			}
		}
		if e.shortage.inputs == 0 || e.SpaceNeeded() != 0 {
			t.Errorf("after the shortage %+v, a compaction waits for %d bytes", e.shortage, e.SpaceNeeded())
		}
	})
}

// removalHook calls a function before each removal of a file.
type removalHook struct {
	vfs.FS
	before func()
}

func (fs removalHook) Remove(name string) error {
	fs.before()
	return fs.FS.Remove(name)
}

func TestManifestStaysSmallOnASmallDisk(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.d = disk.New(w.s, "small", disk.Config{Capacity: 1 << 20})
	w.e = testEnv{Proc: w.p, fs: w.d.Mount(w.p)}
	w.run(func(task env.Task) {
		e := w.open(task)
		for range 300 {
			putLargeValues(e, 1)
			if err := e.Flush(task); err != nil {
				t.Error(err)
			}
		}
		if reserved := e.reservedSpace(); reserved > 16<<10 {
			t.Errorf("compactions must leave %d bytes free", reserved)
		}
	})
}
