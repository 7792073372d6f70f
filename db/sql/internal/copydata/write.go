package copydata

import (
	"encoding/binary"
	"math"

	"simulacrum/db/sql/types"
)

// Writer writes rows.
type Writer struct {
	f      *Format
	values *types.Format
	out    func(b []byte) error
	cell   []byte
	header []byte // of the binary format; sent with the first row, as PostgreSQL does
}

// NewWriter hands each row, as one piece that the receiver may keep, to out.
func NewWriter(f *Format, values *types.Format, out func(b []byte) error) *Writer {
	return &Writer{f: f, values: values, out: out}
}

// Begin writes what stands before the rows.
func (w *Writer) Begin(names []string) error {
	if w.f.Binary {
		w.header = append(append([]byte(nil), signature...), make([]byte, 8)...)
		return nil
	}
	if !w.f.Header {
		return nil
	}
	var b []byte
	for i, n := range names {
		if i > 0 {
			b = append(b, w.f.Delimiter)
		}
		b = w.appendCell(b, []byte(n), false, len(names))
	}
	return w.out(append(b, '\n'))
}

// End writes what stands behind the rows.
func (w *Writer) End() error {
	if w.f.Binary {
		return w.out(append(w.header, 0xff, 0xff))
	}
	return nil
}

// Rows writes a batch.
func (w *Writer) Rows(b *types.Batch) error {
	for i := range b.N {
		if err := w.out(w.row(b, i)); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) row(b *types.Batch, i int) []byte {
	out := w.header
	w.header = nil
	if w.f.Binary {
		out = binary.BigEndian.AppendUint16(out, uint16(len(b.Cols)))
		for _, v := range b.Cols {
			d := v.Get(i)
			if d == nil {
				out = binary.BigEndian.AppendUint32(out, math.MaxUint32)
				continue
			}
			w.cell = types.AppendBinary(w.cell[:0], d, v.Type)
			out = append(binary.BigEndian.AppendUint32(out, uint32(len(w.cell))), w.cell...)
		}
		return out
	}
	for k, v := range b.Cols {
		if k > 0 {
			out = append(out, w.f.Delimiter)
		}
		d := v.Get(i)
		if d == nil {
			out = append(out, w.f.Null...)
			continue
		}
		w.cell = types.AppendText(w.cell[:0], d, v.Type, w.values)
		out = w.appendCell(out, w.cell, w.f.ForceAll || w.f.forces(forceQuote, k), len(b.Cols))
	}
	return append(out, '\n')
}

// appendCell appends a value that is not NULL, escaped or quoted.
func (w *Writer) appendCell(b, cell []byte, force bool, columns int) []byte {
	if w.f.CSV {
		return w.quoted(b, cell, force || columns == 1 && string(cell) == `\.`)
	}
	for _, c := range cell {
		switch c {
		case '\b':
			b = append(b, `\b`...)
		case '\f':
			b = append(b, `\f`...)
		case '\n':
			b = append(b, `\n`...)
		case '\r':
			b = append(b, `\r`...)
		case '\t':
			b = append(b, `\t`...)
		case '\v':
			b = append(b, `\v`...)
		case '\\', w.f.Delimiter:
			b = append(b, '\\', c)
		default:
			b = append(b, c)
		}
	}
	return b
}

func (w *Writer) quoted(b, cell []byte, force bool) []byte {
	need := force || string(cell) == w.f.Null
	for _, c := range cell {
		need = need || c == w.f.Delimiter || c == w.f.Quote || c == '\n' || c == '\r'
	}
	if !need {
		return append(b, cell...)
	}
	b = append(b, w.f.Quote)
	for _, c := range cell {
		if c == w.f.Quote || c == w.f.Escape {
			b = append(b, w.f.Escape)
		}
		b = append(b, c)
	}
	return append(b, w.f.Quote)
}
