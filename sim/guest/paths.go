package guest

import (
	"encoding/binary"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"
)

// devices are files that every machine has, and no disk.
func (g *guest) devices(name string) *content {
	switch name {
	case "/dev/null":
		return &content{}
	case "/dev/urandom", "/dev/random":
		return &content{fill: func(p []byte) {
			for i := range p {
				p[i] = byte(g.rand.Uint64())
			}
		}}
	case "/etc/hosts":
		return &content{data: g.cfg.Hosts.text}
	}
	if g.cfg.Taps[name] != nil && path.Dir(name) == "/dev" {
		return &content{}
	}
	return nil
}

// rootGet(fd, *kind and length of its name)
func rootGet(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || !f.root {
		return eBADF
	}
	binary.LittleEndian.PutUint64(view(m, a[1], 8), uint64(len(f.path))<<32)
	return 0
}

// rootName(fd, *name, length)
func rootName(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || !f.root {
		return eBADF
	}
	copy(view(m, a[1], a[2]), f.path)
	return 0
}

// pathStat(dir, flags, *name, length, *stat)
func pathStat(g *guest, m api.Memory, a []uint64) errno {
	name, p := g.path(m, a[0], a[2], a[3]), view(m, a[4], 64)
	if d := g.devices(name); d != nil {
		putStat(p, inode(name, noInfo{}), typeRegular, int64(len(d.data)), 0)
		return 0
	}
	if name == "/" {
		putStat(p, inode(name, noInfo{}), typeDirectory, 0, 0)
		return 0
	}
	info, err := g.fs.Stat(name)
	if err != nil {
		return g.failed(err)
	}
	putInfo(p, name, info)
	return 0
}

// noInfo is that of a file without an inode.
type noInfo struct{ vfs.FileInfo }

// Sys implements vfs.FileInfo.
func (noInfo) Sys() any { return nil }

// makeDir(dir, *name, length)
func makeDir(g *guest, m api.Memory, a []uint64) errno {
	name := g.path(m, a[0], a[1], a[2])
	if _, err := g.fs.Stat(name); err == nil || name == "/" {
		return eEXIST
	}
	if dir := path.Dir(name); dir != "/" {
		if _, err := g.fs.Stat(dir); err != nil {
			return g.failed(err)
		}
	}
	return g.failed(g.fs.MkdirAll(name, 0o755))
}

// unlink(dir, *name, length)
func unlink(g *guest, m api.Memory, a []uint64) errno {
	name := g.path(m, a[0], a[1], a[2])
	if info, err := g.fs.Stat(name); err == nil && info.IsDir() {
		return eISDIR
	}
	return g.failed(g.fs.Remove(name))
}

// removeDir(dir, *name, length)
func removeDir(g *guest, m api.Memory, a []uint64) errno {
	name := g.path(m, a[0], a[1], a[2])
	info, err := g.fs.Stat(name)
	if err != nil {
		return g.failed(err)
	}
	if !info.IsDir() {
		return eNOTDIR
	}
	if names, err := g.fs.List(name); err == nil && len(names) > 0 {
		return eNOTEMPTY
	}
	return g.failed(g.fs.Remove(name))
}

// rename(dir, *name, length, new dir, *new name, length)
func rename(g *guest, m api.Memory, a []uint64) errno {
	from, to := g.path(m, a[0], a[1], a[2]), g.path(m, a[3], a[4], a[5])
	if err := g.fs.Rename(from, to); err != nil {
		return g.failed(err)
	}
	// An open directory is listed and searched by its path.
	for _, f := range g.files {
		if f != nil && (f.path == from || strings.HasPrefix(f.path, from+"/")) {
			f.path = to + f.path[len(from):]
		}
	}
	g.env.Probe(probeRenamed)
	return 0
}

// modTimeSetter is what the file system of a disk has beyond vfs.FS.
type modTimeSetter interface {
	SetModTime(name string, t time.Time) error
}

