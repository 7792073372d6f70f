package row

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"simulacrum/db/codec"
	"simulacrum/db/sql/types"
)

// valueFormat is the first byte of every value of an index. Others are for later formats.
const valueFormat = 0x01

// NoColumns is the value of an entry whose key tells all.
func NoColumns() []byte { return []byte{valueFormat} }

// Kinds of columns in values, the lowest two bits of what each begins with. They tell its length, so that
// a column that is not known can be skipped.
const (
	kindNull  = iota // stated where a missing column is not NULL
	kindInt          // a varint: whatever is a whole number
	kindFixed        // eight bytes: FLOAT
	kindBytes        // a length and bytes: texts as they are, all others as types.AppendDatum has them
)

// EncodeValue encodes a value by itself: what catalog.Column.Missing holds.
func EncodeValue(t *types.Type, d types.Datum) []byte { return appendColumn(nil, 0, t, d) }

// DecodeValue is the inverse of EncodeValue. Of nil it is NULL.
func DecodeValue(t *types.Type, b []byte) (types.Datum, error) {
	v := types.NewVec(t, 1)
	if len(b) == 0 {
		return nil, nil
	}
	r := valueReader{rest: b}
	if !r.next() || !r.appendTo(v) || len(r.rest) > 0 {
		return nil, corrupt("a value of %d bytes is no value of type %s", len(b), t.Name)
	}
	return v.Get(0), nil
}

// appendColumn appends one column of a value, whose ID is delta above the one before.
func appendColumn(b []byte, delta uint32, t *types.Type, d types.Datum) []byte {
	head := uint64(delta) << 2
	switch d := d.(type) {
	case nil:
		return codec.AppendUvarint(b, head) // kindNull is 0
	case types.Float:
		return codec.AppendFixed64(codec.AppendUvarint(b, head|kindFixed), math.Float64bits(float64(d)))
	case types.String:
		return codec.AppendString(codec.AppendUvarint(b, head|kindBytes), string(d))
	case types.Bytes:
		return codec.AppendString(codec.AppendUvarint(b, head|kindBytes), string(d))
	case types.Enum:
		return codec.AppendVarint(codec.AppendUvarint(b, head|kindInt), int64(labelID(t, d.Order)))
	case types.OID:
		return codec.AppendVarint(codec.AppendUvarint(b, head|kindInt), int64(d.ID))
	}
	if w, ok := wordOf(d); ok {
		return codec.AppendVarint(codec.AppendUvarint(b, head|kindInt), w)
	}
	return codec.AppendBytes(codec.AppendUvarint(b, head|kindBytes), types.AppendDatum(nil, storedEnums(t, d)))
}

// storedEnums is the array or tuple with the IDs of enum labels in place of their order, which may change.
func storedEnums(t *types.Type, d types.Datum) types.Datum {
	return mapEnums(t, d, func(t *types.Type, e types.Enum) types.Enum {
		return types.Enum{Type: e.Type, Order: int32(labelID(t, e.Order))}
	})
}

func loadedEnums(t *types.Type, d types.Datum) types.Datum {
	return mapEnums(t, d, func(t *types.Type, e types.Enum) types.Enum {
		order, _ := labelOrder(t, uint32(e.Order))
		return types.Enum{Type: t, Order: order}
	})
}

func mapEnums(t *types.Type, d types.Datum, fn func(*types.Type, types.Enum) types.Enum) types.Datum {
	if t == nil || t.UserID() == 0 {
		return d
	}
	switch d := d.(type) {
	case types.Enum:
		return fn(t, d)
	case *types.Array:
		c := *d
		c.Items = make([]types.Datum, len(d.Items))
		for i, it := range d.Items {
			c.Items[i] = mapEnums(t.Elem, it, fn)
		}
		return &c
	case *types.Tuple:
		c := &types.Tuple{Items: slices.Clone(d.Items)}
		for i := range min(len(d.Items), len(t.Fields)) {
			c.Items[i] = mapEnums(t.Fields[i], d.Items[i], fn)
		}
		return c
	}
	return d
}

