package storage

import (
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// overwrite commits random puts of so many keys, and pauses after each tenth.
func overwrite(t *testing.T, task env.Task, e *Engine, keys, puts int, pause time.Duration) {
	rng := testRand()
	for range puts / 10 {
		var b Batch
		for range 10 {
			n := rng.IntN(keys)
			b.Put(numberedKey(n), numberedValue(n))
		}
		must(t, e.CommitDurably(task, &b, "test"))
		must(t, task.Sleep(pause))
	}
}

// Tiered compaction writes less than leveled, and pays with reads and space.
func TestAmplification(t *testing.T) {
	soak.Slow(t)
	var mean [2]Amplification
	for tiered := range mean {
		w := newWorld(t, 1, map[string]int64{"storage.compaction.tiered": int64(tiered), "storage.filter.bits": 0,
			"storage.memtable": 16 << 10, "storage.table": 16 << 10, "storage.level.base": 64 << 10})
		w.run(func(task env.Task) {
			const keys, samples = 6000, 10
			e, rng := w.open(task), testRand()
			for sample := range 2 * samples {
				for range 100 {
					var b Batch
					for range 10 {
						n := rng.IntN(keys)
						b.Put(numberedKey(n), numberedValue(n))
					}
					e.Commit(&b, false, nil)
					_, _, err := e.Get(numberedKey(rng.IntN(keys)))
					must(t, err)
					must(t, task.Sleep(2*time.Millisecond))
				}
				if sample >= samples {
					a, err := e.Amplification()
					must(t, err)
					mean[tiered] = Amplification{a.Read, a.Write, mean[tiered].Space + a.Space/samples}
				}
			}
			if report := e.Inspect(); !strings.Contains(report, ".sst") || !strings.Contains(report, "amplification: read") {
				t.Errorf("report:\n%s", report)
			}
		})
	}
	leveled, tiered := mean[0], mean[1]
	t.Logf("leveled %.2f, tiered %.2f", leveled, tiered)
	if tiered.Write >= leveled.Write || tiered.Write < 2 || tiered.Space <= leveled.Space || tiered.Space > 4 || leveled.Read < 1 {
		t.Error("the amplifications are not as expected")
	}
}

// A merge of the newer runs keeps a tombstone while the oldest run has the key.
func TestTieredKeepsTombstones(t *testing.T) {
	w := newWorld(t, 1, map[string]int64{"storage.compaction.tiered": 1, "storage.level0.tables": 1})
	w.run(func(task env.Task) {
		e := w.open(task)
		overwrite(t, task, e, 100, 1000, 0)
		must(t, e.Compact(task))
		var b Batch
		b.Delete(numberedKey(1))
		b.DeleteRange(numberedKey(2), numberedKey(3))
		e.Commit(&b, false, nil)
		must(t, e.Flush(task))
		must(t, task.Sleep(time.Second))
		if len(e.state.levels[0]) > 0 || len(e.state.levels[numLevels-1]) == 0 {
			t.Errorf("the new run was not merged by itself:\n%v", e)
		}
		for n := range 4 {
			if _, ok, err := e.Get(numberedKey(n)); err != nil || ok != (n == 0 || n == 3) {
				t.Errorf("key %d: %t, %v", n, ok, err)
			}
		}

		before := e.Metrics().TableBytes
		b.Reset()
		b.DeleteRange(numberedKey(0), numberedKey(90))
		e.Commit(&b, false, nil)
		e.Reclaim()
		must(t, task.Sleep(time.Second))
		if after := e.Metrics().TableBytes; after > before/4 {
			t.Errorf("Reclaim left %d of %d bytes:\n%v", after, before, e)
		}
	})
}

// Tables of a load in key order go down the levels without being rewritten, and are found there
// after a crash.
func TestOrderedLoadIsNotRewritten(t *testing.T) {
	const keys = 1500
	w, want := newWorld(t, 1, small), map[string]string{}
	w.run(func(task env.Task) {
		e := w.open(task)
		for n := range keys {
			var b Batch
			b.Put(numberedKey(n), numberedValue(n))
			applyOps(want, b.Ops())
			must(t, e.CommitDurably(task, &b, "test"))
		}
		if s := e.Stats(); s.CompactedBytes > 0 || len(e.state.levels[3]) == 0 {
			t.Errorf("%d bytes were rewritten:\n%v", s.CompactedBytes, e)
		}
	})
	w.crash(true)
	w.run(func(task env.Task) { sameAs(t, w.open(task), want) })
}

func TestCompactionRateLimit(t *testing.T) {
	const rate = 100 << 10
	w := newWorld(t, 1, map[string]int64{"storage.compaction.rate": rate, "storage.level0.tables": 2})
	w.run(func(task env.Task) {
		e := w.open(task)
		overwrite(t, task, e, 1<<19, 2000, 0)
		must(t, e.Flush(task))
		overwrite(t, task, e, 1<<19, 100, 0)
		must(t, e.Flush(task))
		start := w.e.Mono()
		for len(e.state.levels[0]) > 0 {
			must(t, task.Sleep(10*time.Millisecond))
		}
		took, want := w.e.Mono()-start, time.Duration(e.Stats().CompactedBytes)*time.Second/rate
		if took < want*8/10 || took > want*12/10 || e.Stats().Stalls > 0 {
			t.Errorf("took %v, want about %v; %d stalls", took, want, e.Stats().Stalls)
		}
	})
}

// Without stalls a fast writer piles tables up in level 0. With them level 0 stays near its limit.
func TestWriteStall(t *testing.T) {
	var highest [2]int
	for i, stallMax := range []time.Duration{0, time.Second} {
		w := newWorld(t, 1, map[string]int64{"storage.memtable": 4 << 10, "storage.table": 4 << 10, "storage.level0.tables": 2,
			"storage.stall.tables": 2, "storage.stall.max": int64(stallMax)})
		w.run(func(task env.Task) {
			e := w.open(task)
			for n := range 300 {
				var b Batch
				for k := range 10 {
					b.Put(numberedKey(k*1000+n*37%300), numberedValue(n)) // scattered, so that compactions skip no table
				}
				must(t, e.CommitDurably(task, &b, "test"))
				highest[i] = max(highest[i], len(e.state.levels[0]))
			}
			if s := e.Stats(); (s.Stalls > 0) != (stallMax > 0) || s.StallTime > time.Duration(s.Stalls)*stallMax/10 {
				t.Errorf("limit %v: %d stalls took %v", stallMax, s.Stalls, s.StallTime)
			}
			must(t, e.Close(task))
		})
	}
	if highest[1] > 6 || highest[0] < 2*highest[1] {
		t.Errorf("level 0 had up to %d tables without stalls, and %d with", highest[0], highest[1])
	}
}

func TestReadsCostDeviceTime(t *testing.T) {
	var took [2]time.Duration
	for i, pageCache := range []int64{0, 16 << 10} {
		w := newWorld(t, 1, map[string]int64{"storage.cache": 0, "storage.pagecache": pageCache, "storage.encryption": 1})
		w.run(func(task env.Task) {
			e := w.open(task)
			overwrite(t, task, e, 3000, 3000, 0)
			must(t, e.Flush(task))
			start := w.p.Ready()
			for n := range 100 {
				_, _, err := e.Get(numberedKey(n * 577 % 3000))
				must(t, err)
			}
			took[i] = w.p.Ready().Sub(start)
		})
	}
	if took[0] > time.Millisecond || took[1] < 4*time.Millisecond {
		t.Errorf("100 reads took %v from the page cache, and %v from the device", took[0], took[1])
	}
}
