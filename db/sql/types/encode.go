package types

import (
	"math"
	"slices"

	"simulacrum/db/codec"

	"github.com/cockroachdb/apd/v3"
)

// maxDepth limits the nesting of values that are decoded or parsed: arrays, tuples, JSON.
const maxDepth = 2000

// AppendDatum appends d in a form that ReadDatum reads: for spilled rows and messages, not for
// keys, since its order means nothing. It starts with the family, so that NULL and values of unknown type travel too.
func AppendDatum(b []byte, d Datum) []byte {
	if d == nil {
		return append(b, byte(UnknownFamily))
	}
	f := d.Family()
	b = append(b, byte(f))
	switch x := d.(type) {
	case Float:
		return codec.AppendFixed64(b, math.Float64bits(float64(x)))
	case Decimal:
		return appendDecimal(b, x.Decimal)
	case String:
		return codec.AppendString(b, string(x))
	case RawJSON:
		return codec.AppendString(b, string(x))
	case *Structured:
		return appendItems(b, x.Parts)
	case Canonical:
		return codec.AppendString(b, x.Text)
	case CIText:
		return codec.AppendString(b, string(x))
	case Bytes:
		return codec.AppendString(b, string(x))
	case TimeTZ:
		return codec.AppendVarint(codec.AppendVarint(b, x.Micros), int64(x.Offset))
	case Interval:
		b = codec.AppendVarint(codec.AppendVarint(b, int64(x.Months)), int64(x.Days))
		return codec.AppendVarint(b, x.Micros)
	case UUID:
		return append(b, x[:]...)
	case OID:
		return codec.AppendString(codec.AppendUvarint(b, uint64(x.ID)), x.Name)
	case Enum:
		return codec.AppendUvarint(b, uint64(x.Order))
	case Bits:
		return codec.AppendString(codec.AppendUvarint(b, uint64(x.N)), x.Data)
	case INet:
		b = codec.AppendBool(b, x.V6)
		return append(append(b, x.Prefix), x.Addr[:]...)
	case *JSON:
		return x.append(b)
	case *Array:
		b = codec.AppendUvarint(b, uint64(len(x.Dims)))
		for _, dim := range x.Dims {
			b = codec.AppendVarint(codec.AppendVarint(b, int64(dim.Lower)), int64(dim.Length))
		}
		return appendItems(b, x.Items)
	case *Tuple:
		return appendItems(b, x.Items)
	}
	return codec.AppendVarint(b, ToWord(d))
}

func appendItems(b []byte, items []Datum) []byte {
	b = codec.AppendUvarint(b, uint64(len(items)))
	for _, it := range items {
		b = AppendDatum(b, it)
	}
	return b
}

// appendDecimal appends form and sign, exponent, and the digits as bytes.
func appendDecimal(b []byte, d *apd.Decimal) []byte {
	flags := byte(d.Form) << 1
	if d.Negative {
		flags |= 1
	}
	b = codec.AppendVarint(append(b, flags), int64(d.Exponent))
	return codec.AppendBytes(b, d.Coeff.Bytes())
}

func readDecimal(r *codec.Reader) *apd.Decimal {
	flags := r.Byte()
	d := &apd.Decimal{Form: apd.Form(flags >> 1), Negative: flags&1 != 0, Exponent: r.Int32()}
	d.Coeff.SetBytes(r.View())
	return d
}

// ReadDatum reads what AppendDatum wrote. The type gives enums and arrays their own; it may be nil for the others.
func ReadDatum(r *codec.Reader, t *Type) Datum { return readDatum(r, t, 0) }

func readDatum(r *codec.Reader, t *Type, depth int) Datum {
	f := Family(r.Byte())
	if depth > maxDepth {
		r.Failf("value nested deeper than %d", maxDepth)
	}
	if r.Err() != nil {
		return nil
	}
	switch f {
	case UnknownFamily:
		return nil
	case BoolFamily, IntFamily, DateFamily, TimeFamily, TimestampFamily, TimestampTZFamily:
		return FromWord(f, r.Varint())
	case FloatFamily:
		return Float(math.Float64frombits(r.Fixed64()))
	case DecimalFamily:
		return Decimal{readDecimal(r)}
	case StringFamily:
		return String(r.String())
	case RawJSONFamily:
		return RawJSON(r.String())
	case TSVectorFamily, TSQueryFamily, RegConfigFamily, JSONPathFamily, SnapshotFamily:
		return Canonical{f, r.String()}
	case CITextFamily:
		return CIText(r.String())
	case BytesFamily:
		return Bytes(r.String())
	case TimeTZFamily:
		return TimeTZ{Micros: r.Varint(), Offset: r.Int32()}
	case IntervalFamily:
		return Interval{Months: r.Int32(), Days: r.Int32(), Micros: r.Varint()}
	case UUIDFamily:
		var u UUID
		copy(u[:], r.Take(16))
		return u
	case OIDFamily:
		return OID{ID: uint32(r.Uvarint()), Name: r.String()}
	case EnumFamily:
		return Enum{Type: t, Order: int32(r.Uvarint())}
	case BitFamily:
		n := int(r.Uvarint())
		return Bits{N: n, Data: r.String()}
	case INetFamily:
		ip := INet{V6: r.Bool(), Prefix: r.Byte()}
		copy(ip.Addr[:], r.Take(16))
		return ip
	case JSONFamily:
		return readJSON(r, depth)
	case ArrayFamily:
		return readArray(r, t, depth)
	case TupleFamily:
		return &Tuple{Items: readItems(r, depth, func(i int) *Type {
			if t == nil || i >= len(t.Fields) {
				return nil
			}
			return t.Fields[i]
		})}
	}
	if d := f.Definition(); d != nil {
		if x := (&Structured{f, readItems(r, depth, d.PartType)}); x.IsValid() {
			return x
		}
		r.Failf("malformed value of family %d", f)
		return nil
	}
	r.Failf("unknown family %d of a value", f)
	return nil
}