// labelOrder is the place of the label with the given ID.
func labelOrder(t *types.Type, id uint32) (int32, bool) {
	if t.LabelIDs == nil {
		return int32(id), true
	}
	for i, l := range t.LabelIDs {
		if l == id {
			return int32(i), true
		}
	}
	return 0, false
}

// valueReader reads the columns of a value one after the other.
type valueReader struct {
	rest []byte
	id   uint32 // of the current column
	kind byte
	num  uint64 // of kindInt, as a word; of kindFixed
	data []byte // of kindBytes
}

// next reads the next column. At the end, or if the value is corrupt, it returns false: then rest tells which.
func (r *valueReader) next() bool {
	head, b := uint64(0), r.rest
	if len(b) == 0 {
		return false
	}
	n := 1
	if head = uint64(b[0]); head >= 0x80 {
		if head, n = binary.Uvarint(b); n <= 0 || head>>2 > math.MaxUint32 {
			return false
		}
	}
	b = b[n:]
	switch r.kind = byte(head & 3); r.kind {
	case kindInt:
		v, n := binary.Varint(b)
		if n <= 0 {
			return false
		}
		r.num, b = uint64(v), b[n:]
	case kindFixed:
		if len(b) < 8 {
			return false
		}
		r.num, b = binary.BigEndian.Uint64(b), b[8:]
	case kindBytes:
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return false
		}
		r.data, b = b[n:n+int(size)], b[n+int(size):]
	}
	r.id += uint32(head >> 2)
	r.rest = b
	return true
}

// appendTo appends the current column to v. It fails if that is no value of v's type.
func (r *valueReader) appendTo(v *types.Vec) bool {
	switch {
	case r.kind == kindNull:
		v.AppendNull()
	case v.Form == types.Words:
		if (r.kind == kindFixed) != (v.Type.Family == types.FloatFamily) || r.kind == kindBytes {
			return false
		}
		appendWord(v, int64(r.num))
	case v.Form == types.Text:
		if r.kind != kindBytes {
			return false
		}
		appendString(v, view(r.data))
	default:
		d, ok := r.datum(v.Type)
		if !ok {
			return false
		}
		v.Datums = append(v.Datums, d)
	}
	return true
}

func (r *valueReader) datum(t *types.Type) (types.Datum, bool) {
	switch {
	case t.Family == types.OIDFamily:
		return types.OID{ID: uint32(r.num)}, r.kind == kindInt
	case t.Family == types.EnumFamily:
		order, ok := labelOrder(t, uint32(r.num))
		return types.Enum{Type: t, Order: order}, ok && r.kind == kindInt
	case r.kind != kindBytes:
		return nil, false
	}
	c := codec.NewReader(r.data)
	d := types.ReadDatum(c, t)
	if c.Done() != nil || d == nil || d.Family() != t.Family {
		return nil, false
	}
	return loadedEnums(t, d), true
}

func appendWord(v *types.Vec, w int64) {
	v.Words = append(v.Words, w)
	if v.Nulls != nil {
		v.Nulls = append(v.Nulls, false)
	}
}

func appendString(v *types.Vec, s string) {
	v.Text = append(v.Text, s)
	if v.Nulls != nil {
		v.Nulls = append(v.Nulls, false)
	}
}

// view is b as a string without a copy. What a scan returns is never changed.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// dropLast takes the last row off v.
func dropLast(v *types.Vec) {
	switch v.Form {
	case types.Words:
		v.Words = v.Words[:len(v.Words)-1]
	case types.Text:
		v.Text = v.Text[:len(v.Text)-1]
	default:
		v.Datums = v.Datums[:len(v.Datums)-1]
	}
	if v.Nulls != nil {
		v.Nulls = v.Nulls[:len(v.Nulls)-1]
	}
}
