package records

import (
	"encoding/json"
	"reflect"
	"strconv"
)

// Encode returns a record as JSON, which is the form of version 1. It uses the names of Go's fields, and leaves out those that are
// zero. encoding/json reads it.
func Encode(v any) ([]byte, error) { return appendValue(nil, reflect.ValueOf(v)) }

func appendValue(b []byte, v reflect.Value) ([]byte, error) {
	switch v.Kind() {
	case reflect.Pointer:
		return appendValue(b, v.Elem())
	case reflect.Bool:
		return strconv.AppendBool(b, v.Bool()), nil
	case reflect.Int32, reflect.Int64:
		return strconv.AppendInt(b, v.Int(), 10), nil
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return strconv.AppendUint(b, v.Uint(), 10), nil
	case reflect.Struct:
		return appendStruct(append(b, '{'), v, false)
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			break
		}
		b = append(b, '[')
		for i := range v.Len() {
			if i > 0 {
				b = append(b, ',')
			}
			var err error
			if b, err = appendValue(b, v.Index(i)); err != nil {
				return nil, err
			}
		}
		return append(b, ']'), nil
	}
	text, err := json.Marshal(v.Interface())
	return append(b, text...), err
}

// appendStruct appends the fields and the closing brace. Those of an embedded struct are the outer one's.
func appendStruct(b []byte, v reflect.Value, embedded bool) ([]byte, error) {
	var err error
	for i := range v.NumField() {
		if v.Field(i).IsZero() { // first, because looking up the field is slow
			continue
		}
		f := v.Type().Field(i)
		switch {
		case !f.IsExported():
			continue
		case f.Anonymous:
			if b, err = appendStruct(b, v.Field(i), true); err != nil {
				return nil, err
			}
			continue
		}
		if b[len(b)-1] != '{' {
			b = append(b, ',')
		}
		b = append(append(append(b, '"'), f.Name...), '"', ':')
		if b, err = appendValue(b, v.Field(i)); err != nil {
			return nil, err
		}
	}
	if embedded {
		return b, nil
	}
	return append(b, '}'), nil
}

// deepCopy sets the zero value dst to what decoding the encoding of src would give: it copies only
// exported fields, and shares no memory that can change.
func deepCopy(dst, src reflect.Value) {
	switch src.Kind() {
	case reflect.Pointer:
		if !src.IsNil() {
			dst.Set(reflect.New(src.Type().Elem()))
			deepCopy(dst.Elem(), src.Elem())
		}
	case reflect.Struct:
		for i := range src.NumField() {
			if f := src.Field(i); f.CanInterface() && !f.IsZero() {
				deepCopy(dst.Field(i), f)
			}
		}
	case reflect.Slice:
		if !src.IsNil() {
			dst.Set(reflect.MakeSlice(src.Type(), src.Len(), src.Len()))
		}
		for i := range src.Len() {
			deepCopy(dst.Index(i), src.Index(i))
		}
	case reflect.Map: // rare, and JSON visits the keys in a fixed order
		text, err := json.Marshal(src.Interface())
		if err == nil {
			err = json.Unmarshal(text, dst.Addr().Interface())
		}
		if err != nil {
			panic(err) // the descriptor has a field that cannot be stored
		}
	default:
		dst.Set(src)
	}
}
