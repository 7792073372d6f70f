package layertest

import (
	"errors"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// subdirFS presents one directory of a file system as its root.
type subdirFS struct {
	vfs.FS
	root string
}

// newSubdirFS creates the top-level directory root durably, and returns the file system below it.
func newSubdirFS(fs vfs.FS, root string) (vfs.FS, error) {
	if err := fs.MkdirAll(root, 0o755); err != nil {
		return nil, err
	}
	parent, err := fs.OpenDir(".")
	if err != nil {
		return nil, err
	}
	return subdirFS{fs, root}, errors.Join(parent.Sync(), parent.Close())
}

func (fs subdirFS) path(name string) string { return fs.PathJoin(fs.root, name) }

func (fs subdirFS) Unwrap() vfs.FS { return fs.FS }

func (fs subdirFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.FS.Create(fs.path(name), category)
}

func (fs subdirFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return fs.FS.Open(fs.path(name), opts...)
}

func (fs subdirFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return fs.FS.OpenReadWrite(fs.path(name), category, opts...)
}

func (fs subdirFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.FS.ReuseForWrite(fs.path(from), fs.path(to), category)
}

func (fs subdirFS) OpenDir(name string) (vfs.File, error) { return fs.FS.OpenDir(fs.path(name)) }

func (fs subdirFS) Link(from, to string) error { return fs.FS.Link(fs.path(from), fs.path(to)) }

func (fs subdirFS) Rename(from, to string) error { return fs.FS.Rename(fs.path(from), fs.path(to)) }

func (fs subdirFS) Remove(name string) error { return fs.FS.Remove(fs.path(name)) }

func (fs subdirFS) RemoveAll(name string) error { return fs.FS.RemoveAll(fs.path(name)) }

func (fs subdirFS) MkdirAll(name string, perm os.FileMode) error {
	return fs.FS.MkdirAll(fs.path(name), perm)
}

func (fs subdirFS) Lock(name string) (io.Closer, error) { return fs.FS.Lock(fs.path(name)) }

func (fs subdirFS) List(name string) ([]string, error) { return fs.FS.List(fs.path(name)) }

func (fs subdirFS) Stat(name string) (vfs.FileInfo, error) { return fs.FS.Stat(fs.path(name)) }

func (fs subdirFS) GetDiskUsage(name string) (vfs.DiskUsage, error) {
	return fs.FS.GetDiskUsage(fs.path(name))
}
