package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/sim/env"
)

// syncDelay is the time before a sync reaches the disk. The other goroutines run meanwhile, so a
// fault at probeSyncing finds the answers sent that did not wait for the sync.
const syncDelay = 50 * time.Microsecond

// syncCall is a sync that was begun for one goroutine, while others go on.
type syncCall struct {
	done   bool
	result errno
}

// fdSync(fd) has the whole program wait. The standard library calls syncStart instead.
func fdSync(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0] &^ syncDataOnly)
	if f == nil {
		return eBADF
	}
	if f.handle == nil {
		return eINVAL
	}
	var err error
	finish := f.beginSync(f.syncOf(a[0]))
	g.waiting(func() { err = finish() })
	g.env.Probe(probeSynced)
	return g.failed(err)
}

// syncBeginner is a file that needs to know when the program calls a sync, because it does not cover
// the writes that other goroutines make during syncDelay.
type syncBeginner interface {
	BeginSync(fsmodel.Sync) (finish func() error)
}

// partSyncer is a file that can sync a part of its content.
type partSyncer interface {
	SyncPart(fsmodel.Sync) error
}

// syncDataOnly is a flag that the overlay adds to the descriptor of fdatasync.
const syncDataOnly = 1 << 30

// syncOf returns the kind of sync that a program asks for with a descriptor of the file.
func (f *file) syncOf(fd uint64) fsmodel.Sync {
	call := f.syncOnly
	call.DataOnly = call.DataOnly || fd&syncDataOnly != 0
	return call
}

// beginSync starts a sync, and returns the function that waits for the disk.
func (f *file) beginSync(call fsmodel.Sync) (finish func() error) {
	switch handle := f.handle.(type) {
	case syncBeginner:
		return handle.BeginSync(call)
	case partSyncer:
		return func() error { return handle.SyncPart(call) }
	}
	return f.handle.Sync
}

// syncStart(fd, *new fd) begins a sync. The new descriptor becomes readable when the sync is done,
// and a read returns its error.
func syncStart(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0] &^ syncDataOnly)
	if f == nil {
		return eBADF
	}
	if f.handle == nil {
		return eINVAL
	}
	s := &syncCall{}
	finish, name, notify := f.beginSync(f.syncOf(a[0])), f.path, g.cfg.Syncing
	g.env.Go("guest sync", func(t env.Task) {
		_ = t.Sleep(syncDelay)
		g.env.Probe(probeSyncing)
		if notify != nil {
			notify(name)
		}
		err := finish()
		g.env.Probe(probeSynced)
		s.done, s.result = true, g.failed(err)
		g.task.Wake()
	})
	return g.add(m, a[1], &file{kind: syncing, sync: s})
}

// lock is what a descriptor holds of its file's advisory lock.
type lock uint8

const (
	unlocked lock = iota
	shared
	exclusive
)

// The locks of flock and the record locks of open file descriptions do not exclude each other.
const (
	flockKind = iota
	recordKind
	lockKinds
)

// The operations of flock, and a flag of the overlay that selects recordKind.
const (
	lockShared    = 1
	lockExclusive = 2
	lockNoWait    = 4
	lockRelease   = 8
	lockRecord    = 1 << 16
)

// conflictingLock returns the lock of another descriptor that excludes want, or unlocked.
func (g *guest) conflictingLock(f *file, kind int, want lock) lock {
	for _, o := range g.files {
		if o != nil && o != f && o.id == f.id && o.locks[kind] != unlocked && max(want, o.locks[kind]) == exclusive {
			return o.locks[kind]
		}
	}
	return unlocked
}

// lockFile(fd, how) returns EAGAIN if another descriptor holds the lock. The overlay does the waiting.
func lockFile(g *guest, _ api.Memory, a []uint64) errno {
	f, kind := g.file(a[0]), flockKind
	if f == nil || f.handle == nil { // a directory can be locked as well
		return eBADF
	}
	if a[1]&lockRecord != 0 {
		kind = recordKind
	}
	switch how := a[1] &^ (lockNoWait | lockRecord); {
	case how == lockRelease:
		f.locks[kind] = unlocked
	case how != lockShared && how != lockExclusive:
		return eINVAL
	case g.conflictingLock(f, kind, lock(how)) != unlocked:
		if kind == flockKind { // a conversion gives up the old lock first
			f.locks[kind] = unlocked
		}
		return eAGAIN
	default:
		f.locks[kind] = lock(how)
	}
	return 0
}

// room(*total, *free) tells the size of the disk and what is left of it, in bytes.
func room(g *guest, m api.Memory, a []uint64) errno {
	usage, err := g.fs.GetDiskUsage("/")
	if err != nil {
		return eNOTSUP
	}
	binary.LittleEndian.PutUint64(view(m, a[0], 8), usage.TotalBytes)
	binary.LittleEndian.PutUint64(view(m, a[1], 8), usage.AvailBytes)
	return 0
}
