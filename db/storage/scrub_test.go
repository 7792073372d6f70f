package storage

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// loadNumbered writes n keys into tables, and returns them with their values.
func loadNumbered(t *testing.T, task env.Task, e *Engine, n int, value string) map[string]string {
	want := map[string]string{}
	var b Batch
	for i := range n {
		k, v := fmt.Sprintf("k%04d", i), fmt.Sprintf("%s of key %d, padded to some length", value, i)
		b.Put([]byte(k), []byte(v))
		want[k] = v
	}
	e.Commit(&b, false, nil)
	must(t, e.Flush(task))
	return want
}

// flipByte corrupts one byte of a table on the disk.
func flipByte(t *testing.T, tb *table, off int64) {
	f, err := tb.e.fs.OpenReadWrite(tb.name, "")
	must(t, err)
	defer f.Close()
	b := make([]byte, 1)
	_, err = f.ReadAt(b, off)
	must(t, err)
	_, err = f.WriteAt([]byte{^b[0]}, off)
	must(t, err)
}

var scrubbed = map[string]int64{"storage.block": 256, "storage.scrub.interval": int64(time.Second)}

// The scrubber finds a block that nothing reads. Only its keys fail, and after Discard they are gone,
// without their older versions coming back.
func TestScrubberContainsDamage(t *testing.T) {
	w := newWorld(t, 1, scrubbed)
	var want map[string]string
	w.run(func(task env.Task) {
		e := w.open(task)
		loadNumbered(t, task, e, 200, "old value")
		must(t, e.Compact(task))
		want = loadNumbered(t, task, e, 200, "new value")
		flipByte(t, e.state.levels[0][0], 3000)
		must(t, task.Sleep(2*time.Second))
		if len(e.Damaged()) != 1 {
			t.Fatalf("damaged: %v", e.Damaged())
		}
		d, failed := e.Damaged()[0], 0
		for k, v := range want {
			got, _, err := e.Get([]byte(k))
			inside := string(d.Lo) <= k && k < string(d.Hi)
			if err != nil && (!inside || !IsDamage(err)) || err == nil && string(got) != v {
				t.Errorf("%s: %q, %v", k, got, err)
			}
			if err != nil {
				failed++
			}
			if inside {
				delete(want, k)
			}
		}
		if failed == 0 || len(want) < 190 {
			t.Errorf("%d reads failed, and %d keys are outside the damage", failed, len(want))
		}
		snap := e.NewSnapshot()
		w.e.After(time.Second, "close the snapshot", func() {
			if d.Resolved() {
				t.Error("the block was discarded under an older snapshot")
			}
			snap.Close()
		})
		var keep Batch
		keep.Put(d.Lo, []byte("kept"))
		want[string(d.Lo)] = "kept"
		must(t, e.Discard(task, d, &keep))
		must(t, task.Sleep(2*time.Second))
		sameAs(t, e, want)
	})
	w.crash(true)
	w.run(func(task env.Task) { sameAs(t, w.open(task), want) })
}

// A compaction that meets a damaged block leaves no files, and the process continues.
func TestCompactionMeetsDamage(t *testing.T) {
	w := newWorld(t, 1, with(scrubbed, map[string]int64{"storage.scrub.interval": int64(time.Hour), "storage.table": 4 << 10}))
	w.run(func(task env.Task) {
		e := w.open(task)
		loadNumbered(t, task, e, 200, "value")
		flipByte(t, e.state.levels[0][0], 9000)
		before := w.d.Used()
		must(t, e.Compact(task))
		if len(e.Damaged()) != 1 || w.d.Used() > before {
			t.Errorf("damaged: %v; the disk grew from %d to %d bytes", e.Damaged(), before, w.d.Used())
		}
	})
}

