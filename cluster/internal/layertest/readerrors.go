package layertest

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim/env"
)

var errInjected = errors.New("a read error of the test")

// failingFS fails one read of a file, or reports little free space, on request.
type failingFS struct {
	vfs.FS
	countdown int    // the read that brings it to 0 fails
	capacity  uint64 // see GetDiskUsage
}

func (fs *failingFS) Unwrap() vfs.FS { return fs.FS }

func (fs *failingFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, opts...)
	if err != nil {
		return nil, err
	}
	return failingFile{f, fs}, nil
}

type failingFile struct {
	vfs.File
	fs *failingFS
}

func (f failingFile) ReadAt(b []byte, offset int64) (int, error) {
	if f.fs.countdown--; f.fs.countdown == 0 {
		return 0, errInjected
	}
	return f.File.ReadAt(b, offset)
}

// failingEnv is an Env with a failingFS.
type failingEnv struct {
	env.Env
	fs *failingFS
}

func (e failingEnv) FS() vfs.FS      { return e.fs }
func (e failingEnv) Unwrap() env.Env { return e.Env }

// readFromFailingDisk makes a read while the disk fails once. The read must return that error or the
// right result. The flush puts the data into blocks that are not cached.
func (m *machine) readFromFailingDisk(fs *failingFS) {
	if m.draw(4, "flush") == 0 && m.succeeded(m.eng.Flush(m.task)) {
		fs.countdown = 1 + m.draw(3, "failing read")
		m.log("disk read %d fails", fs.countdown)
		oneOf(m, "read", m.get, m.scan, m.scan, m.refresh, m.query)()
		fs.countdown = 0
	}
}

// scanFailingDisk counts the keys while the disk fails once. The iterator must report that error or
// have all of them. The compaction puts the data into several tables whose blocks are not cached.
func (x *Engine) scanFailingDisk() {
	if x.compact(); x.err != nil {
		return
	}
	x.fs.countdown = 1 + x.rng.IntN(1<<x.rng.IntN(4))
	x.log("disk read %d fails", x.fs.countdown)
	it := x.engine.NewIter(nil, nil)
	defer it.Close()
	start, step := it.First, it.Next
	if x.rng.IntN(2) == 0 {
		start, step = it.Last, it.Prev
	}
	missing := 0
	for _, value := range x.current() {
		if value != nil {
			missing++
		}
	}
	for ok := start(); ok; ok = step() {
		missing--
	}
	x.fs.countdown = 0
	if err := it.Err(); !errors.Is(err, errInjected) && x.succeeded(err) && missing != 0 {
		x.fail("a scan during a read error has missed %d keys, and reported no error", missing)
	}
}
