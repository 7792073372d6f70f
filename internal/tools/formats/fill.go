package formats

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// filler is the state of building one sample value. All recorded samples depend on the values that
// this file generates, so those must not change.
type filler struct {
	empty     bool // leave optional parts zero
	clearMask int  // clear the flags whose number has this bit

	count   int
	flags   []string       // the boolean and one-byte fields so far; a flag's number is its index + 1
	parents []reflect.Type // the structs being filled
	inSlice bool
}

// next returns increasing numbers that take more than one byte in any encoding.
func (f *filler) next() int {
	f.count++
	return 300 + f.count
}

// flag reports whether the field is set in this variant.
func (f *filler) flag(field string) bool {
	if !slices.Contains(f.flags, field) {
		f.flags = append(f.flags, field)
	}
	return !f.empty && (slices.Index(f.flags, field)+1)&f.clearMask == 0
}

// omits reports whether a pointer, slice or map stays nil. Recursive types are nested once.
func (f *filler) omits(t reflect.Type) bool {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	first := slices.Index(f.parents, t)
	isNestedAlready := first >= 0 && slices.Contains(f.parents[first+1:], t)
	isFieldOfEmptySample := f.empty && len(f.parents) > 0
	return isNestedAlready || isFieldOfEmptySample
}

// Skip declares fields of a struct type, such as "rpc.frame", that are not encoded and stay zero.
func (s *Suite) Skip(typeName string, fields ...string) {
	for _, f := range fields {
		s.skipped = append(s.skipped, typeName+"."+f)
	}
}

// Only limits a struct type to some fields, for encodings that carry a small part of it.
func (s *Suite) Only(typeName string, fields ...string) { s.only[typeName] = fields }

// encodes reports whether the samples must cover field f of t.
func (s *Suite) encodes(t reflect.Type, f reflect.StructField) bool {
	if only, ok := s.only[t.String()]; ok {
		return slices.Contains(only, f.Name)
	}
	if slices.Contains(s.skipped, t.String()+"."+f.Name) {
		return false
	}
	return !s.ExportedOnly || f.IsExported() || f.Anonymous
}

// Adjust registers a function that is called on every T after it is filled, at any depth. Fields of
// an interface type stay nil unless such a function sets them.
func Adjust[T any](s *Suite, adjust func(*T)) {
	s.adjusters[reflect.TypeFor[T]()] = func(pointer any) { adjust(pointer.(*T)) }
}

// Fill returns a filled T, for use in an adjust function.
func Fill[T any](s *Suite) (v T) {
	s.fill(reflect.ValueOf(&v).Elem(), "")
	return v
}

// FillLike returns a filled value with the dynamic type of example, for use in an adjust function.
func FillLike[T any](s *Suite, example T) T {
	v := reflect.New(reflect.TypeOf(example)).Elem()
	s.fill(v, "")
	return v.Interface().(T)
}

// fill sets v, which is part of the named field.
func (s *Suite) fill(v reflect.Value, field string) {
	f, t := &s.filler, v.Type()
	v = reflect.NewAt(t, v.Addr().UnsafePointer()).Elem() // makes unexported fields settable
	switch kind := t.Kind(); {
	case kind == reflect.Struct:
		f.parents = append(f.parents, t)
		for _, name := range s.fields(t) {
			s.fill(v.FieldByName(name), t.String()+"."+name)
		}
		f.parents = f.parents[:len(f.parents)-1]
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map:
		if !f.omits(t) {
			s.fillReference(v, field)
		}
	case f.empty || kind == reflect.Interface:
	case kind == reflect.Array && t.Elem().Kind() == reflect.Uint8:
		copy(v.Bytes(), fmt.Sprintf("%0*d", v.Len(), f.next()))
	case kind == reflect.Array:
		for i := range v.Len() {
			s.fill(v.Index(i), field)
		}
	case kind == reflect.Bool:
		v.SetBool(f.flag(field))
	case t.Size() == 1: // an enum, for which only 0 and 1 are likely to be valid
		if f.flag(field) {
			v.Set(reflect.ValueOf(1).Convert(t))
		}
	case kind == reflect.String:
		v.SetString(fmt.Sprint("s", f.next()))
	case v.CanFloat():
		v.SetFloat(float64(f.next()) + 0.5)
	default:
		v.Set(reflect.ValueOf(f.next()).Convert(t))
	}
	if adjust := s.adjusters[t]; adjust != nil {
		adjust(v.Addr().Interface())
	}
}

// fillReference allocates and fills a pointer, map or slice. Only the outermost slice has two
// elements, which keeps samples small.
func (s *Suite) fillReference(v reflect.Value, field string) {
	f, t := &s.filler, v.Type()
	filled := func(t reflect.Type) reflect.Value {
		v := reflect.New(t).Elem()
		s.fill(v, field)
		return v
	}
	switch {
	case t.Kind() == reflect.Pointer:
		v.Set(filled(t.Elem()).Addr())
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(filled(t.Key()), filled(t.Elem()))
	case t.Elem() == reflect.TypeFor[byte]():
		v.SetBytes(fmt.Append(nil, "b", f.next()))
	case f.inSlice:
		v.Set(reflect.Append(v, filled(t.Elem())))
	default:
		f.inSlice = true
		v.Set(reflect.Append(v, filled(t.Elem()), filled(t.Elem())))
		f.inSlice = false
	}
}

// fields returns the encoded fields that t has in the suite's version, in their recorded order. It
// reports fields that were removed, or that no version has recorded.
func (s *Suite) fields(t reflect.Type) []string {
	name := "struct " + t.String()
	line, _ := s.recorded(name)
	names := strings.Fields(line)
	for f := range t.Fields() {
		if s.newest && s.encodes(t, f) && !slices.Contains(names, f.Name) {
			names = append(names, f.Name)
		}
	}
	return slices.DeleteFunc(strings.Fields(s.compare(name, strings.Join(names, " "))), func(field string) bool {
		_, ok := t.FieldByName(field)
		if !ok {
			s.failf(name, "has lost the field %s; if it was only renamed, rename it in the sample files", field)
		}
		return !ok
	})
}
