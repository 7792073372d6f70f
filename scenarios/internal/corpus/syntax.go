package corpus

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
)

// field is one field of one node. The package uses reflection so that new syntax needs no code.
type field struct {
	node, name string
	value      reflect.Value
}

func (f field) key() string { return f.node + "." + f.name }

// visitFields calls visit for the fields of all nodes below v, parents first.
func visitFields(v reflect.Value, visit func(field)) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		visitFields(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			visitFields(v.Index(i), visit)
		}
	case reflect.Struct:
		node := v.Type().Name()
		for i := range v.NumField() {
			visit(field{node, v.Type().Field(i).Name, v.Field(i)})
			visitFields(v.Field(i), visit)
		}
	}
}

// Features returns the nodes, fields and options of a tree, sorted. They have the forms "JoinExpr",
// "JoinExpr.Kind" and "JoinExpr.Kind=LEFT".
func Features(s tree.Statement) []string {
	var features []string
	visitFields(reflect.ValueOf(s), func(f field) {
		if len(features) == 0 || features[len(features)-1] != f.node {
			features = append(features, f.node)
		}
		if f.name == "Pos" || f.value.IsZero() {
			return
		}
		features = append(features, f.key())
		for _, option := range f.options() {
			features = append(features, f.key()+"="+option)
		}
	})
	slices.Sort(features)
	return slices.Compact(features)
}

// options returns the keywords or the constant that a field holds.
func (f field) options() []string {
	if strings.HasSuffix(f.node, "Lit") || slices.Contains([]string{"Name", "Table", "Parts", "Columns", "Value", "Text", "As", "Labels"}, f.name) {
		return nil // these hold the user's text
	}
	var words []string
	switch v := f.value.Interface().(type) {
	case *bool:
		return []string{fmt.Sprint(*v)}
	case string:
		words = []string{v}
	case []string:
		words = slices.Clone(v)
	default:
		if f.value.Kind() == reflect.Uint8 {
			return []string{fmt.Sprint(f.value.Uint())}
		}
	}
	return slices.DeleteFunc(words, func(w string) bool { return w == "" || w != strings.ToUpper(w) })
}

// clone returns a deep copy of a part of a tree.
func clone(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	if v.IsZero() {
		return out
	}
	switch v.Kind() {
	case reflect.Interface:
		out.Set(clone(v.Elem()))
	case reflect.Pointer:
		out.Set(clone(v.Elem()).Addr())
	case reflect.Slice:
		out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
		for i := range v.Len() {
			out.Index(i).Set(clone(v.Index(i)))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			out.Field(i).Set(clone(v.Field(i)))
		}
	default:
		out.Set(v)
	}
	return out
}

// format returns the text of a mutated tree, or "" if its fields contradict each other.
func format(s tree.Statement) (sql string) {
	//determinism:ok the printer never waits, so this cannot intercept the end of a task
	defer func() { _ = recover() }()
	return tree.String(s)
}

// portable replaces CockroachDB's spellings, which the printer and many tests use, with those that
// both databases accept.
func portable(sql string) string {
	tokens, err := parser.Tokenize(sql)
	if err != nil {
		return sql
	}
	replacements := make([]string, len(tokens))
	var open []int
	for i, t := range tokens {
		switch sql[t.Start:t.End] {
		case "STRING":
			replacements[i] = "TEXT"
		case "BYTES":
			replacements[i] = "BYTEA"
		case `"current_user"`, `"session_user"`, `"current_role"`, `"all"`:
			replacements[i] = t.Text
		case "STORING":
			replacements[i] = "INCLUDE"
		case "(":
			open = append(open, i)
		case ")":
			if len(open) == 0 {
				return sql
			}
			start := open[len(open)-1]
			open = open[:len(open)-1]
			if tokens[i+1].Text == "stored" && start > 1 && tokens[start-2].Text != "always" {
				replacements[start-1] = "GENERATED ALWAYS AS"
			}
		}
	}
	for i, t := range slices.Backward(tokens) {
		if replacements[i] != "" {
			sql = sql[:t.Start] + replacements[i] + sql[t.End:]
		}
	}
	return sql
}
