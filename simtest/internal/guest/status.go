package guest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/fnv"
	"io"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/disk"
)

// File types of WASI, and one for pipes that the overlay adds.
const (
	typeCharacter = 2
	typeDirectory = 3
	typeRegular   = 4
	typeDatagrams = 5
	typeSocket    = 6
	typeSymlink   = 7
	typePipe      = 8
)

// A program runs as an unprivileged user who owns all files, so only the owner's bits count.
const (
	permRead    = 0o400
	permWrite   = 0o200
	permExecute = 0o100
	permMask    = 0o7777
	// modeSocket is S_IFSOCK. The overlay passes it to open in order to bind a Unix socket.
	modeSocket = 0o140000
)

// status is the result of stat. The zero value describes a file that does not exist.
type status struct {
	disk.Attributes
	filetype       byte
	id             uint64
	links          int
	size, modified int64
	builtIn        bool // the machine provides the file, and the disk does not have it
}

func (s status) exists() bool            { return s.filetype != 0 }
func (s status) isDir() bool             { return s.filetype == typeDirectory }
func (s status) allows(perm uint32) bool { return s.Perm&perm == perm }

// Extensions of package vfs that a simulated disk has, and vfs.MemFS lacks.
type (
	attributeGetter interface {
		Attributes() disk.Attributes
		Links() int
	}
	attributeSetter interface {
		SetAttributes(disk.Attributes) error
	}
	modTimeSetter interface {
		SetModTime(name string, t time.Time) error
	}
)

func statusOf(name string, info vfs.FileInfo) status {
	s := status{filetype: typeRegular, links: 1, size: info.Size()}
	if i, ok := info.(attributeGetter); ok {
		s.Attributes, s.links, s.modified = i.Attributes(), i.Links(), info.ModTime().UnixNano()
		s.id, _ = info.Sys().(uint64)
	} else { // its modification times come from the host's clock
		s.Perm, s.id = 0o755, hashName(name)
	}
	if info.IsDir() {
		s.filetype, s.size = typeDirectory, disk.PageSize
	} else if s.Target != "" {
		s.filetype, s.size = typeSymlink, int64(len(s.Target))
	} else if s.Socket {
		s.filetype = typeSocket
	}
	return s
}

// specialStatus returns the status of a file that is not on the disk.
func specialStatus(name string, filetype byte, perm uint32) status {
	return status{Attributes: disk.Attributes{Perm: perm}, filetype: filetype, id: hashName(name), links: 1, builtIn: true}
}

// hashName returns an inode number for a file that has none.
func hashName(name string) uint64 {
	h := fnv.New64a()
	io.WriteString(h, name)
	return h.Sum64()
}

// put writes WASI's filestat. The permissions go into its padding, where the overlay reads them.
func (s status) put(m api.Memory, at uint64) {
	p := view(m, at, 64)
	for i, word := range []uint64{
		1, s.id, uint64(s.filetype) | uint64(s.Perm)<<32, uint64(s.links), uint64(s.size),
		uint64(cmp.Or(s.Accessed, s.modified)), uint64(s.modified), uint64(s.modified),
	} {
		binary.LittleEndian.PutUint64(p[8*i:], word)
	}
}

func (f *file) filetype() byte {
	switch f.kind {
	case stdio:
		return typeCharacter
	case directory:
		return typeDirectory
	case stream, listener, unconnected:
		return typeSocket
	case datagrams:
		return typeDatagrams
	case pipeEnd:
		return typePipe
	}
	return typeRegular
}

func (f *file) status() (status, error) {
	switch {
	case f.device != nil:
		return f.device.status(f.path), nil
	case f.handle == nil:
		return specialStatus(f.path, f.filetype(), 0o600), nil
	}
	info, err := f.handle.Stat()
	if err != nil {
		return status{}, err
	}
	return statusOf(f.path, info), nil
}

// fdStat(fd, *stat)
func fdStat(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	s, err := f.status()
	s.put(m, a[1])
	return g.failed(err)
}

// pathStat(dir, lookup flags, *name, length, *stat)
func pathStat(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[2], a[3]), lookupMode(a[1]))
	if e == 0 {
		e = g.injectedError("stat", n.path, n.id)
	}
	n.put(m, a[4])
	return e
}

// setAttributes replaces the attributes of a resolved name.
func (g *guest) setAttributes(name string, a disk.Attributes) errno {
	handle, err := g.fs.Open(name)
	if err != nil {
		return g.failed(err)
	}
	return g.failed(errors.Join(setAttributes(handle, a), handle.Close()))
}

// setAttributes does nothing on a file system without attributes, so that files can be created there.
func setAttributes(handle vfs.File, a disk.Attributes) error {
	if h, ok := handle.(attributeSetter); ok {
		return h.SetAttributes(a)
	}
	return nil
}

// chmod(dir, *name, length, permissions)
func chmod(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[1], a[2]), followLink)
	if e != 0 || n.builtIn {
		return cmp.Or(e, ePERM)
	}
	if _, hasDisk := g.fs.(modTimeSetter); !hasDisk {
		return g.unsupported("chmod without a simulated disk")
	}
	n.Perm = uint32(a[3]) & permMask
	return g.setAttributes(n.path, n.Attributes)
}

// fdChmod(fd, permissions)
func fdChmod(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	s, err := f.status()
	if err != nil {
		return g.failed(err)
	}
	if _, onDisk := f.handle.(attributeSetter); !onDisk {
		return g.unsupported("fchmod of a file that is not on a simulated disk")
	}
	s.Perm = uint32(a[1]) & permMask
	return g.failed(setAttributes(f.handle, s.Attributes))
}

// setTimes(dir, lookup flags, *name, length, access time, modification time, which to set)
func setTimes(g *guest, m api.Memory, a []uint64) errno {
	const setAccessed, setModified = 1, 4
	n, e := g.find(a[0], view(m, a[2], a[3]), lookupMode(a[1]))
	if e != 0 || n.builtIn {
		return cmp.Or(e, ePERM)
	}
	fs, ok := g.fs.(modTimeSetter)
	if !ok {
		return g.unsupported("file times without a simulated disk")
	}
	if n.Accessed = cmp.Or(n.Accessed, n.modified); a[6]&setAccessed != 0 {
		n.Accessed = int64(a[4])
	}
	if a[6]&setModified != 0 {
		n.modified = int64(a[5])
	}
	return cmp.Or(g.setAttributes(n.path, n.Attributes), g.failed(fs.SetModTime(n.path, time.Unix(0, n.modified))))
}

// touch sets the modification time of a resolved name to the present.
func (g *guest) touch(name string) { g.setModTime(name, g.env.Wall()) }

func (g *guest) setModTime(name string, nanoseconds int64) {
	if fs, ok := g.fs.(modTimeSetter); ok {
		_ = fs.SetModTime(name, time.Unix(0, nanoseconds)) // the caller has just used the name
	}
}
