package build

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// fromer builds one FROM clause.
type fromer struct {
	b       *Builder
	outer   *scope
	locking []*tree.Locking
	names   map[string][]string // that are in use, each with the schemas of the tables that have it; "" for an alias
}

// from builds the items of FROM; without any it is one row without columns.
func (b *Builder) from(list []tree.TableExpr, outer *scope, locking []*tree.Locking) *query {
	f := &fromer{b: b, outer: outer, locking: locking, names: map[string][]string{}}
	if len(list) == 0 {
		f.checkLocking()
		return &query{rel: b.f.Add(&memo.Values{Rows: [][]scalar.Expr{{}}})}
	}
	q := f.item(list[0], outer)
	for _, e := range list[1:] {
		r := f.item(e, &scope{parent: outer, cols: q.cols})
		if b.err != nil {
			return b.nothing()
		}
		q = &query{rel: b.f.Join(plan.Inner, q.rel, r.rel, nil), cols: slices.Concat(q.cols, r.cols)}
	}
	f.checkLocking()
	return q
}

// item builds one item. left holds the columns of the items before it, which LATERAL sees.
func (f *fromer) item(e tree.TableExpr, left *scope) *query {
	b := f.b
	if b.err != nil || !b.enter(e.Position()) {
		return b.nothing()
	}
	defer b.leave()
	switch e := e.(type) {
	case *tree.TableRef:
		q := b.tableRef(e, f.lockingOf(cmp.Or(e.Alias.Name, e.Name.Table)))
		return f.alias(q, e.Alias, e.Name.Table, e.Ordinality, e.Position())
	case *tree.SubqueryRef:
		s := f.outer
		if e.Lateral {
			s = left
		}
		q := b.lockedItem(e.Query, f.lockingOf(e.Alias.Name), s)
		return f.alias(&query{rel: q.rel, cols: visible(q.cols), order: q.order}, e.Alias, "", e.Ordinality, e.Position())
	case *tree.JoinExpr:
		return f.join(e, left)
	case *tree.FuncRef:
		return f.function(e, left)
	case *tree.StatementRef:
		return f.alias(b.statementRef(e), e.Alias, "", e.Ordinality, e.Position())
	}
	b.failf(e.Position(), sqlstate.FeatureNotSupported, "%T is not supported in FROM", e)
	return b.nothing()
}

// alias renames a table and its columns, and adds WITH ORDINALITY.
func (f *fromer) alias(q *query, a tree.Alias, name string, ordinality bool, pos int) *query {
	b := f.b
	if b.err != nil {
		return q
	}
	if a.Name != "" {
		name = a.Name
	}
	if ordinality {
		id := b.m.NewCol("ordinality", types.IntType)
		q = &query{rel: b.f.Add(&memo.Ordinality{Input: q.rel, Col: id, Order: q.order}), cols: append(slices.Clone(q.cols), column{id: id, name: "ordinality"}), order: []plan.Order{{Col: id}}}
	}
	if name != "" {
		var in string
		if a.Name == "" && len(q.cols) > 0 && q.cols[0].schema != "" {
			in = q.cols[0].database + "." + q.cols[0].schema
		}
		if slices.ContainsFunc(f.names[name], func(other string) bool { return other == in || other == "" || in == "" }) {
			b.failf(pos, sqlstate.DuplicateAlias, "table name %q specified more than once", name)
		}
		f.names[name] = append(f.names[name], in)
	}
	q = b.separateColumns(q)
	cols := q.cols
	n := 0
	for i := range cols {
		cols[i].scalar = false // a subquery or a join around the function has rows
		if a.Name != "" || cols[i].table == "" {
			cols[i].table = name
		}
		if a.Name != "" {
			cols[i].schema, cols[i].database = "", ""
		}
		if cols[i].hidden {
			continue
		}
		if n < len(a.Columns) {
			cols[i].name = a.Columns[n]
		}
		n++
	}
	if n < len(a.Columns) {
		b.failf(pos, sqlstate.InvalidColumnReference, "table %q has %d columns available but %d columns specified", name, n, len(a.Columns))
	}
	return &query{rel: q.rel, cols: cols, order: q.order}
}

// separateColumns returns a copy of q in which no two columns have the same ID, as those of
// SELECT k AS a, k AS b do. USING and grouping sets identify columns by their IDs.
func (b *Builder) separateColumns(q *query) *query {
	out := &query{rel: q.rel, cols: slices.Clone(q.cols), order: q.order}
	var seen memo.ColSet
	var copies []memo.Item
	for i, c := range q.cols {
		if seen.Has(c.id) {
			out.cols[i].id = b.m.NewCol(c.name, b.typeOf(c.id))
			copies = append(copies, memo.Item{Col: out.cols[i].id, X: b.m.Var(c.id)})
		}
		seen.Add(c.id)
	}
	if copies != nil {
		recompute(b.locks, copies)
		out.rel = b.f.Project(q.rel, q.rel.Props().Out, copies)
	}
	return out
}

