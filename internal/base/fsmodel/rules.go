package fsmodel

import "time"

const (
	// SectorSize is what a device writes atomically. This is an assumption, and was not measured.
	SectorSize = 512
	// PageSize is the unit of Linux's page cache, and the default size of a block of ext4.
	PageSize = 4096
	// CommitInterval is the greatest age of ext4's running transaction: its default option commit=5.
	CommitInterval = 5 * time.Second
)

// FileSystem is a model of what a power loss leaves. Each has all states of the ones before it.
type FileSystem int

const (
	// Any writes whole operations in their order, and any sync writes all of them.
	Any FileSystem = iota
	// Ext4 has the default options of Linux 6.1: data=ordered, delalloc and dioread_nolock.
	Ext4
	// POSIX orders only the changes of one sector, of one file's size and of one name.
	POSIX
)

// HasJournal reports whether a durable change of metadata makes all earlier changes of names durable.
// Measured: names.
func (fs FileSystem) HasJournal() bool { return fs != POSIX }

// GrowthUnit returns the multiples at which a power loss can cut an append. Measured: appends.
func (fs FileSystem) GrowthUnit() int64 {
	if fs == POSIX {
		return SectorSize
	}
	return PageSize
}

// Change is what a change of metadata does to the file or directory that is synced later.
type Change int

// The kinds of changes.
const (
	Unrelated    Change = iota
	Resized             // the file gets another size, or a new page
	Created             // it gets its first name
	Renamed             // it gets another name, or loses one
	EntryChanged        // a name in the directory is created, removed, or the target of a rename
)

// Sync describes a call that makes something durable. The zero value is fsync of a file.
type Sync struct {
	Directory bool
	// DataOnly is set for fdatasync, msync and synchronous writes.
	DataOnly bool
	// Offset and Length are the range of msync or of a synchronous write. A length of 0 means the whole file.
	Offset, Length int64
}

// Commits reports whether a sync makes an earlier change durable.
//
// By fsync(2), a file's sync covers its size but not its name, which needs a sync of the directory that
// contains the name. A rename between directories is therefore unrelated to the old directory.
//
// On ext4, a directory's sync commits the whole journal. A file's sync commits it only up to the file's
// last change, and fdatasync ignores a rename. Measured: names.
func (fs FileSystem) Commits(s Sync, c Change) bool {
	switch {
	case fs == Any, c == Resized, c == EntryChanged:
		return true
	case fs == POSIX:
		return false
	case c == Renamed && !s.DataOnly:
		return true
	}
	return s.Directory || c == Created
}

// CoversData reports whether the sync writes the byte at an offset. It writes the whole pages of its
// range. Measured: syncs of a range.
func (s Sync) CoversData(offset int64) bool {
	return s.Length == 0 || s.Offset/PageSize <= offset/PageSize && offset < pageEnd(s.Offset+s.Length)
}

// CoveredSize returns how much of an appended size the sync makes durable: up to the last page of its
// range. Measured: syncs of a range.
func (s Sync) CoveredSize(size int64) int64 {
	if s.Length == 0 {
		return size
	}
	return min(size, pageEnd(s.Offset+s.Length))
}

// ZeroedUpTo returns the end of the bytes that a truncation to a size overwrites with zeros. Those, and
// later writes to them, can be durable while the file still has its old size. Measured: truncations.
func ZeroedUpTo(size int64) int64 { return pageEnd(size) }

func pageEnd(size int64) int64 { return (size + PageSize - 1) / PageSize * PageSize }
