package corpus

import (
	"cmp"
	"reflect"

	"simulacrum/db/sql/tree"
)

// Portable returns the nearest statement that PostgreSQL may accept: one with its spellings, and
// without CockroachDB's clauses for storage and plans. The caller must check that the result is the same.
func (s *Statement) Portable() *Statement {
	root := clone(reflect.ValueOf(s.Tree))
	visitFields(root, func(f field) {
		switch f.key() {
		case "CreateTable.Families", "CreateTable.Interleave", "CreateTable.Partition", "ColumnDef.Family", "ColumnDef.Virtual",
			"TableRef.Index", "TableRef.IndexID", "TableRef.NoJoin", "TableRef.Hints", "JoinExpr.Hint", "Insert.Upsert",
			"IndexDef.Buckets", "ConstraintDef.Buckets", "ConstraintDef.NoIndex":
			f.value.SetZero()
		}
	})
	statement := root.Interface().(tree.Statement)
	if create, ok := statement.(*tree.CreateTable); ok {
		removeInlineIndexes(create)
	}
	sql := format(statement)
	if sql == format(s.Tree) {
		sql = s.SQL // the printer has spellings of its own
	}
	return cmp.Or(s.withText(portable(sql)), s)
}

// removeInlineIndexes turns the unique indexes of a table's definition into constraints, drops its
// other indexes, and makes its keys ascending.
func removeInlineIndexes(create *tree.CreateTable) {
	for _, x := range create.Indexes {
		if x.Unique && x.Predicate == nil {
			create.Constraints = append(create.Constraints, &tree.ConstraintDef{Name: x.Name, Kind: "UNIQUE", Columns: x.Columns})
		}
	}
	create.Indexes = nil
	for _, c := range create.Constraints {
		for i := range c.Columns {
			c.Columns[i].Desc = false
		}
	}
}
