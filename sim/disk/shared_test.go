package disk

import (
	"bytes"
	"testing"

	"simulacrum/sim"
)

// Disks hold shared bytes without a copy, and nothing that happens to one of them changes the bytes.
func TestSharedPagesAreCopiedOnWrite(t *testing.T) {
	original := bytes.Repeat([]byte("shared"), 3*PageSize/6+10)
	for name, change := range map[string]func(*Disk, *file){
		"write":      func(_ *Disk, f *file) { f.WriteAt([]byte("x"), 5) },
		"truncate":   func(_ *Disk, f *file) { f.Truncate(5) },
		"power loss": func(d *Disk, _ *file) { d.PowerLoss() },
		"torn size":  func(_ *Disk, f *file) { f.inode.file.truncate(5) },
		"rot":        func(d *Disk, f *file) { f.Sync(); d.durableSectors("")[0].bytes()[0]++ },
	} {
		s := sim.New(sim.Config{Seed: 1})
		d, shared := New(s, "n1", Config{}), bytes.Clone(original)
		created, err := d.Mount(nil).Create("f", "")
		if err != nil {
			t.Fatal(err)
		}
		f := created.(*file)
		if _, err := f.WriteShared(shared); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, len(original))
		if f.ReadAt(got, 0); !bytes.Equal(got, original) || &f.inode.file.pages[1].data[0] != &shared[PageSize] {
			t.Fatal("the file does not refer to the shared bytes")
		}
		if change(d, f); !bytes.Equal(shared, original) {
			t.Errorf("%s changed the shared bytes", name)
		}
		s.Close()
	}
}