func readArray(r *codec.Reader, t *Type, depth int) Datum {
	a := &Array{}
	if t != nil {
		a.Elem = t.Elem
	}
	if n := r.Count(maxDims, 2); n > 0 {
		a.Dims = make([]Dim, n)
		for i := range a.Dims {
			a.Dims[i] = Dim{Lower: r.Int32(), Length: r.Int32()}
		}
	}
	a.Items = readItems(r, depth, func(int) *Type { return a.Elem })
	return a
}

func readItems(r *codec.Reader, depth int, typ func(i int) *Type) []Datum {
	n := r.Count(math.MaxInt32, 1)
	items := make([]Datum, 0, min(n, 1024>>depth)) // every level may announce the same remaining bytes
	for i := 0; i < n && r.Err() == nil; i++ {
		items = append(items, readDatum(r, typ(i), depth+1))
	}
	return slices.Clip(items)
}

// AppendValue appends row i of the vector in a form that ReadValue reads, without making a Datum.
func (v *Vec) AppendValue(b []byte, i int) []byte {
	if v.IsNull(i) {
		return append(b, 0)
	}
	switch v.Form {
	case Words:
		return codec.AppendFixed64(append(b, 1), uint64(v.Words[i]))
	case Text:
		return codec.AppendString(append(b, 1), v.Text[i])
	}
	return AppendDatum(b, v.Datums[i])
}

// ReadValue adds a row that AppendValue wrote of a vector of the same type.
func (v *Vec) ReadValue(r *codec.Reader) {
	if v.Form == Datums {
		v.Datums = append(v.Datums, ReadDatum(r, v.Type))
		return
	}
	null := r.Byte() == 0
	switch {
	case v.Form == Words && null:
		v.Words = append(v.Words, 0)
	case v.Form == Words:
		v.Words = append(v.Words, int64(r.Fixed64()))
	case null:
		v.Text = append(v.Text, "")
	default:
		v.Text = append(v.Text, r.String())
	}
	if v.Nulls != nil {
		v.Nulls = append(v.Nulls, null)
	} else if null {
		v.SetNull(v.Len() - 1)
	}
}

// AppendType appends a type, for descriptors and messages.
func AppendType(b []byte, t *Type) []byte {
	if t == nil {
		return append(b, 0xff)
	}
	b = codec.AppendUvarint(append(b, byte(t.Family)), uint64(t.OID))
	b = codec.AppendVarint(codec.AppendVarint(codec.AppendVarint(b, int64(t.Width)), int64(t.Precision)), int64(t.Scale))
	b = codec.AppendBool(b, t.PrecisionSet)
	b = codec.AppendUvarint(codec.AppendString(b, t.Name), t.TypeID)
	b = codec.AppendUvarint(b, uint64(len(t.Labels)))
	for _, l := range t.Labels {
		b = codec.AppendString(b, l)
	}
	b = codec.AppendUvarint(b, uint64(len(t.Fields)))
	for _, f := range t.Fields {
		b = AppendType(b, f)
	}
	if t.Family == ArrayFamily {
		b = AppendType(b, t.Elem)
	}
	if c := t.Collate; t.Family.isCollated() {
		b = codec.AppendString(codec.AppendString(b, c.Name), c.Locale)
	}
	return b
}

// ReadType reads what AppendType wrote.
func ReadType(r *codec.Reader) *Type { return readType(r, 0) }

func readType(r *codec.Reader, depth int) *Type {
	f := r.Byte()
	if depth > maxDepth {
		r.Failf("type nested deeper than %d", maxDepth)
	}
	if f == 0xff || r.Err() != nil {
		return nil
	}
	t := &Type{Family: Family(f), OID: uint32(r.Uvarint()), Width: r.Int32(), Precision: r.Int32(), Scale: r.Int32(), PrecisionSet: r.Bool(),
		Name: r.String(), TypeID: r.Uvarint()}
	for n := r.Count(math.MaxInt32, 1); n > 0 && r.Err() == nil; n-- {
		t.Labels = append(t.Labels, r.String())
	}
	for n := r.Count(math.MaxInt32, 1); n > 0 && r.Err() == nil; n-- {
		t.Fields = append(t.Fields, readType(r, depth+1))
	}
	if t.Family == ArrayFamily {
		t.Elem = readType(r, depth+1)
	}
	if t.Family.isCollated() {
		t.Collate = &Collation{Name: r.String(), Locale: r.String(), Nondeterministic: t.Family == foldedFamily}
	}
	return t
}
