package build

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Site is the place of an expression that a descriptor stores.
type Site struct {
	Catalog catalog.Reader
	// Table has the columns that the expression can name.
	Table *catalog.Table
	// Rows are the names of the table's rows, as in a trigger. If it is nil, the table's own name is the only one.
	Rows []string
	// Want is the type to which the result is assigned, or nil.
	Want *types.Type
	// RecordsSequences is set for the default of a column, whose Sequences have the IDs of those it names.
	RecordsSequences bool

	isNew bool // see binder
}

// Bind returns x in a form that means in every session what x means in the one with the given settings.
// It changes x. immutable reports whether the result depends only on the row; routines are not examined.
// If x does not compile, Bind leaves the error to the statement that first uses it.
func (s Site) Bind(x tree.Expr, session *scalar.Settings) (_ tree.Expr, immutable bool) {
	d := tree.Dialect{Postgres: session.Postgres, IntegerDivision: session.IntegerDivision}
	if marked, ok := x.(*tree.InDialect); ok {
		d, x = marked.Dialect, marked.X
	}
	s.isNew = true
	own := s.inspect(x, d)
	if own.failed {
		return x, true
	}
	hasDialect := !own.sameAs(s.inspect(x, tree.Dialect{Postgres: !d.Postgres, IntegerDivision: !d.IntegerDivision}))
	marked := &tree.InDialect{Dialect: d, X: x}
	for _, literal := range SequenceLiterals(x) {
		own.relations[literal.StrLit] = !literal.Late && !s.RecordsSequences
	}
	// The caller refuses a routine of another database, which it would not find under a qualified name.
	maps.DeleteFunc(own.calls, func(_ *tree.Func, c boundCall) bool { return c.desc.Database != s.Table.Database })
	own.rewrite(marked, s.Catalog, session)
	if hasDialect || strings.HasPrefix(tree.String(marked.X), "/*") { // tree.CutDialect needs the mark around the whole
		return marked, own.immutable
	}
	return marked.X, own.immutable
}

// BindQuery is like Site.Bind for the query of a view or policy, whose dialect is in catalog.View. It
// returns the relations that literals name.
func BindQuery(cat catalog.Reader, q *tree.Select, session *scalar.Settings, nullsLast bool) []catalog.ID {
	d := tree.Dialect{Postgres: session.Postgres, IntegerDivision: session.IntegerDivision}
	b := newBinding(cat, d)
	if b.query(q, nil); b.err != nil {
		return nil
	}
	for _, literal := range SequenceLiterals(q) {
		b.binder.relations[literal.StrLit] = !literal.Late
	}
	named := b.binder.rewrite(q, cat, session)
	// A view is built with the defaults of its dialect, so the text must state what differed.
	tree.Walk(q, func(n tree.Node) {
		if o, ok := n.(*tree.Order); ok && o.NullsFirst == nil && nullsLast != d.Postgres {
			o.NullsFirst = new(nullsLast == o.Desc)
		}
	})
	tree.ReplaceExprs(q, func(x tree.Expr) tree.Expr {
		if division, ok := x.(*tree.Binary); ok && division.Op == "/" && d.IntegerDivision != d.Postgres {
			return &tree.InDialect{Dialect: d, X: x}
		}
		return x
	})
	return named
}

// binder records what the builder makes of a text. The builder may call its methods on nil.
type binder struct {
	postgres bool
	paused   bool
	isNew    bool           // the text comes from a statement, and not from a descriptor
	literals []*tree.StrLit // by Const.Literal, from 1
	// times and relations have the literals whose meaning depends on the session.
	times     map[*tree.StrLit]*types.Type
	relations map[*tree.StrLit]bool
	calls     map[*tree.Func]boundCall
	routines  []*scalar.Overload

	operations          strings.Builder // the expression with its types
	immutable, portable bool
	failed              bool
	result              *types.Type
}

// boundCall is the call of a routine, and the types of its arguments.
type boundCall struct {
	*candidate
	args []*types.Type
}

