package disk_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/sim"
	"simulacrum/sim/disk"
)

type cuttable interface {
	vfs.File
	Truncate(size int64) error
}

func content(t interface{ Fatal(...any) }, fs vfs.FS, name string) []byte {
	f, err := fs.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, info.Size())
	if _, err := f.ReadAt(b, 0); err != nil && len(b) > 0 {
		t.Fatal(err)
	}
	return b
}

// What a power loss leaves of a file that is written, cut and synced at random: what was there at the last sync if nothing came after it, and
// else, in each sector, what stood there at some time since, or zeros.
func TestCutFiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := sim.New(sim.Config{Seed: rapid.Uint64().Draw(t, "seed")})
		defer s.Close()
		d := disk.New(s, "n1", disk.Config{Ordered: true})
		fs := d.Mount(nil)
		created, err := fs.Create("f", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		f := created.(cuttable)
		var now []byte
		since := [][]byte{nil} // all contents since the last sync
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "step") {
			case 0, 1:
				at, b := rapid.IntRange(0, 6000).Draw(t, "at"), bytes.Repeat([]byte{byte(rapid.IntRange(1, 255).Draw(t, "byte"))}, rapid.IntRange(1, 3000).Draw(t, "length"))
				if _, err := f.WriteAt(b, int64(at)); err != nil {
					t.Fatal(err)
				}
				now = append(slices.Clone(now), make([]byte, max(0, at+len(b)-len(now)))...)
				copy(now[at:], b)
			case 2, 3:
				size := rapid.IntRange(0, 7000).Draw(t, "size")
				if err := f.Truncate(int64(size)); err != nil {
					t.Fatal(err)
				}
				// The cut may reach the medium without the writes that preceded it. Write-back may have
				// put any earlier content there.
				for _, earlier := range since {
					if size < len(earlier) {
						since = append(since, earlier[:size])
					}
				}
				now = append(slices.Clone(now[:min(size, len(now))]), make([]byte, max(0, size-len(now)))...)
			case 4:
				if err := f.Sync(); err != nil {
					t.Fatal(err)
				}
				since = nil
			}
			since = append(since, now)
			if got := content(t, fs, "f"); !bytes.Equal(got, now) {
				t.Fatalf("it reads %d bytes, of %d that were written", len(got), len(now))
			}
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		d.PowerLoss()
		fs = d.Mount(nil)
		if _, err := fs.Stat("f"); err != nil {
			return // its name was never synced
		}
		got := content(t, fs, "f")
		if len(since) == 1 && !bytes.Equal(got, since[0]) {
			t.Fatalf("%d bytes were durable, %d are left", len(since[0]), len(got))
		}
		longest := 0
		for _, c := range since {
			longest = max(longest, len(c))
		}
		if len(got) > longest {
			t.Fatalf("%d bytes are left of at most %d", len(got), longest)
		}
		for from := 0; from < len(got); from += disk.SectorSize {
			part := got[from:min(from+disk.SectorSize, len(got))]
			if !slices.ContainsFunc(since, func(c []byte) bool { return sector(c, from, len(part), part) }) && len(bytes.Trim(part, "\x00")) > 0 {
				t.Fatalf("the sector at %d holds what never stood there", from)
			}
		}
	})
}

// sector reports whether a content has the bytes at a place, with zeros beyond its end.
func sector(c []byte, from, n int, want []byte) bool {
	b := make([]byte, n)
	if from < len(c) {
		copy(b, c[from:])
	}
	return bytes.Equal(b, want)
}

// A cut that no sync covered arrives or does not: a log never ends in half of what was cut off.
// As on a real ext4, the rest of the last page may be zero even if the file has its old size.
func TestCutIsAtomic(t *testing.T) {
	ends := map[int]int{}
	for seed := range uint64(40) {
		s := sim.New(sim.Config{Seed: seed})
		d := disk.New(s, "n1", disk.Config{Ordered: true})
		fs := d.Mount(nil)
		created, _ := fs.Create("f", vfs.WriteCategoryUnspecified)
		f := created.(cuttable)
		f.Write(bytes.Repeat([]byte{1}, 8000))
		f.Sync()
		if err := f.Truncate(1000); err != nil {
			t.Fatal(err)
		}
		f.Close()
		d.PowerLoss()
		b := content(t, d.Mount(nil), "f")
		ends[len(b)]++
		b = slices.Delete(b, 1000, min(len(b), disk.PageSize))
		if len(bytes.Trim(b, "\x01")) > 0 {
			t.Errorf("seed %d: the file has bytes that were never written", seed)
		}
		s.Close()
	}
	if len(ends) != 2 || ends[1000] == 0 || ends[8000] == 0 {
		t.Errorf("the file was cut at %v; say 1000 and 8000", ends)
	}
}

// With an ordered journal the sync of a file is enough to find it again, whatever was renamed above it
// before its last change. Without, it may be gone.
func TestOrdered(t *testing.T) {
	for _, ordered := range []bool{true, false} {
		gone := 0
		for seed := range uint64(40) {
			s := sim.New(sim.Config{Seed: seed})
			d := disk.New(s, "n1", disk.Config{Ordered: ordered})
			fs := d.Mount(nil)
			if err := fs.MkdirAll("a/b", 0o755); err != nil {
				t.Fatal(err)
			}
			f, err := fs.Create("a/b/draft", vfs.WriteCategoryUnspecified)
			if err != nil {
				t.Fatal(err)
			}
			fs.Rename("a", "c")
			fs.Rename("c/b/draft", "c/b/file")
			f.Sync()
			f.Close()
			d.PowerLoss()
			if _, err := d.Mount(nil).Stat("c/b/file"); err != nil {
				gone++
			}
			s.Close()
		}
		if ordered && gone > 0 || !ordered && gone == 0 {
			t.Errorf("ordered %t: the file was gone %d times of 40", ordered, gone)
		}
	}
}
