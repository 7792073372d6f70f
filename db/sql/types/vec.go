package types

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// MaxBatch is the number of rows that a batch holds at most.
const MaxBatch = 1024

// Form is how a vector stores its values.
type Form uint8

// The forms. Kernels exist for words and text; everything else goes row by row over datums.
const (
	Words  Form = iota // BOOL, integers, FLOAT (by its bits), DATE, TIME, TIMESTAMP, TIMESTAMPTZ
	Text               // STRING and BYTES
	Datums             // all others
)

// FormOf is the form of vectors of a family.
func FormOf(f Family) Form {
	switch f {
	case BoolFamily, IntFamily, FloatFamily, DateFamily, TimeFamily, TimestampFamily, TimestampTZFamily:
		return Words
	case StringFamily, BytesFamily:
		return Text
	}
	return Datums
}

// Vec is a column of a batch. Exactly one of Words, Text and Datums is in use, by Form.
// Nulls is as long as the column, or nil if nothing in it is NULL; in the form Datums a
// NULL is a nil datum, and Nulls is not used.
type Vec struct {
	Type   *Type
	Form   Form
	Nulls  []bool
	Words  []int64
	Text   []string
	Datums []Datum

	spare []bool // memory for Nulls while nothing is NULL
}

// Batch is a number of rows by column. N may be 0 only at the end of the input, where the
// batch is nil instead. The receiver may read a batch until it asks for the next one, and must not change it.
type Batch struct {
	N    int
	Cols []*Vec
}

// NewVec returns an empty vector with room for n rows.
func NewVec(t *Type, n int) *Vec {
	v := &Vec{Type: t, Form: FormOf(t.Family)}
	switch v.Form {
	case Words:
		v.Words = make([]int64, 0, n)
	case Text:
		v.Text = make([]string, 0, n)
	default:
		v.Datums = make([]Datum, 0, n)
	}
	return v
}

// Len is the number of rows.
func (v *Vec) Len() int {
	switch v.Form {
	case Words:
		return len(v.Words)
	case Text:
		return len(v.Text)
	}
	return len(v.Datums)
}

// Grow makes room for n more rows.
func (v *Vec) Grow(n int) {
	switch v.Form {
	case Words:
		v.Words = slices.Grow(v.Words, n)
	case Text:
		v.Text = slices.Grow(v.Text, n)
	default:
		v.Datums = slices.Grow(v.Datums, n)
	}
}

// Reset empties the vector and keeps its memory.
func (v *Vec) Reset() { v.Resize(0) }

// Resize makes the vector n rows long. None is NULL then; their values are whatever was there. It keeps the memory if there is enough.
func (v *Vec) Resize(n int) {
	if v.Nulls != nil {
		v.spare, v.Nulls = v.Nulls, nil
	}
	switch v.Form {
	case Words:
		v.Words = resize(v.Words, n)
	case Text:
		v.Text = resize(v.Text, n)
	default:
		v.Datums = resize(v.Datums, n)
		clear(v.Datums)
	}
}

func resize[T any](s []T, n int) []T {
	if cap(s) >= n {
		return s[:n]
	}
	return make([]T, n, max(n, min(2*cap(s), MaxBatch)))
}

// IsNull tells whether row i is NULL.
func (v *Vec) IsNull(i int) bool {
	if v.Form == Datums {
		return v.Datums[i] == nil
	}
	return v.Nulls != nil && v.Nulls[i]
}

// SetNull makes row i NULL.
func (v *Vec) SetNull(i int) {
	if v.Form == Datums {
		v.Datums[i] = nil
		return
	}
	if v.Nulls == nil {
		v.Nulls = resize(v.spare, v.Len())
		clear(v.Nulls)
	}
	v.Nulls[i] = true
}

// Get returns the value of row i. Kernels read Words and Text instead: a Datum may cost an allocation.
func (v *Vec) Get(i int) Datum {
	switch v.Form {
	case Datums:
		return v.Datums[i]
	case Text:
		if v.Nulls != nil && v.Nulls[i] {
			return nil
		}
		if v.Type.Family == BytesFamily {
			return Bytes(v.Text[i])
		}
		return String(v.Text[i])
	}
	if v.Nulls != nil && v.Nulls[i] {
		return nil
	}
	return FromWord(v.Type.Family, v.Words[i])
}

// Set changes row i to d, which must be of the vector's family or NULL.
func (v *Vec) Set(i int, d Datum) {
	if d == nil {
		v.SetNull(i)
		return
	}
	switch v.Form {
	case Words:
		v.Words[i] = ToWord(d)
	case Text:
		v.Text[i] = TextOf(d)
	default:
		v.Datums[i] = d
		return
	}
	if v.Nulls != nil {
		v.Nulls[i] = false
	}
}

// Append adds a row.
func (v *Vec) Append(d Datum) {
	switch v.Form {
	case Datums:
		v.Datums = append(v.Datums, d)
		return
	case Words:
		v.Words = append(v.Words, 0)
	case Text:
		v.Text = append(v.Text, "")
	}
	if v.Nulls != nil {
		v.Nulls = append(v.Nulls, false)
	}
	v.Set(v.Len()-1, d)
}

