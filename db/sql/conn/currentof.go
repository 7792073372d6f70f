package conn

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// selectCursorKeys lets WHERE CURRENT OF use a cursor that has not been opened yet. If each of its rows
// comes from one row of a table, it replaces the query by one that also returns that row's primary key.
func (c *Conn) selectCursorKeys(t env.Task, p *portal.Portal) {
	query, ok := p.Statement.Tree.(*tree.Select)
	if !ok {
		return
	}
	refs := updatableTables(query)
	if len(refs) == 0 {
		return
	}
	cat, err := c.catalog(t)
	if err != nil {
		return // opening the cursor reports it
	}
	extended, core := *query, *query.Body.(*tree.SelectCore)
	extended.Body, core.Items = &core, slices.Clone(core.Items)
	var keys []catalog.ID
	for _, ref := range refs {
		table, err := cat.Table(ref.Name)
		if err != nil || table.Kind != catalog.TableKind || len(table.Indexes) == 0 || table.IsParent() && !ref.Only {
			continue
		}
		if slices.Contains(keys, table.ID) { // the cursor is on two rows of this table
			return
		}
		for _, col := range table.Primary().Columns {
			name := &tree.ColumnRef{Parts: []string{cmp.Or(ref.Alias.Name, ref.Name.Table), table.Column(col.Column).Name}}
			core.Items = append(core.Items, tree.SelectItem{X: name, As: fmt.Sprintf("crdb_internal_cursor_key_%d", len(keys))})
			keys = append(keys, table.ID)
		}
	}
	s := &portal.Statement{Tree: &extended, NumParams: p.Statement.NumParams, Declared: p.Statement.Params(), Variables: p.Statement.Variables}
	if len(keys) > 0 && c.resolve(cat, s) == nil { // it fails for a query with aggregates
		p.KeyQuery, p.KeyTables = s, keys
	}
}

// updatableTables returns the tables whose rows WHERE CURRENT OF can change through a cursor for a query:
// its only table, or those that it locks.
func updatableTables(query *tree.Select) (out []*tree.TableRef) {
	core, ok := query.Body.(*tree.SelectCore)
	if !ok || query.With != nil || core.Distinct || len(core.DistinctOn)+len(core.GroupBy) > 0 || core.Having != nil {
		return nil
	}
	var collect func(tree.TableExpr)
	collect = func(e tree.TableExpr) {
		switch e := e.(type) {
		case *tree.JoinExpr:
			collect(e.Left)
			collect(e.Right)
		case *tree.TableRef:
			locks := func(l *tree.Locking) bool {
				return len(l.Of) == 0 || slices.ContainsFunc(l.Of, func(n *tree.TableName) bool { return n.Table == cmp.Or(e.Alias.Name, e.Name.Table) })
			}
			only := len(core.From) == 1 && core.From[0] == tree.TableExpr(e)
			if len(e.Alias.Columns) == 0 && (only || slices.ContainsFunc(query.Locking, locks)) {
				out = append(out, e)
			}
		}
	}
	for _, e := range core.From {
		collect(e)
	}
	return out
}

// cursorRow implements search.Config.CursorRow.
func (c *Conn) cursorRow(name string, table *catalog.Table) (row build.CursorRow, err error) {
	c.call.ranNested = true // the plan depends on the cursor's position, so it must not be cached
	if !c.call.planning {
		return row, nil
	}
	p, err := c.cursor(name)
	if err != nil {
		return row, err
	}
	if p.Held() {
		return row, sqlstate.New(sqlstate.InvalidCursorState, "cursor %q is held from a previous transaction", name)
	}
	key, err := p.CurrentKey(table)
	if err != nil {
		return row, err
	}
	row.Keys = append(row.Keys, key)
	// In PostgreSQL an updated row moves to the end of its table, where the next cursor finds it. A
	// table without a primary key is ordered by row ID, so a new ID has the same effect.
	if id, ok := key[0].(types.Int); ok && len(key) == 1 && c.vars.Eval.Postgres && table.Column(table.Primary().Columns[0].Column).Hidden {
		next := types.Int(c.s.rowID())
		for _, earlier := range p.AddRowID(id, next) {
			row.Keys = append(row.Keys, []types.Datum{earlier})
		}
		row.NewRowID = next
	}
	return row, nil
}