// tableRef builds a table, a view or a name of WITH. Only the columns of a table form a reference.
func (b *Builder) tableRef(e *tree.TableRef, clauses []*tree.Locking) *query {
	switch {
	case e.AsOf == nil || e.AsOf == b.asOf:
	case b.asOf == nil:
		b.failf(e.AsOf.Position(), sqlstate.SyntaxError, "AS OF SYSTEM TIME must be provided on a top-level statement")
	case tree.String(e.AsOf) != tree.String(b.asOf):
		b.failf(e.AsOf.Position(), sqlstate.SyntaxError, "cannot specify AS OF SYSTEM TIME with different timestamps")
	}
	if e.Name.Schema == "" && e.Name.ID == 0 {
		if c := b.findCTE(e.Name.Table); c != nil {
			return b.scanCTE(c)
		}
	}
	t, err := b.boundTable(e.Name)
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return b.nothing()
	}
	b.accessRead(t, len(clauses) > 0)
	b.use(&t.Header)
	b.noteTable(t, e.Name)
	want, lock := catalog.Select, combined(clauses)
	if lock.Strength > 0 {
		want |= catalog.Update
	}
	if b.uses != nil {
		return b.trackedRef(t, e).asReference()
	}
	access := b.authorize(t, want, e.Position())
	if b.err != nil {
		return b.nothing()
	}
	if t.View != nil && t.Kind == catalog.ViewKind {
		return b.setOrigins(access.guard(b.view(t, e, clauses)), t)
	}
	read := b.storedRef
	if expands(t, e) {
		read = b.treeRef
	} else if t.View != nil && t.View.Unpopulated && e.Name.ID == 0 {
		read = b.unpopulatedRef
	}
	q := b.setOrigins(access.guard(read(t, e, clauses)), t).asReference()
	q.rel = b.rowSecurity(t).filter(q.rel, want, q.cols, b.locks)
	if known := b.knownColumns(t); known != 0 {
		q.cols = slices.DeleteFunc(q.cols, func(c column) bool { return b.m.Col(c.id).Column >= known })
	}
	return b.byNumbers(q, e)
}

// storedRef builds a table of FROM without its descendants.
func (b *Builder) storedRef(t *catalog.Table, e *tree.TableRef, clauses []*tree.Locking) *query {
	scan, q := b.scan(t)
	if b.locks != nil && len(clauses) > 0 && t.Kind == catalog.TableKind {
		b.addTarget(b.locks, lockTargetOf(t, clauses), q.cols)
	} else {
		scan.Locking = combined(clauses)
	}
	b.hints(scan, t, e)
	q.rel = b.virtualColumns(b.f.Add(scan), t, q)
	q.cols = append(q.cols, b.tableOID(&q.rel, t, t.Name)...)
	return q
}

// scan makes an expression that reads all public columns of a table.
func (b *Builder) scan(t *catalog.Table) (*memo.Scan, *query) {
	t = b.readable(t)
	s := &memo.Scan{Table: t, Name: t.Name}
	q := &query{}
	full := b.cat.FullName(t)
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.State != catalog.Public {
			continue
		}
		id := b.m.NewTableCol(t, c)
		q.cols = append(q.cols, column{id: id, name: c.Name, table: t.Name, schema: full.Schema, database: full.Catalog, hidden: c.Hidden})
		if !c.Virtual {
			s.Fetch = append(s.Fetch, plan.Fetch{Col: id, Column: c.ID})
		}
	}
	for i := range t.Indexes {
		if ix := &t.Indexes[i]; ix.Predicate != "" && ix.State == catalog.Public {
			if s.Partial == nil {
				s.Partial = map[catalog.IndexID]memo.Conds{}
			}
			s.Partial[ix.ID] = b.f.Conds(b.stored(inPredicate, ix.Predicate, q.cols, types.BoolType))
		}
	}
	s.Computed = b.indexedExpressions(t, q.cols)
	return s, q
}

// indexedExpressions returns the virtual columns that public indexes of a table hold, as expressions
// over its columns cols. It leaves out those that use a virtual column, which no scan produces.
func (b *Builder) indexedExpressions(t *catalog.Table, cols []column) []memo.Computed {
	var out []memo.Computed
	isVirtual := func(id scalar.Col) bool { return t.Column(b.m.Col(id).Column).Virtual }
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.Virtual || c.State != catalog.Public || !slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.State == catalog.Public && holds(&x, c.ID) }) {
			continue
		}
		x := b.stored(inComputed, c.Computed, cols, c.Type)
		if k := memo.NewCond(x); !k.Vol && !k.Sub && memo.AsVar(x) == 0 && !k.Cols.Empty() && !slices.ContainsFunc(k.Cols.List(), isVirtual) {
			out = append(out, memo.Computed{Col: b.m.NewTableCol(t, c), Column: c.ID, X: x, Text: memo.Text(x)})
		}
	}
	return out
}

