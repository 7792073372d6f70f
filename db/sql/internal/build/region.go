package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// home is the region that a new row gets by itself, as a constant: a plan belongs to a gateway. It is nil for columns with any other default.
func (m *mutator) home(c *catalog.Column) scalar.Expr {
	if c.Default != catalog.HomeOfRow || c.Type.Family != types.EnumFamily {
		return nil
	}
	at := -1
	if s := m.b.cfg.Settings; s != nil {
		at = slices.Index(c.Type.Labels, s.Region)
	}
	if at < 0 {
		if at = slices.Index(c.Type.Labels, m.b.cat.PrimaryRegion(m.t)); at < 0 {
			return nil
		}
	}
	return &scalar.Const{Value: types.Enum{Type: c.Type, Order: int32(at)}, Typ: c.Type}
}

// staysHome tells that a row which is there keeps its value of a column when UPSERT replaces it whole.
func (m *mutator) staysHome(c *catalog.Column) bool {
	return c.Hidden && m.t.ByRow() && c.ID == m.t.Locality.Column
}

// acrossRegions checks that no row of another region has the unique values of a written row. Index
// keys begin with the region, so the indexes reject only duplicates within one.
func (m *mutator) acrossRegions() {
	for _, x := range m.t.Across() {
		u := &catalog.Unique{Name: x.Name, Predicate: x.Predicate}
		for _, c := range x.Named() {
			u.Columns = append(u.Columns, c.Column)
		}
		if m.changesEntry(u.Columns, u.Predicate) && !m.settles(u.Columns) && !m.neverTwice(u.Columns) {
			m.isUnique(u)
		}
	}
}

// settles tells that equal values of some columns are always in the same region, since the region is computed from them.
func (m *mutator) settles(ids []catalog.ColumnID) bool {
	region := m.t.Column(m.t.Locality.Column)
	if region.Computed == "" {
		return false
	}
	row := m.row(make([]scalar.Col, len(m.cols)))
	by := map[scalar.Col]catalog.ColumnID{}
	for _, c := range m.cols {
		if c.ID == region.ID {
			continue
		}
		id := m.b.m.NewCol(c.Name, c.Type)
		row, by[id] = append(row, column{id: id, name: c.Name, table: m.t.Name, hidden: c.Hidden}), c.ID
	}
	for _, c := range memo.ColsOf(m.b.stored(inComputed, region.Computed, row, region.Type)).List() {
		if !slices.Contains(ids, by[c]) {
			return false
		}
	}
	return true
}

// neverTwice tells that an INSERT makes up a value by gen_random_uuid() for one of the columns, in each row.
func (m *mutator) neverTwice(ids []catalog.ColumnID) bool {
	if m.spec.Op != plan.InsertOp {
		return false
	}
	return slices.ContainsFunc(m.insertCols(ids), func(c scalar.Col) bool { return madeUp(m.rel, c) })
}

// madeUp tells that a column is gen_random_uuid() in each row of an expression.
func madeUp(e memo.Rel, c scalar.Col) bool {
	random := func(x scalar.Expr) bool {
		f, ok := x.(*scalar.Call)
		return ok && (f.Overload.Name == "gen_random_uuid" || f.Overload.Name == "uuid_generate_v4")
	}
	switch e := e.(type) {
	case *memo.Project:
		for _, it := range e.Items {
			if it.Col != c {
				continue
			}
			if v := memo.AsVar(it.X); v != 0 {
				return madeUp(e.Input, v)
			}
			return random(it.X)
		}
		return madeUp(e.Input, c)
	case *memo.Select:
		return madeUp(e.Input, c)
	case *memo.Values:
		at := slices.Index(e.Cols, c)
		return at >= 0 && !slices.ContainsFunc(e.Rows, func(r []scalar.Expr) bool { return !random(r[at]) })
	}
	return false
}

// changesEntry reports whether the statement may change a row's key in a constraint, or make the row
// satisfy the constraint's predicate.
func (m *mutator) changesEntry(key []catalog.ColumnID, predicate string) bool {
	if changed := m.changes(key); changed || predicate == "" {
		return changed
	}
	ids := m.predicateColumns(predicate)
	cols := make([]scalar.Col, len(ids))
	for i, id := range ids {
		cols[i] = m.b.m.NewTableCol(m.t, m.t.Column(id))
	}
	read := memo.ColsOf(&scalar.And{Args: m.belongs(predicate, ids, cols)}).List()
	return slices.ContainsFunc(read, func(c scalar.Col) bool { return m.changes([]catalog.ColumnID{m.b.m.Col(c).Column}) })
}

// predicateColumns returns the columns that a predicate may name, or nil if there is none. They
// include virtual columns, and one that is being dropped, as long as writers maintain its index.
func (m *mutator) predicateColumns(predicate string) []catalog.ColumnID {
	if predicate == "" {
		return nil
	}
	var out []catalog.ColumnID
	for _, c := range m.cols {
		if c.Writable() || c.Virtual && strings.Contains(predicate, tree.Quote(c.Name)) {
			out = append(out, c.ID)
		}
	}
	return out
}

// belongs are the conditions for a row to which a partial constraint applies. cols are the row's values of ids.
func (m *mutator) belongs(predicate string, ids []catalog.ColumnID, cols []scalar.Col) []scalar.Expr {
	if predicate == "" {
		return nil
	}
	row := make([]column, len(ids))
	for i, id := range ids {
		c := m.t.Column(id)
		row[i] = column{id: cols[i], name: c.Name, table: m.t.Name, hidden: c.Hidden}
	}
	return []scalar.Expr{m.b.stored(inPredicate, predicate, row, types.BoolType)}
}
