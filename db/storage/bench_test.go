package storage

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// The benchmarks run this engine and pebble on vfs.MemFS with the same options: a 4 MiB memtable,
// an 8 MiB block cache, 4 KiB blocks, filters of 10 bits and no compression. Run them with -cpu 1.

const benchKeys = 100_000

// benchStore is what the benchmarks need of an engine.
type benchStore interface {
	commit(keys [][]byte, value []byte, sync bool)
	get(key []byte) bool
	scan(from []byte, limit int) int
	flush()
	compact()
}

type ourStore struct {
	b       *testing.B
	task    env.Task
	e       *Engine
	batch   Batch
	written int
}

func (s *ourStore) commit(keys [][]byte, value []byte, sync bool) {
	s.batch.Reset()
	for _, k := range keys {
		s.batch.Put(k, value)
	}
	if sync {
		s.check(s.e.CommitDurably(s.task, &s.batch, "benchmark"))
		return
	}
	s.e.Commit(&s.batch, false, nil)
	if s.written += len(keys); s.written >= 256 { // let the background tasks run
		s.written = 0
		s.check(s.task.Sleep(100 * time.Microsecond))
	}
}

func (s *ourStore) check(err error) {
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s *ourStore) get(key []byte) bool {
	_, ok, err := s.e.Get(key)
	s.check(err)
	return ok
}

func (s *ourStore) scan(from []byte, limit int) (bytes int) {
	it := s.e.NewIter(from, nil)
	defer it.Close()
	for ok := it.First(); ok && limit > 0; ok, limit = it.Next(), limit-1 {
		bytes += len(it.Value())
	}
	s.check(it.Err())
	return bytes
}

func (s *ourStore) flush()   { s.check(s.e.Flush(s.task)) }
func (s *ourStore) compact() { s.check(s.e.Compact(s.task)) }

type pebbleStore struct {
	b  *testing.B
	db *pebble.DB
}

func (s pebbleStore) check(err error) {
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s pebbleStore) commit(keys [][]byte, value []byte, sync bool) {
	batch := s.db.NewBatch()
	for _, k := range keys {
		s.check(batch.Set(k, value, nil))
	}
	s.check(batch.Commit(&pebble.WriteOptions{Sync: sync}))
	s.check(batch.Close())
}

func (s pebbleStore) get(key []byte) bool {
	_, closer, err := s.db.Get(key)
	if err == pebble.ErrNotFound {
		return false
	}
	s.check(err)
	s.check(closer.Close())
	return true
}

func (s pebbleStore) scan(from []byte, limit int) (bytes int) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: from})
	s.check(err)
	for ok := it.First(); ok && limit > 0; ok, limit = it.Next(), limit-1 {
		bytes += len(it.Value())
	}
	s.check(it.Close())
	return bytes
}

func (s pebbleStore) flush()   { s.check(s.db.Flush()) }
func (s pebbleStore) compact() { s.check(s.db.Compact(s.b.Context(), []byte("a"), []byte("z"), false)) }

// measure runs the timed part of a benchmark. It also reports processor time, which other jobs on
// the machine do not distort.
func measure(b *testing.B, run func()) {
	runtime.GC()
	b.ResetTimer()
	start := cputime.Used()
	run()
	b.StopTimer()
	b.ReportMetric(float64(cputime.Used()-start)/float64(b.N), "cpu-ns/op")
}

// benchBoth calls setup with each engine, and measures the function that it returns.
func benchBoth(b *testing.B, setup func(*testing.B, benchStore) func()) {
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		runOn(b, vfs.NewMem(), nil, func(w *world, task env.Task) {
			measure(b, setup(b, &ourStore{b: b, task: task, e: w.open(task)}))
		})
	})
	b.Run("pebble", func(b *testing.B) {
		b.ReportAllocs()
		// Pebble takes its memtables out of the cache's budget.
		o := &pebble.Options{FS: vfs.NewMem(), Logger: quiet{}, MemTableSize: 4 << 20, CacheSize: (8 + 2*4) << 20}
		for i := range o.Levels {
			o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
			o.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.NoCompression }
		}
		db, err := pebble.Open("", o)
		must(b, err)
		defer db.Close()
		measure(b, setup(b, pebbleStore{b, db}))
	})
}

// scatteredKeys returns benchKeys keys in a scattered order. Those of different suffixes interleave.
func scatteredKeys(suffix string) [][]byte {
	keys := make([][]byte, benchKeys)
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "key%09d%s", i*7919%benchKeys, suffix)
	}
	return keys
}

func BenchmarkCommit(b *testing.B) {
	keys, value := scatteredKeys(""), make([]byte, 80)
	for _, sync := range []bool{true, false} {
		b.Run(fmt.Sprint("sync=", sync), func(b *testing.B) {
			benchBoth(b, func(b *testing.B, s benchStore) func() {
				return func() {
					for n := range b.N {
						s.commit(keys[n%benchKeys:][:1], value, sync)
					}
				}
			})
		})
	}
}

// load writes the keys, and leaves them in the memtable if they are few, else in one sorted run.
func load(s benchStore, keys [][]byte) {
	for i := 0; i < len(keys); i += 1000 {
		s.commit(keys[i:i+1000], make([]byte, 80), false)
	}
	if len(keys) == benchKeys {
		s.flush()
		s.compact()
	}
}

func BenchmarkGet(b *testing.B) {
	present, absent := scatteredKeys(""), scatteredKeys("x")
	for _, c := range []struct {
		name   string
		loaded int
		read   [][]byte
		found  bool
	}{
		{"memtable", 10_000, present, true},
		{"present", benchKeys, present, true},
		{"absent", benchKeys, absent, false},
	} {
		b.Run(c.name, func(b *testing.B) {
			benchBoth(b, func(b *testing.B, s benchStore) func() {
				load(s, present[:c.loaded])
				rng := rand.New(rand.NewPCG(1, 1))
				return func() {
					for range b.N {
						if s.get(c.read[rng.IntN(c.loaded)]) != c.found {
							b.Fatal("wrong result")
						}
					}
				}
			})
		})
	}
}

func BenchmarkScan(b *testing.B) {
	keys := scatteredKeys("")
	for _, length := range []int{10, 1000} {
		b.Run(fmt.Sprint(length), func(b *testing.B) {
			benchBoth(b, func(b *testing.B, s benchStore) func() {
				load(s, keys)
				return func() {
					for n := range b.N {
						if s.scan(keys[n%benchKeys], length) == 0 {
							b.Fatal("empty scan")
						}
					}
				}
			})
		})
	}
}

// BenchmarkBulkLoad writes ascending keys in batches of 1,000, and flushes. One operation is one key.
func BenchmarkBulkLoad(b *testing.B) {
	benchBoth(b, func(b *testing.B, s benchStore) func() {
		keys, value := make([][]byte, b.N), make([]byte, 80)
		for i := range keys {
			keys[i] = fmt.Appendf(nil, "key%09d", i)
		}
		return func() {
			for i := 0; i < b.N; i += 1000 {
				s.commit(keys[i:min(i+1000, b.N)], value, false)
			}
			s.flush()
		}
	})
}
