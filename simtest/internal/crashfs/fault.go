package crashfs

import (
	"syscall"

	"simulacrum/sim/disk"
)

// FaultKind is a way in which operations fail.
type FaultKind string

const (
	// WriteError fails one write with EIO, without effect.
	WriteError FaultKind = "a failed write"
	// SyncError fails one sync with EIO.
	SyncError FaultKind = "a failed sync"
	// ShortWrite cuts one write that extends a file short, with ENOSPC.
	ShortWrite FaultKind = "a short write"
	// FullDisk refuses new files and pages with ENOSPC until the process ends.
	FullDisk FaultKind = "a full disk"
)

// Fault is an injected failure. The zero value injects none.
type Fault struct {
	Kind FaultKind
	At   int        // the index of the operation
	On   FileSystem // the first file system on which it can happen
}

// Faults returns the faults that can hit operation i.
func (h *History) Faults(i int) (faults []Fault) {
	switch op := &h.Ops[i]; op.Kind {
	case Sync:
		faults = []Fault{{SyncError, i, Any}}
	case Create, Mkdir:
		faults = []Fault{{FullDisk, i, Any}}
	case Write:
		faults = []Fault{{WriteError, i, Any}}
		if op.allocatedBytes() < len(op.data) {
			faults = append(faults, Fault{FullDisk, i, Any})
		}
		if n, on := op.shortLength(); n > 0 {
			faults = append(faults, Fault{ShortWrite, i, on})
		}
	}
	return faults
}

// allocatedBytes returns how much of a write fits into the pages that its file has.
func (o *Op) allocatedBytes() int {
	allocated := (o.oldSize + disk.PageSize - 1) / disk.PageSize * disk.PageSize
	return int(max(0, min(o.end(), allocated)-o.offset))
}

// shortLength returns the length of a ShortWrite, or 0 if there is none. Linux runs out of space at
// the end of a page, and POSIX permits any length.
func (o *Op) shortLength() (int, FileSystem) {
	start := max(o.offset, o.oldSize)
	if start >= o.end() {
		return 0, Any
	}
	if cut := nextMultiple(start, disk.PageSize); cut < o.end() {
		return int(cut - o.offset), Any
	}
	return int((start+o.end())/2 - o.offset), POSIX
}

// inject sets the error of operation i if the fault hits it, and removes the data that is not written.
func (f Fault) inject(i int, op *Op) {
	length := 0
	switch {
	case f.Kind == FullDisk && i >= f.At && (op.Kind == Create || op.Kind == Mkdir || op.allocatedBytes() < len(op.data)):
		op.Err = syscall.ENOSPC
		length = op.allocatedBytes()
	case f.Kind == "" || f.Kind == FullDisk || i != f.At:
		return
	case f.Kind == ShortWrite:
		op.Err = syscall.ENOSPC
		length, _ = op.shortLength()
	default:
		op.Err = syscall.EIO
	}
	op.data = op.data[:length]
}
