package scalar

import "simulacrum/db/sql/types"

// TextsDiffer returns the condition that two values print differently. Equal values can, such as 1.0 and 1.00.
func TextsDiffer(a, b Expr) Expr {
	text := func(x Expr) Expr { return &Cast{X: x, Typ: types.StringType, Kind: types.Explicit} }
	return &Compare{Op: IsDistinctFrom, Left: text(a), Right: text(b)}
}
