package guest

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"io"
	"path"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"
)

type kind uint8

const (
	stdio kind = iota
	directory
	regular
	device    // a file that no disk has, such as /etc/hosts
	stream    // a connection
	listener  // of connections
	syncing   // a sync that was begun: readable when it is done
	datagrams // a UDP socket
)

// maxFiles is how many descriptors a program may have open.
const maxFiles = 1 << 16

// file is an open descriptor.
type file struct {
	kind   kind
	root   bool // the directory below which all names are looked up
	path   string
	id     uint64 // of a regular file: the same for all its names and descriptors
	handle vfs.File
	others *int // how many more descriptors and mappings have the handle; nil: none
	pos    int64
	append bool
	denied access
	tap    func(text []byte) // of Config.Taps
	stdio  int               // the number of a standard stream
	synced bool              // by each write: O_SYNC
	locked lock
	names  []string // of a directory that is being listed
	device *content
	conn   *conn
	port   *port
	socket *socket
	sync   *syncCall
}

// access is a set of operations on an open file.
type access uint8

const (
	readAccess access = 1 << iota
	writeAccess
)

// content is that of a device.
type content struct {
	data []byte
	fill func(p []byte) // endless, instead of data
}

// ready reports whether a read or write would not have to wait.
func (f *file) ready(read bool) bool {
	switch f.kind {
	case stream:
		if read {
			return f.conn.readable()
		}
		return f.conn.writable()
	case listener:
		return len(f.port.queue) > 0
	case syncing:
		return f.sync.done
	case datagrams:
		return !read || len(f.socket.queue) > 0
	}
	return true
}

// file is that of a descriptor, nil if it is not open.
func (g *guest) file(fd uint64) *file {
	if fd < uint64(len(g.files)) {
		return g.files[fd]
	}
	return nil
}

// regular is the file of a descriptor that has content on the disk, or nil.
func (g *guest) regular(fd uint64) *file {
	if f := g.file(fd); f != nil && f.kind == regular {
		return f
	}
	return nil
}

// add opens the lowest free descriptor, and writes it to out.
func (g *guest) add(m api.Memory, out uint64, f *file) errno {
	at := len(g.files)
	for i := 4; i < len(g.files); i++ {
		if g.files[i] == nil {
			at = i
			break
		}
	}
	if at >= maxFiles {
		return eMFILE
	}
	if at == len(g.files) {
		g.files = append(g.files, nil)
	}
	g.files[at] = f
	putUint32(m, out, uint32(at))
	return 0
}

func fdClose(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	g.files[a[0]] = nil
	switch f.kind {
	case regular, directory:
		if f.handle != nil {
			return g.failed(f.release())
		}
	case stream:
		f.conn.close()
	case listener:
		g.net.unlisten(f.port)
	case datagrams:
		g.net.unbind(f.socket)
	}
	return 0
}

// each hands the program's buffers to fn, until one is not filled.
func each(m api.Memory, at, n uint64, fn func(p []byte) (int, error)) (total int, err error) {
	for i := uint64(0); i < n; i++ {
		v := view(m, at+8*i, 8)
		p := view(m, uint64(binary.LittleEndian.Uint32(v)), uint64(binary.LittleEndian.Uint32(v[4:])))
		if len(p) == 0 {
			continue
		}
		k, err := fn(p)
		if total += k; err != nil || k < len(p) {
			return total, err
		}
	}
	return total, nil
}

