package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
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
