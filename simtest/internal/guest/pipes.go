package guest

import "github.com/tetratelabs/wazero/api"

// The sizes of Linux: see pipe(7).
const (
	pipeCapacity    = 64 << 10
	pipeAtomicWrite = 4096
)

// pipe connects two descriptors of one program.
type pipe struct {
	data   []byte
	broken bool // one of the ends is closed
}

func (p *pipe) readable() bool { return len(p.data) > 0 || p.broken }
func (p *pipe) writable() bool { return len(p.data)+pipeAtomicWrite <= pipeCapacity || p.broken }

func (p *pipe) read(b []byte) (int, errno) {
	if !p.readable() {
		return 0, eAGAIN
	}
	n := copy(b, p.data)
	p.data = p.data[n:]
	return n, 0
}

func (p *pipe) write(b []byte) (int, errno) {
	n := min(len(b), pipeCapacity-len(p.data))
	switch {
	case p.broken:
		return 0, ePIPE
	case n < min(len(b), pipeAtomicWrite):
		return 0, eAGAIN
	}
	p.data = append(p.data, b[:n]...)
	return n, 0
}

// openPipe(*read end, *write end)
func openPipe(g *guest, m api.Memory, a []uint64) errno {
	p := &pipe{}
	if e := g.add(m, a[0], &file{kind: pipeEnd, pipe: p, denied: writeAccess}); e != 0 {
		return e
	}
	return g.add(m, a[1], &file{kind: pipeEnd, pipe: p, denied: readAccess})
}

// dup(fd, *new fd)
func dup(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil {
		return eBADF
	}
	e := g.add(m, a[1], f)
	if e == 0 {
		f.dups++
	}
	return e
}

// dupTo(fd, new fd) closes the new descriptor first if it is open.
func dupTo(g *guest, m api.Memory, a []uint64) errno {
	f, to := g.file(a[0]), a[1]
	if f == nil || to >= maxFiles {
		return eBADF
	}
	if to == workingDirFD {
		return g.unsupported("dup2 to descriptor 3")
	}
	f.dups++
	_ = fdClose(g, m, a[1:]) // dup2 ignores this error
	g.files = append(g.files, make([]*file, max(0, int(to)+1-len(g.files)))...)
	g.files[to] = f
	return 0
}
