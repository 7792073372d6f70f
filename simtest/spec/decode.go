package spec

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/BurntSushi/toml"
)

// Decode reads a TOML file that is not a scenario into the struct that v points to, with the same
// limits and messages as Parse. It then calls validate, which returns the key that is wrong, if
// any. The error is an *Error.
func Decode(text string, v any, validate func() (toml.Key, error)) error {
	if err := checkNesting(text); err != nil {
		return err
	}
	lines := outlineOf(text)
	meta, err := toml.Decode(text, v)
	if err != nil {
		return syntaxError(err)
	}
	for _, key := range meta.Undecoded() {
		if err := checkKey(reflect.TypeOf(v), key); err != nil {
			return &Error{Line: lines.line(key), Err: err}
		}
	}
	if key, err := validate(); err != nil {
		return &Error{Line: lines.line(key), Err: err}
	}
	return nil
}

// checkKey returns an error if a type has no such key. Maps and interfaces accept any key below
// them, although the decoder lists their nested keys as undecoded.
func checkKey(t reflect.Type, key toml.Key) error {
	for _, name := range key {
		for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		if t.Kind() != reflect.Struct {
			return nil
		}
		var known []string
		var next reflect.Type
		for _, f := range reflect.VisibleFields(t) {
			if keyOf(f) == "" {
				continue
			}
			if known = append(known, keyOf(f)); strings.EqualFold(keyOf(f), name) {
				next = f.Type
			}
		}
		if t = next; t == nil {
			return fmt.Errorf("unknown key %s: use one of %s", key, strings.Join(known, ", "))
		}
	}
	return nil
}
