package conn

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// checkSafeUpdate returns an error for a statement that sql_safe_updates rejects.
func (c *Conn) checkSafeUpdate(t env.Task, s tree.Statement) error {
	what := ""
	switch s := s.(type) {
	case *tree.Update:
		if s.Where == nil && s.Limit == nil {
			what = "UPDATE without WHERE clause"
		}
	case *tree.Delete:
		if s.Where == nil && s.Limit == nil {
			what = "DELETE without WHERE clause"
		}
	case *tree.Drop:
		if s.Kind == "DATABASE" && s.Behavior == "" {
			return c.checkSafeDrop(t, s.Names[0].Table)
		}
	case *tree.AlterDatabase:
		if s.Rename != "" && s.Name == c.vars.Schema.Database {
			what = "RENAME DATABASE on current database"
		}
	case *tree.AlterTable:
		for _, c := range s.Commands {
			if _, ok := c.(*tree.DropColumn); ok {
				what = "ALTER TABLE DROP COLUMN will remove all data in that column"
			}
		}
	case *tree.Set:
		if s.Name == "database" && len(s.Values) == 1 && settingText(s.Values[0]) == "" {
			what = "SET database to empty string"
		}
	}
	if what == "" {
		return nil
	}
	return rejected(what)
}

// checkSafeDrop rejects DROP DATABASE without CASCADE for the session's database, and for one that has tables.
func (c *Conn) checkSafeDrop(t env.Task, name string) error {
	if name == c.vars.Schema.Database {
		return rejected("DROP DATABASE on current database")
	}
	cat, err := c.newestCatalog(t)
	if err != nil {
		return err
	}
	for _, d := range cat.Databases() {
		if d.Name == name && len(cat.Tables(d.ID)) > 0 {
			return rejected("DROP DATABASE on non-empty database without explicit CASCADE")
		}
	}
	return nil
}

func rejected(what string) error {
	return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "rejected: %s (sql_safe_updates = true)", what)
}
