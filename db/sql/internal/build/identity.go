package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// takes reports whether a column gets the value that an INSERT has for it at a position, and not its default. It fails where the statement
// may not give one.
func (m *mutator) takes(s *tree.Insert, c *catalog.Column, at int) bool {
	if c.Identity == "" || s.Overriding != "" {
		return c.Identity == "" || s.Overriding == "SYSTEM"
	}
	v, values := s.Source.Body.(*tree.Values)
	given := !values || slices.ContainsFunc(v.Rows, func(row []tree.Expr) bool {
		_, usual := row[min(at, len(row)-1)].(*tree.DefaultLit) // a star may stand for several
		return !usual
	})
	if given && c.Identity == "ALWAYS" {
		m.b.fail(generatedAlways(c, "cannot insert a non-DEFAULT value into column %q").WithHint("Use OVERRIDING SYSTEM VALUE to override."))
	}
	return true
}

func generatedAlways(c *catalog.Column, format string) *sqlstate.Error {
	return sqlstate.New("428C9", format, c.Name).WithDetail("Column %q is an identity column defined as GENERATED ALWAYS.", c.Name)
}

// identityDefault returns the next value of an identity column. Unlike a call of nextval, it needs
// no privilege on the sequence.
func (b *Builder) identityDefault(c *catalog.Column) scalar.Expr {
	x := b.columnDefault(c)
	if _, ok := b.cat.(catalog.SecurityReader); !ok || len(c.Sequences) != 1 {
		return x
	}
	// In another database, the name in the default could mean the sequence of another role.
	args := []types.Datum{types.OID{ID: uint32(c.Sequences[0])}}
	scalar.Walk(x, func(x scalar.Expr) bool {
		if call, ok := x.(*scalar.Call); ok && call.Overload.Name == "nextval" {
			call.Overload = new(*call.Overload)
			call.Overload.Eval = func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
				return c.Session.Sequence("next_identity", args)
			}
		}
		return true
	})
	return x
}
