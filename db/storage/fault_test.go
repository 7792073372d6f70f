package storage

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

func testRand() *rand.Rand { return rand.New(rand.NewPCG(1, 1)) }

// plainOrFull returns a world with the small limits, and with every optional feature if full is set.
func plainOrFull(t *testing.T, seed uint64, full bool) *world {
	if all := variants(); full {
		return all[len(all)-1].world(t, seed)
	}
	return newWorld(t, seed, small)
}

// TestFailingDisk claims: when a write or sync fails, the process ends or Open
// returns an error, and nothing that was acknowledged before is lost, nor is
// anything acknowledged that the failed sync covered.
func TestFailingDisk(t *testing.T) {
	soak.Slow(t)
	fatal := 0
	for seed := uint64(1); seed <= soak.Size[uint64](2, 6); seed++ {
		w := plainOrFull(t, seed, seed%2 == 0)
		rng := rand.New(rand.NewPCG(seed, 4))
		l := &commitLog{}
		for round := 0; round < 25; round++ {
			trigger := disk.Trigger{Pattern: []string{"", "*.log", "*.sst", "MANIFEST-*", "CURRENT*", "store", "KEYS*"}[rng.IntN(7)], PerMillion: 50_000}
			effect := w.d.SyncError(trigger)
			if rng.IntN(2) == 0 {
				effect.Heal()
				effect = w.d.WriteError(trigger)
			}
			w.e.Go("test", func(task env.Task) {
				e, err := w.tryOpen(task)
				if err != nil {
					return
				}
				verify(t, seed, round, l, e)
				w.workload(l, rng, e)(task)
			})
			p := w.p
			for n := 200 + rng.IntN(800); n > 0 && p.Alive() && w.s.Step(); n-- {
			}
			w.check()
			if !p.Alive() && strings.Contains(p.Reason(), "storage") {
				fatal++
			}
			effect.Heal()
			w.crash(rng.IntN(2) == 0)
		}
		w.run(func(task env.Task) { verify(t, seed, -1, l, w.open(task)) })
	}
	if fatal == 0 {
		t.Error("no fault ended a process")
	}
}

// TestCompactionWithoutRoom claims: a compaction that the disk has no room for is not begun. A
// disk that it had filled would keep the store from ever being opened again.
func TestCompactionWithoutRoom(t *testing.T) {
	w := newWorld(t, 1, small)
	w.m.Kill("test")
	w.d = disk.New(w.s, "small", disk.Config{Capacity: 1 << 20})
	w.start()
	noise := make([]byte, 600<<10)
	rng := testRand()
	for i := range noise {
		noise[i] = byte(rng.Uint32())
	}
	w.run(func(task env.Task) {
		e := w.open(task)
		for i := range 60 {
			var b Batch
			b.Put([]byte{byte(i)}, noise[i*10<<10:(i+1)*10<<10])
			e.Commit(&b, true, nil)
		}
		if err := e.Compact(task); err != nil {
			t.Error(err)
		}
	})
	w.crash(false)
	w.run(func(task env.Task) {
		e := w.open(task)
		if v, ok, err := e.Get([]byte{59}); err != nil || !ok || !bytes.Equal(v, noise[590<<10:]) {
			t.Errorf("%d bytes, %t, %v", len(v), ok, err)
		}
	})
}

// TestBitRot claims: rotten durable bytes give an error or the right answer, with all that was
// acknowledged.
func TestBitRot(t *testing.T) {
	soak.Slow(t)
	found := map[string]int{}
	for seed := uint64(1); seed <= 40; seed++ {
		if !soak.Sampled(int(seed), 3) {
			continue
		}
		pattern := []string{"*.sst", "MANIFEST-*", "CURRENT", "*.log"}[seed%4]
		w := plainOrFull(t, seed, seed > 20)
		rng := rand.New(rand.NewPCG(seed, 5))
		l := &commitLog{}
		w.e.Go("test", func(task env.Task) { w.workload(l, rng, w.open(task))(task) })
		for n := 0; n < 1500; n++ {
			w.s.Step()
		}
		w.check()
		w.crash(true)
		if w.d.BitRot(pattern, 3).Count() == 0 {
			continue
		}
		w.run(func(task env.Task) {
			e, err := w.tryOpen(task)
			if err != nil {
				found[pattern]++
				var c *CorruptionError
				if !errors.As(err, &c) && !strings.Contains(err.Error(), "store") {
					t.Errorf("the error names no place: %v", err)
				}
				return
			}
			it := e.NewIter(nil, nil)
			defer it.Close()
			got := map[string]string{}
			for ok := it.First(); ok; ok = it.Next() {
				got[string(it.Key())] = string(it.Value())
			}
			if it.Err() != nil {
				found[pattern]++
				return
			}
			if e.Seq() < l.acked || !l.truncate(e.Seq()) {
				t.Fatalf("seed %d, %s: recovered to %d", seed, pattern, e.Seq())
			}
			want := l.model(e.Seq())
			if len(got) != len(want) {
				t.Fatalf("seed %d, %s: %d keys, want %d", seed, pattern, len(got), len(want))
			}
			for k, v := range got {
				if want[k] != v {
					t.Fatalf("seed %d, %s: %q is wrong", seed, pattern, k)
				}
			}
		})
	}
	for _, p := range []string{"*.sst", "MANIFEST-*", "CURRENT", "*.log"} {
		if found[p] == 0 {
			t.Errorf("rot in %s was never noticed", p)
		}
	}
}

// TestUnreadableVersion claims: where the block with a snapshot's version of a key cannot be
// read, the snapshot tells of no older version in its place.
func TestUnreadableVersion(t *testing.T) {
	failed := 0
	for seed := uint64(1); seed <= 40; seed++ {
		w := newWorld(t, seed, small)
		w.run(func(task env.Task) {
			e := w.open(task)
			var snaps []*Snapshot
			for i := byte(0); i < 20; i++ {
				b := e.NewBatch()
				b.Put([]byte("k"), append(make([]byte, 60), i))
				if err := e.CommitDurably(task, b, "test"); err != nil {
					t.Fatal(err)
				}
				snaps = append(snaps, e.NewSnapshot())
				if i == 3 || i == 19 {
					if err := e.Flush(task); err != nil {
						t.Fatal(err)
					}
				}
			}
			w.d.BitRot("*.sst", 2)
			for i, s := range snaps {
				it := s.NewIter(nil, nil)
				switch ok := it.First(); {
				case it.Err() != nil:
					failed++
				case !ok || it.Value()[60] != byte(i):
					t.Errorf("seed %d: snapshot %d has %v", seed, i, it.Value())
				}
				it.Close()
				s.Close()
			}
		})
	}
	if failed == 0 {
		t.Error("no rot was met")
	}
}
