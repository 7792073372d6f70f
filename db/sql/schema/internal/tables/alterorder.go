package tables

import (
	"slices"
	"strings"

	"simulacrum/db/sql/tree"
)

// inPasses returns the commands of ALTER TABLE in the order in which PostgreSQL runs them. Migrations
// rely on it, as in ALTER c TYPE t, ALTER c DROP DEFAULT.
func inPasses(commands []tree.AlterCommand) []tree.AlterCommand {
	return slices.SortedStableFunc(slices.Values(commands), func(a, b tree.AlterCommand) int { return passOf(a) - passOf(b) })
}

const (
	dropPass = iota
	typePass
	columnPass
	notNullPass
	indexPass
	constraintPass
	lastPass
)

func passOf(command tree.AlterCommand) int {
	switch c := command.(type) {
	case *tree.DropColumn, *tree.DropConstraint:
		return dropPass
	case *tree.AddColumn:
		return columnPass
	case *tree.AddConstraint:
		if c.Constraint.Ref == nil && c.Constraint.Check == nil {
			return indexPass
		}
		return constraintPass
	case *tree.AlterColumn:
		switch {
		case strings.HasPrefix(c.Action, "DROP "):
			return dropPass
		case c.Action == "TYPE":
			return typePass
		case c.Action == "SET NOT NULL":
			return notNullPass
		case c.Action == "SET DEFAULT", c.Action == "ADD IDENTITY":
			return constraintPass
		}
	}
	return lastPass
}
