package disk_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

func TestLostWrite(t *testing.T) {
	d, fsys := untimed(t, 1)
	synced(t, fsys, "f", fill("a", 1))
	syncDir(t, fsys, "/")
	f, err := fsys.OpenReadWrite("f", "")
	must(t, err)
	e := d.LostWrite(disk.Trigger{Next: 1})
	syncFile(t, f) // has nothing to lose
	_, err = f.WriteAt([]byte(fill("b", 2)), 0)
	must(t, err)
	syncFile(t, f)
	_, err = f.WriteAt([]byte(fill("c", 1)), 2*disk.SectorSize)
	must(t, err)
	syncFile(t, f)
	want := fill("a", 1) + fill("\x00", 1) + fill("c", 1)
	expect(t, fsys, "f", want)
	if e.Count() != 1 || !disk.Rotted(fsys) {
		t.Errorf("count %d, rotted %t", e.Count(), disk.Rotted(fsys))
	}
	d.PowerLoss()
	expect(t, d.Mount(nil), "f", want)
}

func TestMisdirectedWrite(t *testing.T) {
	for seed := range uint64(10) {
		d, fsys := untimed(t, seed)
		synced(t, fsys, "victim", fill("v", 3))
		e := d.MisdirectedWrite(disk.Trigger{Pattern: "f"})
		synced(t, fsys, "f", fill("a", 2))
		syncDir(t, fsys, "/")
		d.PowerLoss()
		fsys = d.Mount(nil)
		f, victim := read(t, fsys, "f"), read(t, fsys, "victim")
		if e.Count() != 1 || strings.Count(f, "a") != disk.SectorSize || strings.Count(f, "\x00") != disk.SectorSize ||
			strings.Count(victim, "a") != disk.SectorSize || strings.Count(victim, "v") != 2*disk.SectorSize {
			t.Fatalf("seed %d: count %d, file %q, victim %q", seed, e.Count(), f, victim)
		}
	}
}

func TestMisdirectedRead(t *testing.T) {
	d, fsys := untimed(t, 1)
	synced(t, fsys, "f", "0123456789")
	synced(t, fsys, "other", "abcdef")
	f, err := fsys.Open("f")
	must(t, err)
	e := d.MisdirectedRead(disk.Trigger{Next: 1})
	for _, want := range []string{"def\x00", "3456"} {
		b := make([]byte, 4)
		if _, err := f.ReadAt(b, 3); err != nil || string(b) != want {
			t.Errorf("read %q, %v; want %q", b, err, want)
		}
	}
	if e.Count() != 1 {
		t.Errorf("count %d", e.Count())
	}
}

func TestUnreadableSectors(t *testing.T) {
	d, fsys := untimed(t, 1)
	synced(t, fsys, "f", fill("a", 4))
	syncDir(t, fsys, "/")
	e := d.UnreadableSectors("f", 2)
	d.PowerLoss()
	f, err := d.Mount(nil).OpenReadWrite("f", "")
	must(t, err)
	bad := func() (offsets []int64) {
		for off := int64(0); off < 4*disk.SectorSize; off += disk.SectorSize {
			if _, err := f.ReadAt(make([]byte, disk.SectorSize), off); errors.Is(err, syscall.EIO) {
				offsets = append(offsets, off)
			}
		}
		return offsets
	}
	offsets := bad()
	if len(offsets) != 2 || e.Count() != 2 {
		t.Fatalf("unreadable at %v, count %d", offsets, e.Count())
	}
	_, err = f.WriteAt([]byte(fill("b", 1)), offsets[0])
	must(t, err)
	_, err = f.WriteAt([]byte("part"), offsets[1])
	must(t, err)
	if left := bad(); len(left) != 1 || left[0] != offsets[1] {
		t.Errorf("after overwriting one of %v and part of the other: %v", offsets, left)
	}
	e.Heal()
	if left := bad(); len(left) != 0 {
		t.Errorf("after Heal: %v", left)
	}
}

func TestReadsThatMissThePageCache(t *testing.T) {
	const pages, latency = 16, time.Millisecond
	m := newMachine(t, 1, disk.Config{Profile: disk.Profile{Name: "flat", Read: latency}})
	limit := func() { m.fs.(interface{ LimitPageCache(int64) }).LimitPageCache(4 * disk.PageSize) }
	// misses reads the pages and returns how often the device's latency was paid.
	misses := func(order ...int64) (n int) {
		m.task(func(env.Task) {
			f, err := m.fs.Open("f")
			must(t, err)
			start := m.proc.Ready()
			for _, page := range order {
				_, err := f.ReadAt(make([]byte, disk.PageSize), page*disk.PageSize)
				must(t, err)
			}
			n = int(m.proc.Ready().Sub(start) / latency)
		})
		m.run(time.Second)
		return n
	}
	limit()
	m.task(func(env.Task) {
		synced(t, m.fs, "f", strings.Repeat("x", pages*disk.PageSize))
		syncDir(t, m.fs, "/")
	})
	m.run(time.Second)
	for _, step := range []struct {
		what  string
		pages []int64
		want  int
	}{
		{"written last", []int64{15, 12}, 0},
		{"evicted", []int64{8, 0}, 2},
		{"read before", []int64{8, 0}, 0},
		{"sequential", []int64{2, 3, 4, 5}, 1},
		{"evicted again", []int64{8}, 1},
	} {
		if got := misses(step.pages...); got != step.want {
			t.Errorf("%s: %d misses, want %d", step.what, got, step.want)
		}
	}
	m.powerLoss()
	limit()
	if got := misses(8); got != 1 {
		t.Errorf("after a power loss: %d misses, want 1", got)
	}
}

func TestMisdirectedReadRepeatsAnEarlierOne(t *testing.T) {
	d, fsys := untimed(t, 1)
	synced(t, fsys, "f", "0123456789")
	f, err := fsys.Open("f")
	must(t, err)
	d.MisdirectedRead(disk.Trigger{})
	got := map[string]bool{}
	for i := range int64(20) {
		b := make([]byte, 3)
		_, err := f.ReadAt(b, 1+i%2*4)
		must(t, err)
		got[string(b)] = got[string(b)] || i%2 == 1
	}
	if !got["123"] || got["567"] {
		t.Errorf("reads at offset 5 returned %v", got)
	}
}
