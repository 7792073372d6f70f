package build

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file writes to partitioned tables and tables with children. The statement's own expressions
// are evaluated once, for the root. Its rows go into a buffer, from which an ordinary mutation of
// each member takes its share. A delegated mutation of the root receives what they have written.

// delegation is the state of the root's mutator.
type delegation struct {
	root    *catalog.Table
	members []*catalog.Table
	scan    *treeScan    // of UPDATE and DELETE
	insert  *tree.Insert // of INSERT
}

// newDelegator returns the mutator for t with its descendants. Its descriptor has only what the
// members do not handle themselves.
func (b *Builder) newDelegator(t *catalog.Table, alias string, op plan.MutateOp) *mutator {
	outline := *t
	outline.Columns = slices.DeleteFunc(slices.Clone(t.Columns), func(c catalog.Column) bool { return c.Hidden })
	outline.Indexes, outline.Checks, outline.Uniques, outline.ForeignKeys = t.Indexes[:1], nil, nil, nil
	if t.PartitionKey == nil {
		outline.References = nil
	}
	m := b.newMutator(&outline, alias, op, slices.DeleteFunc(b.enabledTriggers(t, op), func(g *catalog.TriggerDef) bool { return g.ForEachRow }))
	m.spec.Delegated, m.tree = true, &delegation{root: t, members: b.members(t, plan.WritesRows)}
	return m
}

// member returns the mutator for the share of one member.
func (m *mutator) member(t *catalog.Table, op plan.MutateOp, rel memo.Rel) *mutator {
	part := m.b.newMutator(t, m.alias, op, slices.DeleteFunc(m.b.enabledTriggers(t, op), func(g *catalog.TriggerDef) bool { return !g.ForEachRow }))
	if part.root, part.rel, part.writePath = m, rel, m.writePath; part.spec.Triggers != nil {
		part.spec.Triggers.RowsOnly = true
	}
	part.spec.Root = m.t.ID
	part.spec.Written = slices.Clip(m.spec.Written)
	return part
}

// readTree is mutator.read for the root.
func (m *mutator) readTree(lock bool) memo.Rel {
	s := m.b.scanTree(m.tree.root, m.alias, m.tree.members, func(scan *memo.Scan) { scan.Lock = lock && !m.spec.RowLocks })
	if m.tree.scan, m.old = s, s.cols; m.spec.RowLocks {
		m.lock = &plan.LockRows{Targets: s.lockTargets(m.lockTarget())}
	}
	return s.rel
}

// rowSet is a relation of changes on their way through the members. A column 0 is NULL.
type rowSet struct {
	rel memo.Rel
	// table is the OID of the member that has or gets the row.
	table scalar.Col
	// outcome is false after an update if the row must move, and NULL after an upsert if it is new.
	outcome scalar.Col
	old     []scalar.Col // by slot, beginning with the root's columns
	now     []scalar.Col // by column of the root
	carried []scalar.Col // the row's position, and the other columns of RETURNING
}

func (r rowSet) branch() branch {
	return branch{r.rel, slices.Concat([]scalar.Col{r.table, r.outcome}, r.old, r.now, r.carried)}
}

// from returns the rows of a branch that has the layout of r.
func (r rowSet) from(in branch) rowSet {
	cols := slices.Clone(in.cols)
	now, carried := 2+len(r.old), 2+len(r.old)+len(r.now)
	return rowSet{in.rel, cols[0], cols[1], cols[2:now], cols[now:carried], cols[carried:]}
}

// split buffers rows, and concatenates what write returns for those that satisfy each of n conditions.
func (b *Builder) split(rows rowSet, n int, condition func(int, rowSet) scalar.Expr, write func(int, rowSet) rowSet) rowSet {
	if b.err != nil {
		return rows
	}
	value, id := b.renumber(rows.branch(), b.copies(rows.branch().cols)), b.m.NewBuffer()
	at, props := make([]int, len(value.cols)), value.rel.Props()
	for i := range at {
		at[i] = i
	}
	var all []branch
	for i := 0; i < n && b.err == nil; i++ {
		scan := &memo.WithScan{ID: id, Name: "rows", Cols: b.copies(value.cols), At: at, Rows: props.Rows}
		share := rows.from(branch{b.f.Add(scan), scan.Cols})
		if share.rel = b.f.Select(share.rel, b.f.Conds(condition(i, share))); props.Max <= 1 {
			share.rel = b.f.Add(&memo.OneRow{Input: share.rel})
		}
		all = append(all, write(i, share).branch())
	}
	out := b.unionAll(all, b.copies(value.cols))
	out.rel = b.f.Add(&memo.With{ID: id, Name: "rows", Value: value.rel, ValueCols: value.cols, Input: out.rel, Materialize: true})
	return rows.from(out)
}

