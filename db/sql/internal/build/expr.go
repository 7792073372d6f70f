package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// place says where an expression stands, which decides what it may contain.
type place struct {
	s      *scope
	clause string // "WHERE": for errors
	core   *core  // collects aggregates, window functions and functions that return rows; nil: none may stand here
	inAgg  bool   // inside the arguments of an aggregate
	inOver bool   // inside a window function
	stored bool   // it is kept by a descriptor: no subqueries
	row    bool   // the expression is compared: a subquery may give several columns
}

// operand types one side of a comparison.
func (b *Builder) operand(p *place, e tree.Expr) scalar.Expr {
	if _, ok := e.(*tree.Subquery); ok && !p.row {
		c := *p
		c.row = true
		p = &c
	}
	return b.expr(p, e)
}

// expr types an expression. Literals and placeholders may stay of unknown type.
func (b *Builder) expr(p *place, e tree.Expr) scalar.Expr {
	x := b.dispatch(p, e)
	b.noteRecord(e, x)
	return x
}

// dispatch types an expression by the kind of its node.
//
//house:flat dispatch over all expressions
func (b *Builder) dispatch(p *place, e tree.Expr) scalar.Expr {
	if b.err != nil || !b.enter(e.Position()) {
		return memo.Null(types.UnknownType)
	}
	defer b.leave()
	if _, ok := e.(*tree.Subquery); !ok && p.row {
		c := *p
		c.row = false
		p = &c
	}
	switch e := e.(type) {
	case *tree.NumLit:
		return b.number(e)
	case *tree.StrLit:
		return b.text(e)
	case *tree.BytesLit:
		if !b.cockroach() && !b.inDescriptor() { // a definition in the PostgreSQL dialect stores B'...'
			return b.expr(p, e.AsBits())
		}
		return &scalar.Const{Value: types.Bytes(e.Value), Typ: types.BytesType}
	case *tree.BitLit:
		t := types.VarBitType
		if !b.cockroach() && e.Bits != "" {
			t = &types.Type{Family: types.BitFamily, OID: types.OIDBit, Width: int32(len(e.Bits))}
		}
		return b.explicit(&scalar.Const{Value: types.String(e.Bits), Typ: types.StringType}, t, e.Position())
	case *tree.BoolLit:
		return &scalar.Const{Value: types.Bool(e.Value), Typ: types.BoolType}
	case *tree.NullLit:
		return memo.Null(types.UnknownType)
	case *tree.DefaultLit:
		b.failf(e.Position(), sqlstate.SyntaxError, "DEFAULT is not allowed in this context")
	case *tree.Param:
		return b.param(e)
	case *typedExpr:
		return e.x
	case *tree.Value:
		return &scalar.Const{Value: e.Datum, Typ: e.Type}
	case *tree.ColumnRef:
		if p.stored && p.clause == inDefault {
			b.failf(e.Position(), sqlstate.FeatureNotSupported, "cannot use column reference in DEFAULT expression")
			break
		}
		if x := b.variable(p, e); x != nil {
			return x
		}
		return b.column(p.s, e)
	case *tree.NamedArg:
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "calling built-in functions with named arguments is not supported")
	case *tree.Unary:
		if x := b.ordinalColumn(p, e); x != nil {
			return x
		}
		if text, ok := signedNumber(e); ok { // the lowest integer has no positive counterpart
			return b.number(&tree.NumLit{Pos: e.Pos, Text: text})
		}
		return b.operator(e.Position(), e.Op, b.expr(p, e.X))
	case *tree.Binary:
		return b.operator(e.Position(), e.Op, b.operand(p, e.Left), b.operand(p, e.Right))
	case *tree.Like:
		return b.like(p, e)
	case *tree.And:
		return b.logic(p, e, true)
	case *tree.Or:
		return b.logic(p, e, false)
	case *tree.Not:
		return &scalar.Not{X: b.boolean(p, e.X, "NOT")}
	case *tree.Is:
		return b.is(p, e)
	case *tree.Between:
		return b.between(p, e)
	case *tree.In:
		return b.in(p, e)
	case *tree.Quantified:
		return b.quantified(p, e)
	case *tree.Case:
		return b.caseOf(p, e)
	case *tree.Cast:
		return b.cast(p, e)
	case *tree.InDialect:
		defer b.enterDialect(e.Dialect, true)()
		return b.pinned(b.expr(p, e.X))
	case *tree.Annotate:
		return b.annotate(p, e)
	case *tree.Collate:
		return b.collate(b.expr(p, e.X), e.Locale, e.Position())
	case *tree.ArrayLit:
		return b.array(p, e)
	case *tree.Row:
		return b.row(p, e)
	case *tree.Subscript:
		return b.subscript(p, e)
	case *tree.Field:
		x := b.expr(p, e.X)
		if e.Index > 0 {
			return b.fieldAt(x, e.Index-1, e.Position())
		}
		return b.field(x, e.Name, e.Position())
	case *tree.Subquery:
		return b.subquery(p, e)
	case *tree.Func:
		if x := b.partitionRemainder(p, e); x != nil {
			return x
		}
		return b.call(p, e)
	case *tree.Star:
		if e.X != nil {
			return b.composite(p, e)
		}
		if len(e.Parts) > 0 {
			return b.starRow(p.s, e)
		}
		b.failf(e.Position(), sqlstate.SyntaxError, "row expansion via \"*\" is not supported here")
	default:
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "%T is not supported in expressions", e)
	}
	return memo.Null(types.UnknownType)
}

