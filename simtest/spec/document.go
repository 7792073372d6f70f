package spec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync" //determinism:ok it only guards caches of pure functions

	"github.com/BurntSushi/toml"
)

// document is the keys of several structs as one struct, which the TOML library can decode and
// encode in one pass. Decoding the file once for each struct would not tell which keys none of
// them knows, and their tables could not be printed together.
type document struct {
	value reflect.Value   // a pointer to the merged struct
	parts []reflect.Value // the structs
}

// These caches hold what reflection has found out about types. Parsing and resolving one scenario
// creates several documents, all of the same few types.
var (
	fieldCache typeCache[reflect.Type, []reflect.StructField]
	indexCache typeCache[reflect.Type, keyIndex]
	mergeCache typeCache[[2]reflect.Type, reflect.Type]
)

// typeCache keeps the results of a pure function. It is safe for concurrent use.
type typeCache[K comparable, V any] struct{ results sync.Map }

// get returns the result for key, which compute supplies the first time.
func (c *typeCache[K, V]) get(key K, compute func() V) V {
	result, ok := c.results.Load(key)
	if !ok {
		result, _ = c.results.LoadOrStore(key, compute())
	}
	return result.(V)
}

// newDocument merges the struct that common points to with the sections, and copies their values.
func newDocument(common any, sections []Section) *document {
	d := &document{parts: []reflect.Value{reflect.ValueOf(common).Elem()}}
	merged := mergeTables(d.parts[0].Type(), reflect.TypeFor[struct{}]())
	for _, s := range sections {
		part := reflect.ValueOf(s).Elem()
		d.parts, merged = append(d.parts, part), mergeTables(merged, part.Type())
	}
	d.value = reflect.New(merged)
	for _, part := range d.parts {
		copyKeys(d.value.Elem(), part)
	}
	return d
}

// decode reads a file into the document's structs.
func (d *document) decode(text string, lines *outline) error {
	if err := lines.checkSpelling(d.mapKey); err != nil {
		return err
	}
	meta, err := toml.Decode(text, d.value.Interface())
	if err != nil {
		return syntaxError(err)
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return &Error{Line: lines.line(unknown[0]), Err: d.unknownKey(unknown[0])}
	}
	for _, part := range d.parts {
		copyKeys(part, d.value.Elem())
	}
	return nil
}

// mapKey returns the index of the part of a path that is the key of a map of values, or -1. The
// keys of a map of tables are followed by the tables' own.
func (d *document) mapKey(path []string) int {
	t := d.value.Type()
	for i, name := range path {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		switch t.Kind() {
		case reflect.Map:
			if !isMapOfTables(t) {
				return i
			}
			t = t.Elem()
		case reflect.Slice: // name is the number of an element
			t = t.Elem()
		case reflect.Struct:
			f, ok := indexKeys(t).field(name)
			if !ok {
				return -1
			}
			t = f.Type
		}
	}
	return -1
}

// unknownKey returns an error that lists the keys of the table in which an unknown key stands.
func (d *document) unknownKey(key toml.Key) error {
	table, path := d.value.Type().Elem(), key[:len(key)-1]
	for _, name := range path {
		if table.Kind() == reflect.Map { // name is the user's own
			table = table.Elem()
			continue
		}
		f, ok := indexKeys(table).field(name)
		if table = f.Type; ok && (table.Kind() == reflect.Slice || table.Kind() == reflect.Pointer) {
			table = table.Elem()
		}
		if !ok || table.Kind() != reflect.Struct && !isMapOfTables(table) {
			return fmt.Errorf("unknown key %s", key)
		}
	}
	if table.Kind() != reflect.Struct {
		return fmt.Errorf("unknown key %s", key)
	}
	var names []string
	for _, f := range keyFields(table) {
		names = append(names, keyOf(f))
	}
	where := "a scenario"
	if len(path) > 0 {
		where = "[" + path.String() + "]"
	}
	return fmt.Errorf("unknown key %s: %s accepts %s", key, where, strings.Join(names, ", "))
}

func keyOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
	return name
}

// isKey reports whether a field is a TOML key.
func isKey(f reflect.StructField) bool {
	key := keyOf(f)
	return f.IsExported() && key != "" && key != "-"
}

