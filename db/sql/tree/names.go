package tree

import (
	"reflect"
	"slices"
	"strings"
)

// FreeTableNames returns the unqualified names that a statement reads in FROM, except those that
// a WITH inside it defines.
func FreeTableNames(s Statement) []string {
	var used, defined []string
	Walk(s, func(n Node) {
		switch n := n.(type) {
		case *TableRef:
			if n.Name.Schema == "" {
				used = append(used, n.Name.Table)
			}
		case *CTE:
			defined = append(defined, n.Name)
		}
	})
	return slices.DeleteFunc(used, func(name string) bool { return slices.Contains(defined, name) })
}

// Walk calls visit for root and every node below it that is held by a pointer, parents first.
func Walk(root Node, visit func(Node)) { walk(reflect.ValueOf(root), visit) }

func walk(v reflect.Value, visit func(Node)) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return
		}
		if n, ok := v.Interface().(Node); ok && v.Kind() == reflect.Pointer {
			visit(n)
		}
		walk(v.Elem(), visit)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				walk(v.Field(i), visit)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	}
}

// OrdersByBytes reports whether a collation orders text by its bytes, as this database does.
func OrdersByBytes(collation string) bool {
	return slices.Contains([]string{"default", "c", "posix", "ucs_basic"}, strings.ToLower(collation))
}
