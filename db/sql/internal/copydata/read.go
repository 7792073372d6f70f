package copydata

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// MaxRow is the longest row, in bytes, that is read.
const MaxRow = 16 << 20

// Reader reads rows.
type Reader struct {
	f      *Format
	in     *bufio.Reader
	types  []*types.Type
	values *types.Format

	line    int64  // lines read
	bytes   int64  // bytes read
	newline string // the line ending of the first line, which all others must have
	raw     []byte // the current record, without its line ending
	buf     []byte // its field values
	fields  []field
	row     []types.Datum
	begun   bool
	ended   bool
}

// field is a part of buf.
type field struct {
	from, to int
	null     bool
}

// NewReader returns a reader for rows of the given column types.
func NewReader(f *Format, in io.Reader, cols []*types.Type, values *types.Format) *Reader {
	return NewReaderSize(f, in, cols, values, 64<<10)
}

// NewReaderSize is NewReader with a read buffer of the given size.
func NewReaderSize(f *Format, in io.Reader, cols []*types.Type, values *types.Format, size int) *Reader {
	return &Reader{f: f, in: bufio.NewReaderSize(in, size), types: cols, values: values}
}

// Bytes returns about how many bytes of rows have been read.
func (r *Reader) Bytes() int64 { return r.bytes }

// Line is the number of the last line that was read, for errors; rows of the binary format count as lines.
func (r *Reader) Line() int64 { return r.line }

// Next returns the next row, which is valid until the next call, and io.EOF at the end.
func (r *Reader) Next() ([]types.Datum, error) {
	if r.ended {
		return nil, io.EOF
	}
	if !r.begun {
		r.begun = true
		if err := r.begin(); err != nil {
			return nil, err
		}
	}
	if r.f.Binary {
		return r.binaryRow()
	}
	if err := r.record(); err != nil {
		return nil, err
	}
	if len(r.fields) < len(r.types) {
		return nil, bad("missing data for column %d", len(r.fields)+1)
	}
	if len(r.fields) > len(r.types) {
		return nil, bad("extra data after last expected column")
	}
	r.row = r.row[:0]
	for i, f := range r.fields {
		if f.null {
			r.row = append(r.row, nil)
			continue
		}
		text := r.buf[f.from:f.to]
		if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
			return nil, sqlstate.New(sqlstate.CharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\" in column %d", i+1)
		}
		d, err := types.ParseText(string(text), r.types[i], r.values)
		if err != nil {
			return nil, err
		}
		r.row = append(r.row, d)
	}
	return r.row, nil
}

func bad(format string, args ...any) error {
	return sqlstate.New(sqlstate.BadCopyFileFormat, format, args...)
}

func (r *Reader) begin() error {
	switch {
	case r.f.Binary:
		return r.binaryHeader()
	case !r.f.Header:
		return nil
	}
	if err := r.record(); err != nil || !r.f.MatchHeader || r.f.columns == nil {
		return err
	}
	columns := r.f.columns
	if len(r.fields) != len(columns) {
		return bad("wrong number of fields in header line: got %d, expected %d", len(r.fields), len(columns))
	}
	for i, f := range r.fields {
		if name := string(r.buf[f.from:f.to]); f.null || name != columns[i].name {
			return bad("column name mismatch in header line field %d: got %q, expected %q", i+1, name, columns[i].name)
		}
	}
	return nil
}

// record reads the next record into fields.
func (r *Reader) record() error {
	r.buf, r.fields = r.buf[:0], r.fields[:0]
	err := r.readRecord()
	if err == nil && string(r.raw) == `\.` {
		err = r.drain()
	}
	if err != nil {
		r.ended = errors.Is(err, io.EOF)
		return err
	}
	r.bytes += int64(len(r.raw))
	if r.f.CSV {
		return r.splitCSV(r.raw)
	}
	r.splitText(r.raw)
	return nil
}

// drain skips what follows the end marker. It returns io.EOF, unless the client reports an error.
func (r *Reader) drain() error {
	if _, err := io.Copy(io.Discard, r.in); err != nil {
		return err
	}
	return io.EOF
}