// eachMember passes each row to a mutation of its member, which prepare completes.
func (m *mutator) eachMember(rows rowSet, op plan.MutateOp, prepare func(part *mutator, share *rowSet)) rowSet {
	b, members := m.b, m.tree.members
	return b.split(rows, len(members), func(i int, r rowSet) scalar.Expr {
		return &scalar.Compare{Op: scalar.EQ, Left: b.m.Var(r.table), Right: oidOf(members[i])}
	}, func(i int, share rowSet) rowSet {
		part := m.member(members[i], op, share.rel)
		if prepare(part, &share); b.err != nil {
			return share
		}
		part.compileTriggers()
		part.constraints()
		var written memo.ColSet
		for j := 0; op != plan.DeleteOp && j < len(m.cols); j++ {
			c := part.t.ColumnNamed(m.cols[j].Name)
			share.now[j] = b.m.NewCol(c.Name, c.Type)
			written.Add(share.now[j])
			part.spec.Returning = append(part.spec.Returning, plan.Fetch{Col: share.now[j], Column: c.ID})
		}
		if part.spec.Passed = memo.SetOf(share.branch().cols...).Minus(written).List(); b.err == nil {
			share.rel = part.write()
		}
		return share
	})
}

// delegate makes the members write the rows of m.rel, and replaces it by the written rows. passed are
// the columns of other tables that RETURNING can name. It returns their replacements and the system columns.
func (m *mutator) delegate(returning []tree.SelectItem, passed []column) []column {
	b, position := m.b, m.b.m.NewCol("position", types.IntType)
	rows := rowSet{rel: b.f.Add(&memo.Ordinality{Input: m.rel, Col: position}), carried: []scalar.Col{position}}
	if passed = slices.Clone(passed); returning == nil {
		passed = nil
	}
	for _, c := range passed {
		rows.carried = append(rows.carried, c.id, cmp.Or(c.witness, position))
	}
	rows.outcome = b.extend(&rows.rel, "outcome", memo.True())
	if s := m.tree.scan; s != nil {
		rows.table, rows.old, rows.now = s.tableOID.id, s.slotCols, m.spec.New
	}
	switch m.spec.Op {
	case plan.DeleteOp:
		rows = m.deleteFromMembers(rows, false)
		m.spec.Old = rows.old[:len(m.cols)]
	case plan.UpdateOp:
		rows = m.updateMembers(rows)
		m.spec.Old, m.spec.New = rows.old[:len(m.cols)], rows.now
	default:
		rows = m.insertIntoTree(rows)
	}
	if m.rel = rows.rel; returning != nil && b.err == nil { // clients match the returned keys to their rows by position
		m.rel = b.f.Add(&memo.Ordinality{Input: m.rel, Col: b.m.NewCol("returned", types.IntType), Order: []plan.Order{{Col: rows.carried[0]}}})
	}
	for i := range passed {
		if passed[i].id = rows.carried[1+2*i]; passed[i].witness != 0 {
			passed[i].witness = rows.carried[2+2*i]
		}
	}
	return append(passed, column{id: rows.table, name: tableOIDName, table: m.alias, hidden: true})
}

// takeOld sets the old rows of a member's mutator.
func (m *mutator) takeOld(share *rowSet) {
	var items []memo.Item
	for i := range m.t.Columns {
		c := &m.t.Columns[i]
		id := m.b.m.NewTableCol(m.t, c)
		if m.old = append(m.old, column{id: id, name: c.Name, table: m.alias, hidden: c.Hidden}); !c.Virtual {
			items = append(items, memo.Item{Col: id, X: m.b.m.Var(share.old[m.root.tree.scan.slotOf(c)])})
		}
	}
	m.project(items)
	m.rel = m.b.virtualColumns(m.rel, m.t, &query{cols: m.old})
	for _, c := range m.cols {
		m.spec.Old = append(m.spec.Old, m.oldCol(c.ID))
	}
}

// position returns the index in m.cols of the column with a name, or -1.
func (m *mutator) position(name string) int {
	return slices.IndexFunc(m.cols, func(c *catalog.Column) bool { return c.Name == name })
}

func (m *mutator) deleteFromMembers(rows rowSet, moves bool) rowSet {
	return m.eachMember(rows, plan.DeleteOp, func(part *mutator, share *rowSet) {
		part.takeOld(share)
		if part.spec.Moves = moves; moves {
			part.refuseReferencedMove()
		}
		part.beforeDelete()
		part.conditions(nil, part.spec.Old)
	})
}