// keyFields returns the fields of a struct that are TOML keys. The caller must not change them.
func keyFields(t reflect.Type) []reflect.StructField {
	return fieldCache.get(t, func() []reflect.StructField { //determinism:ok the result depends only on the types
		fields := make([]reflect.StructField, 0, t.NumField())
		for i := range t.NumField() {
			if f := t.Field(i); isKey(f) {
				fields = append(fields, f)
			}
		}
		return fields
	})
}

// keyIndex holds the fields of a struct by their TOML keys, in lower case.
type keyIndex map[string]reflect.StructField

// indexKeys returns the index of a struct. The caller must not change it.
func indexKeys(t reflect.Type) keyIndex {
	return indexCache.get(t, func() keyIndex { //determinism:ok the result depends only on the types
		index := make(keyIndex, t.NumField())
		for _, f := range keyFields(t) {
			index[strings.ToLower(keyOf(f))] = f
		}
		return index
	})
}

// field returns the field of a key. Like the decoder, it ignores case.
func (index keyIndex) field(key string) (reflect.StructField, bool) {
	f, ok := index[strings.ToLower(key)]
	return f, ok
}

func isMapOfTables(t reflect.Type) bool {
	return t.Kind() == reflect.Map && t.Elem().Kind() == reflect.Struct && len(keyFields(t.Elem())) > 0
}

func isTable(t reflect.Type) bool {
	return t.Kind() == reflect.Struct || t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct
}

// mergeTables returns a struct with the keys of both. Those that only added has come before the
// first table that only base has, so that a file names its system before its faults.
func mergeTables(base, added reflect.Type) reflect.Type {
	merge := func() reflect.Type { return newMergedTable(base, added) }
	return mergeCache.get([2]reflect.Type{base, added}, merge) //determinism:ok the result depends only on the types
}

// newMergedTable is mergeTables without the cache.
func newMergedTable(base, added reflect.Type) reflect.Type {
	fields, baseKeys, addedKeys := slices.Clone(keyFields(base)), indexKeys(base), indexKeys(added)
	at := len(fields)
	for i, f := range fields {
		other, shared := addedKeys.field(keyOf(f))
		switch {
		case shared && f.Type.Kind() == reflect.Slice && other.Type.Kind() == reflect.Struct:
			// In a legacy file "faults" is a list, so the keys that a section adds to that table do not exist.
		case shared && (f.Type.Kind() != reflect.Struct || other.Type.Kind() != reflect.Struct):
			panic(fmt.Sprintf("spec: %s redefines the key %q", added, keyOf(f)))
		case shared:
			fields[i].Type = mergeTables(f.Type, other.Type)
		case isTable(f.Type):
			at = min(at, i)
		}
	}
	own := slices.DeleteFunc(slices.Clone(keyFields(added)), func(f reflect.StructField) bool {
		_, shared := baseKeys.field(keyOf(f))
		return shared
	})
	fields = slices.Insert(fields, at, own...)
	for i, f := range fields {
		fields[i] = reflect.StructField{Name: fmt.Sprint("F", i), Type: f.Type, Tag: f.Tag}
	}
	return reflect.StructOf(fields)
}

// copyKeys copies the keys that both structs have in the same form.
func copyKeys(dst, src reflect.Value) {
	srcKeys := indexKeys(src.Type())
	for _, f := range keyFields(dst.Type()) {
		from, ok := srcKeys.field(keyOf(f))
		switch {
		case !ok || from.Type.Kind() != f.Type.Kind():
		case from.Type == f.Type:
			dst.FieldByIndex(f.Index).Set(src.FieldByIndex(from.Index))
		default:
			copyKeys(dst.FieldByIndex(f.Index), src.FieldByIndex(from.Index))
		}
	}
}

// deepCopy copies a value and all that its exported fields refer to.
func deepCopy(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				out.Field(i).Set(deepCopy(v.Field(i)))
			}
		}
	case v.IsZero():
	case kind == reflect.Interface:
		out.Set(deepCopy(v.Elem()))
	case kind == reflect.Pointer:
		out.Set(deepCopy(v.Elem()).Addr())
	case kind == reflect.Slice:
		out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
		for i := range v.Len() {
			out.Index(i).Set(deepCopy(v.Index(i)))
		}
	case kind == reflect.Map:
		out.Set(reflect.MakeMap(v.Type()))
		for entry := v.MapRange(); entry.Next(); {
			out.SetMapIndex(entry.Key(), deepCopy(entry.Value()))
		}
	}
	return out
}