// A damaged footer would make the next start fail. The scrubber has the table rewritten first.
func TestScrubberRepairsMetadata(t *testing.T) {
	w := newWorld(t, 1, scrubbed)
	var want map[string]string
	w.run(func(task env.Task) {
		e := w.open(task)
		want = loadNumbered(t, task, e, 200, "value")
		tb := e.state.levels[0][0]
		flipByte(t, tb, tb.size-10)
		must(t, task.Sleep(2*time.Second))
	})
	w.crash(false)
	w.run(func(task env.Task) { sameAs(t, w.open(task), want) })
}

// A read that fails once is repeated, and a device that fails altogether is not damage.
func TestTransientErrorsAreNotDamage(t *testing.T) {
	w := newWorld(t, 1, scrubbed)
	w.run(func(task env.Task) {
		e := w.open(task)
		loadNumbered(t, task, e, 200, "value")
		once := w.d.MisdirectedRead(disk.Trigger{Next: 1})
		if _, ok, err := e.Get([]byte("k0010")); !ok || err != nil || once.Count() != 1 {
			t.Errorf("after %d misdirected reads: %v, %v", once.Count(), ok, err)
		}
		defer w.d.ReadError(disk.Trigger{}).Heal()
		if _, _, err := e.Get([]byte("k0150")); err == nil || IsDamage(err) || len(e.Damaged()) > 0 {
			t.Errorf("%v; damaged: %v", err, e.Damaged())
		}
	})
}

// Without the marker, a store opens without a commit whose write was lost. With it, it refuses.
func TestSyncMarkerDetectsLostWrites(t *testing.T) {
	for _, pattern := range []string{"*.log", "MANIFEST-*"} {
		for marker := range int64(2) {
			w := newWorld(t, 1, map[string]int64{"storage.log.marker": marker})
			w.run(func(task env.Task) {
				e := w.open(task)
				var b Batch
				b.Put([]byte("a"), bytes.Repeat([]byte("x"), 2000))
				lost := w.d.LostWrite(disk.Trigger{Pattern: pattern})
				if pattern == "*.log" {
					must(t, e.CommitDurably(task, &b, "test"))
				} else { // the flush acknowledges the commit, and the log is never written
					e.Commit(&b, false, nil)
					must(t, e.Flush(task))
				}
				if lost.Heal(); lost.Count() == 0 || e.DurableSeq() != 1 {
					t.Fatalf("%s: %d writes lost, durable up to %d", pattern, lost.Count(), e.DurableSeq())
				}
			})
			w.crash(true)
			w.run(func(task env.Task) {
				e, err := w.tryOpen(task)
				var corrupt *CorruptionError
				if marker == 1 && !errors.As(err, &corrupt) || marker == 0 && (err != nil || e.Seq() != 0) {
					t.Errorf("%s, marker %d: %v", pattern, marker, err)
				}
			})
		}
	}
}

// The device serves prefetched blocks on all of its four channels.
func TestPrefetchReadsInParallel(t *testing.T) {
	lookups := func(prefetch bool) (took time.Duration) {
		w := newWorld(t, 1, map[string]int64{"storage.pagecache": 1 << 20})
		w.run(func(task env.Task) { loadNumbered(t, task, w.open(task), 8000, "value") })
		w.crash(true)
		w.run(func(task env.Task) {
			e := w.open(task)
			start := w.p.Ready()
			key := func(i int) []byte { return fmt.Appendf(nil, "k%04d", i*400) }
			for i := 0; i < 16 && prefetch; i++ {
				e.Prefetch(key(i), true)
			}
			for i := range 16 {
				if _, ok, err := e.Get(key(i)); !ok || err != nil {
					t.Fatalf("%s: %v, %v", key(i), ok, err)
				}
			}
			took = w.p.Ready().Sub(start)
		})
		return took
	}
	latency := disk.NVMe().Read
	serial, parallel := lookups(false), lookups(true)
	t.Logf("16 lookups take %v one by one, and %v with Prefetch", serial, parallel)
	if serial < 16*latency || parallel < 4*latency || parallel > serial/3 {
		t.Error("want 16 reads in a row, against 4")
	}
}