// refuseReferencedMove fails for each row if a foreign key references a table between the member and
// the root. That key would take the move for a delete.
func (m *mutator) refuseReferencedMove() {
	if slices.ContainsFunc(m.referencedAs(), func(t *catalog.Table) bool { return t != m.t && len(t.References) > 0 }) {
		m.rel = m.b.f.Select(m.rel, m.b.f.Conds(raise(types.BoolType, []scalar.Expr{m.b.m.Var(m.spec.Old[0])}, func([]types.Datum) error {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot move tuple across partitions when a non-root ancestor of the source partition is directly referenced in a foreign key")
		})))
	}
}

// updateMembers updates rows in place. As in PostgreSQL, those that are out of bounds after their
// BEFORE UPDATE triggers are deleted, and inserted through the root.
func (m *mutator) updateMembers(rows rowSet) rowSet {
	b, mayMove := m.b, false
	rows = m.eachMember(rows, plan.UpdateOp, func(part *mutator, share *rowSet) {
		part.takeOld(share)
		now := slices.Clone(part.spec.Old)
		for i, c := range m.cols {
			if m.spec.New[i] != m.spec.Old[i] {
				now[part.position(c.Name)] = share.now[i]
			}
		}
		part.beforeUpdate(now)
		part.compute(now)
		part.spec.New = now
		if part.conditions(now, part.spec.Old); part.spec.InBounds != 0 {
			share.outcome, part.spec.Moves, mayMove = part.spec.InBounds, true, true
		}
	})
	if !mayMove {
		return rows
	}
	return b.split(rows, 2, func(i int, r rowSet) scalar.Expr {
		return [...]scalar.Expr{b.m.Var(r.outcome), &scalar.Not{X: b.m.Var(r.outcome)}}[i]
	}, func(i int, share rowSet) rowSet {
		if i == 0 {
			return share
		}
		return m.insertIntoMembers(m.deleteFromMembers(share, true), &tree.Insert{}, plan.InsertOp)
	})
}

// insertIntoTree routes the rows of INSERT or UPSERT, and sets the root's columns to the written values.
func (m *mutator) insertIntoTree(rows rowSet) rowSet {
	b, s, upsert := m.b, m.tree.insert, m.spec.Op == plan.UpsertOp
	for i, c := range m.cols {
		if rows.now = append(rows.now, m.spec.Insert[i]); rows.now[i] == 0 {
			rows.now[i] = b.extend(&rows.rel, c.Name, memo.Null(c.Type))
		}
	}
	if s.OnConflict != nil { // the root needs a matching index, even if all partitions have one
		valid := *m.tree.root
		valid.Indexes = slices.DeleteFunc(slices.Clone(valid.Indexes), func(x catalog.Index) bool { return x.Invalid && x.ID != m.t.Primary().ID })
		(&mutator{b: b, t: &valid, alias: m.alias, cols: m.cols, spec: &plan.Mutate{Insert: rows.now}}).findArbiters(s.OnConflict)
	}
	if upsert {
		rows.old = rows.now // only for the types; the members replace the values
	}
	rows = m.insertIntoMembers(rows, s, m.spec.Op)
	if m.spec.Insert = rows.now; upsert {
		m.spec.Old, m.spec.New, m.spec.Canary = rows.old, rows.now, rows.outcome
	}
	return rows
}

// insertIntoMembers inserts each row into the partition that its key selects.
func (m *mutator) insertIntoMembers(rows rowSet, s *tree.Insert, op plan.MutateOp) rowSet {
	b, root := m.b, m.tree.root
	if b.err != nil {
		return rows
	}
	row := m.row(rows.now)
	target := b.route(root, row)
	if root.Bound != nil {
		target = &scalar.Case{Whens: []scalar.When{{Cond: b.inBounds(root, row), Then: target}}, Typ: types.OIDType,
			Else: raise(types.OIDType, nil, func([]types.Datum) error { return plan.BoundsError(root) })}
	}
	rows.table = b.extend(&rows.rel, "partition", target)
	return m.eachMember(rows, op, func(part *mutator, share *rowSet) {
		vals := make([]scalar.Col, len(part.cols))
		for i, c := range part.cols {
			switch at := m.position(c.Name); {
			case at >= 0:
				// A computed column gets a new value later, but BEFORE triggers see that of a moved row.
				vals[i] = share.now[at]
			case c.Computed == "":
				vals[i] = b.extend(&part.rel, c.Name, part.defaultOf(c))
			}
		}
		for _, c := range m.given {
			part.given = append(part.given, part.t.ColumnNamed(c.Name))
		}
		if part.insertRows(s, vals, part.given); op != plan.UpsertOp || b.err != nil {
			return
		}
		for i, c := range m.cols {
			share.old[i] = part.spec.Old[part.position(c.Name)]
			if oc := s.OnConflict; oc == nil || slices.ContainsFunc(oc.Update, func(a *tree.Assignment) bool { return slices.Contains(a.Columns, c.Name) }) {
				m.assigned = append(m.assigned, c.ID)
			}
		}
		existed := &scalar.IsNull{X: b.m.Var(part.spec.Canary), Not: true}
		share.outcome = b.extend(&part.rel, "existed", &scalar.Case{Whens: []scalar.When{{Cond: existed, Then: memo.True()}}, Typ: types.BoolType})
	})
}

