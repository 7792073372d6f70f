package validate

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// CheckRunners run queries in the ways that the kinds of plan.CheckKind require.
type CheckRunners struct{ Parent, Child, Unique ddl.Runner }

// LockParents locks the rows that the given values of a foreign key reference. It fails if one is
// missing although a row of t still has the value.
func LockParents(c *lookup.Catalog, run CheckRunners, t *catalog.Table, f *catalog.ForeignKey, values [][]types.Datum) error {
	parent, err := c.TableByID(f.RefTable)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(values, keysPerCheck) {
		missing := slices.Clone(some)
		query, _ := keyShareQuery(c, parent, f.RefColumns, some)
		err := run.Parent.Run(query, func(b *types.Batch) error {
			for i := range b.N {
				missing = slices.DeleteFunc(missing, func(key []types.Datum) bool {
					return slices.EqualFunc(key, b.Cols, func(d types.Datum, v *types.Vec) bool {
						// The texts are compared too, because only one end of the key may have a collation.
						return types.Compare(d, v.Get(i)) == 0 || v.Type.IsCollatable() && types.FormatText(d, nil, nil) == types.FormatText(v.Get(i), nil, nil)
					})
				})
			}
			return nil
		})
		// A missing parent is no violation if the referencing row has been changed or deleted since.
		if err == nil && len(missing) > 0 {
			query, names := keyShareQuery(c, t, f.Columns, missing)
			err = NoRows(run.Child, query+" LIMIT 1", func(key string) error {
				err := sqlstate.New(sqlstate.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q", t.Name, f.Name)
				err.Table = t.Name
				err.Constraint = f.Name
				return err.WithDetail("Key (%s)=(%s) is not present in table %q.", names, key, parent.Name).
					Showing(t.KeyDetail(f.Columns, fmt.Sprintf("Key is not present in table %q.", parent.Name)))
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keyShareQuery returns a query that locks the rows with the given values, and its list of columns.
func keyShareQuery(c *lookup.Catalog, t *catalog.Table, cols []catalog.ColumnID, values [][]types.Datum) (query, list string) {
	list = sqltext.QuoteNames(tabledesc.ColumnNames(t, cols))
	return fmt.Sprintf("SELECT %s FROM %s WHERE %s FOR KEY SHARE", list, keySource(c, t, "c"), keyFilter("c", t, cols, values)), list
}