// operator applies an operator or comparison.
func (b *Builder) operator(pos int, op string, args ...scalar.Expr) scalar.Expr {
	return b.inDialectOrder(b.plainOperator(pos, op, args...))
}

// plainOperator is like operator, but a comparison orders values as an index does.
func (b *Builder) plainOperator(pos int, op string, args ...scalar.Expr) scalar.Expr {
	if b.err != nil {
		return memo.Null(types.UnknownType)
	}
	args = b.charOperands(op, b.applyExplicitCollation(args))
	e, err := builtins.NewOperator(b.cfg.Settings, op, b.trigramOperands(op, args)...)
	if x := b.userOperator(op, args, err == nil); x != nil {
		return x
	}
	b.checkExtension(e, "operator", pos)
	if b.nullDecides(err, args) {
		return memo.Null(types.UnknownType)
	}
	if _, compares := compareOps[op]; err != nil && !compares && op != "||" && b.cockroach() {
		if other := b.otherReading(op, args); other != nil {
			return b.settle(other)
		}
	}
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return memo.Null(types.UnknownType)
	}
	return b.inheritCollation(b.compareRecords(b.settle(e), args), args...)
}

// otherReading applies an operator to a literal that is no value of the other side's type: CockroachDB then takes it for an interval,
// as in now() - '1h'. It returns nil if that does not fit either.
func (b *Builder) otherReading(op string, args []scalar.Expr) scalar.Expr {
	for i, x := range args {
		k, ok := x.(*scalar.Const)
		if !ok || k.Value == nil || k.Typ.Family != types.UnknownFamily || len(args) != 2 {
			continue
		}
		if read, err := builtins.Coerce(k, types.IntervalType, types.Implicit); err == nil {
			with := slices.Clone(args)
			with[i] = read
			if e, err := builtins.NewOperator(b.cfg.Settings, op, with...); err == nil {
				return e
			}
		}
	}
	return nil
}

func (b *Builder) coerce(e scalar.Expr, t *types.Type, kind types.CastKind, pos int) scalar.Expr {
	if b.err != nil {
		return memo.Null(t)
	}
	if a := nullArray(e, t); a != nil {
		return a
	}
	x, err := builtins.Coerce(b.userCast(e, t, kind), t, kind)
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return memo.Null(t)
	}
	return b.checkLabels(b.settled(x))
}

func (b *Builder) implicit(e scalar.Expr, t *types.Type, pos int) scalar.Expr {
	return b.coerce(e, t, types.Implicit, pos)
}

func (b *Builder) explicit(e scalar.Expr, t *types.Type, pos int) scalar.Expr {
	return b.coerce(e, t, types.Explicit, pos)
}

// known gives literals of unknown type the type text.
func (b *Builder) known(e scalar.Expr) scalar.Expr {
	if e.Type().Family == types.UnknownFamily {
		return b.implicit(e, types.StringType, 0)
	}
	return e
}

// boolean types a condition. what names the construct that needs it.
func (b *Builder) boolean(p *place, e tree.Expr, what string) scalar.Expr {
	x := b.expr(p, e)
	switch x.Type().Family {
	case types.BoolFamily:
		return x
	case types.UnknownFamily:
		return b.implicit(x, types.BoolType, e.Position())
	}
	b.failf(e.Position(), sqlstate.DatatypeMismatch, "argument of %s must be type boolean, not type %s", what, x.Type())
	return memo.Null(types.BoolType)
}

// logic builds a chain of ANDs or ORs without nesting.
func (b *Builder) logic(p *place, e tree.Expr, and bool) scalar.Expr {
	var args []scalar.Expr
	what := "OR"
	if and {
		what = "AND"
	}
	var left []tree.Expr // right sides that wait while we go down the left
	for {
		var l, r tree.Expr
		switch x := e.(type) {
		case *tree.And:
			if and {
				l, r = x.Left, x.Right
			}
		case *tree.Or:
			if !and {
				l, r = x.Left, x.Right
			}
		}
		if l == nil {
			break
		}
		e, left = l, append(left, r)
	}
	args = append(args, b.boolean(p, e, what))
	for i := len(left) - 1; i >= 0; i-- {
		args = append(args, b.boolean(p, left[i], what))
	}
	if and {
		return &scalar.And{Args: args}
	}
	return &scalar.Or{Args: args}
}