// route returns the OID of the partition of t that stores a row. The expression fails if there is none.
func (b *Builder) route(t *catalog.Table, row []column) scalar.Expr {
	if t.PartitionKey == nil {
		return oidOf(t)
	}
	var key []scalar.Expr
	var names []string
	for _, text := range t.PartitionKey.Exprs {
		names = append(names, tree.Unmarked(text))
		key = append(key, b.stored(inComputed, "("+text+")::text", row, types.StringType))
	}
	choice := &scalar.Case{Typ: types.OIDType, Else: raise(types.OIDType, key, func(key []types.Datum) error {
		err := sqlstate.New(sqlstate.CheckViolation, "no partition of relation %q found for row", t.Name)
		err.Table = t.Name
		return err.WithDetail("Partition key of the failing row contains (%s) = (%s).", strings.Join(names, ", "), show(key)).
			Showing(sqlstate.Row{Table: uint64(t.ID), Columns: names})
	})}
	for _, child := range b.hierarchy().Tables(t.Children) {
		if child.Bound.Default {
			choice.Else = b.route(child, row)
		} else {
			choice.Whens = append(choice.Whens, scalar.When{Cond: b.stored(inCheck, catalog.InKeyOrder(child.Bound.Condition()), row, types.BoolType), Then: b.route(child, row)})
		}
	}
	if choice.Whens == nil {
		return choice.Else
	}
	return b.refusingNaN(t, row, choice)
}

// raise returns an expression that fails. It is volatile so that the optimizer leaves it in place.
func raise(t *types.Type, args []scalar.Expr, fail func([]types.Datum) error) scalar.Expr {
	return &scalar.Call{Args: args, Typ: t, Overload: &scalar.Overload{Name: "raise", Params: []*types.Type{types.AnyType}, Variadic: true, NullArgs: true,
		Volatility: scalar.Volatile, Returns: func([]*types.Type) *types.Type { return t },
		Eval: func(_ *scalar.Context, args []types.Datum) (types.Datum, error) { return nil, fail(args) }}}
}

// boundsCheck returns the partition constraint for the new row vals, or nil if it must hold.
func (m *mutator) boundsCheck(vals []scalar.Col) scalar.Expr {
	switch {
	case m.tree != nil:
		return nil
	case m.t.PartitionKey != nil: // named by its ID
		return memo.False()
	case m.t.Bound == nil, m.root != nil && m.spec.Op == plan.InsertOp && !m.needsRowLoop(false):
		return nil
	}
	if x := m.b.inBounds(m.t, m.row(vals)); !memo.ColsOf(x).In(memo.SetOf(m.spec.Old...)) {
		return x
	}
	return nil
}

// referencedAs returns the tables whose incoming foreign keys the mutator enforces: its own, and the
// partitioned tables above it that the root's mutator does not cover.
func (m *mutator) referencedAs() []*catalog.Table {
	all := append([]*catalog.Table{m.t}, m.b.hierarchy().Ancestors(m.t)...)
	if m.root != nil && m.root.t.PartitionKey != nil {
		return all[:slices.IndexFunc(all, func(t *catalog.Table) bool { return t.ID == m.root.t.ID })]
	}
	return all
}

// ownConstraint translates the name in ON CONFLICT ON CONSTRAINT from the root to the member.
func (m *mutator) ownConstraint(name string) string {
	if m.root == nil {
		return name
	}
	if x := m.ownIndex(m.root.tree.root.IndexNamed(name)); x != nil {
		return x.Name
	}
	return name
}

// ownIndex returns the member's index that is attached to x, an index of the root, or nil.
func (m *mutator) ownIndex(x *catalog.Index) *catalog.Index {
	for _, t := range slices.Backward(m.referencedAs()) {
		x = t.AttachedIndex(x)
	}
	return x
}

// isLocal reports whether ix belongs to a partition alone, and not to the table that the statement names.
// A table without partitions is its own member.
func (m *mutator) isLocal(ix *catalog.Index) bool {
	if m.root == nil || m.root.t.PartitionKey == nil || m.t.ID == m.root.t.ID {
		return false
	}
	if ix == m.t.Primary() && m.t.Column(ix.Columns[0].Column).Hidden {
		return false // row IDs are not attached to each other
	}
	return !slices.ContainsFunc(m.root.tree.root.Indexes, func(x catalog.Index) bool { return m.ownIndex(&x) == ix })
}
