package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file reads partitioned tables and tables with children. See docs/decisions/schema.md.

func (b *Builder) hierarchy() catalog.Hierarchy { return catalog.Hierarchy{Reader: b.cat} }

// expands reports whether a reference to t includes its descendants. Schema changes name tables by
// ID, and work on one at a time.
func expands(t *catalog.Table, ref *tree.TableRef) bool {
	return t.IsParent() && !ref.Only && ref.Name.ID == 0
}

// imply records the use of tables that the statement does not name. It needs no privileges on them.
func (b *Builder) imply(tables []*catalog.Table, how plan.Access) {
	for _, t := range tables {
		b.use(&t.Header)
		if a := (plan.TableAccess{Table: t, Access: how, Implied: true}); !slices.Contains(b.accesses, a) {
			b.accesses = append(b.accesses, a)
		}
	}
}

// members returns the tables that store the rows of t and its descendants. A partitioned table
// without any stands for itself, so that the list is never empty.
func (b *Builder) members(t *catalog.Table, how plan.Access) []*catalog.Table {
	all := b.hierarchy().Tree(t)
	b.imply(all[1:], how)
	if all = slices.DeleteFunc(all, func(t *catalog.Table) bool { return t.PartitionKey != nil }); len(all) == 0 {
		return []*catalog.Table{t}
	}
	return all
}

// sameColumns returns the columns of to that have the names of the given columns of from.
func sameColumns(from, to *catalog.Table, ids []catalog.ColumnID) []catalog.ColumnID {
	if from.ID == to.ID {
		return ids
	}
	out := make([]catalog.ColumnID, len(ids))
	for i, id := range ids {
		out[i] = to.ColumnNamed(from.Column(id).Name).ID
	}
	return out
}

func oidOf(t *catalog.Table) scalar.Expr {
	return &scalar.Const{Value: types.OID{ID: uint32(t.ID)}, Typ: types.OIDType}
}

// extend adds a computed column to *rel.
func (b *Builder) extend(rel *memo.Rel, name string, x scalar.Expr) scalar.Col {
	id := b.m.NewCol(name, x.Type())
	if b.err == nil {
		*rel = b.f.Project(*rel, (*rel).Props().Out, []memo.Item{{Col: id, X: x}})
	}
	return id
}

const tableOIDName = "tableoid"

// tableOID adds the system column tableoid to rows of t alone. Only tables in a hierarchy have it.
func (b *Builder) tableOID(rel *memo.Rel, t *catalog.Table, alias string) []column {
	if !t.InHierarchy() {
		return nil
	}
	return []column{{id: b.extend(rel, tableOIDName, oidOf(t)), name: tableOIDName, table: alias, hidden: true}}
}

// branch is an input of UNION ALL.
type branch struct {
	rel  memo.Rel
	cols []scalar.Col
}

// renumber copies the columns of a branch to cols, and drops all others.
func (b *Builder) renumber(in branch, cols []scalar.Col) branch {
	items := make([]memo.Item, len(cols))
	for i, col := range cols {
		items[i] = memo.Item{Col: col, X: memo.Null(b.typeOf(col))}
		if in.cols[i] != 0 {
			items[i].X = b.m.Var(in.cols[i])
		}
	}
	return branch{b.f.Project(in.rel, memo.ColSet{}, items), cols}
}

// unionAll concatenates branches into the columns cols. A column 0 of a branch is NULL. The tree is
// balanced, because a table may have thousands of partitions.
func (b *Builder) unionAll(all []branch, cols []scalar.Col) branch {
	switch {
	case b.err != nil:
		return branch{b.f.Empty(memo.SetOf(cols...)), cols}
	case len(all) == 1:
		return b.renumber(all[0], cols)
	}
	l, r := b.unionAll(all[:len(all)/2], b.copies(cols)), b.unionAll(all[len(all)/2:], b.copies(cols))
	return branch{b.f.Add(&memo.SetOp{Kind: plan.Union, All: true, Left: l.rel, Right: r.rel, LeftCols: l.cols, RightCols: r.cols, Cols: cols}), cols}
}

// treeScan is the union of the rows of a table's members.
type treeScan struct {
	query    // has the columns of the root
	members  []*catalog.Table
	tableOID column
	// slots are the root's columns, followed by those that only members store, such as their hidden
	// keys. Columns with the same name and type share a slot. slotCols is parallel to slots.
	slots    []*catalog.Column
	slotCols []scalar.Col
}

func (s *treeScan) slotOf(c *catalog.Column) int {
	return slices.IndexFunc(s.slots, func(o *catalog.Column) bool { return o.Name == c.Name && types.Equal(o.Type, c.Type) })
}

