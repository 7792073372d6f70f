package views

import (
	"cmp"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// SetOptions sets or resets options of a view.
func SetOptions(e *ddl.Statement, t *catalog.Table, options []tree.Option, reset bool) error {
	for _, o := range options {
		value := strings.ToLower(o.Value)
		valid := true
		on, err := types.ParseText(cmp.Or(value, "true"), types.BoolType, nil)
		switch o.Name {
		case "check_option":
			t.View.CheckOption = value
			valid = reset || value == "local" || value == "cascaded"
		case "security_invoker":
			t.View.Invoker = !reset && on == types.Bool(true)
			valid = err == nil
		case "security_barrier":
			t.View.Barrier = !reset && on == types.Bool(true)
			valid = err == nil
		default:
			return sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized parameter %q", o.Name)
		}
		if !valid || reset && value != "" {
			return sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for option %q: %s", o.Name, o.Value)
		}
	}
	if t.View.CheckOption == "" {
		return nil
	}
	if columns, _ := build.UpdatableColumns(e.Catalog, t, false); columns == nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "WITH CHECK OPTION is supported only on automatically updatable views")
	}
	return nil
}

// AllowsCommand reports whether t is a view, and the command one for views that sequences lack.
func AllowsCommand(e *ddl.Statement, t *catalog.Table, command tree.AlterCommand) bool {
	switch c := command.(type) {
	case *tree.Rename:
		return t.View != nil && c.What == "COLUMN" && e.Session.Postgres
	case *tree.AlterColumn:
		return t.Kind == catalog.ViewKind && strings.HasSuffix(c.Action, " DEFAULT") && e.Session.Postgres
	case *tree.SetOptions:
		return t.Kind == catalog.MaterializedViewKind
	case *tree.SetViewOptions:
		return t.Kind == catalog.ViewKind
	}
	return false
}
