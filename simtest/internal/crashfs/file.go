package crashfs

import (
	"bytes"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/sim/disk"
)

// handle is an open file of a simulated disk.
type handle interface {
	vfs.File
	Truncate(size int64) error
	SetAttributes(disk.Attributes) error
}

// file is an open file or directory of a Recorder.
type file struct {
	handle
	recorder *Recorder
	name     string
	number   uint64
	wrote    bool
}

func (r *Recorder) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &file{handle: f.(handle), recorder: r, name: name, number: r.number(name)}, nil
}

func (f *file) inode() inode { return f.recorder.inodes[f.number] }

func (f *file) size() int64 {
	info, err := f.Stat()
	if err != nil { // it is closed, so the operation fails too
		return 0
	}
	return info.Size()
}

// beginChange returns an operation that changes the file's content.
func (f *file) beginChange(kind Kind, offset int64) Op {
	op := f.recorder.begin(kind, f.name, f.inode())
	op.offset = offset
	op.oldSize = f.size()
	f.recorder.written[f.number] = f.recorder.Recording
	return op
}

// WriteAt implements vfs.File.
func (f *file) WriteAt(data []byte, offset int64) (int, error) {
	op := f.beginChange(Write, offset)
	op.data = data
	f.wrote = true
	f.recorder.inject(&op)
	n, err := f.handle.WriteAt(op.data, offset)
	return n, f.recorder.record(op, err)
}

// Truncate sets the size.
func (f *file) Truncate(size int64) error {
	op := f.beginChange(Truncate, size)
	return f.recorder.perform(op, func() error { return f.handle.Truncate(size) })
}

// SetAttributes sets the permissions and the target of a link. The first call for a new file is part
// of its creation.
func (f *file) SetAttributes(a disk.Attributes) error {
	r := f.recorder
	if r.created != untracked && r.created == f.inode() {
		r.created = untracked
		r.history.Ops[len(r.history.Ops)-1].attributes = a
		return f.handle.SetAttributes(a)
	}
	op := r.begin(Chmod, f.name, f.inode())
	op.attributes = a
	return r.perform(op, func() error { return f.handle.SetAttributes(a) })
}

// Sync implements vfs.File.
func (f *file) Sync() error { return f.BeginSync(fsmodel.Sync{})() }

// BeginSync starts a sync of the earlier writes. It takes effect when finish is called.
func (f *file) BeginSync(call fsmodel.Sync) (finish func() error) {
	r := f.recorder
	op := r.begin(Sync, f.name, f.inode())
	op.covers = len(r.history.Ops)
	op.sync = call
	return func() error {
		r.inject(&op)
		return r.record(op, nil)
	}
}

// mapping is a writable shared mapping. Stores make no call, so the recorder compares the memory with
// the file before each operation and mark.
type mapping struct {
	file   *file
	offset int64
	memory func() []byte
}

// Map makes the stores to memory count as writes from an offset on, until unmap is called.
func (f *file) Map(offset int64, memory func() []byte) (unmap func(), err error) {
	r, m := f.recorder, &mapping{f, offset, memory}
	r.written[f.number] = r.Recording
	r.mappings = append(r.mappings, m)
	return func() {
		if r.Recording {
			r.recordStores()
		} else {
			m.flush()
		}
		r.mappings = slices.DeleteFunc(r.mappings, func(o *mapping) bool { return o == m })
	}, nil
}

// ReadAt implements vfs.File. It sees the stores that are not recorded yet.
func (f *file) ReadAt(data []byte, offset int64) (int, error) {
	n, err := f.handle.ReadAt(data, offset)
	for _, m := range f.recorder.mappings {
		memory := m.memory()
		from, to := max(offset, m.offset), min(offset+int64(n), m.offset+int64(len(memory)))
		if m.file.number == f.number && from < to {
			copy(data[from-offset:to-offset], memory[from-m.offset:])
		}
	}
	return n, err
}

// recordStores records the changes of all mappings. Their order is unknown, so a kill keeps all or none.
func (r *Recorder) recordStores() {
	if !r.Recording {
		return
	}
	first := len(r.history.Ops)
	for _, m := range r.mappings {
		m.flush()
	}
	for i := first; i < len(r.history.Ops)-1; i++ {
		r.history.Ops[i].Continued = true
	}
}

// flush writes the changed part of each page to the file.
func (m *mapping) flush() {
	f, memory := m.file, m.memory()
	memory = memory[:max(0, min(int64(len(memory)), f.size()-m.offset))]
	f.recorder.Mapped = max(f.recorder.Mapped, len(memory))
	cached, offset := make([]byte, disk.PageSize), m.offset
	for stored := range slices.Chunk(memory, disk.PageSize) {
		_, _ = f.handle.ReadAt(cached, offset) // the last page ends with io.EOF
		if !bytes.HasPrefix(cached, stored) {
			from, to := 0, len(stored)
			for stored[from] == cached[from] {
				from++
			}
			for stored[to-1] == cached[to-1] {
				to--
			}
			op := f.recorder.newOp(Store, f.name, f.inode())
			op.data = stored[from:to]
			op.offset = offset + int64(from)
			_, err := f.handle.WriteAt(op.data, op.offset)
			_ = f.recorder.record(op, err) // the guest maps only writable files, and the disk has no faults
		}
		offset += disk.PageSize
	}
}
