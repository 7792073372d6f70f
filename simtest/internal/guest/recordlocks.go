package guest

import (
	"encoding/binary"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// lockedRange is a record lock of an open file description on the bytes [from, to).
type lockedRange struct {
	owner    *file
	lock     lock
	from, to int64
}

// excludes reports whether the held lock r keeps another description from getting want.
func (r lockedRange) excludes(want lockedRange) bool {
	rivals := r.owner != want.owner && r.owner.id == want.owner.id
	overlap := r.from < want.to && want.from < r.to
	incompatible := want.lock != unlocked && max(r.lock, want.lock) == exclusive
	return rivals && overlap && incompatible
}

// withRange returns the locks after an owner has locked or unlocked a range. As on Linux, that splits
// its locks of another type, and merges those of the same type.
func withRange(held []lockedRange, change lockedRange) (result []lockedRange) {
	merged := change
	for _, r := range held {
		switch {
		case r.owner != change.owner || r.to < change.from || change.to < r.from:
			result = append(result, r)
		case r.lock == change.lock:
			merged.from = min(merged.from, r.from)
			merged.to = max(merged.to, r.to)
		default:
			result = append(result, lockedRange{r.owner, r.lock, r.from, change.from}, lockedRange{r.owner, r.lock, change.to, r.to})
		}
	}
	return slices.DeleteFunc(append(result, merged), func(r lockedRange) bool { return r.lock == unlocked || r.from >= r.to })
}

// The commands of recordLock. The overlay passes these numbers.
const (
	recordTest = iota
	// A process's own locks exclude only other processes, and its machine has none.
	recordSetForProcess
	recordSetForDescription
)

// recordLock(fd, command, lock, from, to, *conflict) returns EAGAIN if another description holds a
// conflicting lock, and then writes its type, start and end. The overlay does the waiting.
func recordLock(g *guest, m api.Memory, a []uint64) errno {
	f, k := g.file(a[0]), &g.kernel
	if f == nil {
		return eBADF
	}
	// A description loses its locks when its last descriptor is closed.
	k.ranges = slices.DeleteFunc(k.ranges, func(r lockedRange) bool { return !slices.Contains(g.files, r.owner) })
	want := lockedRange{f, lock(a[2]), int64(a[3]), int64(a[4])}
	for _, held := range k.ranges {
		if held.excludes(want) {
			conflict := view(m, a[5], 3*8)
			for i, word := range []int64{int64(held.lock), held.from, held.to} {
				binary.LittleEndian.PutUint64(conflict[8*i:], uint64(word))
			}
			return eAGAIN
		}
	}
	if a[1] == recordSetForDescription {
		k.ranges = withRange(k.ranges, want)
	}
	if a[1] != recordTest && want.lock != unlocked {
		g.reportLock(f)
	}
	return 0
}

// flock(fd, how) is lockFile, and reports a granted lock.
func flock(g *guest, m api.Memory, a []uint64) errno {
	e := lockFile(g, m, a)
	if e == 0 && a[1]&lockRelease == 0 {
		g.reportLock(g.file(a[0]))
	}
	return e
}

func (g *guest) reportLock(f *file) {
	if g.cfg.Locked != nil {
		g.cfg.Locked(f.path)
	}
}
