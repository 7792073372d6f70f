package layertest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// inputRecorder is an environment that records which options a Test varies. An option is an exported
// field of an input, a constant of an enumeration in such a field, or a name passed to expect.
type inputRecorder struct {
	env.Env
	t      *testing.T
	drawn  map[string]bool   // by option
	first  map[string]string // the first value of each option
	fields map[reflect.Type][]string
	enums  map[reflect.Type][]string
	probes map[env.Probe]bool
	// onStruct, if set, sees each struct of each input.
	onStruct func(reflect.Value)
}

func newInputRecorder(t *testing.T) *inputRecorder {
	return &inputRecorder{
		t: t, drawn: map[string]bool{}, first: map[string]string{}, probes: map[env.Probe]bool{},
		fields: map[reflect.Type][]string{}, enums: map[reflect.Type][]string{},
	}
}

// run records rounds of x, which must agree with its model.
func (r *inputRecorder) run(x Test, rounds int) {
	wrap := func(e env.Env) env.Env {
		r.Env = e
		return r
	}
	if err := firstMismatchIn(r.t, wrap, x, rounds); err != nil {
		r.t.Fatal(err)
	}
}

func (r *inputRecorder) Probe(p env.Probe) { r.probes[p] = true }

// Knob records the value of an expected knob when the layer reads it.
func (r *inputRecorder) Knob(k *env.Knob) int64 {
	value := r.Env.Knob(k)
	if _, expected := r.drawn[k.Name]; expected {
		r.record(k.Name, fmt.Sprint(value))
	}
	return value
}

func (r *inputRecorder) expect(option string) {
	if !r.drawn[option] {
		r.drawn[option] = false
	}
}

// record marks an option as drawn once it has had two values.
func (r *inputRecorder) record(option, value string) {
	if _, seen := r.first[option]; !seen {
		r.first[option] = value
	}
	r.drawn[option] = r.drawn[option] || value != r.first[option]
}

// observeInput records all options that v contains.
func (r *inputRecorder) observeInput(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		r.observeInput(v.Elem())
	case reflect.Interface:
		if v.Type() == reflect.TypeFor[kv.Request]() { // other interfaces hold the test's own objects
			r.observeInput(v.Elem())
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem() != reflect.TypeFor[byte](); i++ {
			r.observeInput(v.Index(i))
		}
	case reflect.Struct:
		r.observeStruct(v)
	default:
		if v.CanInt() || v.CanUint() {
			r.observeEnum(v)
		}
	}
}

func (r *inputRecorder) observeStruct(v reflect.Value) {
	typ := v.Type()
	if typ == reflect.TypeFor[hlc.Timestamp]() {
		return
	}
	if r.onStruct != nil {
		r.onStruct(v)
	}
	if r.fields[typ] == nil {
		r.drawn[typ.Name()] = true
		for field := range typ.Fields() {
			r.fields[typ] = append(r.fields[typ], typ.Name()+"."+field.Name)
		}
	}
	for i, option := range r.fields[typ] {
		field := v.Field(i)
		if !field.CanInterface() {
			continue
		}
		if !r.drawn[option] && !typ.Field(i).Anonymous {
			r.record(option, summarize(field))
		}
		if !field.IsZero() || field.Kind() != reflect.Struct || typ.Field(i).Anonymous {
			r.observeInput(field)
		}
	}
}

// summarize returns a text that distinguishes values. Of a reference, it says only whether it is nil.
func summarize(v reflect.Value) string {
	switch {
	case v.IsZero():
		return "zero"
	case slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Interface, reflect.Func}, v.Kind()):
		return "set"
	}
	return fmt.Sprintf("%#v", v)
}

func (r *inputRecorder) observeEnum(v reflect.Value) {
	names, known := r.enums[v.Type()]
	if !known {
		names = r.constantsOf(v.Type())
		r.enums[v.Type()] = names
		for _, name := range names {
			if token.IsExported(name) {
				r.expect(name)
			}
		}
	}
	if len(names) > 0 {
		r.drawn[names[v.Convert(reflect.TypeFor[int]()).Int()]] = true
	}
}

