package build

import (
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
)

// checkComparable fails if a query groups or sorts by a column whose type cannot be compared.
// operator is "equality" or "ordering".
func (b *Builder) checkComparable(operator string, cols ...scalar.Col) {
	if b.err != nil {
		return
	}
	for _, c := range cols {
		if err := builtins.CheckComparable(b.m.Col(c).Type, operator); err != nil {
			b.fail(sqlstate.As(err))
		}
	}
}