// readRecord reads up to the next line ending that is neither escaped nor inside CSV quotes.
func (r *Reader) readRecord() error {
	r.raw = r.raw[:0]
	quoted, escaped := false, false
	for {
		if !escaped {
			r.readPlain()
		}
		c, err := r.in.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && len(r.raw) > 0:
			r.line++
			return nil
		case err != nil:
			return err
		case len(r.raw) >= MaxRow:
			return bad("a row is longer than %d MiB", MaxRow>>20)
		case escaped && (!r.f.CSV || c == r.f.Quote || c == r.f.Escape):
			escaped = false
		case (c == '\n' || c == '\r') && !quoted:
			r.line++
			return r.endLine(c)
		case !r.f.CSV:
			escaped = c == '\\'
		case c == r.f.Quote:
			quoted, escaped = !quoted, false
		default:
			escaped = quoted && c == r.f.Escape
		}
		r.raw = append(r.raw, c)
	}
}

// readPlain moves buffered bytes to the record, up to the first that may have a special meaning.
func (r *Reader) readPlain() {
	buffered, _ := r.in.Peek(min(r.in.Buffered(), MaxRow-len(r.raw))) // does not read, and cannot fail
	n, quote, escape := 0, r.f.Quote, r.f.Escape
	for _, c := range buffered {
		if c == '\n' || c == '\r' || c == '\\' || c == quote || c == escape {
			break
		}
		n++
	}
	r.raw = append(r.raw, buffered[:n]...)
	_, _ = r.in.Discard(n)
}

// endLine consumes the line ending that starts with c. As in PostgreSQL, the first line decides
// between LF, CR LF and CR, and any other line break is taken for data that lacks its escape.
func (r *Reader) endLine(c byte) error {
	newline := "\n"
	if c == '\r' {
		if newline = "\r"; r.newline != "\r" {
			next, err := r.in.Peek(1)
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
			if len(next) == 1 && next[0] == '\n' {
				newline = "\r\n"
				_, _ = r.in.Discard(1) // it is buffered
			}
		}
	}
	if r.newline == "" {
		r.newline = newline
	}
	if newline == r.newline {
		return nil
	}
	how, what := "literal", "newline"
	if r.f.CSV {
		how = "unquoted"
	}
	if c == '\r' {
		what = "carriage return"
	}
	return sqlstate.New(sqlstate.BadCopyFileFormat, "%s %s found in data", how, what).WithHint("All lines must end like the first one.")
}

// splitText splits a record of the text format and decodes its backslash escapes.
func (r *Reader) splitText(line []byte) {
	raw, from := 0, 0
	add := func(end int) {
		r.fields = append(r.fields, field{from: from, to: len(r.buf), null: string(line[raw:end]) == r.f.Null})
		from = len(r.buf)
	}
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == r.f.Delimiter:
			add(i)
			raw = i + 1
		case c == '\\' && i+1 < len(line):
			i++
			i += r.unescape(line[i:])
		default:
			r.buf = append(r.buf, c)
		}
	}
	add(len(line))
}

// unescape adds what the characters behind a backslash mean, and returns how many it took beyond the first.
func (r *Reader) unescape(s []byte) int {
	const plain = "bfnrtv"
	if at := bytes.IndexByte([]byte(plain), s[0]); at >= 0 {
		r.buf = append(r.buf, "\b\f\n\r\t\v"[at])
		return 0
	}
	digits := func(s []byte, base, most int) (v, n int) {
		for n < most && n < len(s) {
			d := bytes.IndexByte([]byte("0123456789abcdef"), s[n]|0x20&(s[n]>>1))
			if d < 0 || d >= base {
				break
			}
			v = v*base + d
			n++
		}
		return v, n
	}
	if s[0] >= '0' && s[0] <= '7' {
		v, n := digits(s, 8, 3)
		r.buf = append(r.buf, byte(v))
		return n - 1
	}
	if s[0] == 'x' {
		if v, n := digits(s[1:], 16, 2); n > 0 {
			r.buf = append(r.buf, byte(v))
			return n
		}
	}
	r.buf = append(r.buf, s[0])
	return 0
}