func holds(x *catalog.Index, id catalog.ColumnID) bool {
	return slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return c.Column == id })
}

// Where stored expressions stand, for errors.
const (
	inDefault   = "DEFAULT expressions"
	inComputed  = "column generation expressions"
	inCheck     = "check constraints"
	inPredicate = "index predicates"
)

// stored builds an expression that a descriptor keeps as text, over the table's columns. It converts
// the result to want, unless that is nil.
func (b *Builder) stored(where string, text string, cols []column, want *types.Type) scalar.Expr {
	e, err := parser.ParseExpr(text)
	if err != nil {
		b.failf(0, sqlstate.Internal, "the stored expression %q cannot be read: %v", text, err)
		return memo.Null(cmp.Or(want, types.UnknownType))
	}
	if marked, ok := e.(*tree.InDialect); ok { // the dialect also applies to the conversion to want
		defer b.enterDialect(marked.Dialect, true)()
		e = marked.X
	}
	b.addDatabase(e, b.lastTable)
	defer b.binder.pause()()
	had, outer, wasStored := b.err, b.ownEnums, b.inStored
	b.ownEnums, b.inStored = nil, true
	b.noteEnums(cmp.Or(want, types.UnknownType))
	for _, c := range cols {
		b.noteEnums(b.typeOf(c.id))
	}
	x := b.expr(&place{s: &scope{cols: cols}, clause: where, stored: true}, e)
	b.ownEnums, b.inStored = outer, wasStored
	want = cmp.Or(want, x.Type())
	switch from := x.Type(); {
	case had != nil || b.err != nil:
	case where != inDefault && where != inComputed:
		if from.Family != types.BoolFamily && from.Family != types.UnknownFamily {
			b.failf(0, sqlstate.DatatypeMismatch, "argument of %s must be type boolean, not type %s", where, from)
		}
	case !builtins.CastAllowed(from, want, types.Assignment) && nullArray(x, want) == nil:
		b.failf(0, sqlstate.DatatypeMismatch, "a column is of type %s but its %s is of type %s", want, strings.TrimSuffix(where, "s"), from)
	}
	x = b.checkDomains(b.coerce(x, want, types.Assignment, 0), want)
	if had == nil && b.err != nil {
		b.err.Position = 0 // it would be one in the stored text
	}
	return b.f.Expr(x)
}

// virtualColumns computes the columns of q that t does not store.
func (b *Builder) virtualColumns(in memo.Rel, t *catalog.Table, q *query) memo.Rel {
	return b.projectComputed(in, b.virtualItems(t, q))
}

// virtualItems returns the expressions of the columns of q that t does not store.
func (b *Builder) virtualItems(t *catalog.Table, q *query) (items []memo.Item) {
	for _, c := range q.cols {
		if col := t.Column(b.m.Col(c.id).Column); col.Virtual {
			items = append(items, memo.Item{Col: c.id, X: b.stored(inComputed, col.Computed, q.cols, col.Type)})
		}
	}
	return items
}

// hints reads t@index and t@{...}.
func (b *Builder) hints(s *memo.Scan, t *catalog.Table, e *tree.TableRef) {
	s.NoJoin = e.NoJoin
	if e.IndexID != 0 {
		ix := t.Index(catalog.IndexID(e.IndexID))
		if ix == nil {
			b.failf(e.Position(), sqlstate.UndefinedObject, "index [%d] not found", e.IndexID)
			return
		}
		s.Index = ix.ID
	}
	defer func() {
		if s.Index != 0 && s.Table.Index(s.Index).State != t.Index(s.Index).State { // see readable
			s.Index = 0
		}
	}()
	name := e.Index
	for _, h := range e.Hints {
		k, v, _ := strings.Cut(h, "=")
		switch strings.ToUpper(strings.TrimSpace(k)) {
		case "FORCE_INDEX":
			name = strings.TrimSpace(v)
		case "NO_INDEX_JOIN":
			s.NoJoin = true
		}
	}
	if name == "" || t.Kind == catalog.VirtualKind {
		return
	}
	ix := t.IndexNamed(name)
	if name == "primary" && ix == nil {
		ix = t.Primary()
	}
	if ix == nil {
		b.failf(e.Position(), sqlstate.UndefinedObject, "index %q not found", name)
		return
	}
	s.Index = ix.ID
}

const inFromFunction = "functions in FROM"