// scanTree reads the members of root. lock sets the locking of each scan.
func (b *Builder) scanTree(root *catalog.Table, alias string, members []*catalog.Table, lock func(*memo.Scan)) *treeScan {
	s, full := &treeScan{members: members, slots: root.RowColumns()}, b.cat.FullName(root)
	for _, c := range s.slots {
		id := b.m.NewTableCol(root, c)
		s.slotCols, s.cols = append(s.slotCols, id), append(s.cols, column{id: id, name: c.Name, table: alias, schema: full.Schema, database: full.Catalog})
	}
	for _, t := range members {
		for i := range t.Columns {
			if c := &t.Columns[i]; !c.Virtual && s.slotOf(c) < 0 {
				s.slots, s.slotCols = append(s.slots, c), append(s.slotCols, b.m.NewCol(c.Name, c.Type))
			}
		}
	}
	var all []branch
	for _, t := range members {
		scan, q := b.scan(t)
		lock(scan)
		in := branch{b.f.Select(b.f.Add(scan), b.pruning(t, q.cols)), make([]scalar.Col, len(s.slots))}
		for _, f := range scan.Fetch {
			in.cols[s.slotOf(t.Column(f.Column))] = f.Col
		}
		in.cols = append(in.cols, b.extend(&in.rel, tableOIDName, oidOf(t)))
		all = append(all, in)
	}
	s.tableOID = column{id: b.m.NewCol(tableOIDName, types.OIDType), name: tableOIDName, table: alias, hidden: true}
	s.rel = b.unionAll(all, append(slices.Clone(s.slotCols), s.tableOID.id)).rel
	return s
}

// pruning returns ranges of single columns that the bounds of t imply. The optimizer removes a scan
// whose other conditions contradict them.
func (b *Builder) pruning(t *catalog.Table, cols []column) memo.Conds {
	if t.Bound == nil {
		return nil
	}
	ranges, _ := b.f.Conds(b.inBounds(t, cols)).Split(func(c *memo.Cond) bool {
		used := c.Cols.List()
		if len(used) != 1 {
			return false
		}
		_, exact, ok := memo.RangesOf(c.X, used[0])
		return exact && ok
	})
	return ranges
}

// inBounds returns the partition constraint of t for a row.
func (b *Builder) inBounds(t *catalog.Table, row []column) scalar.Expr {
	x := b.stored(inCheck, catalog.InKeyOrder(cmp.Or(b.hierarchy().Constraint(t), "true")), row, types.BoolType)
	for _, above := range b.hierarchy().Ancestors(t) {
		x = b.refusingNaN(above, row, x)
	}
	return x
}

// lockTargets returns a copy of target for each member.
func (s *treeScan) lockTargets(target plan.LockTarget) (all []plan.LockTarget) {
	for _, t := range s.members {
		member := target
		member.Table, member.TableOID = t, s.tableOID.id
		for _, key := range t.Primary().Columns {
			member.Key = append(member.Key, s.slotCols[s.slotOf(t.Column(key.Column))])
		}
		for i := range t.Columns {
			if c := &t.Columns[i]; !c.Virtual {
				member.Fetch = append(member.Fetch, plan.Fetch{Col: s.slotCols[s.slotOf(c)], Column: c.ID})
			}
		}
		all = append(all, member)
	}
	return all
}

// key returns columns that identify a row among all members.
func (s *treeScan) key() memo.ColSet {
	key := memo.SetOf(s.tableOID.id)
	for _, t := range s.lockTargets(plan.LockTarget{}) {
		key = key.Union(memo.SetOf(t.Key...))
	}
	return key
}

// treeRef builds a table of FROM with its descendants.
func (b *Builder) treeRef(t *catalog.Table, e *tree.TableRef, clauses []*tree.Locking) *query {
	b.refuseHints(e)
	how, locksLater := plan.ReadsRows, b.locks != nil && len(clauses) > 0
	if len(clauses) > 0 {
		how = plan.LocksRows
	}
	s := b.scanTree(t, t.Name, b.members(t, how), func(scan *memo.Scan) {
		if !locksLater {
			scan.Locking = combined(clauses)
		}
	})
	if locksLater {
		b.locks.Targets = append(b.locks.Targets, s.lockTargets(lockTargetOf(t, clauses))...)
	}
	return &query{rel: s.rel, cols: append(s.cols, s.tableOID)}
}

func (b *Builder) refuseHints(e *tree.TableRef) {
	if e.Index != "" || e.IndexID != 0 || len(e.Hints) > 0 || e.NoJoin {
		b.fail(sqlstate.New(sqlstate.FeatureNotSupported, "index hints are not supported on a table with partitions or children").
			WithHint("Name a partition, or use ONLY.").At(e.Position()))
	}
}

// partitionRemainder builds a call of catalog.HashFunction. It returns nil for other functions.
func (b *Builder) partitionRemainder(p *place, e *tree.Func) scalar.Expr {
	if e.Name[0] != catalog.HashFunction || !b.inStored && !b.internal || len(e.Args) < 2 {
		return nil
	}
	call := &scalar.Call{Overload: builtins.PartitionRemainder(), Typ: types.IntType}
	for _, arg := range e.Args {
		call.Args = append(call.Args, b.known(b.expr(p, arg)))
	}
	return call
}

// keyStores returns the tables in which a foreign key to t finds its rows. Children by INHERITS do not count.
func (b *Builder) keyStores(t *catalog.Table) []*catalog.Table {
	if t.PartitionKey == nil {
		return []*catalog.Table{t}
	}
	return b.members(t, plan.LocksRows)
}

// IsImmutable reports whether a valid expression over the columns of t depends on nothing else.
func IsImmutable(cat catalog.Reader, t *catalog.Table, x tree.Expr) bool {
	r := Site{Catalog: cat, Table: t}.inspect(x, tree.DefaultDialect(true))
	return r.immutable && !r.failed && !slices.ContainsFunc(r.routines, func(o *scalar.Overload) bool { return o.Volatility != scalar.Immutable })
}
