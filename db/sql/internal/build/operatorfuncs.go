package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// PostgreSQL implements each operator by a function, such as int4pl, numeric_add or textcat.
// Definitions of aggregates and operators name them. Such a name is a type and one of these suffixes.
var operatorSuffixes = [][2]string{
	{"pl", "+"}, {"add", "+"}, {"mi", "-"}, {"sub", "-"}, {"mul", "*"}, {"div", "/"}, {"mod", "%"}, {"and", "&"}, {"or", "|"}, {"xor", "#"},
	{"cat", "||"}, {"concat", "||"}, {"eq", "="}, {"ne", "<>"}, {"lt", "<"}, {"le", "<="}, {"gt", ">"}, {"ge", ">="},
	{"larger", "greatest"}, {"smaller", "least"},
}

// operatorFunction builds a call of the function behind an operator on two values of one type. It
// returns nil for other calls.
func (b *Builder) operatorFunction(pos int, name string, args []scalar.Expr) scalar.Expr {
	if len(args) != 2 || IsBuiltin(name) {
		return nil
	}
	for _, s := range operatorSuffixes {
		prefix, found := strings.CutSuffix(name, s[0])
		t := types.Named(strings.TrimSuffix(prefix, "_"))
		if !found || t == nil || slices.ContainsFunc(args, func(x scalar.Expr) bool { return !builtins.CastAllowed(x.Type(), t, types.Implicit) }) {
			continue
		}
		// PostgreSQL has only one of int4pl and int4_add.
		if _, err := builtins.NewSessionCall(b.cfg.Settings, name, args...); err == nil || sqlstate.CodeOf(err) != sqlstate.FeatureNotSupported {
			return nil
		}
		left, right := b.implicit(args[0], t, pos), b.implicit(args[1], t, pos)
		if !IsBuiltin(s[1]) {
			return b.operator(pos, s[1], left, right)
		}
		hasNull := &scalar.Or{Args: []scalar.Expr{&scalar.IsNull{X: left}, &scalar.IsNull{X: right}}}
		return &scalar.Case{Whens: []scalar.When{{Cond: hasNull, Then: memo.Null(t)}}, Else: b.function(pos, s[1], left, right), Typ: t}
	}
	return nil
}
