package tree

import (
	"fmt"
	"reflect"
	"strings"
)

// Dialect has the session variables that decide what the text of an expression means.
type Dialect struct {
	Postgres        bool
	IntegerDivision bool
}

// DefaultDialect returns the variables that SET dialect implies.
func DefaultDialect(postgres bool) Dialect { return Dialect{postgres, postgres} }

// Name returns the value of the variable dialect.
func (d Dialect) Name() string {
	if d.Postgres {
		return "postgresql"
	}
	return "cockroachdb"
}

const markStart = "/*dialect "

// Mark returns the comment that precedes the parentheses of an InDialect. As a comment, it needs no new
// format of descriptors: an older node of the same cluster skips it.
func (d Dialect) Mark() string {
	switch {
	case d.IntegerDivision == d.Postgres:
		return markStart + d.Name() + "*/"
	case d.IntegerDivision:
		return markStart + d.Name() + " integer_division=on*/"
	}
	return markStart + d.Name() + " integer_division=off*/"
}

// dialects are all values of Dialect.
var dialects = [...]Dialect{{false, false}, {false, true}, {true, false}, {true, true}}

// DialectBefore returns the dialect whose mark ends a text.
func DialectBefore(text string) (Dialect, bool) {
	if strings.HasSuffix(text, "*/") {
		for _, d := range dialects {
			if strings.HasSuffix(text, d.Mark()) {
				return d, true
			}
		}
	}
	return Dialect{}, false
}

// CutDialect returns a printed expression without its mark, if it is an InDialect. text must not be a
// larger expression that only begins with one, as it never is in a table's descriptor.
func CutDialect(text string) (inner string, d Dialect, found bool) {
	if strings.HasPrefix(text, markStart) {
		for _, d := range dialects {
			if rest, ok := strings.CutPrefix(text, d.Mark()+"("); ok {
				return strings.TrimSuffix(rest, ")"), d, true
			}
		}
	}
	return text, Dialect{}, false
}

// Unmarked returns the first result of CutDialect.
func Unmarked(text string) string {
	inner, _, _ := CutDialect(text)
	return inner
}

// ReplaceExprs replaces each expression below root by the result of replace, children first.
func ReplaceExprs(root Node, replace func(Expr) Expr) { replaceExprs(reflect.ValueOf(root), replace) }

func replaceExprs(v reflect.Value, replace func(Expr) Expr) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return
		}
		replaceExprs(v.Elem(), replace)
		if v.Type() == reflect.TypeFor[Expr]() && v.CanSet() {
			v.Set(reflect.ValueOf(replace(v.Interface().(Expr))))
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				replaceExprs(value, replace)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			replaceExprs(v.Index(i), replace)
		}
	}
}

// AsBits returns PostgreSQL's reading of the literal. Its digits have not been checked.
func (x *BytesLit) AsBits() *BitLit {
	if x.Plain {
		return &BitLit{Pos: x.Pos, Bits: x.Value}
	}
	var bits []byte
	for _, b := range []byte(x.Value) {
		bits = fmt.Appendf(bits, "%08b", b)
	}
	return &BitLit{Pos: x.Pos, Bits: string(bits)}
}

// SpellBits replaces each BytesLit below root by its AsBits. In a stored text, x'...' always means bytes.
func SpellBits(root Node) {
	ReplaceExprs(root, func(x Expr) Expr {
		if literal, ok := x.(*BytesLit); ok {
			return literal.AsBits()
		}
		return x
	})
}