func newBinding(cat catalog.Reader, d tree.Dialect) *Builder {
	settings := scalar.DefaultSettings()
	settings.Postgres, settings.IntegerDivision = d.Postgres, d.IntegerDivision
	b := New(norm.New(memo.New(nil), norm.Config{}), cat, &Config{Settings: settings})
	b.binder = &binder{postgres: d.Postgres, immutable: true, portable: true,
		times: map[*tree.StrLit]*types.Type{}, relations: map[*tree.StrLit]bool{}, calls: map[*tree.Func]boundCall{}}
	b.f.Visit = b.binder.visit
	return b
}

// inspect builds x in a dialect.
func (s Site) inspect(x tree.Expr, d tree.Dialect) *binder {
	b := newBinding(s.Catalog, d)
	b.lastTable, b.inStored, b.binder.isNew = s.Table, true, s.isNew
	rows := s.Rows
	if rows == nil {
		rows = []string{s.Table.Name}
	}
	var cols []column
	for _, row := range rows {
		for _, c := range s.Table.Columns {
			b.noteEnums(c.Type)
			cols = append(cols, column{id: b.m.NewCol(c.Name, c.Type), name: c.Name, table: row, hidden: c.Hidden})
		}
	}
	built := b.expr(&place{s: &scope{cols: cols}, clause: inCheck, stored: true}, x)
	if s.Want != nil {
		built = b.coerce(built, s.Want, types.Assignment, 0)
	}
	b.binder.failed, b.binder.result = b.err != nil, built.Type()
	b.binder.operations.WriteString(scalar.String(b.f.Expr(built), nil))
	return b.binder
}

// sameAs reports whether two dialects have given a text the same meaning.
func (r *binder) sameAs(other *binder) bool {
	return r.portable && other.portable && !r.failed && !other.failed && r.operations.String() == other.operations.String()
}

// number returns the value of Const.Literal for a literal.
func (r *binder) number(literal *tree.StrLit) int {
	if r == nil {
		return 1
	}
	r.literals = append(r.literals, literal)
	return len(r.literals)
}

// pause makes the binder ignore another stored text, such as the check of a domain.
func (r *binder) pause() (resume func()) {
	if r == nil {
		return func() {}
	}
	was := r.paused
	r.paused = true
	return func() { r.paused = was }
}

func (r *binder) noteCall(e *tree.Func, c *candidate, args []*types.Type) {
	if r != nil {
		r.calls[e] = boundCall{c, args}
	}
}

// visit records one operation.
func (r *binder) visit(e scalar.Expr) scalar.Expr {
	if r.paused {
		return e
	}
	r.portable = r.portable && builtins.IsPortable(e)
	switch e := e.(type) {
	case *scalar.Cast:
		if k, ok := e.X.(*scalar.Const); ok && k.Literal != 0 {
			if literal := r.literals[k.Literal-1]; scalar.TimeLiteral(e) != nil {
				r.times[literal] = e.Typ
			} else if e.Typ.OID == types.OIDRegClass {
				r.relations[literal] = true
			}
			return e // PostgreSQL stores the value
		}
		if e.Typ.Family == types.EnumFamily && choosesConstant(e.X) { // as for the region of a row
			return e
		}
	case *scalar.Call:
		fmt.Fprint(&r.operations, e.Overload.Name, e.Typ, ";")
		if e.Overload.UserDefined {
			r.routines = append(r.routines, e.Overload)
			return e
		}
		// PostgreSQL replaces only || by a cast, and does not look at the arguments of the others.
		r.immutable = r.immutable && !(r.postgres && builtins.PrintsArguments(e.Overload) && e.Overload.Name != "||")
	}
	r.immutable = r.immutable && scalar.DeclaredVolatility(e) == scalar.Immutable
	return e
}

// choosesConstant reports whether x is a constant, or a CASE whose results all are.
func choosesConstant(x scalar.Expr) bool {
	switch x := x.(type) {
	case *scalar.Cast:
		return x.Typ.Family == types.StringFamily && choosesConstant(x.X)
	case *scalar.Case:
		return (x.Else == nil || choosesConstant(x.Else)) && !slices.ContainsFunc(x.Whens, func(w scalar.When) bool { return !choosesConstant(w.Then) })
	}
	_, constant := x.(*scalar.Const)
	return constant
}

