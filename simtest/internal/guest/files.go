package guest

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"

	"simulacrum/internal/base/fsmodel"
)

type kind uint8

const (
	stdio kind = iota
	directory
	regular
	device      // a file that no disk has, such as /etc/hosts
	stream      // a connection
	listener    // of connections
	syncing     // a sync that was begun: readable when it is done
	datagrams   // a UDP socket
	unconnected // a socket that is not bound yet
	pipeEnd
)

// maxFiles is how many descriptors a program may have open.
const maxFiles = 1 << 16

// file is an open file description, which dup shares between descriptors.
type file struct {
	kind   kind
	root   bool // the working directory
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
	locks  [lockKinds]lock
	names  []string // of a directory that is being listed
	device *content
	conn   *conn
	port   *port
	socket *socket
	sync   *syncCall
	pipe   *pipe

	syncOnly fsmodel.Sync            // limits the syncs of a descriptor that msync has opened
	dups     int                     // descriptors besides the first
	removed  bool                    // the file is unlinked from path
	options  map[socketOption]uint32 // looked up only
}

// access is a set of operations on an open file.
type access uint8

const (
	readAccess access = 1 << iota
	writeAccess
)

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
		return !read || len(f.socket.queue) > 0 || f.socket.err != 0
	case pipeEnd:
		return read && f.pipe.readable() || !read && f.pipe.writable()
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
	if f.dups > 0 {
		f.dups--
		return 0
	}
	switch f.kind {
	case pipeEnd:
		f.pipe.broken = true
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

// transfer reads or writes a byte stream. An error counts only if no byte was transferred.
func transfer(m api.Memory, buffers, count uint64, op func(p []byte) (int, errno)) (n int, e errno) {
	n, _ = each(m, buffers, count, func(p []byte) (k int, _ error) {
		k, e = op(p)
		return k, nil
	})
	if n > 0 {
		e = 0
	}
	return n, e
}

// checkPositioned returns the error of a read or write at an offset. f may be nil.
func (f *file) checkPositioned(op access) errno {
	switch {
	case f != nil && (f.kind == stdio || f.kind > device):
		return eSPIPE
	case f == nil || f.denied&op != 0:
		return eBADF
	case f.kind == directory:
		return eISDIR
	}
	return 0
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
	if e := f.checkPositioned(readAccess); e != 0 {
		return e
	}
	if e := g.injectedError("read", f.path, f.id); e != 0 {
		return e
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
	if f.kind == device {
		return len(p), nil
	}
	if err := g.checkGrowth(f, at+int64(len(p))); err != nil {
		return 0, err
	}
	n, err := f.handle.WriteAt(p, at)
	g.mapped(m, f.id, p[:n], at)
	return n, err
}

// fdWriteAt(fd, *buffers, n, position, *written)
func fdWriteAt(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if e := f.checkPositioned(writeAccess); e != 0 {
		return e
	}
	at := int64(a[3])
	n, err := each(m, a[1], a[2], func(p []byte) (int, error) {
		n, err := g.writeAt(m, f, p, at)
		at += int64(n)
		return n, err
	})
	putUint32(m, a[4], uint32(n))
	g.remarkWrite(m, f, a[4])
	return g.finishWrite(f, int64(a[3]), n, err)
}

// finishWrite returns the result of a write. With O_SYNC, it first makes the written bytes durable.
func (g *guest) finishWrite(f *file, offset int64, length int, err error) errno {
	needsSync := f.synced && f.handle != nil && length > 0
	if err == nil && needsSync {
		finish := f.beginSync(fsmodel.Sync{DataOnly: true, Offset: offset, Length: int64(length)})
		g.waiting(func() { err = finish() })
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
		n, e = transfer(m, a[1], a[2], f.conn.read)
	case pipeEnd:
		n, e = transfer(m, a[1], a[2], f.pipe.read)
	case regular, device:
		if e := g.injectedError("read", f.path, f.id); e != 0 {
			return e
		}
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
		n, e = transfer(m, a[1], a[2], f.conn.write)
	case pipeEnd:
		n, e = transfer(m, a[1], a[2], f.pipe.write)
	case datagrams:
		var data []byte // may be empty
		n, _ = each(m, a[1], a[2], func(p []byte) (int, error) {
			data = append(data, p...)
			return len(p), nil
		})
		if e = g.send(f.socket, f.socket.address, f.socket.peer, data); e != 0 {
			n = 0
		}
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
		e = g.finishWrite(f, f.pos-int64(n), n, err)
	default:
		return eBADF
	}
	putUint32(m, a[3], uint32(n))
	return e
}

// fdSeek(fd, offset, from where, *position)
func fdSeek(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	switch {
	case f == nil:
		return eBADF
	case f.kind > device:
		return eSPIPE
	case a[2] > io.SeekEnd:
		return eINVAL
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
	if err := g.checkGrowth(f, size); err != nil {
		return err
	}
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
	// A file in memory that cannot be cut: a new one takes its name.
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

// fdFlags(fd, *flags)
func fdFlags(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	p := view(m, a[1], 24)
	clear(p)
	if p[0] = f.filetype(); f.kind > device {
		p[2] = 4 // it does not block
	}
	if f.append {
		p[2] |= 1
	}
	rights := uint64(1<<32 - 1)
	switch f.denied {
	case readAccess:
		rights &^= rightRead
	case writeAccess:
		rights &^= rightWrite
	}
	binary.LittleEndian.PutUint64(p[8:], rights)
	binary.LittleEndian.PutUint64(p[16:], 1<<32-1)
	return 0
}

// fdSetFlags(fd, flags) sets O_APPEND. Sockets and pipes always stay non-blocking.
func fdSetFlags(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	f.append = a[1]&openAppend != 0
	return 0
}