func (b *Builder) like(p *place, e *tree.Like) scalar.Expr {
	args := []scalar.Expr{b.known(b.expr(p, e.X)), b.known(b.expr(p, e.Pattern))}
	var x scalar.Expr
	if e.Escape == nil {
		x = b.operator(e.Position(), e.Op, args...)
	} else {
		name := map[string]string{"LIKE": "like_escape", "ILIKE": "ilike_escape", "SIMILAR TO": "similar_to_escape"}[e.Op]
		x = b.function(e.Position(), name, append(args, b.known(b.expr(p, e.Escape)))...)
	}
	if e.Not {
		return &scalar.Not{X: x}
	}
	return x
}

func (b *Builder) is(p *place, e *tree.Is) scalar.Expr {
	x := b.expr(p, e.X)
	switch e.What {
	case "NULL":
		return &scalar.IsNull{X: b.known(x), Not: e.Not}
	case "UNKNOWN":
		return &scalar.IsNull{X: b.implicit(x, types.BoolType, e.Position()), Not: e.Not}
	case "OF":
		is := false
		for _, t := range e.Of {
			is = is || types.Equivalent(b.typeName(t), x.Type())
		}
		return &scalar.Const{Value: types.Bool(is != e.Not), Typ: types.BoolType}
	}
	if x.Type().Family != types.BoolFamily && x.Type().Family != types.UnknownFamily {
		b.failf(e.Position(), sqlstate.DatatypeMismatch, "argument of IS %s must be type boolean, not type %s", e.What, x.Type())
		return memo.Null(types.BoolType)
	}
	op := scalar.IsNotDistinctFrom
	if e.Not {
		op = scalar.IsDistinctFrom
	}
	return &scalar.Compare{Op: op, Left: b.implicit(x, types.BoolType, 0), Right: &scalar.Const{Value: types.Bool(e.What == "TRUE"), Typ: types.BoolType}}
}

func (b *Builder) between(p *place, e *tree.Between) scalar.Expr {
	x, low, high := b.expr(p, e.X), b.expr(p, e.Low), b.expr(p, e.High)
	within := func(lo, hi scalar.Expr) scalar.Expr {
		return &scalar.And{Args: []scalar.Expr{b.operator(e.Position(), ">=", x, lo), b.operator(e.Position(), "<=", x, hi)}}
	}
	r := within(low, high)
	if e.Symmetric {
		r = &scalar.Or{Args: []scalar.Expr{r, within(high, low)}}
	}
	if e.Not {
		return &scalar.Not{X: r}
	}
	return r
}

func (b *Builder) in(p *place, e *tree.In) scalar.Expr {
	var r scalar.Expr
	switch {
	case e.Query != nil:
		r = b.anyQuery(p, e.X, e.Query, scalar.EQ, false, e.Position())
	case len(e.List) == 0:
		b.expr(p, e.X)
		r = memo.False()
	default:
		r = b.inList(p, e)
	}
	if e.Not {
		return &scalar.Not{X: r}
	}
	return r
}

// inList converts all values to one type, or compares one by one where there is none.
func (b *Builder) inList(p *place, e *tree.In) scalar.Expr {
	x := b.operand(p, e.X)
	same := true
	pairs := make([]scalar.Expr, len(e.List))
	list := make([]scalar.Expr, len(e.List))
	var left scalar.Expr
	for i, y := range e.List {
		pairs[i] = b.operator(e.Position(), "=", x, b.expr(p, y))
		c, ok := pairs[i].(*scalar.Compare)
		if !ok { // NULL, or a user-defined operator
			pairs[i], same = b.implicit(pairs[i], types.BoolType, e.Position()), false
			continue
		}
		if left == nil {
			left = c.Left
		}
		same = same && (left == c.Left || types.Equal(left.Type(), c.Left.Type()) && scalar.Equal(left, c.Left))
		list[i] = c.Right
	}
	if !same {
		return &scalar.Or{Args: pairs}
	}
	return &scalar.In{X: left, List: list}
}

var compareOps = map[string]scalar.CompareOp{
	"=": scalar.EQ, "<>": scalar.NE, "<": scalar.LT, "<=": scalar.LE, ">": scalar.GT, ">=": scalar.GE,
}

