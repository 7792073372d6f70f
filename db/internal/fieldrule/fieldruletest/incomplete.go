// Package fieldruletest lets a test check that a table of rules covers its struct.
package fieldruletest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/internal/fieldrule"
)

// Incomplete returns a message for each field that has no entry, and for each path that names no field.
// If an entry names a field of a nested struct, all fields of that struct need entries.
func Incomplete[T any](t fieldrule.Table[T]) (problems []string) {
	var paths []string
	for _, r := range t {
		if paths = append(paths, strings.Fields(r.Fields)...); r.Text == "" {
			problems = append(problems, r.Fields+" has neither a rule nor a reason")
		}
	}
	known := map[string]bool{}
	var visit func(typ reflect.Type, prefix string)
	visit = func(typ reflect.Type, prefix string) {
		if typ.Kind() == reflect.Pointer {
			typ = typ.Elem()
		}
		for i := 0; typ.Kind() == reflect.Struct && i < typ.NumField(); i++ {
			path := prefix + typ.Field(i).Name
			known[path] = true
			if slices.ContainsFunc(paths, func(p string) bool { return strings.HasPrefix(p, path+".") }) {
				visit(typ.Field(i).Type, path+".")
			} else if !slices.Contains(paths, path) {
				problems = append(problems, fmt.Sprintf("%s of %s has no rule: say how it may change, or why it is free", path, reflect.TypeFor[T]()))
			}
		}
	}
	visit(reflect.TypeFor[T](), "")
	for _, path := range paths {
		if !known[path] {
			problems = append(problems, fmt.Sprintf("%s has no field %s", reflect.TypeFor[T](), path))
		}
	}
	return problems
}
