package layertest

import "github.com/cockroachdb/pebble/v2/vfs"

// minSpareRange is the least range from which free space is drawn. It exceeds what the engine
// reserves for its log and manifest, so that a small store also gets enough in some rounds.
const minSpareRange = 64 << 10

// ampleSpace is far more than all keys and values of the test occupy.
const ampleSpace = 256 << 20

// GetDiskUsage reports a disk of fs.capacity bytes, if that is set. Writes beyond it still succeed,
// because a failed write of the log would end the process.
func (fs *failingFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	usage, err := fs.FS.GetDiskUsage(path)
	if err == nil && fs.capacity > 0 {
		usage.TotalBytes = max(fs.capacity, usage.UsedBytes)
		usage.AvailBytes = min(usage.AvailBytes, usage.TotalBytes-usage.UsedBytes)
	}
	return usage, err
}

// shrinkDisk leaves about as much free space as a compaction needs. The fault disk-full leaves none,
// so under it no compaction starts and then has to stop.
func (x *Engine) shrinkDisk() {
	usage, err := x.fs.FS.GetDiskUsage(x.dir)
	if !x.succeeded(err) {
		return
	}
	free := x.rng.Int64N(minSpareRange + 3*x.engine.Metrics().TableBytes)
	x.log("leave %d bytes free", free)
	x.fs.capacity = usage.UsedBytes + uint64(free)
}

// restoreDisk undoes shrinkDisk, and checks that no compaction waits any longer, unless a fault has filled the disk.
func (x *Engine) restoreDisk() {
	x.log("restore the free space")
	x.fs.capacity = 0
	x.compact()
	_, available, err := x.engine.Disk()
	if needed := x.engine.SpaceNeeded(); x.succeeded(err) && needed > 0 && available > ampleSpace {
		x.fail("a compaction still waits for %d bytes, although %d are free", needed, available)
	}
}