// splitCSV splits a CSV record and removes its quotes.
func (r *Reader) splitCSV(line []byte) error {
	from, hasQuotes, inQuotes := 0, false, false
	add := func() {
		null := string(r.buf[from:]) == r.f.Null
		if i := len(r.fields); hasQuotes && !r.f.forces(forceNull, i) || !hasQuotes && r.f.forces(forceNotNull, i) {
			null = false
		}
		r.fields = append(r.fields, field{from: from, to: len(r.buf), null: null})
		from, hasQuotes = len(r.buf), false
	}
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case inQuotes && c == r.f.Escape && i+1 < len(line) && (line[i+1] == r.f.Quote || line[i+1] == r.f.Escape):
			i++
			r.buf = append(r.buf, line[i])
		case c == r.f.Quote:
			inQuotes, hasQuotes = !inQuotes, true
		case !inQuotes && c == r.f.Delimiter:
			add()
		default:
			r.buf = append(r.buf, c)
		}
	}
	if inQuotes {
		return bad("unterminated CSV quoted field")
	}
	add()
	return nil
}

var signature = []byte("PGCOPY\n\xff\r\n\x00")

func (r *Reader) binaryHeader() error {
	head := make([]byte, len(signature)+8)
	_, err := io.ReadFull(r.in, head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	if err != nil || !bytes.HasPrefix(head, signature) {
		return bad("COPY file signature not recognized")
	}
	flags, extra := binary.BigEndian.Uint32(head[11:]), binary.BigEndian.Uint32(head[15:])
	if flags>>16 != 0 || extra > MaxRow {
		return bad("unrecognized flags or length in the header of a binary COPY")
	}
	_, err = r.in.Discard(int(extra))
	return cutOff(err)
}

func (r *Reader) binaryRow() ([]types.Datum, error) {
	var b [4]byte
	if _, err := io.ReadFull(r.in, b[:2]); err == io.EOF {
		return nil, err // drivers leave out the trailer, and PostgreSQL does without
	} else if err != nil {
		return nil, cutOff(err)
	}
	n := int16(binary.BigEndian.Uint16(b[:]))
	if n == -1 {
		r.ended = true
		if _, err := r.in.ReadByte(); err != nil {
			return nil, err
		}
		return nil, bad("received copy data after EOF marker")
	}
	if int(n) != len(r.types) {
		return nil, bad("row field count is %d, expected %d", n, len(r.types))
	}
	r.line++
	r.row = r.row[:0]
	total := 0
	for i := range r.types {
		if _, err := io.ReadFull(r.in, b[:]); err != nil {
			return nil, cutOff(err)
		}
		l := int32(binary.BigEndian.Uint32(b[:]))
		if l == -1 {
			r.row = append(r.row, nil)
			continue
		}
		if total += int(l); l < 0 || total > MaxRow {
			return nil, bad("invalid field size")
		}
		value, err := r.binaryField(int(l))
		if err != nil {
			return nil, cutOff(err)
		}
		d, err := types.ParseBinary(value, r.types[i])
		if err != nil {
			return nil, err
		}
		if s, ok := d.(types.String); ok && (!utf8.ValidString(string(s)) || strings.IndexByte(string(s), 0) >= 0) {
			return nil, sqlstate.New(sqlstate.CharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\" in column %d", i+1)
		}
		r.row = append(r.row, d)
	}
	r.bytes += int64(total)
	return r.row, nil
}

// binaryField reads n bytes. It allocates as they arrive, since the client may never send them.
func (r *Reader) binaryField(n int) ([]byte, error) {
	const step = 64 << 10
	value := []byte{}
	for len(value) < n {
		from := len(value)
		value = append(value, make([]byte, min(n-from, step))...)
		if _, err := io.ReadFull(r.in, value[from:]); err != nil {
			return nil, err
		}
	}
	return value, nil
}

func cutOff(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return bad("unexpected end of binary COPY data")
	}
	return err
}

// Where says where in the data of a table an error was, as PostgreSQL's errors do.
func Where(table string, from, to int64) string {
	if from == to {
		return fmt.Sprintf("COPY %s, line %d", table, from)
	}
	return fmt.Sprintf("COPY %s, lines %d to %d", table, from, to)
}
