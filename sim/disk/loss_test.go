package disk_test

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/sim/disk"
)

// The reported ranges cover every byte that a power loss changed, and no sector that it kept.
func TestLossListsDiscardedBytes(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		d, fsys := untimed(t, rapid.Uint64().Draw(r, "seed"))
		f := create(t, fsys, "f", "")
		syncDir(t, fsys, "/")
		for i := range rapid.IntRange(1, 6).Draw(r, "writes") {
			data := bytes.Repeat([]byte{byte(i + 1)}, rapid.IntRange(1, 2000).Draw(r, "length"))
			_, err := f.WriteAt(data, rapid.Int64Range(0, 4000).Draw(r, "offset"))
			must(t, err)
			if rapid.IntRange(0, 3).Draw(r, "sync") == 0 {
				syncFile(t, f)
			}
		}
		before := content(r, fsys, "f")
		d.PowerLoss()
		after, files := content(r, d.Mount(nil), "f"), d.LastLoss().Files
		if bytes.Equal(before, after) != (len(files) == 0) {
			r.Fatalf("%d bytes became %d, and the report is %v", len(before), len(after), files)
		}
		for from := 0; len(files) > 0 && from < len(before); from += disk.SectorSize {
			changed, reported := false, false
			for i := from; i < min(from+disk.SectorSize, len(before)); i++ {
				lost := i >= len(after) || before[i] != after[i]
				listed := slices.ContainsFunc(files[0].Ranges, func(b disk.ByteRange) bool { return b.From <= int64(i) && int64(i) < b.To })
				if lost && !listed {
					r.Fatalf("byte %d is missing from: %v", i, files[0])
				}
				changed, reported = changed || lost, reported || listed
			}
			if reported && !changed {
				r.Fatalf("the sector at %d was kept, but: %v", from, files[0])
			}
		}
	})
}

func TestLossListsNames(t *testing.T) {
	var seen []string
	for seed := range uint64(60) {
		d, fsys := untimed(t, seed)
		synced(t, fsys, "data", "old")
		syncDir(t, fsys, "/")
		synced(t, fsys, "data.new", "newer")
		must(t, fsys.Rename("data.new", "data"))
		synced(t, fsys, "other", "x")
		d.PowerLoss()
		for _, f := range d.LastLoss().Files {
			seen = append(seen, f.String())
			if f.Unsynced || f.Path == "/data" && f.WritePath != "/data.new" {
				t.Errorf("seed %d: %#v", seed, f)
			}
		}
	}
	slices.Sort(seen)
	want := []string{
		"/data (5 bytes) reverted to an older file of 3 bytes",
		"/data.new (5 bytes) exists again after it was removed or renamed",
		"/other (1 bytes) no longer exists",
	}
	if seen = slices.Compact(seen); !slices.Equal(seen, want) {
		t.Errorf("got %q, want %q", seen, want)
	}
}
