package disk_test

import (
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/disk"
)

func TestCrashImagesOfAnAppend(t *testing.T) {
	d, fsys := untimed(t, 1)
	f := create(t, fsys, "f", "")
	syncDir(t, fsys, "/")
	_, err := f.Write([]byte(fill("a", 3)))
	must(t, err)
	before := d.Digest()
	n := 0
	for range d.CrashImages(sim.New(sim.Config{})) {
		n++
	}
	// The empty file, 8 subsets at full size, and files that end with sector 1 (1) or 2 (2).
	if n != 12 || d.Digest() != before {
		t.Errorf("%d images, want 12; disk unchanged: %t", n, d.Digest() == before)
	}
}

// The enumerated images are exactly those that PowerLoss draws.
func TestCrashImagesMatchPowerLoss(t *testing.T) {
	d, fsys := untimed(t, 1)
	synced(t, fsys, "old", fill("o", 1))
	syncDir(t, fsys, "/")
	f, err := fsys.OpenReadWrite("old", "")
	must(t, err)
	_, err = f.WriteAt([]byte(fill("n", 2)), 0)
	must(t, err)
	create(t, fsys, "temp", "t")
	must(t, fsys.Rename("temp", "new"))

	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	drawn := map[[32]byte]bool{}
	for range 3000 {
		c := d.Clone(s, "clone")
		c.PowerLoss()
		drawn[c.Digest()] = true
	}
	n := 0
	for image := range d.CrashImages(s) {
		if n++; !drawn[image.Digest()] {
			t.Errorf("never drawn:\n%v", image)
		}
		for v := range image.Walk() {
			if v.Dirty > 0 {
				t.Errorf("%s has unsynced sectors after a power loss", v.Path)
			}
		}
	}
	if n != len(drawn) {
		t.Errorf("%d images enumerated, %d drawn", n, len(drawn))
	}
}

func TestDigestSeesLinks(t *testing.T) {
	var disks [2]*disk.Disk
	for i := range disks {
		d, fsys := untimed(t, 1)
		put(t, fsys, "a", "x")
		if disks[i] = d; i == 0 {
			put(t, fsys, "b", "x")
		} else {
			must(t, fsys.Link("a", "b"))
		}
	}
	if disks[0].Digest() == disks[1].Digest() {
		t.Error("a copy and a hard link have the same digest")
	}
}