func (b *Builder) quantified(p *place, e *tree.Quantified) scalar.Expr {
	op, isCompare := compareOps[e.Op]
	if e.Query != nil {
		if !isCompare {
			over := *e
			over.Query, over.Array = nil, &tree.Subquery{Pos: e.Pos, Kind: tree.ArraySubquery, Query: e.Query}
			return b.quantified(p, &over)
		}
		return b.anyQuery(p, e.X, e.Query, op, e.All, e.Position())
	}
	x, a := b.expr(p, e.X), b.expr(p, e.Array)
	if a.Type().Family == types.UnknownFamily {
		a = b.implicit(a, types.ArrayOf(b.known(x).Type()), e.Position())
	}
	if t, ok := a.(*scalar.Tuple); ok { // = ANY (1, 2, 3) in CockroachDB
		a = &scalar.Array{Typ: types.ArrayOf(b.known(x).Type())}
		if len(t.Items) > 0 {
			a = b.arrayOf(t.Items, e.Position())
		}
	}
	if l, ok := e.Array.(*tree.ArrayLit); ok && !slices.ContainsFunc(l.Items, func(x tree.Expr) bool { _, null := x.(*tree.NullLit); return !null }) {
		t := b.known(x).Type() // ARRAY[NULL] is an array of anything
		a = &scalar.Array{Typ: types.ArrayOf(t)}
		for range l.Items {
			a.(*scalar.Array).Items = append(a.(*scalar.Array).Items, memo.Null(t))
		}
	}
	if a.Type().Family != types.ArrayFamily {
		b.failf(e.Position(), sqlstate.WrongObjectType, "op ANY/ALL (array) requires array on right side")
		return memo.Null(types.BoolType)
	}
	// The operator is chosen for one element, and tells what both sides have to be converted to.
	elem := &scalar.Var{Typ: a.Type().Elem}
	r := b.plainOperator(e.Position(), e.Op, x, b.markRecord(elem))
	if f := r.Type().Family; f != types.BoolFamily && f != types.UnknownFamily {
		b.failf(e.Position(), sqlstate.WrongObjectType, "op ANY/ALL (array) requires operator to yield boolean")
	}
	q := &scalar.Quantified{Op: op, All: e.All}
	switch r := b.inDialectOrder(builtins.CompositeComparison(r, !b.cockroach())).(type) {
	case *scalar.Compare:
		q.X, q.Array = r.Left, b.implicit(a, types.ArrayOf(r.Right.Type()), e.Position())
	case *scalar.Call:
		q.X, q.Overload, q.Array = r.Args[0], r.Overload, b.implicit(a, types.ArrayOf(r.Args[1].Type()), e.Position())
	default:
		return memo.Null(types.BoolType)
	}
	return q
}

func (b *Builder) common(what string, pos int, list ...scalar.Expr) *types.Type {
	all := make([]*types.Type, len(list))
	for i, x := range list {
		all[i] = x.Type()
	}
	t, err := builtins.CommonType(what, all...)
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return types.UnknownType
	}
	return t
}

func (b *Builder) caseOf(p *place, e *tree.Case) scalar.Expr {
	c := &scalar.Case{}
	var x scalar.Expr
	if e.X != nil {
		if x = b.expr(p, e.X); !bareNull(x) || !b.cockroach() {
			x = b.known(x)
		}
	}
	var results []scalar.Expr
	if e.Else != nil { // first, as PostgreSQL has it for the common type
		results = append(results, b.expr(p, e.Else))
	}
	for _, w := range e.Whens {
		n := scalar.When{}
		if x != nil {
			n.Cond = b.operator(w.Cond.Position(), "=", x, b.expr(p, w.Cond))
		} else {
			n.Cond = b.boolean(p, w.Cond, "CASE/WHEN")
		}
		n.Then = b.expr(p, w.Then)
		results = append(results, n.Then)
		c.Whens = append(c.Whens, n)
	}
	c.Typ = b.common("CASE", e.Position(), results...)
	for i := range c.Whens {
		c.Whens[i].Then = b.implicit(c.Whens[i].Then, c.Typ, e.Position())
	}
	if e.Else != nil {
		c.Else = b.implicit(results[0], c.Typ, e.Position())
	}
	if x != nil && memo.NewCond(x).Vol {
		evaluateOperandOnce(c)
	}
	return c
}

// evaluateOperandOnce turns CASE WHEN x = a ... WHEN x = b back into CASE x WHEN a ... WHEN b, if all
// branches compare x as the same type.
func evaluateOperandOnce(c *scalar.Case) {
	whens := slices.Clone(c.Whens)
	var x scalar.Expr
	for i, w := range whens {
		eq, ok := w.Cond.(*scalar.Compare)
		if !ok || x != nil && !types.Equal(x.Type(), eq.Left.Type()) {
			return
		}
		x, whens[i].Cond = eq.Left, eq.Right
	}
	c.X, c.Whens = x, whens
}
