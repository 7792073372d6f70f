package disk_test

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim"
	"simulacrum/sim/disk"
)

type mappable interface {
	cuttable
	Map(off int64, memory func() []byte) (unmap func(), err error)
}

// mappedFile is a durable file of eight sectors of zeros. Its last six are mapped, with two more beyond its end.
func mappedFile(t *testing.T, seed uint64) (d *disk.Disk, f mappable, memory []byte, unmap func()) {
	s := sim.New(sim.Config{Seed: seed})
	t.Cleanup(s.Close)
	d = disk.New(s, "n1", disk.Config{Ordered: true})
	created, err := d.Mount(nil).Create("f", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	f, memory = created.(mappable), make([]byte, 8*disk.SectorSize)
	if err = f.Truncate(8 * disk.SectorSize); err == nil {
		err = f.Sync()
	}
	if err == nil {
		unmap, err = f.Map(2*disk.SectorSize, func() []byte { return memory })
	}
	if err != nil {
		t.Fatal(err)
	}
	return d, f, memory, unmap
}

// stored is the file of mappedFile with a byte in all of its mapped part.
func stored(b byte) []byte {
	return append(make([]byte, 2*disk.SectorSize), bytes.Repeat([]byte{b}, 6*disk.SectorSize)...)
}

func storeAll(memory []byte, b byte) { copy(memory, bytes.Repeat([]byte{b}, len(memory))) }

// What is stored in mapped memory shows in a read and outlives the process. It is not taken over after the mapping has ended.
func TestMappedIsCached(t *testing.T) {
	d, f, memory, _ := mappedFile(t, 1)
	storeAll(memory, 1)
	b := make([]byte, 10)
	if _, err := f.ReadAt(b, 3*disk.SectorSize-5); err != nil || !bytes.Equal(b, memory[:10]) {
		t.Errorf("a read finds %v, %v", b, err)
	}
	storeAll(memory, 2)
	d.CrashProcess()
	storeAll(memory, 3)
	if !bytes.Equal(content(t, d.Mount(nil), "f"), stored(2)) {
		t.Error("the next process does not find what the last one left in its memory")
	}
	d, _, memory, unmap := mappedFile(t, 1)
	storeAll(memory, 4)
	unmap()
	storeAll(memory, 5)
	if !bytes.Equal(content(t, d.Mount(nil), "f"), stored(4)) {
		t.Error("the file does not have what the memory had when it was unmapped")
	}
}

// A loss of power keeps what was stored before a sync, and of later stores any sectors.
func TestMappedPowerLoss(t *testing.T) {
	seen := map[int]bool{} // how many sectors of the later store were kept
	for seed := range uint64(40) {
		d, f, memory, _ := mappedFile(t, seed)
		storeAll(memory, 1)
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
		storeAll(memory, 2)
		d.PowerLoss()
		found := content(t, d.Mount(nil), "f")
		if !bytes.Equal(bytes.ReplaceAll(found, []byte{2}, []byte{1}), stored(1)) {
			t.Fatalf("seed %d: what was synced is lost", seed)
		}
		seen[bytes.Count(found, []byte{2})/disk.SectorSize] = true
	}
	if !seen[0] || !seen[6] || len(seen) < 3 {
		t.Errorf("none, all and some of the sectors should be kept: %v", seen)
	}
}
