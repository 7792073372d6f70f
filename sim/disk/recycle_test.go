package disk_test

import (
	"io"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim/disk"
)

// A file whose removal is not durable keeps its pages, and a reused page shows no old bytes.
func TestRecycledPages(t *testing.T) {
	old, returned := strings.Repeat("o", 2*disk.PageSize), 0
	for seed := range uint64(8) {
		d, fsys := untimed(t, seed)
		must(t, fsys.MkdirAll("other", 0o755))
		synced(t, fsys, "f", old)
		syncDir(t, fsys, "/")
		must(t, fsys.Remove("f"))
		syncDir(t, fsys, "other")
		d.PowerLoss()
		fsys = d.Mount(nil)
		syncDir(t, fsys, "/")
		f, err := fsys.Open("f")
		if err != nil {
			continue
		}
		returned++
		if b, _ := io.ReadAll(f); string(b) != old {
			t.Errorf("seed %d: the file came back with %d bytes", seed, len(b))
		}
		must(t, f.Close())
		must(t, fsys.Remove("f"))
		syncDir(t, fsys, "/")
		f, err = fsys.Create("g", "")
		must(t, err)
		_, err = f.WriteAt([]byte("n"), 3)
		must(t, err)
		if b, _ := io.ReadAll(f); string(b) != "\x00\x00\x00n" {
			t.Errorf("seed %d: the new file has %q", seed, b)
		}
	}
	if returned == 0 {
		t.Error("no power loss brought the file back")
	}
}

// Large files pass their list of dirty sectors on. Two that are written in turn must not share it.
func TestRecycledDirtyList(t *testing.T) {
	d, fsys := untimed(t, 1)
	const size = 1 << 20
	synced(t, fsys, "first", strings.Repeat("1", 2*size))
	var files []vfs.File
	for _, name := range []string{"a", "b"} {
		f, err := fsys.Create(name, "")
		must(t, err)
		_, err = f.WriteAt([]byte(strings.Repeat(name, size)), int64(len(files))*size) // different sectors
		must(t, err)
		files = append(files, f)
	}
	for _, f := range files {
		must(t, f.Sync())
	}
	syncDir(t, fsys, "/")
	d.PowerLoss()
	fsys = d.Mount(nil)
	for _, name := range []string{"a", "b"} {
		f, err := fsys.Open(name)
		must(t, err)
		if b, _ := io.ReadAll(f); strings.Count(string(b), name) != size {
			t.Errorf("%s kept %d of %d synced bytes", name, strings.Count(string(b), name), size)
		}
	}
}
