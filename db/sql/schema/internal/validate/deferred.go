package validate

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// keysPerCheck is how many recorded violations one query checks again.
const keysPerCheck = 100

// ConstraintModes returns a mode for each deferrable constraint with the given name.
func ConstraintModes(c *lookup.Catalog, n tree.TableName, deferred bool) ([]exec.ConstraintMode, error) {
	schemas, err := c.IndexSchemas(n)
	if err != nil {
		return nil, err
	}
	var modes []exec.ConstraintMode
	exists := false
	for _, t := range c.Tables(0) {
		if !slices.Contains(schemas, t.Schema) || tabledesc.FreeName(t, n.Table) == n.Table {
			continue
		}
		exists = true
		if tabledesc.DeferrableID(t, n.Table) != 0 {
			modes = append(modes, modesWithCopies(c, t, n.Table, deferred)...)
		} else if deferred {
			return nil, sqlstate.New(sqlstate.WrongObjectType, "constraint %q is not deferrable", n.Table).At(n.Position())
		}
	}
	if !exists {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "constraint %q does not exist", n.Table).At(n.Position())
	}
	return modes, nil
}

// Recheck fails if a row has one of the recorded values and still violates the constraint.
func Recheck(e *ddl.Statement, v *exec.Violations) error {
	t, err := e.Catalog.TableByID(v.Key.Table)
	if err != nil && sqlstate.CodeOf(err) != sqlstate.UndefinedTable {
		return err
	}
	if err != nil || t.Dropped {
		return nil
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Deferrable != nil && x.Deferrable.ID == v.Key.Constraint {
			return recheckUnique(e, t, x, v)
		}
	}
	i := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == v.Key.Constraint })
	if i < 0 { // the transaction has dropped it
		return nil
	}
	f := &t.ForeignKeys[i]
	// There were too many violations to record, so the whole table is checked.
	if v.Overflow {
		return ForeignKey(e, t, f)
	}
	for rows := range slices.Chunk(v.Rows, keysPerCheck) {
		if err := foreignKeyOf(e, t, f, rows); err != nil {
			return err
		}
	}
	return nil
}

// keyFilter returns a condition that holds for the rows of t, under an alias, whose values in cols are
// one of rows.
func keyFilter(alias string, t *catalog.Table, cols []catalog.ColumnID, rows [][]types.Datum) string {
	format := types.DefaultFormat()
	format.Postgres = true
	format.ExtraFloat = 3 // floats must read back exactly
	var keys []string
	for _, row := range rows {
		var parts []string
		for i, id := range cols {
			value := &tree.StrLit{Value: types.FormatText(row[i], nil, &format)}
			parts = append(parts, alias+"."+tree.Quote(t.Column(id).Name)+" = "+tree.String(value))
		}
		keys = append(keys, strings.Join(parts, " AND "))
	}
	return strings.Join(keys, " OR ")
}

// recheckUnique fails if several rows still have one of the recorded keys.
func recheckUnique(e *ddl.Statement, t *catalog.Table, x *catalog.Index, v *exec.Violations) error {
	ids := tabledesc.KeyColumns(x)
	var names, filters []string
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
	}
	list := sqltext.QuoteNames(names)
	if v.Overflow {
		filters = []string{"(" + list + ") IS NOT NULL"}
	}
	for rows := range slices.Chunk(v.Rows, keysPerCheck) {
		filters = append(filters, keyFilter("c", t, ids, rows))
	}
	for _, filter := range filters {
		query := fmt.Sprintf("SELECT %s FROM [%d AS c] WHERE %s GROUP BY %s HAVING count(*) > 1 LIMIT 1", list, t.ID, filter, list)
		err := NoRows(e.Runner, query, func(values string) error {
			err := sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint %q", x.Name).
				WithDetail("Key (%s)=(%s) already exists.", list, values).
				Showing(t.KeyDetail(ids, ""))
			err.Table = t.Name
			err.Constraint = x.Name
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// modesWithCopies returns the mode for a deferrable constraint of t, and for its copies.
func modesWithCopies(c *lookup.Catalog, t *catalog.Table, name string, deferred bool) []exec.ConstraintMode {
	id := tabledesc.DeferrableID(t, name)
	modes := []exec.ConstraintMode{{Table: t.ID, Constraint: id, Deferred: deferred}}
	for _, part := range c.Hierarchy().Tables(t.Children) {
		if x := part.AttachedIndex(t.IndexNamed(name)); x != nil {
			modes = append(modes, modesWithCopies(c, part, x.Name, deferred)...)
		} else if i := slices.IndexFunc(part.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Parent == id }); i >= 0 {
			modes = append(modes, modesWithCopies(c, part, part.ForeignKeys[i].Name, deferred)...)
		} else if slices.ContainsFunc(part.Triggers, func(g catalog.TriggerDef) bool { return g.Parent == id }) {
			modes = append(modes, modesWithCopies(c, part, name, deferred)...)
		}
	}
	return modes
}
