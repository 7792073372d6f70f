package tables

import (
	"cmp"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// CheckTuning fails if a statement without effect names a missing table, column or index.
func CheckTuning(c *lookup.Catalog, s *tree.Tuning) error {
	for _, name := range s.Tables {
		t, err := c.Table(name)
		if err != nil {
			return err
		}
		if err := cmp.Or(c.CheckOwner(&t.Header, "table"), checkTunable(t, s.Index)); err != nil {
			return err
		}
		for _, column := range sqltext.ColumnNames(&tree.Row{Items: s.Columns}) {
			if t.ColumnNamed(column) == nil {
				return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", column)
			}
		}
	}
	return nil
}

// checkTunable fails unless t stores rows and has the index, which may be "".
func checkTunable(t *catalog.Table, index string) error {
	switch {
	case t.Kind != catalog.TableKind && t.Kind != catalog.MaterializedViewKind:
		return tabledesc.WrongObject("%q is not a table or materialized view", t.Name)
	case index != "" && t.IndexNamed(index) == nil:
		return sqlstate.New(sqlstate.UndefinedObject, "index %q for table %q does not exist", index, t.Name)
	}
	return nil
}

func tuneTable(e *ddl.Statement, t *catalog.Table, c *tree.TuneTable) error {
	e.Runner.Notice("%s is ignored: it concerns the storage of PostgreSQL", c.Clause)
	return checkTunable(t, c.Index)
}
