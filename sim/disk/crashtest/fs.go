package crashtest

import (
	"io"
	"io/fs"
	"path"

	"github.com/cockroachdb/pebble/v2/vfs"
)

var _ vfs.FS = (*Recorder)(nil)

// locked runs a call that does not change the disk.
func locked[T any](r *Recorder, call func() (T, error)) (T, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return call()
}

// changing is Recorder.change for a call with a result.
func changing[T any](r *Recorder, op, name string, call func() (T, error)) (result T, err error) {
	err = r.change(op, name, func() error {
		result, err = call()
		return err
	})
	return result, err
}

func (r *Recorder) wrap(name string, f vfs.File, err error, opts []vfs.OpenOption) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	wrapped := &file{r, name, f}
	for _, o := range opts {
		o.Apply(wrapped)
	}
	return wrapped, nil
}

// Create implements vfs.FS.
func (r *Recorder) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := changing(r, "create", name, func() (vfs.File, error) { return r.fs.Create(name, c) })
	return r.wrap(name, f, err, nil)
}

// Open implements vfs.FS.
func (r *Recorder) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := locked(r, func() (vfs.File, error) { return r.fs.Open(name) })
	return r.wrap(name, f, err, opts)
}

// OpenDir implements vfs.FS.
func (r *Recorder) OpenDir(name string) (vfs.File, error) { return r.Open(name) }

// OpenReadWrite implements vfs.FS.
func (r *Recorder) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := changing(r, "open", name, func() (vfs.File, error) { return r.fs.OpenReadWrite(name, c) })
	return r.wrap(name, f, err, opts)
}

// ReuseForWrite implements vfs.FS.
func (r *Recorder) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := changing(r, "reuse", oldname, func() (vfs.File, error) { return r.fs.ReuseForWrite(oldname, newname, c) })
	return r.wrap(newname, f, err, nil)
}

// Link implements vfs.FS.
func (r *Recorder) Link(oldname, newname string) error {
	return r.change("link", newname, func() error { return r.fs.Link(oldname, newname) })
}

// Rename implements vfs.FS.
func (r *Recorder) Rename(oldname, newname string) error {
	return r.change("rename", oldname, func() error { return r.fs.Rename(oldname, newname) })
}

// Remove implements vfs.FS.
func (r *Recorder) Remove(name string) error {
	return r.change("remove", name, func() error { return r.fs.Remove(name) })
}

// RemoveAll implements vfs.FS.
func (r *Recorder) RemoveAll(name string) error {
	return r.change("remove", name, func() error { return r.fs.RemoveAll(name) })
}

// MkdirAll implements vfs.FS.
func (r *Recorder) MkdirAll(dir string, perm fs.FileMode) error {
	return r.change("mkdir", dir, func() error { return r.fs.MkdirAll(dir, perm) })
}

// Lock implements vfs.FS.
func (r *Recorder) Lock(name string) (io.Closer, error) {
	l, err := changing(r, "lock", name, func() (io.Closer, error) { return r.fs.Lock(name) })
	if err != nil {
		return nil, err
	}
	return fileLock{r, l}, nil
}

type fileLock struct {
	r     *Recorder
	inner io.Closer
}

func (l fileLock) Close() error {
	l.r.mu.Lock()
	defer l.r.mu.Unlock()
	return l.inner.Close()
}

// List implements vfs.FS.
func (r *Recorder) List(dir string) ([]string, error) {
	return locked(r, func() ([]string, error) { return r.fs.List(dir) })
}

// Stat implements vfs.FS.
func (r *Recorder) Stat(name string) (vfs.FileInfo, error) {
	return locked(r, func() (vfs.FileInfo, error) { return r.fs.Stat(name) })
}

// GetDiskUsage implements vfs.FS.
func (r *Recorder) GetDiskUsage(name string) (vfs.DiskUsage, error) {
	return locked(r, func() (vfs.DiskUsage, error) { return r.fs.GetDiskUsage(name) })
}

// PathBase implements vfs.FS.
func (*Recorder) PathBase(name string) string { return path.Base(name) }

// PathJoin implements vfs.FS.
func (*Recorder) PathJoin(elem ...string) string { return path.Join(elem...) }

// PathDir implements vfs.FS.
func (*Recorder) PathDir(name string) string { return path.Dir(name) }

// Unwrap implements vfs.FS. It hides the disk, whose direct use would not be recorded.
func (*Recorder) Unwrap() vfs.FS { return nil }

// file is an open file of a Recorder.
type file struct {
	r     *Recorder
	name  string
	inner vfs.File
}

func (f *file) Read(p []byte) (int, error) {
	return locked(f.r, func() (int, error) { return f.inner.Read(p) })
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	return locked(f.r, func() (int, error) { return f.inner.ReadAt(p, off) })
}

func (f *file) Write(p []byte) (int, error) {
	return changing(f.r, "write", f.name, func() (int, error) { return f.inner.Write(p) })
}

func (f *file) WriteAt(p []byte, off int64) (int, error) {
	return changing(f.r, "write", f.name, func() (int, error) { return f.inner.WriteAt(p, off) })
}

func (f *file) Close() error {
	f.r.mu.Lock()
	defer f.r.mu.Unlock()
	return f.inner.Close()
}

func (f *file) Stat() (vfs.FileInfo, error) { return locked(f.r, f.inner.Stat) }
func (f *file) Sync() error                 { return f.r.change("sync", f.name, f.inner.Sync) }
func (f *file) SyncData() error             { return f.Sync() }

// SyncTo, Preallocate and Prefetch promise nothing and do nothing, as on a simulated disk.

func (f *file) SyncTo(int64) (fullSync bool, err error) { return false, nil }
func (f *file) Preallocate(_, _ int64) error            { return nil }
func (f *file) Prefetch(_, _ int64) error               { return nil }
func (f *file) Fd() uintptr                             { return vfs.InvalidFd }