// hasRelativeLiteral reports whether some literal has another value in another session.
func (r *binder) hasRelativeLiteral() bool {
	return len(r.relations) > 0 || slices.ContainsFunc(r.literals, func(l *tree.StrLit) bool { return r.times[l] != nil && isRelative(l.Value, r.times[l]) })
}

// isRelative reports whether the value of a date or time depends on settings or on the present time. It
// compares two formats that differ in all of those.
func isRelative(text string, t *types.Type) bool {
	other := &types.Format{Location: &types.Zone{Name: "other", Location: time.FixedZone("other", 13*3600)},
		DateStyle: "ISO, DMY", IntervalStyle: "sql_standard", Postgres: true, Now: 1e15}
	a, errA := types.ParseText(text, t, new(types.DefaultFormat()))
	b, errB := types.ParseText(text, t, other)
	return errA != nil || errB != nil || types.Compare(a, b) != 0
}

// rewrite replaces the literals and calls below root whose meaning depends on the session, and returns
// the relations that literals name.
func (r *binder) rewrite(root tree.Node, cat catalog.Reader, session *scalar.Settings) (named []catalog.ID) {
	tree.ReplaceExprs(root, func(x tree.Expr) tree.Expr {
		switch x := x.(type) {
		case *tree.Func:
			if call, ok := r.calls[x]; ok {
				call.fix(x, cat)
			}
		case *tree.StrLit:
			if t := r.times[x]; t != nil && isRelative(x.Value, t) {
				if value, err := types.ParseText(x.Value, t, &session.Format); err == nil {
					x.Value = types.FormatText(value, t, &types.Format{DateStyle: "ISO, MDY", IntervalStyle: "postgres", Postgres: true, ExtraFloat: 1})
				}
			}
			if r.relations[x] {
				if t := qualifyRelation(x, cat); t != nil && !slices.Contains(named, t.ID) {
					named = append(named, t.ID)
				}
			}
		}
		return x
	})
	return named
}

// qualifyRelation adds the schema to a literal that names a relation, and returns that or nil.
func qualifyRelation(literal *tree.StrLit, cat catalog.Reader) *catalog.Table {
	name, err := parser.ParseTableName(literal.Value)
	if err != nil {
		return nil
	}
	t, err := cat.Table(*name)
	if err != nil || t.Kind == catalog.VirtualKind || t.Temporary {
		return nil
	}
	full := cat.FullName(t)
	if name.Catalog == "" && cmp.Or(name.Schema, full.Schema) == full.Schema {
		full.Catalog = "" // a dump can then be restored into another database
	}
	literal.Value = tree.String(full)
	return t
}

// fix adds the routine's schema and argument types to a call, so that no later routine fits it better.
func (c boundCall) fix(call *tree.Func, cat catalog.Reader) {
	if names, ok := cat.(catalog.RoutineReader); ok && len(call.Name) == 1 {
		call.Name = []string{names.RoutineName(c.desc).Schema, call.Name[0]}
	}
	if c.desc.IsPolymorphic() || len(call.Args) != len(c.args) || len(c.params) != len(c.args) {
		return
	}
	for i, want := range c.params {
		name, err := parser.ParseType(want.SQL())
		if _, isNamed := call.Args[i].(*tree.NamedArg); err == nil && !isNamed && !builtins.SameType(c.args[i], want) && isPlain(want) {
			call.Args[i] = &tree.Cast{X: call.Args[i], Type: name}
		}
	}
}

// isPlain reports whether the name of a type means just that type in a cast. CHAR and BIT would imply a length.
func isPlain(t *types.Type) bool {
	elem := cmp.Or(t.Elem, t)
	return t.UserID() == 0 && elem.OID != types.OIDBPChar && elem.Family != types.BitFamily && elem.Family != types.TupleFamily
}

// TypeOf returns the type of x, or nil if it does not compile. postgres is its dialect unless it has its own.
func (s Site) TypeOf(x tree.Expr, postgres bool) *types.Type {
	if r := s.inspect(x, tree.DefaultDialect(postgres)); !r.failed && r.result.Family != types.UnknownFamily {
		return r.result
	}
	return nil
}
