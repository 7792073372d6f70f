package smith

import (
	"slices"
	"strings"
)

// Type is a SQL type.
type Type struct {
	Name     string // pg_type.typname of the type, or of its elements; empty for enums
	Modifier string // such as "(6,2)"
	Array    bool
	Enum     *Enum
}

var (
	boolType    = Type{Name: "bool"}
	intType     = Type{Name: "int8"}
	floatType   = Type{Name: "float8"}
	numericType = Type{Name: "numeric"}
	textType    = Type{Name: "text"}
	jsonType    = Type{Name: "jsonb"}
)

// family groups types whose values can be compared with each other.
type family int

const (
	otherFamily family = iota
	numberFamily
	textFamily
	timestampFamily
)

// SQL returns the type as it is written in a cast or a column definition.
func (t Type) SQL() string {
	name := strings.ToUpper(t.Name) + t.Modifier
	switch {
	case t.Enum != nil:
		name = t.Enum.Name
	case t.Name == "char":
		name = `"char"`
	case t.Name == "bpchar" && t.Modifier != "":
		name = "CHAR" + t.Modifier
	case t.Name == "bit" && t.Modifier == "":
		name = "BIT(4)" // a plain BIT has one bit
	}
	if t.Array {
		name += "[]"
	}
	return name
}

// base returns the type without its modifier.
func (t Type) base() Type {
	t.Modifier = ""
	return t
}

func (t Type) element() Type {
	t.Array = false
	return t
}

func (t Type) array() Type {
	t.Array = true
	return t
}

// is reports whether t is not an array and has one of the names.
func (t Type) is(names ...string) bool {
	return !t.Array && slices.Contains(names, t.Name)
}

func (t Type) isInteger() bool { return t.is("int2", "int4", "int8") }
func (t Type) isFloat() bool   { return t.is("float4", "float8") }

func (t Type) family() family {
	switch {
	case t.isInteger(), t.isFloat(), t.is("numeric"):
		return numberFamily
	case t.is("text", "varchar", "bpchar", "name"):
		return textFamily
	case t.is("date", "timestamp", "timestamptz"):
		return timestampFamily
	}
	return otherFamily
}

// polymorphic reports whether t is a pseudo-type that a call replaces with a real one.
func (t Type) polymorphic() bool { return strings.HasPrefix(t.Name, "any") }

// ambiguous reports whether equal values of t can print differently: 1.0 and 1.00, 0 and -0,
// 1 day and 24 hours.
func (t Type) ambiguous() bool {
	return t.element().is("numeric", "float4", "float8", "interval", "jsonb", "numrange")
}

// normalizable reports whether normalize preserves the type t.
func (t Type) normalizable() bool { return !t.ambiguous() || !t.Array && !t.is("jsonb", "numrange") }

// term is a SQL expression and its type. The text needs no parentheses when used as an operand.
type term struct {
	sql string
	typ Type
}

// normalize returns an expression that has the same value for all values that are equal to x.
func normalize(x term) term {
	switch t := x.typ; {
	case !t.ambiguous():
		return x
	case t.Array:
		return term{"cardinality(" + x.sql + ")::INT8", intType}
	case t.isFloat():
		return term{"(" + x.sql + " + 0::" + t.SQL() + ")", t}
	case t.is("numeric"):
		return term{"trim_scale(" + x.sql + ")", t}
	case t.is("numrange"):
		return term{"isempty(" + x.sql + ")", boolType}
	case t.is("interval"):
		return term{"justify_interval(" + x.sql + ")", t}
	}
	return term{"jsonb_typeof(" + x.sql + ")", textType}
}

// totalKeys returns sort keys that order any two distinguishable values of x.
func totalKeys(x term) []string {
	if x.typ.ambiguous() {
		return []string{x.sql, x.sql + "::TEXT"}
	}
	return []string{x.sql}
}

// modifiers lists the type modifiers that columns and casts use.
var modifiers = map[string][]string{
	"numeric":     {"(8,2)", "(10)", "(20,6)", "(7,1)"},
	"varchar":     {"(1)", "(3)", "(10)"},
	"bpchar":      {"(1)", "(3)", "(8)"},
	"varbit":      {"(4)", "(70)"},
	"time":        {"(0)", "(2)"},
	"timetz":      {"(0)", "(3)"},
	"timestamp":   {"(0)", "(3)"},
	"timestamptz": {"(0)", "(1)"},
	"interval":    {"(0)", "(2)", " YEAR", " DAY", " YEAR TO MONTH", " DAY TO MINUTE", " HOUR TO SECOND(1)", " MINUTE"},
}

// Type returns a random column type from the subset that the seed enables.
func (g *Generator) Type() Type {
	if g.Has(Enums) && len(g.Schema.Enums) > 0 && g.chance(10) {
		return Type{Enum: pick(g, g.Schema.Enums)}
	}
	t := pick(g, g.types)
	if m := modifiers[t.Name]; m != nil && (t.Name == "bpchar" || g.chance(30)) {
		t.Modifier = pick(g, m)
	}
	t.Array = g.Has(Arrays) && g.chance(10)
	return t
}

// scalarType returns a random type that is not an array and has no modifier.
func (g *Generator) scalarType() Type { return g.Type().base().element() }

// chooseTypes returns the column types of one seed. Common types are listed more than once.
func (g *Generator) chooseTypes() []Type {
	common := filter([]Type{textType, numericType, intType}, func(Type) bool { return g.chance(60) })
	types := append([]Type{intType, intType}, common...)
	for range 1 + g.Rand.IntN(6) {
		if t := pick(g, g.catalog.types); t != jsonType {
			types = append(types, t)
		}
	}
	if g.Has(JSON) {
		types = append(types, jsonType)
	}
	return types
}
