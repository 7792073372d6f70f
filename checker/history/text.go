package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"

	"simulacrum/internal/base/textfile"
)

// Limits of what readers take. People bring histories of some gigabytes, whose events
// have some hundred bytes, or megabytes where a set is read whole.
const (
	// MaxText is how long a history may be, unpacked.
	MaxText = 32 << 30
	// MaxEvent is how long one event or line may be.
	MaxEvent = 64 << 20
	// maxParts is how many parts one event may have, such as the elements of a set.
	maxParts = 4 << 20
	// maxRatio is how far a compressed history may unpack: text of events shrinks to a
	// tenth or a fiftieth, and what shrinks more is no history. It counts from
	// freeRatio bytes on.
	maxRatio  = 1000
	freeRatio = 64 << 20
	// maxKept is how long a history may be whose events are so out of order that they
	// must be sorted before anything can be told of them.
	maxKept = 64 << 20
	// maxWindow bounds the memory of unpacking zstd.
	maxWindow = 128 << 20
)

// chunkSize is how much is read of a file at first. The format must show in it.
const chunkSize = 1 << 20

// Text is a history as it is kept, in plain UTF-8: what is packed (gzip, zstd) is
// unpacked, UTF-16 and byte-order marks are gone.
type Text struct {
	src  io.Reader
	base []byte // holds buf, and is used again
	buf  []byte // what was read and not yet used
	last bool   // nothing follows buf
	line int    // of the beginning of buf, from 1
	// kept is the whole text so far, to be read again if its events are out of order;
	// nil when it was longer than maxKept.
	kept   [][]byte
	length int // of kept

	renamer *renamer
}

// NewText opens a history, decompresses it if need be, and reads its beginning.
func NewText(r io.Reader) (*Text, error) {
	t := &Text{line: 1, kept: [][]byte{}}
	in := bufio.NewReaderSize(r, 64<<10)
	for layers := 0; ; layers++ {
		head, err := in.Peek(4)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("reading the history: %w", err)
		}
		var unpacked io.Reader
		var format string
		counted := &counter{r: in}
		switch {
		case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
			format = "gzip"
			unpacked, err = gzip.NewReader(counted)
		case bytes.Equal(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
			format = "zstd"
			unpacked, err = zstd.NewReader(counted, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		case bytes.HasPrefix(head, []byte("PK\x03\x04")), bytes.HasPrefix(head, []byte("BZh")), bytes.Equal(head, []byte{0xfd, '7', 'z', 'X'}):
			return nil, errors.New("the file is compressed with zip, bzip2 or xz; decompress it first (gzip and zstd are read directly)")
		default:
			t.src = &limited{r: textfile.NewReader(in), left: MaxText}
			if err := t.fill(); err != nil {
				return nil, err
			}
			return t, textfile.CheckStart(t.buf)
		}
		if err != nil {
			return nil, fmt.Errorf("the file has a %s header but cannot be decompressed: %w", format, err)
		}
		if layers == 2 {
			return nil, errors.New("the file is compressed more than twice; decompress it first")
		}
		in = bufio.NewReaderSize(&unpacker{r: unpacked, packed: counted, how: format}, 64<<10)
	}
}

// counter counts what is read.
type counter struct {
	r io.Reader
	n int64
}

// Read implements io.Reader.
func (c *counter) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}

// unpacker refuses what unpacks to far more than any history.
type unpacker struct {
	r      io.Reader
	packed *counter
	how    string
	n      int64
}

// Read implements io.Reader.
func (u *unpacker) Read(b []byte) (int, error) {
	n, err := u.r.Read(b)
	u.n += int64(n)
	if u.n > freeRatio && u.n/maxRatio > u.packed.n {
		return n, fmt.Errorf("the file expands to more than %d times its size, which is the limit", maxRatio)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return n, fmt.Errorf("the %s data is corrupt; was the file copied completely? %w", u.how, err)
	}
	return n, err
}

// limited ends a text that is too long with an error.
type limited struct {
	r    io.Reader
	left int64
}

// Read implements io.Reader.
func (l *limited) Read(b []byte) (int, error) {
	n, err := l.r.Read(b)
	if l.left -= int64(n); l.left < 0 {
		return 0, fmt.Errorf("the history is longer than %d GB; check it in parts", MaxText>>30)
	}
	return n, err
}

// fill reads more text, and invalidates earlier slices of buf. The buffer holds at most MaxEvent
// bytes and a line break, so a longer event is never complete in it.
func (t *Text) fill() error {
	if len(t.buf) > MaxEvent {
		return fmt.Errorf("line %d: an event begins here and is longer than %d MB; is a quote or bracket missing?", t.line, MaxEvent>>20)
	}
	grown := t.base
	if len(t.buf) >= len(grown)/2 {
		grown = make([]byte, min(max(chunkSize, 2*len(t.buf)), MaxEvent+1))
	}
	have := copy(grown, t.buf)
	for have < len(grown) && !t.last {
		n, err := t.src.Read(grown[have:])
		have += n
		if errors.Is(err, io.EOF) {
			t.last = true
		} else if err != nil {
			return fmt.Errorf("reading the history: %w", err)
		}
	}
	if t.kept != nil {
		t.kept = append(t.kept, slices.Clone(grown[len(t.buf):have]))
		if t.length += have - len(t.buf); t.length > maxKept {
			t.kept = nil
		}
	}
	t.base, t.buf = grown, grown[:have]
	return nil
}

// nextLine is the next line and its number, without its end; ok is false behind the last.
func (t *Text) nextLine() (line []byte, number int, ok bool, err error) {
	for {
		if n := bytes.IndexByte(t.buf, '\n'); n >= 0 {
			line, t.buf = t.buf[:n], t.buf[n+1:]
			t.line++
			return bytes.TrimRight(line, "\r"), t.line - 1, true, nil
		}
		if t.last {
			line, t.buf = t.buf, nil
			return line, t.line, len(line) > 0, nil
		}
		if err := t.fill(); err != nil {
			return nil, 0, false, err
		}
	}
}
