package disk

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/sim"
)

// Loss lists what one power loss discarded on one disk.
type Loss struct {
	Disk  string
	At    sim.Time
	Event uint64
	Files []FileLoss // sorted by path
}

// NameChange is the effect of a power loss on a directory entry that was not synced.
type NameChange uint8

const (
	NameKept     NameChange = iota // the name refers to the same file as before
	NameLost                       // the name no longer exists
	NameReverted                   // the name refers to a file that had been replaced
	NameRestored                   // the name had been removed or renamed, and exists again
)

// ByteRange is the bytes of a file from From up to, but not including, To.
type ByteRange struct{ From, To int64 }

// FileLoss describes how one path differs before and after a power loss.
type FileLoss struct {
	Path                  string
	Name                  NameChange
	SizeBefore, SizeAfter int64
	// Ranges are the written bytes that were discarded, at the granularity of sectors. They are
	// only set for NameKept.
	Ranges []ByteRange
	// Unsynced is set if the file that had the name before held data that no sync covered.
	Unsynced bool
	// WriteEvent is the event that last wrote that file, and WritePath the path under which the
	// writer had opened it. WriteEvent is 0 if there was no write.
	WriteEvent uint64
	WritePath  string
}

// maxPrintedRanges limits the byte ranges that FileLoss.String lists.
const maxPrintedRanges = 4

// String describes the loss on one line.
func (f FileLoss) String() string {
	switch f.Name {
	case NameLost:
		return fmt.Sprintf("%s (%d bytes) no longer exists", f.Path, f.SizeBefore)
	case NameReverted:
		return fmt.Sprintf("%s (%d bytes) reverted to an older file of %d bytes", f.Path, f.SizeBefore, f.SizeAfter)
	case NameRestored:
		return fmt.Sprintf("%s (%d bytes) exists again after it was removed or renamed", f.Path, f.SizeAfter)
	}
	var ranges []string
	for _, r := range f.Ranges[:min(len(f.Ranges), maxPrintedRanges)] {
		ranges = append(ranges, fmt.Sprintf("%d-%d", r.From, r.To-1))
	}
	text := f.Path + " lost bytes " + strings.Join(ranges, ", ")
	if len(ranges) == 0 {
		text = f.Path + " lost a truncation"
	} else if more := len(f.Ranges) - len(ranges); more > 0 {
		text += fmt.Sprintf(" and %d more ranges", more)
	}
	if f.SizeAfter != f.SizeBefore {
		text += fmt.Sprintf("; its size went from %d to %d", f.SizeBefore, f.SizeAfter)
	}
	return text
}

// LastLoss returns what the most recent power loss discarded. Files is empty if it discarded
// nothing.
func (d *Disk) LastLoss() Loss { return d.lastLoss }

// lastWrite identifies the most recent write to a file.
type lastWrite struct {
	event uint64
	path  string
}

// cachedFile is a snapshot of a file just before a power loss. Comparing it with the surviving file
// keeps the report independent of how the power loss chooses the survivors.
type cachedFile struct {
	inode    *inode
	size     int64
	unsynced bool
	sectors  []cachedSector // the dirty ones, in file order
}

type cachedSector struct {
	offset int64
	data   []byte
}

// snapshotFiles returns the files by path, with copies of their dirty sectors.
func (v *volume) snapshotFiles() map[string]cachedFile {
	files := map[string]cachedFile{}
	v.walk(func(name string, n *inode) bool {
		if n.dir != nil {
			return true
		}
		c := &n.file
		f := cachedFile{inode: n, size: c.size, unsynced: len(c.dirty) > 0 || c.size != c.durableSize}
		for i := range c.dirty {
			offset, data := c.dirty[i].index*SectorSize, make([]byte, SectorSize)
			if n := c.readAt(data, offset); n > 0 {
				f.sectors = append(f.sectors, cachedSector{offset, data[:n]})
			}
		}
		slices.SortFunc(f.sectors, func(a, b cachedSector) int { return cmp.Compare(a.offset, b.offset) })
		files[name] = f
		return true
	})
	return files
}

// lostSince returns the paths that differ from a snapshot.
func (v *volume) lostSince(before map[string]cachedFile) []FileLoss {
	after := v.snapshotFiles()
	paths := slices.Concat(slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
	slices.Sort(paths)
	var losses []FileLoss
	for _, path := range slices.Compact(paths) {
		old, now := before[path], after[path]
		loss := FileLoss{Path: path, SizeBefore: old.size, SizeAfter: now.size, Unsynced: old.unsynced}
		switch {
		case old.inode == nil:
			loss.Name = NameRestored
		case now.inode == nil:
			loss.Name = NameLost
		case old.inode != now.inode:
			loss.Name = NameReverted
		default:
			if loss.Ranges = old.lostRanges(); len(loss.Ranges) == 0 && old.size == now.size {
				continue
			}
		}
		if old.inode != nil {
			loss.WriteEvent, loss.WritePath = old.inode.written.event, clean(old.inode.written.path)
		}
		losses = append(losses, loss)
	}
	return losses
}

// lostRanges returns the bytes of the snapshot that the file no longer has.
func (f *cachedFile) lostRanges() []ByteRange {
	var ranges []ByteRange
	add := func(from, to int64) {
		if n := len(ranges); n > 0 && ranges[n-1].To >= from {
			ranges[n-1].To = to
		} else if from < to {
			ranges = append(ranges, ByteRange{from, to})
		}
	}
	c := &f.inode.file
	var buf [SectorSize]byte
	for _, s := range f.sectors {
		if n := c.readAt(buf[:len(s.data)], s.offset); !bytes.Equal(buf[:n], s.data[:n]) {
			add(s.offset, s.offset+int64(n))
		}
	}
	if c.size < f.size {
		add(c.size, f.size)
	}
	return ranges
}
