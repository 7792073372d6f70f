package memdb

import (
	"bytes"
	"errors"
	iofs "io/fs"
	"path"

	"github.com/cockroachdb/pebble/v2/vfs"
)

var errInjected = errors.New("injected I/O error")

// tempFS holds the spill files of one execution of a plan, and can fail one operation on them. It
// implements only the methods of vfs.FS that operators call.
type tempFS struct {
	vfs.FS
	failAt     int // the number of the operation that fails, counted from 1; 0 for none
	operations int
	files      int // created and not removed
}

// nextOperation counts an operation, and returns an error if it is the one to fail.
func (fs *tempFS) nextOperation() error {
	fs.operations++
	if fs.operations == fs.failAt {
		return errInjected
	}
	return nil
}

func (fs *tempFS) PathJoin(elements ...string) string { return path.Join(elements...) }

func (fs *tempFS) MkdirAll(string, iofs.FileMode) error { return nil }

func (fs *tempFS) Create(string, vfs.DiskWriteCategory) (vfs.File, error) {
	if err := fs.nextOperation(); err != nil {
		return nil, err
	}
	fs.files++
	return &tempFile{fs: fs}, nil
}

func (fs *tempFS) Remove(string) error {
	fs.files--
	return nil
}

// tempFile is a file of a tempFS.
type tempFile struct {
	vfs.File
	fs   *tempFS
	data []byte
}

func (f *tempFile) Write(p []byte) (int, error) {
	if err := f.fs.nextOperation(); err != nil {
		return 0, err
	}
	f.data = append(f.data, p...)
	return len(p), nil
}

func (f *tempFile) ReadAt(p []byte, offset int64) (int, error) {
	if err := f.fs.nextOperation(); err != nil {
		return 0, err
	}
	return bytes.NewReader(f.data).ReadAt(p, offset)
}

// Close drops the contents, so that a later read loses rows instead of going unnoticed.
func (f *tempFile) Close() error {
	f.data = nil
	return nil
}
