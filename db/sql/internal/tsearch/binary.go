package tsearch

import (
	"bytes"
	"encoding/binary"
	"slices"
	"unicode/utf8"
)

// This file has the binary formats of PostgreSQL's protocol.

// AppendBinary appends the vector in the binary format.
func (v Vector) AppendBinary(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(v)))
	for _, l := range v {
		b = binary.BigEndian.AppendUint16(append(append(b, l.Word...), 0), uint16(len(l.Positions)))
		for _, p := range l.Positions {
			b = binary.BigEndian.AppendUint16(b, uint16(p.Weight)<<14|uint16(p.At))
		}
	}
	return b
}

// The tags of the nodes of a query, and the operators by their codes.
const (
	operandTag  = 1
	operatorTag = 2
)

var operatorCodes = []Op{1: Not, 2: And, 3: Or, 4: Phrase}

// AppendBinary appends the query in the binary format, in which the right side of an operator comes first.
func (q *Query) AppendBinary(b []byte) []byte {
	return q.appendNodes(binary.BigEndian.AppendUint32(b, uint32(q.Size())))
}

func (q *Query) appendNodes(b []byte) []byte {
	switch {
	case q == nil:
		return b
	case q.Op == Operand:
		prefix := byte(0)
		if q.Prefix {
			prefix = 1
		}
		return append(append(append(b, operandTag, q.Weights, prefix), q.Word...), 0)
	}
	if b = append(b, operatorTag, byte(slices.Index(operatorCodes, q.Op))); q.Op == Phrase {
		b = binary.BigEndian.AppendUint16(b, uint16(q.Distance))
	}
	return q.Left.appendNodes(q.Right.appendNodes(b))
}

// binaryReader returns zero values once the input has been found invalid.
type binaryReader struct {
	b       []byte
	invalid bool
}

func (r *binaryReader) uint(size int) (n int) {
	if r.invalid = r.invalid || len(r.b) < size; r.invalid {
		return 0
	}
	for _, c := range r.b[:size] {
		n = n<<8 | int(c)
	}
	r.b = r.b[size:]
	return n
}

func (r *binaryReader) word() string {
	word, rest, ok := bytes.Cut(r.b, []byte{0})
	r.b, r.invalid = rest, r.invalid || !ok || len(word) == 0 || len(word) > maxWord || !utf8.Valid(word)
	return string(word)
}

// DecodeVector reads a vector in the binary format.
func DecodeVector(b []byte) (_ Vector, ok bool) {
	r := binaryReader{b: b}
	var list []Lexeme
	for n := r.uint(4); n > 0 && !r.invalid; n-- {
		l := Lexeme{Word: r.word()}
		for k := r.uint(2); k > 0 && !r.invalid; k-- {
			p := r.uint(2)
			r.invalid = r.invalid || p&MaxPosition == 0
			l.Positions = append(l.Positions, Position{At: p & MaxPosition, Weight: Weight(p >> 14)})
		}
		list = append(list, l)
	}
	v, err := NewVector(list)
	return v, err == nil && !r.invalid && len(r.b) == 0
}

// DecodeQuery reads a query in the binary format.
func DecodeQuery(b []byte) (q *Query, ok bool) {
	r := binaryReader{b: b}
	size := r.uint(4)
	left := min(size, maxNodes)
	var node func() *Query
	node = func() *Query {
		left--
		tag, code := r.uint(1), r.uint(1)
		if tag == operandTag && code < 16 {
			return &Query{Op: Operand, Weights: uint8(code), Prefix: r.uint(1) != 0, Word: r.word()}
		}
		if r.invalid = r.invalid || left < 0 || tag != operatorTag || code == 0 || code >= len(operatorCodes); r.invalid {
			return nil
		}
		q := &Query{Op: operatorCodes[code]}
		if q.Op == Phrase {
			q.Distance = r.uint(2)
			r.invalid = r.invalid || q.Distance > maxDistance
		}
		if q.Right = node(); q.Op != Not {
			q.Left = node()
		}
		return q
	}
	if size > 0 {
		q = node()
	}
	return q, !r.invalid && len(r.b) == 0 && q.Size() == size
}