// constantsOf returns the names of a database type's constants by value, if iota defines them.
func (r *inputRecorder) constantsOf(typ reflect.Type) (names []string) {
	_, pkg, inDatabase := strings.Cut(typ.PkgPath(), "/db/")
	if !inDatabase {
		return nil
	}
	for _, decl := range declarations(r.t, pkg) {
		first, ok := decl.Specs[0].(*ast.ValueSpec)
		if ok && fmt.Sprint(first.Type, first.Values) == typ.Name()+" [iota]" {
			for _, spec := range decl.Specs {
				names = append(names, spec.(*ast.ValueSpec).Names[0].Name)
			}
		}
	}
	return names
}

// expectOptionTypes expects an input of each exported type of a package whose name suggests options.
func (r *inputRecorder) expectOptionTypes(pkg string) {
	for _, decl := range declarations(r.t, pkg) {
		for _, spec := range decl.Specs {
			typ, ok := spec.(*ast.TypeSpec)
			if !ok || !typ.Name.IsExported() {
				continue
			}
			for _, suffix := range []string{"Options", "Config", "Tunables", "Limit", "Limits", "Input"} {
				if strings.HasSuffix(typ.Name.Name, suffix) {
					r.expect(typ.Name.Name)
				}
			}
		}
	}
}

// parsedPackages caches the results of declarations.
var parsedPackages = map[string][]*ast.GenDecl{}

// declarations returns the declarations of a package below db, other than functions.
func declarations(t *testing.T, pkg string) []*ast.GenDecl {
	if parsedPackages[pkg] != nil {
		return parsedPackages[pkg]
	}
	files, err := filepath.Glob(filepath.Join("../../../db", pkg, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("db/%s has no files: %v", pkg, err)
	}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if decl, ok := decl.(*ast.GenDecl); ok && len(decl.Specs) > 0 {
				parsedPackages[pkg] = append(parsedPackages[pkg], decl)
			}
		}
	}
	return parsedPackages[pkg]
}

// exclusions maps a reason to the options that are not drawn for it, separated by spaces.
type exclusions map[string]string

// compare returns the options that are neither drawn nor excluded, and the excluded ones that are
// drawn or do not exist.
func (r *inputRecorder) compare(excluded exclusions) (missing, stale []string) {
	names := strings.Fields(strings.Join(slices.Sorted(maps.Values(excluded)), " "))
	for _, option := range slices.Sorted(maps.Keys(r.drawn)) {
		if !r.drawn[option] && !slices.Contains(names, option) {
			missing = append(missing, option)
		}
	}
	for _, option := range names {
		if drawn, exists := r.drawn[option]; drawn || !exists {
			stale = append(stale, option)
		}
	}
	return missing, stale
}

// check fails the test unless exactly the excluded options were not drawn.
func (r *inputRecorder) check(excluded exclusions) {
	r.t.Helper()
	missing, stale := r.compare(excluded)
	if len(missing) > 0 {
		r.t.Errorf("these options never vary; draw them, or exclude them with a reason: %q", missing)
	}
	if len(stale) > 0 {
		r.t.Errorf("these options are drawn or do not exist; remove their exclusions: %s", stale)
	}
}

func TestInputRecorderFindsUndrawnOptions(t *testing.T) {
	type options struct {
		Drawn, Constant, Unset, Excluded int
		Nested                           *kv.Locking
	}
	r := newInputRecorder(t)
	r.expectOptionTypes("batcheval")
	for lock := range kv.LockProbe {
		noteInput(r, options{Drawn: int(lock), Constant: 1, Nested: &kv.Locking{Lock: lock}})
	}
	got := fmt.Sprint(r.compare(exclusions{"a reason": "options.Excluded options.Drawn options.Removed"}))
	want := "[Input LockProbe Locking.Durability Replicated options.Constant options.Nested options.Unset] [options.Drawn options.Removed]"
	if got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
