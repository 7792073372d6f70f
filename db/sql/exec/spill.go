package exec

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// spillDir holds the files of statements under way. A node empties it when it starts.
const spillDir = "sql-temp"

// spillBuffer is the size of reads and writes. Most files are much smaller, and so are their buffers.
const spillBuffer = 64 << 10

// file is batches on disk, written once and read any number of times from the start. A crash of the node
// needs none of it, so it is never synced.
type file struct {
	fs    vfs.FS
	name  string
	f     vfs.File
	buf   []byte // not written yet
	rows  int
	bytes int64
}

// newFile creates an empty spill file.
func (c *Context) newFile() (*file, error) {
	fs, id := c.TempFS, uint64(0)
	if c.Env != nil { // the statements of a node share its folder
		fs, id = c.Env.FS(), c.Env.Rand("sql spill").Uint64()
	}
	if fs == nil {
		return nil, errMemory("the query", c.Budget.Limit)
	}
	if err := fs.MkdirAll(spillDir, 0o755); err != nil {
		return nil, diskError(err)
	}
	c.files++
	name := fs.PathJoin(spillDir, fmt.Sprintf("%016x-%d", id, c.files))
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, diskError(err)
	}
	return &file{fs: fs, name: name, f: f}, nil
}

func diskError(err error) error {
	e := sqlstate.New(sqlstate.DiskFull, "could not use the disk for a temporary file: %v", err)
	e.Cause = err
	return e
}

func (f *file) write(b *types.Batch) error {
	at := len(f.buf)
	f.buf = EncodeBatch(append(f.buf, 0, 0, 0, 0), b)
	binary.LittleEndian.PutUint32(f.buf[at:], uint32(len(f.buf)-at-4))
	f.rows += b.N
	f.bytes += int64(len(f.buf) - at)
	if len(f.buf) < spillBuffer {
		return nil
	}
	return f.flush()
}

func (f *file) flush() error {
	if len(f.buf) == 0 {
		return nil
	}
	_, err := f.f.Write(f.buf)
	f.buf = f.buf[:0]
	if err != nil {
		return diskError(err)
	}
	return nil
}

// done ends the writing.
func (f *file) done() error {
	err := f.flush()
	f.buf = nil
	return err
}

func (f *file) remove() {
	if f == nil || f.f == nil {
		return
	}
	// What is left of a temporary file does no harm: the node removes the folder when it starts.
	_ = f.f.Close()
	_ = f.fs.Remove(f.name)
	f.f = nil
}

// fileSource reads a file's batches. Drop removes the file at the end.
type fileSource struct {
	f    *file
	cols []plan.Col
	r    *bufio.Reader
	buf  []byte
	drop bool
	done bool
}

type sectionReader struct {
	f  vfs.File
	at int64
}

func (s *sectionReader) Read(p []byte) (int, error) {
	n, err := s.f.ReadAt(p, s.at)
	s.at += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

func (f *file) source(cols []plan.Col, drop bool) *fileSource {
	return &fileSource{f: f, cols: cols, drop: drop, r: bufio.NewReaderSize(&sectionReader{f: f.f}, int(min(f.bytes, spillBuffer)))}
}

func (s *fileSource) Next() (*types.Batch, error) {
	if s.done {
		return nil, nil
	}
	var head [4]byte
	if _, err := io.ReadFull(s.r, head[:]); err == io.EOF {
		s.done = true
		s.Close()
		return nil, nil
	} else if err != nil {
		return nil, diskError(err)
	}
	n := int(binary.LittleEndian.Uint32(head[:]))
	s.buf = make([]byte, n)
	if _, err := io.ReadFull(s.r, s.buf); err != nil {
		return nil, diskError(err)
	}
	b, err := DecodeBatch(s.buf, s.cols)
	if err != nil {
		return nil, diskError(err)
	}
	return b, nil
}

func (s *fileSource) Close() {
	if s.drop {
		s.f.remove()
	}
}
