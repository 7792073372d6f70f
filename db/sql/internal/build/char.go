package build

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// seesPadding lists the operators and functions that PostgreSQL defines for CHAR itself. All others
// convert their argument to text, which drops its padding.
var seesPadding = []string{
	"LIKE", "ILIKE", "SIMILAR TO", "like_escape", "ilike_escape", "similar_to_escape",
	"~~", "~~*", "!~~", "!~~*", "~", "~*", "!~", "!~*", "octet_length",
}

// charOperands applies PostgreSQL's rules for CHAR(n), whose values are stored without padding, to the
// arguments of an operator or function.
func (b *Builder) charOperands(name string, args []scalar.Expr) []scalar.Expr {
	isChar := func(x scalar.Expr) bool { return x.Type().OID == types.OIDBPChar }
	if b.cockroach() || !slices.ContainsFunc(args, isChar) {
		return args
	}
	args = slices.Clone(args)
	_, compares := compareOps[name]
	for i, x := range args {
		switch t := x.Type(); {
		case compares && t.OID == types.OIDVarchar:
			args[i] = b.inheritCollation(b.explicit(x, types.CharType, 0), x)
		case i == 0 && isChar(x) && t.Width > 0 && slices.Contains(seesPadding, name):
			args[i] = b.function(0, "rpad", x, &scalar.Const{Value: types.Int(t.Width), Typ: types.Int4Type})
		}
	}
	return args
}
