// Package fieldrule states how each field of a struct may change, and checks that on live values.
//
// Wrong state often does harm only much later, or only if a rare request meets it. A rule notices it
// in the step in which it arises. A table must cover every field, so that a change that adds a field has to
// decide how it may change: see package fieldruletest.
package fieldrule

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"simulacrum/db/hlc"
)

// Rule relates two values of a struct: mostly the value before a step and the value after it.
type Rule[T any] struct {
	// Fields are the paths of the fields that the rule is about, such as "state.Lease.Sequence",
	// separated by spaces.
	Fields string
	// Text completes a sentence about the fields, such as "never decreases".
	Text string
	// Holds is nil for fields that may change freely.
	Holds func(before, after *T) bool
}

// Step returns a rule that relates the values before and after a step.
func Step[T any](fields, text string, holds func(before, after *T) bool) Rule[T] {
	return Rule[T]{fields, text, holds}
}

// Always returns a rule about one value, such as a bound of one field by another.
func Always[T any](fields, text string, holds func(*T) bool) Rule[T] {
	return Step(fields, text, func(_, after *T) bool { return holds(after) })
}

// Constant returns the rule that a field is the same in both values.
func Constant[T any, V comparable](field string, get func(*T) V) Rule[T] {
	return Step(field, "stays the same", func(before, after *T) bool { return get(before) == get(after) })
}

// Monotonic returns the rule that a field never decreases.
func Monotonic[T any, V cmp.Ordered](field string, get func(*T) V) Rule[T] {
	return Step(field, "never decreases", func(before, after *T) bool { return get(before) <= get(after) })
}

// MonotonicTime is Monotonic for a timestamp.
func MonotonicTime[T any](field string, get func(*T) hlc.Timestamp) Rule[T] {
	return Step(field, "never decreases", func(before, after *T) bool { return get(before).LessEq(get(after)) })
}

// Sticky returns the rule that a flag is never cleared.
func Sticky[T any](field string, get func(*T) bool) Rule[T] {
	return Step(field, "is never cleared", func(before, after *T) bool { return !get(before) || get(after) })
}

// Free returns an entry for fields that no rule of the table restricts, with the reason.
func Free[T any](fields, reason string) Rule[T] { return Rule[T]{Fields: fields, Text: reason} }

// While returns one rule for each of the given ones that applies only if the condition holds.
func While[T any](text string, condition func(before, after *T) bool, rules ...Rule[T]) Table[T] {
	var table Table[T]
	for _, r := range rules {
		table = append(table, Step(r.Fields, r.Text+" "+text, func(before, after *T) bool { return !condition(before, after) || r.Holds(before, after) }))
	}
	return table
}

// Table holds the rules of a struct.
type Table[T any] []Rule[T]

// Broken returns a description of the first rule that does not hold, or "".
func (t Table[T]) Broken(before, after *T) string {
	for i := range t {
		if r := &t[i]; r.Holds != nil && !r.Holds(before, after) {
			paths := strings.Fields(r.Fields)
			var values []string
			for _, path := range paths {
				values = append(values, fmt.Sprintf("%s is %s, after %s", path, format(after, path), format(before, path)))
			}
			return fmt.Sprintf("%q does not hold: %s", strings.Join(paths, ", ")+" "+r.Text, strings.Join(values, "; "))
		}
	}
	return ""
}

// maxFormatted limits the length of a value in a description.
const maxFormatted = 160

// format prints the field with the given path, or "nil" if a pointer on the way to it is nil.
func format[T any](of *T, path string) string {
	v := reflect.ValueOf(of)
	for name := range strings.SplitSeq(path, ".") {
		if v = reflect.Indirect(v); v.IsValid() {
			v = v.FieldByName(name)
		}
	}
	text := formatValue(v, 3)
	if len(text) > maxFormatted {
		text = text[:maxFormatted] + "..."
	}
	return text
}

// formatValue prints a value to the given depth. Unlike fmt, it prints no addresses, which differ from
// run to run.
func formatValue(v reflect.Value, depth int) string {
	var parts []string
	switch kind := v.Kind(); {
	case kind == reflect.Invalid || kind == reflect.Pointer && v.IsNil():
		return "nil"
	case kind <= reflect.Complex128 || kind == reflect.String:
		return fmt.Sprint(v)
	case (kind == reflect.Slice || kind == reflect.Array) && v.Type().Elem().Kind() == reflect.Uint8:
		return fmt.Sprintf("%q", v)
	case depth == 0:
		return "..."
	case kind == reflect.Pointer:
		return formatValue(v.Elem(), depth-1)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			parts = append(parts, formatValue(v.Field(i), depth-1))
		}
	case kind == reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, formatValue(v.Index(i), depth-1))
		}
	}
	return "{" + strings.Join(parts, " ") + "}"
}