// setTimes(dir, lookup flags, *name, length, access time, modification time, flags). A file has only
// a modification time.
func setTimes(g *guest, m api.Memory, a []uint64) errno {
	fs, ok := g.fs.(modTimeSetter)
	if !ok {
		return eNOTSUP // a client has no disk
	}
	return g.failed(fs.SetModTime(g.path(m, a[0], a[2], a[3]), time.Unix(0, int64(a[5]))))
}

// link(dir, flags, *name, length, new dir, *new name, length)
func link(g *guest, m api.Memory, a []uint64) errno {
	return g.failed(g.fs.Link(g.path(m, a[0], a[2], a[3]), g.path(m, a[4], a[5], a[6])))
}

// Flags and rights of open.
const (
	openCreate    = 1
	openDirectory = 2
	openExclusive = 4
	openTruncate  = 8
	openAppend    = 1 // among the other flags
	openSynced    = 2 | 16
	rightRead     = 1 << 1
	rightWrite    = 1 << 6
)

// open(dir, lookup flags, *name, length, flags, rights, inherited rights, other flags, *fd)
func open(g *guest, m api.Memory, a []uint64) errno {
	name, flags, write := g.path(m, a[0], a[2], a[3]), a[4], a[5]&rightWrite != 0
	tap := g.cfg.Taps[name]
	if n := slices.Index([]string{"/dev/stdin", "/dev/stdout", "/dev/stderr"}, name); n >= 0 {
		return g.add(m, a[8], &file{kind: stdio, stdio: n, tap: tap})
	}
	if d := g.devices(name); d != nil {
		return g.add(m, a[8], &file{kind: device, path: name, device: d, tap: tap})
	}
	info, err := g.fs.Stat(name)
	exists := err == nil || name == "/"
	switch e := g.failed(err); {
	case !exists && (e != eNOENT || flags&openCreate == 0):
		return e
	case exists && flags&openCreate != 0 && flags&openExclusive != 0:
		return eEXIST
	}
	f := &file{kind: regular, path: name, append: a[7]&openAppend != 0, synced: a[7]&openSynced != 0, tap: tap}
	if !write {
		f.denied = writeAccess
	} else if a[5]&rightRead == 0 {
		f.denied = readAccess
	}
	switch {
	case exists && (name == "/" || info.IsDir()):
		if write {
			return eISDIR
		}
		f.kind = directory
		f.handle, err = g.fs.OpenDir(name)
	case flags&openDirectory != 0:
		return eNOTDIR
	case write || !exists || flags&openTruncate != 0:
		f.handle, err = g.fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	default:
		f.handle, err = g.fs.Open(name)
	}
	if err != nil {
		return g.failed(err)
	}
	if info, err = f.handle.Stat(); err != nil {
		return g.failed(err)
	}
	f.id = inode(name, info)
	if flags&openTruncate != 0 && f.kind == regular && info.Size() > 0 {
		if err := g.truncate(m, f, 0); err != nil {
			return g.failed(err)
		}
	}
	return g.add(m, a[8], f)
}

// entrySize is that of a directory's entry without its name.
const entrySize = 24

// fdReadDir(fd, *buffer, length, entries to skip, *written)
func fdReadDir(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != directory {
		return eBADF
	}
	if a[3] == 0 || f.names == nil {
		names, err := g.fs.List(f.path)
		if err != nil {
			return g.failed(err)
		}
		f.names = names
	}
	buf := view(m, a[1], a[2])
	total := len(buf)
	for i := int(a[3]); i < len(f.names) && len(buf) > 0; i++ {
		full := path.Join(f.path, f.names[i])
		info, err := g.fs.Stat(full)
		if err != nil {
			continue // removed meanwhile
		}
		e := make([]byte, entrySize, entrySize+len(f.names[i]))
		binary.LittleEndian.PutUint64(e, uint64(i+1))
		binary.LittleEndian.PutUint64(e[8:], inode(full, info))
		binary.LittleEndian.PutUint32(e[16:], uint32(len(f.names[i])))
		if e[20] = typeRegular; info.IsDir() {
			e[20] = typeDirectory
		}
		buf = buf[copy(buf, append(e, f.names[i]...)):]
	}
	putUint32(m, a[4], uint32(total-len(buf)))
	return 0
}
