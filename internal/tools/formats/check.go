package formats

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"reflect"

	"simulacrum/db/codec"
)

// Check builds values of type T, and checks that they encode to the recorded bytes and that those
// bytes decode to the values. The decoder may return T or *T, also inside an interface. The adjust
// functions make each value valid.
//
// The first value has all flags set. The variants "name #N" clear some, so that any two flags differ
// in one of them. The variant "name #empty" omits all optional parts, if the codec accepts that.
func Check[T, R any](s *Suite, name string, encode func(*T, []byte) []byte, decode func([]byte) (R, error), adjust ...func(*T)) {
	if _, ok := s.recorded(name); !ok && !s.newest {
		return
	}
	roundTrip := func(f filler, recorded func([]byte) []byte) (err error) {
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("panics: %v", p)
			}
		}()
		s.filler = f
		want := Fill[*T](s)
		for _, f := range adjust {
			f(want)
		}
		got, err := decode(recorded(encode(want, nil)))
		if err != nil {
			return fmt.Errorf("does not decode: %w", err)
		}
		if d := difference(reflect.Indirect(reflect.ValueOf(got)), reflect.ValueOf(want).Elem()); d != "" {
			return fmt.Errorf("decodes to another value: %T%s", want, d)
		}
		return nil
	}
	passes := func(name string, f filler) bool {
		before := len(s.problems)
		if err := roundTrip(f, func(b []byte) []byte { return s.Bytes(name, b) }); err != nil {
			s.failf(name, "%v", err)
		}
		return len(s.problems) == before
	}
	if !passes(name, filler{}) {
		return
	}
	for bit := range bits.Len(uint(len(s.filler.flags))) {
		passes(fmt.Sprintf("%s #%d", name, bit+1), filler{clearMask: 1 << bit})
	}
	_, ok := s.recorded(name + " #empty")
	if ok || s.adding && roundTrip(filler{empty: true}, func(b []byte) []byte { return b }) == nil {
		passes(name+" #empty", filler{empty: true})
	}
}

// Message is Check for a type with an Encode method and a decoder that takes a codec.Reader.
func Message[T any, P interface {
	*T
	Encode([]byte) []byte
}, R any](s *Suite, name string, decode func(*codec.Reader) R, adjust ...func(*T)) {
	Check(s, name, func(v *T, b []byte) []byte { return P(v).Encode(b) }, FromReader(decode), adjust...)
}

// FromReader returns a decoder that calls decode, and requires it to consume all bytes.
func FromReader[R any](decode func(*codec.Reader) R) func([]byte) (R, error) {
	return func(b []byte) (R, error) {
		r := codec.NewReader(b)
		v := decode(r)
		return v, r.Done()
	}
}

// JSON is Check for a type that is written and read with encoding/json.
func JSON[T any](s *Suite, name string) {
	defer func(old bool) { s.ExportedOnly = old }(s.ExportedOnly)
	s.ExportedOnly = true
	Check(s, name, func(v *T, _ []byte) []byte { return Must(json.Marshal(v)) }, Unmarshal[T])
}

// Unmarshal decodes JSON.
func Unmarshal[T any](b []byte) (*T, error) {
	v := new(T)
	return v, json.Unmarshal(b, v)
}

// Must returns v, or panics with err. Check reports such a panic as a failure of its sample.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// difference describes the first difference between two values, or returns "". Unlike
// reflect.DeepEqual it treats nil and empty slices as equal, as db/codec does.
func difference(got, want reflect.Value) string {
	switch kind := want.Kind(); {
	case !got.IsValid() && !want.IsValid():
		return ""
	case !got.IsValid() || !want.IsValid() || got.Type() != want.Type():
	case kind == reflect.Pointer && got.Equal(want):
		return ""
	case kind == reflect.Pointer || kind == reflect.Interface:
		return difference(got.Elem(), want.Elem())
	case kind == reflect.Struct:
		for i := range want.NumField() {
			if d := difference(got.Field(i), want.Field(i)); d != "" {
				return "." + want.Type().Field(i).Name + d
			}
		}
		return ""
	case kind == reflect.Slice && got.Len() == want.Len():
		for i := range want.Len() {
			if d := difference(got.Index(i), want.Index(i)); d != "" {
				return fmt.Sprintf("[%d]%s", i, d)
			}
		}
		return ""
	case kind == reflect.Map && got.Len() == want.Len():
		for key, value := range want.Seq2() {
			if d := difference(got.MapIndex(key), value); d != "" {
				return fmt.Sprintf("[%v]%s", key, d)
			}
		}
		return ""
	case want.IsZero() && got.IsZero(), want.Comparable() && got.Equal(want):
		return ""
	}
	return fmt.Sprintf(" is %.80s, want %.80s", fmt.Sprint(got), fmt.Sprint(want))
}