// AppendNull adds a row that is NULL.
func (v *Vec) AppendNull() { v.Append(nil) }

// AppendFrom adds row i of src, which has the same form, without making a Datum.
func (v *Vec) AppendFrom(src *Vec, i int) {
	null := src.Nulls != nil && src.Nulls[i]
	switch v.Form {
	case Datums:
		v.Datums = append(v.Datums, src.Datums[i])
		return
	case Words:
		v.Words = append(v.Words, src.Words[i])
	case Text:
		v.Text = append(v.Text, src.Text[i])
	}
	if v.Nulls != nil {
		v.Nulls = append(v.Nulls, null)
	} else if null {
		v.SetNull(v.Len() - 1)
	}
}

// AppendRows adds the rows of src that sel names, in its order; all of them if sel is nil.
func (v *Vec) AppendRows(src *Vec, sel []int32) {
	if sel == nil {
		for i := range src.Len() {
			v.AppendFrom(src, i)
		}
		return
	}
	for _, i := range sel {
		v.AppendFrom(src, int(i))
	}
}

// CompareRows orders row i of a and row j of b, whose types are equivalent, as Compare does.
func CompareRows(a *Vec, i int, b *Vec, j int) int {
	an, bn := a.IsNull(i), b.IsNull(j)
	switch {
	case an || bn:
		return btoi(bn) - btoi(an)
	case a.Form == Words && b.Form == Words && a.Type.Family == b.Type.Family:
		if a.Type.Family == FloatFamily {
			return CompareFloats(math.Float64frombits(uint64(a.Words[i])), math.Float64frombits(uint64(b.Words[j])))
		}
		return cmp.Compare(a.Words[i], b.Words[j])
	case a.Form == Text && b.Form == Text:
		return strings.Compare(a.Text[i], b.Text[j])
	}
	return Compare(a.Get(i), b.Get(j))
}

// Memory is what the vector's rows occupy, in bytes.
func (v *Vec) Memory() int64 {
	n := int64(len(v.Nulls)) + 8*int64(len(v.Words)) + 16*int64(len(v.Text)+len(v.Datums))
	for _, s := range v.Text {
		n += int64(len(s))
	}
	for _, d := range v.Datums {
		n += Memory(d)
	}
	return n
}

// RowMemory is what row i occupies, in bytes.
func (v *Vec) RowMemory(i int) int64 {
	switch v.Form {
	case Words:
		return 8
	case Text:
		return 16 + int64(len(v.Text[i]))
	}
	return 16 + Memory(v.Datums[i])
}

// Memory is what d occupies beyond the interface that holds it, in bytes.
func Memory(d Datum) int64 {
	switch x := d.(type) {
	case nil, Bool:
		return 0
	case String:
		return 16 + int64(len(x))
	case RawJSON:
		return 16 + int64(len(x))
	case *Structured:
		return 8 + Memory(&Tuple{x.Parts})
	case Canonical:
		return 24 + int64(len(x.Text))
	case CIText:
		return 16 + int64(len(x))
	case Bytes:
		return 16 + int64(len(x))
	case Decimal:
		return 48 + int64(x.Coeff.BitLen()/8)
	case Bits:
		return 24 + int64(len(x.Data))
	case *Array:
		n := int64(64 + 16*len(x.Items))
		for _, it := range x.Items {
			n += Memory(it)
		}
		return n
	case *Tuple:
		n := int64(24 + 16*len(x.Items))
		for _, it := range x.Items {
			n += Memory(it)
		}
		return n
	case *JSON:
		return x.memory()
	}
	return 24
}

// ToWord is how a vector of the form Words stores d.
func ToWord(d Datum) int64 {
	switch x := d.(type) {
	case Int:
		return int64(x)
	case Float:
		return int64(math.Float64bits(float64(x)))
	case Bool:
		return int64(btoi(bool(x)))
	case Date:
		return int64(x)
	case Time:
		return int64(x)
	case Timestamp:
		return int64(x)
	case TimestampTZ:
		return int64(x)
	}
	return 0
}

// FromWord is the value that a vector of the form Words stores as w.
func FromWord(f Family, w int64) Datum {
	switch f {
	case BoolFamily:
		return Bool(w != 0)
	case FloatFamily:
		return Float(math.Float64frombits(uint64(w)))
	case DateFamily:
		return Date(w)
	case TimeFamily:
		return Time(w)
	case TimestampFamily:
		return Timestamp(w)
	case TimestampTZFamily:
		return TimestampTZ(w)
	}
	return Int(w)
}

// TextOf is how a vector of the form Text stores d.
func TextOf(d Datum) string {
	switch x := d.(type) {
	case *Structured:
		if x.Of.isCollated() && len(x.Parts) > 1 { // an index key may have only the sort key
			return TextOf(x.Parts[1])
		}
	case String:
		return string(x)
	case RawJSON:
		return string(x)
	case CIText:
		return string(x)
	case Bytes:
		return string(x)
	}
	return ""
}
