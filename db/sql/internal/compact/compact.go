package compact

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"

	"simulacrum/db/codec"
)

// maxDepth limits the nesting of structs. It is the limit of encoding/json, which version 1 has.
const maxDepth = 10_000

// Append appends the encoding of the struct that record points to. It fails on a value that has no
// encoding, such as an interface.
func Append(b []byte, record any) ([]byte, error) {
	e := encoder{b: b}
	e.value(reflect.ValueOf(record).Elem())
	return e.b, e.err
}

type encoder struct {
	b   []byte
	err error
}

func (e *encoder) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Bool:
		e.b = codec.AppendBool(e.b, v.Bool())
	case v.CanInt():
		e.b = codec.AppendVarint(e.b, v.Int())
	case v.CanUint():
		e.b = codec.AppendUvarint(e.b, v.Uint())
	case kind == reflect.Float64:
		e.b = codec.AppendFixed64(e.b, math.Float64bits(v.Float()))
	case kind == reflect.String:
		e.b = codec.AppendString(e.b, v.String())
	case kind == reflect.Struct:
		e.fields(v)
	case kind == reflect.Array:
		e.elements(v)
	case isReference(v):
		if e.b = codec.AppendBool(e.b, !v.IsNil()); !v.IsNil() {
			e.referent(v)
		}
	default:
		e.err = fmt.Errorf("compact: %s has no encoding", v.Type())
	}
}

// isReference reports whether v is a pointer, a slice, or a map with unsigned keys.
func isReference(v reflect.Value) bool {
	return v.Kind() == reflect.Pointer || v.Kind() == reflect.Slice || v.Kind() == reflect.Map && reflect.Zero(v.Type().Key()).CanUint()
}

func (e *encoder) referent(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Pointer:
		e.value(v.Elem())
	case v.Kind() == reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(a.Uint(), b.Uint()) })
		e.b = codec.AppendUvarint(e.b, uint64(len(keys)))
		for _, k := range keys {
			e.value(k)
			e.value(v.MapIndex(k))
		}
	case v.Type().Elem().Kind() == reflect.Uint8:
		e.b = codec.AppendBytes(e.b, v.Bytes())
	default:
		e.b = codec.AppendUvarint(e.b, uint64(v.Len()))
		e.elements(v)
	}
}

func (e *encoder) elements(v reflect.Value) {
	for i := range v.Len() {
		e.value(v.Index(i))
	}
}

func (e *encoder) fields(v reflect.Value) {
	number := uint64(0)
	for i := range v.NumField() {
		if f := v.Field(i); f.CanInterface() {
			if number++; !f.IsZero() {
				e.b = codec.AppendUvarint(e.b, number)
				e.value(f)
			}
		}
	}
	e.b = append(e.b, 0)
}

// Decode reads what Append wrote into the zero struct that record points to. It copies from b.
func Decode(b []byte, record any) error {
	d := decoder{Reader: codec.MakeReader(b)}
	d.value(reflect.ValueOf(record).Elem())
	return d.Done()
}

type decoder struct {
	codec.Reader
	depth int
}

func (d *decoder) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Bool:
		v.SetBool(d.Bool())
	case v.CanInt():
		n := d.Varint()
		if v.SetInt(n); v.Int() != n {
			d.Failf("compact: %d overflows %s", n, v.Type())
		}
	case v.CanUint():
		n := d.Uvarint()
		if v.SetUint(n); v.Uint() != n {
			d.Failf("compact: %d overflows %s", n, v.Type())
		}
	case kind == reflect.Float64:
		v.SetFloat(math.Float64frombits(d.Fixed64()))
	case kind == reflect.String:
		v.SetString(d.String())
	case kind == reflect.Struct:
		d.fields(v)
	case kind == reflect.Array:
		for i := range v.Len() {
			d.value(v.Index(i))
		}
	case !isReference(v):
		d.Failf("compact: %s has no encoding", v.Type())
	case d.Bool():
		d.referent(v)
	}
}

// maxReserved limits the elements that are allocated before they are read, since a count may be corrupt.
const maxReserved = 32

func (d *decoder) referent(v reflect.Value) {
	switch t := v.Type(); {
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		d.value(v.Elem())
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		for n := d.Count(-1, 2); n > 0 && d.Err() == nil; n-- {
			key, element := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			d.value(key)
			d.value(element)
			v.SetMapIndex(key, element)
		}
	case t.Elem().Kind() == reflect.Uint8:
		v.SetBytes(append([]byte{}, d.View()...))
	default:
		n := d.Count(-1, 1)
		v.Set(reflect.MakeSlice(t, 0, min(n, maxReserved)))
		for i := 0; i < n && d.Err() == nil; i++ {
			v.Grow(1)
			v.SetLen(i + 1)
			d.value(v.Index(i))
		}
	}
}

func (d *decoder) fields(v reflect.Value) {
	if d.depth++; d.depth > maxDepth {
		d.Failf("compact: more than %d nested structs", maxDepth)
		return
	}
	next, number := d.Uvarint(), uint64(0)
	for i := 0; i < v.NumField() && next != 0; i++ {
		if f := v.Field(i); f.CanInterface() {
			if number++; number == next {
				d.value(f)
				next = d.Uvarint()
			}
		}
	}
	if next != 0 {
		d.Failf("compact: unknown field %d in %s", next, v.Type())
	}
	d.depth--
}