// readAt reads what a file has at a position; less than len(p) at its end.
func (f *file) readAt(p []byte, at int64) (int, error) {
	if f.kind == device {
		if f.device.fill != nil {
			f.device.fill(p)
			return len(p), nil
		}
		return copy(p, f.device.data[min(at, int64(len(f.device.data))):]), nil
	}
	n, err := f.handle.ReadAt(p, at)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// fdReadAt(fd, *buffers, n, position, *read)
func fdReadAt(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != regular && f.kind != device || f.denied&readAccess != 0 {
		return eBADF
	}
	at := int64(a[3])
	n, err := each(m, a[1], a[2], func(p []byte) (int, error) {
		n, err := f.readAt(p, at)
		at += int64(n)
		return n, err
	})
	putUint32(m, a[4], uint32(n))
	return g.failed(err)
}

// writeAt writes to the disk, and to where the program has mapped the file.
func (g *guest) writeAt(m api.Memory, f *file, p []byte, at int64) (int, error) {
	n, err := f.handle.WriteAt(p, at)
	g.mapped(m, f.id, p[:n], at)
	return n, err
}

// fdWriteAt(fd, *buffers, n, position, *written)
func fdWriteAt(g *guest, m api.Memory, a []uint64) errno {
	f := g.regular(a[0])
	if f == nil || f.denied&writeAccess != 0 {
		return eBADF
	}
	at := int64(a[3])
	n, err := each(m, a[1], a[2], func(p []byte) (int, error) {
		n, err := g.writeAt(m, f, p, at)
		at += int64(n)
		return n, err
	})
	putUint32(m, a[4], uint32(n))
	g.remarkWrite(m, f, a[4])
	return g.written(f, err)
}

// written ends a write: it is durable, if the file was opened for that, when the program goes on.
func (g *guest) written(f *file, err error) errno {
	if err == nil && f.synced {
		g.waiting(func() { err = f.handle.Sync() })
		g.env.Probe(probeSynced)
	}
	return g.failed(err)
}

// fdRead(fd, *buffers, n, *read)
func fdRead(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.denied&readAccess != 0 {
		return eBADF
	}
	n, e := 0, errno(0)
	switch f.kind {
	case stdio: // its end
	case directory:
		return eISDIR
	case syncing:
		if !f.sync.done {
			return eAGAIN
		}
		e = f.sync.result
	case stream:
		n, _ = each(m, a[1], a[2], func(p []byte) (k int, _ error) {
			k, e = f.conn.read(p)
			return k, nil
		})
		if n > 0 {
			e = 0
		}
	case regular, device:
		var err error
		n, err = each(m, a[1], a[2], func(p []byte) (int, error) {
			n, err := f.readAt(p, f.pos)
			f.pos += int64(n)
			return n, err
		})
		e = g.failed(err)
	case datagrams:
		n, _ = each(m, a[1], a[2], func(p []byte) (k int, _ error) {
			k, _, e = f.socket.receive(p)
			return k, io.EOF // one datagram a read
		})
	default:
		return eBADF
	}
	putUint32(m, a[3], uint32(n))
	return e
}

// fdWrite(fd, *buffers, n, *written)
func fdWrite(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.denied&writeAccess != 0 {
		return eBADF
	}
	if f.tap != nil {
		_, _ = each(m, a[1], a[2], func(p []byte) (int, error) {
			f.tap(p)
			return len(p), nil
		})
	}
	n, e := 0, errno(0)
	switch f.kind {
	case stdio:
		n, _ = each(m, a[1], a[2], func(p []byte) (int, error) {
			if g.cfg.Output != nil {
				g.cfg.Output(f.stdio, p)
			}
			return len(p), nil
		})
	case device:
		n, _ = each(m, a[1], a[2], func(p []byte) (int, error) { return len(p), nil })
	case stream:
		n, _ = each(m, a[1], a[2], func(p []byte) (k int, _ error) {
			k, e = f.conn.write(p)
			return k, nil
		})
		if n > 0 {
			e = 0
		}
	case datagrams:
		n, _ = each(m, a[1], a[2], func(p []byte) (int, error) {
			e = g.net.send(f.socket, f.socket.peer, p)
			return len(p), nil
		})
	case regular:
		if f.append {
			info, err := f.handle.Stat()
			if err != nil {
				return g.failed(err)
			}
			f.pos = info.Size()
		}
		var err error
		n, err = each(m, a[1], a[2], func(p []byte) (int, error) {
			n, err := g.writeAt(m, f, p, f.pos)
			f.pos += int64(n)
			return n, err
		})
		g.remarkWrite(m, f, a[3])
		e = g.written(f, err)
	default:
		return eBADF
	}
	putUint32(m, a[3], uint32(n))
	return e
}

// fdSeek(fd, offset, from where, *position)
func fdSeek(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind > device {
		return eBADF
	}
	at := int64(a[1])
	switch a[2] {
	case io.SeekCurrent:
		at += f.pos
	case io.SeekEnd:
		if f.kind == device {
			at += int64(len(f.device.data))
		} else if f.handle != nil {
			info, err := f.handle.Stat()
			if err != nil {
				return g.failed(err)
			}
			at += info.Size()
		}
	}
	if at < 0 {
		return eINVAL
	}
	f.pos, f.names = at, nil
	binary.LittleEndian.PutUint64(view(m, a[3], 8), uint64(at))
	return 0
}

// truncater is what files have beyond vfs.File.
type truncater interface{ Truncate(size int64) error }

// truncate cuts a file, or makes it longer with zeros.
func (g *guest) truncate(m api.Memory, f *file, size int64) error {
	info, err := f.handle.Stat()
	if err != nil {
		return err
	}
	if t, ok := f.handle.(truncater); ok {
		if err := t.Truncate(size); err != nil {
			return err
		}
		g.mappedZeros(m, f.id, size, info.Size())
		return nil
	}
	if size > info.Size() {
		_, err = f.handle.WriteAt([]byte{0}, size-1)
		return err
	}
	if size == info.Size() {
		return nil
	}
	// A file in memory that cannot be cut: a new one takes its name. Only clients have such.
	b := make([]byte, size)
	if _, err := f.readAt(b, 0); err != nil {
		return err
	}
	if f.handle, err = g.fs.Create(f.path, vfs.WriteCategoryUnspecified); err == nil {
		_, err = f.handle.Write(b)
	}
	return err
}

// fdTruncate(fd, size)
func fdTruncate(g *guest, m api.Memory, a []uint64) errno {
	f := g.regular(a[0])
	if f == nil {
		return eBADF
	}
	if f.denied&writeAccess != 0 {
		return eINVAL
	}
	return g.failed(g.truncate(m, f, int64(a[1])))
}

// File types of WASI.
const (
	typeCharacter = 2
	typeDirectory = 3
	typeRegular   = 4
	typeSocket    = 6
)

// fdFlags(fd, *flags)
func fdFlags(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	p := view(m, a[1], 24)
	clear(p)
	p[0] = typeRegular
	switch f.kind {
	case stdio:
		p[0] = typeCharacter
	case directory:
		p[0] = typeDirectory
	case stream, listener, datagrams:
		p[0], p[2] = typeSocket, 4 // it does not block
	}
	if f.append {
		p[2] |= 1
	}
	binary.LittleEndian.PutUint64(p[8:], 1<<32-1) // all rights
	binary.LittleEndian.PutUint64(p[16:], 1<<32-1)
	return 0
}

// putStat tells of a file: device, inode, type, links, size, times.
func putStat(p []byte, id uint64, filetype byte, size, modified int64) {
	clear(p)
	binary.LittleEndian.PutUint64(p, 1)
	binary.LittleEndian.PutUint64(p[8:], id)
	p[16] = filetype
	binary.LittleEndian.PutUint64(p[24:], 1)
	binary.LittleEndian.PutUint64(p[32:], uint64(size))
	for i := 40; i < 64; i += 8 {
		binary.LittleEndian.PutUint64(p[i:], uint64(modified))
	}
}

func putInfo(p []byte, name string, info vfs.FileInfo) {
	filetype := byte(typeRegular)
	if info.IsDir() {
		filetype = typeDirectory
	}
	putStat(p, inode(name, info), filetype, info.Size(), info.ModTime().UnixNano())
}

// inode is the number of a file, or one made of its name where the file system has none.
func inode(name string, info vfs.FileInfo) uint64 {
	if id, ok := info.Sys().(uint64); ok {
		return id
	}
	h := fnv.New64a()
	io.WriteString(h, name)
	return h.Sum64()
}

// fdStat(fd, *stat)
func fdStat(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	p := view(m, a[1], 64)
	switch f.kind {
	case stdio:
		putStat(p, a[0], typeCharacter, 0, 0)
	case device:
		putStat(p, 0, typeRegular, int64(len(f.device.data)), 0)
	case regular, directory:
		if f.handle == nil {
			putStat(p, 0, typeDirectory, 0, 0)
			break
		}
		info, err := f.handle.Stat()
		if err != nil {
			return g.failed(err)
		}
		putInfo(p, f.path, info)
	default:
		putStat(p, a[0], typeSocket, 0, 0)
	}
	return 0
}

// path is a name that the program says relative to a directory's descriptor.
func (g *guest) path(m api.Memory, dir, at, n uint64) string {
	base := "/"
	if f := g.file(dir); f != nil {
		base = f.path
	}
	return path.Join(base, string(view(m, at, n)))
}
