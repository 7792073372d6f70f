package server

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// errStoreFailed is the error of everything that a store does after it has failed, and the value
// with which storeEnv.Fatal panics.
var errStoreFailed = errors.New("the store is offline")

// storeEnv is the environment of one incarnation of a store on a node with several disks. Its
// Fatal stops only that store: it disables the store's timers, cancels its tasks, closes its files,
// and unwinds the caller to the nearest Server.Guard.
type storeEnv struct {
	env.Env
	server    *Server
	fs        *fencedFS
	onFailure func(reason error)
	tasks     []env.Task // that have not returned
	memory    int64
}

func (e *storeEnv) failed() bool { return e.fs.fenced }

// Unwrap returns the environment that implements env.Hooks.
func (e *storeEnv) Unwrap() env.Env { return e.Env }

// FS implements env.Env.
func (e *storeEnv) FS() vfs.FS { return e.fs }

// After implements env.Process.
func (e *storeEnv) After(d time.Duration, label string, fn func()) env.Timer {
	return e.Env.After(d, label, func() {
		if !e.failed() {
			e.server.Guard(fn)
		}
	})
}

// Go implements env.Process.
func (e *storeEnv) Go(label string, fn func(env.Task)) env.Task {
	task := e.Env.Go(label, func(t env.Task) {
		if !e.failed() {
			e.server.Guard(func() { fn(t) })
		}
		e.tasks = slices.DeleteFunc(e.tasks, func(o env.Task) bool { return o == t })
	})
	e.tasks = append(e.tasks, task)
	return task
}

// Memory implements env.Process.
func (e *storeEnv) Memory(delta int64) {
	if !e.failed() {
		e.memory += delta
		e.Env.Memory(delta)
	}
}

// Fatal implements env.Process.
func (e *storeEnv) Fatal(reason error) {
	if !e.failed() {
		e.fs.fence()
		e.Env.Memory(-e.memory)
		e.onFailure(reason)
		for _, t := range e.tasks {
			t.Cancel(errStoreFailed)
		}
	}
	e.server.unwinding = true
	panic(errStoreFailed)
}

// Guard calls fn, and reports false if a store failed inside it. Every call into a store or replica
// from outside needs it on a node with several disks, because such a failure unwinds the caller.
func (s *Server) Guard(fn func()) (ok bool) {
	defer func() {
		if s.unwinding {
			s.unwinding = false
			//determinism:ok it catches only the panic of storeEnv.Fatal, and passes all others on
			if r := recover(); r != nil && r != errStoreFailed {
				panic(r)
			}
		}
	}()
	fn()
	return true
}

// fencedFS is a file system whose user can be cut off. A task of a failed store may still be
// running when the store is reopened, and must not touch the files of its successor.
type fencedFS struct {
	vfs.FS
	fenced bool
	files  []*fencedFile // that are open
}

// fence makes all later calls fail, and closes all files so that their space can be freed.
func (f *fencedFS) fence() {
	f.fenced = true
	for _, file := range f.files {
		file.File.Close()
	}
	f.files = nil
}

func (f *fencedFS) check(name string) error {
	if f.fenced {
		return fmt.Errorf("%s: %w", name, errStoreFailed)
	}
	return nil
}

func (f *fencedFS) open(name string, open func() (vfs.File, error)) (vfs.File, error) {
	if err := f.check(name); err != nil {
		return nil, err
	}
	inner, err := open()
	if err != nil {
		return nil, err
	}
	file := &fencedFile{inner, f}
	f.files = append(f.files, file)
	return file, nil
}

func (f *fencedFS) change(name string, change func() error) error {
	if err := f.check(name); err != nil {
		return err
	}
	return change()
}

// Create implements vfs.FS.
func (f *fencedFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return f.open(name, func() (vfs.File, error) { return f.FS.Create(name, c) })
}

// Open implements vfs.FS.
func (f *fencedFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return f.open(name, func() (vfs.File, error) { return f.FS.Open(name, opts...) })
}

// OpenReadWrite implements vfs.FS.
func (f *fencedFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return f.open(name, func() (vfs.File, error) { return f.FS.OpenReadWrite(name, c, opts...) })
}

// OpenDir implements vfs.FS.
func (f *fencedFS) OpenDir(name string) (vfs.File, error) {
	return f.open(name, func() (vfs.File, error) { return f.FS.OpenDir(name) })
}

// ReuseForWrite implements vfs.FS.
func (f *fencedFS) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return f.open(to, func() (vfs.File, error) { return f.FS.ReuseForWrite(from, to, c) })
}

// Link implements vfs.FS.
func (f *fencedFS) Link(from, to string) error {
	return f.change(to, func() error { return f.FS.Link(from, to) })
}

// Rename implements vfs.FS.
func (f *fencedFS) Rename(from, to string) error {
	return f.change(to, func() error { return f.FS.Rename(from, to) })
}

// Remove implements vfs.FS.
func (f *fencedFS) Remove(name string) error {
	return f.change(name, func() error { return f.FS.Remove(name) })
}

// RemoveAll implements vfs.FS.
func (f *fencedFS) RemoveAll(name string) error {
	return f.change(name, func() error { return f.FS.RemoveAll(name) })
}

// MkdirAll implements vfs.FS.
func (f *fencedFS) MkdirAll(dir string, perm fs.FileMode) error {
	return f.change(dir, func() error { return f.FS.MkdirAll(dir, perm) })
}

// Unwrap implements vfs.FS.
func (f *fencedFS) Unwrap() vfs.FS { return f.FS }

// fencedFile is an open file of a fencedFS. After the fence it is closed, so its calls fail.
type fencedFile struct {
	vfs.File
	fs *fencedFS
}

// Close implements vfs.File.
func (f *fencedFile) Close() error {
	if f.fs.fenced {
		return nil
	}
	f.fs.files = slices.DeleteFunc(f.fs.files, func(o *fencedFile) bool { return o == f })
	return f.File.Close()
}
