package indexes

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Truncate empties a table by giving all its indexes new IDs, and discards their old spans.
func Truncate(e *ddl.Statement, t *catalog.Table) {
	for i := range t.Indexes {
		e.Writer.Discard(tabledesc.IndexSpan(t, &t.Indexes[i]))
		t.Indexes[i].ID = t.NextIndex
		t.NextIndex++
	}
}

// Rewrite copies all rows into new indexes. The statement reads the table through its old descriptor.
// values holds expressions over the old columns, for the columns that t adds or changes.
func Rewrite(e *ddl.Statement, t *catalog.Table, values map[catalog.ColumnID]string) error {
	if err := tabledesc.CheckNoColumnJob(t); err != nil {
		return err
	}
	if err := e.Writer.WriteCounters(); err != nil { // values may use a sequence that the statement has created
		return err
	}
	// The query reads the old indexes through the catalog, while the writer fills those of t.
	old := e.Catalog.Descriptor(t.ID).Table
	Truncate(e, t)
	var list []string
	spec := fetch.WriteSpec{Table: t, Sizes: e.Sizes.Write}
	for i := range t.Columns {
		c := &t.Columns[i]
		switch _, ok := values[c.ID]; {
		case ok:
		case old.Column(c.ID) == nil:
			continue
		case c.Virtual && !slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return tabledesc.InEntry(&x, c.ID) }):
			continue
		}
		list = append(list, tree.Quote(c.Name))
		spec.Columns = append(spec.Columns, c.ID)
	}
	// The query also returns, for each partial index, whether the row belongs to it.
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Predicate != "" {
			list = append(list, "("+x.Predicate+")")
			spec.Partial = append(spec.Partial, x.ID)
		}
	}
	w, err := fetch.NewWriter(e.Txn, spec)
	if err != nil {
		return err
	}
	datums, in := make([]types.Datum, len(spec.Columns)), make([]bool, len(spec.Partial))
	err = e.Runner.Run("SELECT "+strings.Join(list, ", ")+" FROM "+rewriteSource(old, t, values), func(b *types.Batch) error {
		for i := range b.N {
			for j := range datums {
				datums[j] = b.Cols[j].Get(i)
			}
			for j := range in {
				in[j] = b.Cols[len(datums)+j].Get(i) == types.Bool(true)
			}
			if err := w.Write(e.Task, &fetch.Change{New: datums, NewIn: in}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := w.Finish(e.Task, false); err != nil {
		return err
	}
	if err := validate.AllAcrossRegions(e, t); err != nil {
		return err
	}
	return e.Preview(t)
}

// SplitAt runs SPLIT AT. The ranges are split after the transaction has committed.
func SplitAt(e *ddl.Statement, t *catalog.Table, x *catalog.Index, s *tree.SplitAt) error {
	if s.Unsplit {
		return nil // small ranges are merged by themselves
	}
	c, err := row.NewIndex(t, x)
	if err != nil {
		return err
	}
	// Runner.Run would read with the privileges of root, and without policies.
	session, ok := e.Runner.(interface {
		Query(*tree.Select, func(*types.Batch) error) error
	})
	if !ok {
		return sqlstate.New(sqlstate.FeatureNotSupported, "SPLIT AT needs a session")
	}
	return session.Query(s.Rows, func(b *types.Batch) error {
		if len(b.Cols) > c.KeyColumns() {
			return sqlstate.New(sqlstate.SyntaxError, "too many columns in SPLIT AT data")
		}
		for i := range b.N {
			var vals []types.Datum
			for j, v := range b.Cols {
				d, err := types.Cast(v.Get(i), v.Type, c.KeyColumn(j).Type, nil, types.Assignment)
				if err != nil {
					return err
				}
				vals = append(vals, d)
			}
			k, err := c.AppendPrefix(nil, vals)
			if err != nil {
				return err
			}
			e.Writer.SplitAt(k)
		}
		return nil
	})
}

// rewriteSource returns a FROM item with the rows of old, in which the columns of values have their
// new values and the columns that are computed from them are computed again. t is the new descriptor.
func rewriteSource(old, t *catalog.Table, values map[catalog.ColumnID]string) string {
	alias := tree.Quote(old.Name)
	source := fmt.Sprintf("[%d AS %s]", t.ID, alias)
	var columns []*catalog.Column
	var changed []string
	for i := range t.Columns {
		c := &t.Columns[i]
		if _, ok := values[c.ID]; ok {
			changed = append(changed, c.Name)
		}
		if _, ok := values[c.ID]; ok || old.Column(c.ID) != nil && (!c.Virtual || isNeeded(t, c)) {
			columns = append(columns, c)
		}
	}
	if len(changed) == 0 {
		return source
	}
	project := func(values map[catalog.ColumnID]string) {
		var list []string
		for _, c := range columns {
			if value, ok := values[c.ID]; ok {
				list = append(list, sqltext.AssignmentCast(value, c.Type)+" AS "+tree.Quote(c.Name))
			} else {
				list = append(list, tree.Quote(c.Name))
			}
		}
		source = fmt.Sprintf("(SELECT %s FROM %s) AS %s", strings.Join(list, ", "), source, alias)
	}
	project(values)
	// Each computed column gets its own level, so that it sees the new values of those before it.
	for _, c := range tabledesc.ComputedFrom(t, changed...) {
		project(map[catalog.ColumnID]string{c.ID: c.Computed})
	}
	return source
}

// isNeeded reports whether an index or another column uses a virtual column.
func isNeeded(t *catalog.Table, c *catalog.Column) bool {
	return len(tabledesc.ComputedFrom(t, c.Name)) > 0 || slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool {
		return tabledesc.InEntry(&x, c.ID) || slices.Contains(sqltext.ColumnsOf(x.Predicate), c.Name)
	})
}