// function builds functions in FROM, side by side.
func (f *fromer) function(e *tree.FuncRef, left *scope) *query {
	b := f.b
	p := &place{s: left, clause: inFromFunction}
	set := &memo.ProjectSet{Input: b.f.Add(&memo.Values{Rows: [][]scalar.Expr{{}}})}
	var cols []column
	name, named, isRow := "", false, false
	var expanded memo.ColSet // the results of routines, which have their own rules for rows
	for _, x := range e.Funcs {
		fn, ok := x.(*tree.Func)
		if ok && name == "" {
			name = fn.Name[len(fn.Name)-1]
		}
		if ok {
			if call, isRoutine := b.resolveRoutine(p, fn, false); call != nil {
				s, c, own := b.routineTable(call, e.Alias, e.Position())
				set.Funcs, cols, named = append(set.Funcs, s), append(cols, c...), own
				isRow = call.Result.Family == types.TupleFamily
				expanded = expanded.Union(memo.SetOf(s.Cols...))
				continue
			} else if isRoutine {
				return b.nothing()
			}
		}
		// A call with a clause of aggregates goes to Builder.call, which reports the error.
		ok = ok && !fn.Star && !fn.Distinct && fn.Filter == nil && fn.Over == nil && len(fn.OrderBy)+len(fn.Within) == 0
		if form, isRecord := recordFormOf(figureName(x)); ok && isRecord {
			return f.alias(b.jsonRecordTable(p, e, fn, form), e.Alias, name, e.Ordinality, e.Position())
		}
		if ok && len(builtins.SetFuncs(fn.Name[len(fn.Name)-1])) > 0 {
			s, c := b.setFunc(p, fn, fn.Name[len(fn.Name)-1])
			if s == nil {
				return b.nothing()
			}
			set.Funcs, cols = append(set.Funcs, *s), append(cols, c...)
			named = !b.cockroach() && c[0].name != fn.Name[len(fn.Name)-1] // it has an OUT parameter
			continue
		}
		v := b.f.Expr(b.known(b.expr(p, x)))
		n := figureName(x)
		id := b.m.NewCol(n, v.Type())
		set.Funcs, cols = append(set.Funcs, plan.SetFunc{Args: []scalar.Expr{v}, Cols: []scalar.Col{id}}), append(cols, column{id: id, name: n})
	}
	if len(cols) == 1 && e.Alias.Name != "" && !named {
		cols[0].name = e.Alias.Name // AS x names the column as well
	}
	if e.Alias.Types != nil && expanded.Empty() && !b.cockroach() && !slices.ContainsFunc(cols, func(c column) bool { return b.typeOf(c.id).Family == types.TupleFamily }) {
		b.failf(e.Position(), sqlstate.SyntaxError, `a column definition list is only allowed for functions returning "record"`)
	}
	for _, t := range e.Alias.Types {
		b.typeName(t)
	}
	isComposite := func(c column) bool { return !expanded.Has(c.id) && b.typeOf(c.id).CompositeID() != 0 }
	q := f.alias(b.expandComposites(&query{rel: b.f.Add(set), cols: cols}, isComposite), e.Alias, name, e.Ordinality, e.Position())
	if len(q.cols) == 1 && !isRow && !b.cockroach() && !slices.ContainsFunc(cols, isComposite) {
		q.cols[0].scalar = true
	}
	return q
}

// statementRef builds [SHOW ...] and [INSERT ... RETURNING ...].
func (b *Builder) statementRef(e *tree.StatementRef) *query {
	switch s := e.Statement.(type) {
	case *tree.Select:
		return b.query(s, nil)
	case *tree.Insert, *tree.Update, *tree.Delete:
		c := &cte{name: "mutation", id: b.m.NewBuffer()}
		c.q = b.substatement(s)
		if b.err != nil {
			return b.nothing()
		}
		b.top = append(b.top, c)
		return b.scanCTE(c)
	}
	if _, ok := e.Statement.(*tree.Execute); ok {
		b.failf(e.Position(), sqlstate.SyntaxError, "syntax error at or near \"execute\"")
		return b.nothing()
	}
	if b.cfg.Show == nil {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "this statement is not supported in FROM")
		return b.nothing()
	}
	names, ts, rows, err := b.cfg.Show(e.Statement)
	if err != nil {
		b.fail(err)
		return b.nothing()
	}
	v := &memo.Values{}
	q := &query{}
	for i, n := range names {
		id := b.m.NewCol(n, ts[i])
		v.Cols, q.cols = append(v.Cols, id), append(q.cols, column{id: id, name: n})
	}
	for _, r := range rows {
		row := make([]scalar.Expr, len(r))
		for i, d := range r {
			row[i] = &scalar.Const{Value: d, Typ: ts[i]}
		}
		v.Rows = append(v.Rows, row)
	}
	q.rel = b.f.Add(v)
	return q
}
