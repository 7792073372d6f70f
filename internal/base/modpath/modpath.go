// Package modpath provides the path of this module, which make rename can change. Code that looks
// at import paths or at the function names in a stack uses it instead of a literal.
package modpath

import (
	"reflect"
	"strings"
)

type marker struct{}

// Path is the module's path. It comes from reflection, because build information has it in
// different places for a command, a dependency and a test.
var Path = strings.TrimSuffix(reflect.TypeFor[marker]().PkgPath(), "/internal/base/modpath")

// Cut returns an import path or a qualified function name without the module's path, such as
// "sim.(*Sim).Run", and reports whether it is in this module. It returns other names unchanged.
func Cut(name string) (rel string, ok bool) {
	return strings.CutPrefix(name, Path+"/")
}
