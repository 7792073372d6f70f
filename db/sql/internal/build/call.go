package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// function calls a function whose arguments are typed.
func (b *Builder) function(pos int, name string, args ...scalar.Expr) scalar.Expr {
	if b.err != nil {
		return memo.Null(types.UnknownType)
	}
	args = b.charOperands(name, b.applyExplicitCollation(args))
	e, err := builtins.NewSessionCall(b.cfg.Settings, name, args...)
	if b.nullDecides(err, args) {
		return memo.Null(types.UnknownType)
	}
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return memo.Null(types.UnknownType)
	}
	if call, ok := e.(*scalar.Call); ok && undetermined(call.Overload.Params, args) {
		b.failf(pos, sqlstate.DatatypeMismatch, "could not determine polymorphic type because input has type unknown")
	}
	b.checkExtension(e, "function", pos)
	return b.inheritCollation(b.settle(e), args...)
}

// undetermined reports that a function takes an array of anything, and only placeholders without a type could say of what.
func undetermined(params []*types.Type, args []scalar.Expr) (open bool) {
	for i, t := range params[:min(len(params), len(args))] {
		if t != types.AnyArrayType && t != types.AnyElementType {
			continue
		}
		if p, ok := args[i].(*scalar.Placeholder); !ok || p.Typ.Family != types.UnknownFamily {
			return false
		}
		open = open || t == types.AnyArrayType
	}
	return open
}

func (b *Builder) args(p *place, e *tree.Func) []scalar.Expr {
	out := make([]scalar.Expr, 0, len(e.Args))
	for _, a := range e.Args {
		if s, ok := a.(*tree.Star); ok && s.X == nil { // f(t.*) is f of the whole row
			out = append(out, b.starRow(p.s, s))
			continue
		}
		out = append(out, b.expr(p, a))
	}
	return out
}

func typesOf(args []scalar.Expr) []*types.Type {
	out := make([]*types.Type, len(args))
	for i, a := range args {
		out[i] = a.Type()
	}
	return out
}

// call builds a call of a function, an aggregate, a window function or a special form.
func (b *Builder) call(p *place, e *tree.Func) scalar.Expr {
	if x := b.keyOrderCall(p, e); x != nil {
		return x
	}
	if x := b.userFunction(p, e); x != nil {
		return x
	}
	name := e.Name[len(e.Name)-1]
	aggregate := len(builtins.Aggregates(name)) > 0
	switch {
	case !IsBuiltin(name) && hasNamedArgument(e):
		return b.function(e.Position(), name, b.callSite(p, e).args...) // reports the unknown name
	case e.Over != nil:
		return b.window(p, e, name)
	case aggregate && !(e.Star && name != "count"), len(e.Within) > 0 && isHypothetical(name):
		return b.aggregate(p, e, name)
	case (e.Star || e.Distinct || e.Filter != nil || len(e.OrderBy)+len(e.Within) > 0) && !isFunction(name):
		// An unknown name is reported first. The functions of extensions resolve here too.
		b.function(e.Position(), name, b.args(p, e)...)
		b.failf(e.Position(), sqlstate.WrongObjectType, "%s is not an aggregate function", name)
		return memo.Null(types.UnknownType)
	case e.Star:
		b.failf(e.Position(), sqlstate.WrongObjectType, "%s(*) specified, but %s is not an aggregate function", name, name)
		return memo.Null(types.UnknownType)
	case e.Distinct || e.Filter != nil || len(e.OrderBy) > 0 || len(e.Within) > 0:
		what := "DISTINCT"
		switch {
		case e.Filter != nil:
			what = "FILTER"
		case len(e.OrderBy) > 0:
			what = "ORDER BY"
		case len(e.Within) > 0:
			what = "WITHIN GROUP"
		}
		b.failf(e.Position(), sqlstate.WrongObjectType, "%s specified, but %s is not an aggregate function", what, name)
		return memo.Null(types.UnknownType)
	case name == "make_interval" && hasNamedArgument(e):
		return b.makeInterval(p, e)
	case len(builtins.WindowFuncs(name)) > 0:
		b.failf(e.Position(), sqlstate.WindowingError, "window function %s requires an OVER clause", name)
		return memo.Null(types.UnknownType)
	}
	if x := b.construct(p, e, name); x != nil {
		return x
	}
	if x := b.rangeConstructor(p, e); x != nil {
		return x
	}
	if form, ok := recordFormOf(name); ok {
		return b.jsonRecordValue(p, e, form)
	}
	if len(builtins.SetFuncs(name)) > 0 {
		return b.setFunction(p, e, name)
	}
	args := b.args(p, e)
	for i := range args {
		args[i] = b.withName(p, args[i])
	}
	if e.Variadic && len(args) > 0 {
		return b.variadic(e, name, args)
	}
	if x := b.operatorFunction(e.Position(), name, args); x != nil {
		return x
	}
	return b.function(e.Position(), name, args...)
}

// isFunction reports whether something can be called by this name.
func isFunction(name string) bool {
	_, record := recordFormOf(name)
	return record || slices.Contains(builtins.Names(), name) || slices.Contains(builtins.SpecialFormNames(), name) || types.Named(name) != nil
}

// variadic passes the items of a written array one by one.
func (b *Builder) variadic(e *tree.Func, name string, args []scalar.Expr) scalar.Expr {
	last, ok := args[len(args)-1].(*scalar.Array)
	if !ok {
		b.failf(e.Position(), sqlstate.FeatureNotSupported, "VARIADIC is supported for ARRAY[...] only")
		return memo.Null(types.UnknownType)
	}
	return b.function(e.Position(), name, append(args[:len(args)-1:len(args)-1], last.Items...)...)
}

// construct builds what looks like a function and has rules of its own; nil for others.
func (b *Builder) construct(p *place, e *tree.Func, name string) scalar.Expr {
	wrong := func(n int) bool {
		if len(e.Args) == n {
			return false
		}
		b.failf(e.Position(), sqlstate.SyntaxError, "%s takes %d arguments, not %d", strings.ToUpper(name), n, len(e.Args))
		return true
	}
	if len(e.Args) == 0 && slices.Contains([]string{"coalesce", "ifnull", "greatest", "least"}, name) {
		b.failf(e.Position(), sqlstate.SyntaxError, "%s needs an argument", strings.ToUpper(name))
		return memo.Null(types.UnknownType)
	}
	switch name {
	case "coalesce", "ifnull":
		args := b.args(p, e)
		t := b.common("COALESCE", e.Position(), args...)
		for i := range args {
			args[i] = b.implicit(args[i], t, e.Position())
		}
		if len(args) == 1 {
			return args[0]
		}
		return &scalar.Coalesce{Args: args, Typ: t}
	case "nullif":
		if wrong(2) {
			return memo.Null(types.UnknownType)
		}
		args := b.args(p, e)
		eq := b.operator(e.Position(), "=", args[0], args[1])
		if args[0].Type().Family == types.UnknownFamily { // a literal has the type with which it is compared
			args[0] = b.implicit(args[0], b.common("NULLIF", e.Position(), args...), e.Position())
		}
		x := b.known(args[0])
		return &scalar.Case{Whens: []scalar.When{{Cond: eq, Then: memo.Null(x.Type())}}, Else: x, Typ: x.Type()}
	case "if":
		if wrong(3) {
			return memo.Null(types.UnknownType)
		}
		cond := b.boolean(p, e.Args[0], "IF")
		yes, no := b.expr(p, e.Args[1]), b.expr(p, e.Args[2])
		t := b.common("IF", e.Position(), yes, no)
		return &scalar.Case{Whens: []scalar.When{{Cond: cond, Then: b.implicit(yes, t, e.Position())}}, Else: b.implicit(no, t, e.Position()), Typ: t}
	case "isnull":
		if wrong(1) {
			return memo.Null(types.UnknownType)
		}
		return &scalar.IsNull{X: b.known(b.expr(p, e.Args[0]))}
	case "greatest", "least":
		args := b.args(p, e)
		t := b.common(strings.ToUpper(name), e.Position(), args...)
		for i := range args {
			args[i] = b.implicit(args[i], t, e.Position())
		}
		x := b.function(e.Position(), name, args...)
		if call, ok := x.(*scalar.Call); ok && b.ordersAsPostgres(t) {
			call.Overload = builtins.PostgresFurthest(name)
		}
		return x
	case "assignment_cast": // (x, NULL::type): a cast that fails where a value is too long, as writing it to a column does
		if wrong(2) {
			return memo.Null(types.UnknownType)
		}
		x, t := b.expr(p, e.Args[0]), b.expr(p, e.Args[1]).Type()
		if !builtins.CastAllowed(x.Type(), t, types.Assignment) {
			return b.checkDomains(b.explicit(x, t, e.Position()), t)
		}
		return b.checkDomains(b.coerce(x, t, types.Assignment, e.Position()), t)
	case "grouping":
		return b.groupingOf(p, e)
	case "pg_typeof":
		if len(e.Args) == 1 {
			x := b.expr(p, e.Args[0])
			if b.err == nil && !b.cfg.Settings.Postgres { // CockroachDB's looks at the value: NULL is of no known type
				name := &scalar.Const{Value: types.String(x.Type().Short()), Typ: types.StringType}
				return &scalar.Case{Whens: []scalar.When{{Cond: &scalar.IsNull{X: x}, Then: &scalar.Const{Value: types.String("unknown"), Typ: types.StringType}}}, Else: name, Typ: types.StringType}
			}
			if id := b.domainOf(e.Args[0], x); id != 0 {
				return &scalar.Cast{X: &scalar.Const{Value: types.OID{ID: types.UserOID(id)}, Typ: types.OIDType}, Typ: types.RegTypeType}
			}
			if t := x.Type().WithoutDomain(); t.UserID() != 0 { // the search path may not find its name
				return &scalar.Cast{X: &scalar.Const{Value: types.OID{ID: t.OID}, Typ: types.OIDType}, Typ: types.RegTypeType}
			}
			return b.explicit(&scalar.Const{Value: types.String(x.Type().String()), Typ: types.StringType}, types.RegTypeType, e.Position())
		}
	}
	return nil
}

// aggregate adds an aggregate to the SELECT and returns its column.
func (b *Builder) aggregate(p *place, e *tree.Func, name string) scalar.Expr {
	c := p.core
	switch outer := b.owner(p, e); {
	case outer != nil && b.err == nil:
		return b.outerAggregate(outer, e, name)
	case p.inAgg:
		b.failf(e.Position(), sqlstate.GroupingError, "aggregate function calls cannot be nested")
	case c == nil:
		b.failf(e.Position(), sqlstate.GroupingError, "aggregate functions are not allowed in %s", p.clause)
	case b.err == nil:
		return b.newAggregate(p, c, e, name)
	}
	return memo.Null(types.UnknownType)
}

func (b *Builder) newAggregate(p *place, c *core, e *tree.Func, name string) scalar.Expr {
	in := &place{s: c.s, clause: "an aggregate", core: c, inAgg: true}
	if p.s != c.s && p.s.parent != nil && p.s.core != c {
		in.s = p.s
	}
	defer func(open bool) { c.open = open }(c.open)
	c.open = false
	b.checkAggregateForm(e, name)
	args := b.args(in, e)
	order := e.OrderBy
	if len(e.Within) > 0 {
		c.checkDirectArguments(args)
		if isHypothetical(name) {
			return b.hypothetical(in, e, name, args)
		}
		order = e.Within
		for _, o := range e.Within {
			args = append(args, b.expr(in, o.X))
		}
	}
	if e.Star {
		name = "count_rows"
		if len(builtins.Aggregates(name)) == 0 {
			name = "count"
		}
	}
	f, params, result, err := b.resolveAggregate(e, name, args)
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return memo.Null(types.UnknownType)
	}
	a := plan.Agg{Func: f, Distinct: e.Distinct}
	for i := range args {
		if err := builtins.CheckComparable(params[i], "equality"); err != nil && e.Distinct {
			b.fail(sqlstate.As(err).At(e.Position()))
		}
		a.Args = append(a.Args, b.f.Expr(b.implicit(args[i], params[i], e.Position())))
	}
	if e.Filter != nil {
		a.Filter = b.f.Expr(b.boolean(in, e.Filter, "FILTER"))
	}
	for _, o := range order {
		x := b.known(b.expr(in, o.X))
		if e.Distinct {
			b.checkDistinctOrder(o, x, args)
		}
		a.OrderBy = append(a.OrderBy, b.orderBy(o, c.before(onlyIf(a.Filter, x))))
	}
	if len(order) == 0 && (ordered(name) || f.UserDefined) {
		a.OrderBy = c.order
	}
	return c.aggregate(a, e.Name[len(e.Name)-1], result)
}

// ordered tells whether the order of the input shows in an aggregate's result.
func ordered(name string) bool {
	switch name {
	case "array_agg", "string_agg", "json_agg", "jsonb_agg", "json_object_agg", "jsonb_object_agg", "xmlagg", "concat_agg", "array_cat_agg":
		return true
	}
	return false
}

// setFunction adds a function that returns rows to the SELECT and returns its column.
func (b *Builder) setFunction(p *place, e *tree.Func, name string) scalar.Expr {
	if !b.allowsSets(p, e.Position()) {
		return memo.Null(types.UnknownType)
	}
	f, cols := b.setFunc(p, e, name)
	if f == nil {
		return memo.Null(types.UnknownType)
	}
	p.core.addSet(*f)
	if len(cols) == 1 {
		return b.m.Var(cols[0].id)
	}
	return b.tupleOf(cols)
}

// allowsSets reports whether a set-returning function may be called here, and fails if not.
func (b *Builder) allowsSets(p *place, pos int) bool {
	if p.core == nil || p.inAgg || p.inOver || p.clause == "HAVING" {
		b.failf(pos, sqlstate.FeatureNotSupported, "set-returning functions are not allowed in %s", p.clause)
		return false
	}
	return true
}

func (c *core) addSet(f plan.SetFunc) {
	c.sets = append(c.sets, f)
	for _, col := range f.Cols {
		c.made.Add(col)
	}
}

// setFunc resolves a function that returns rows and makes its columns.
func (b *Builder) setFunc(p *place, e *tree.Func, name string) (*plan.SetFunc, []column) {
	args := b.args(p, e)
	function := name
	if name == "generate_subscripts" && len(args) == 2 && (args[0].Type().OID == types.OIDInt2Vector || args[0].Type().OID == types.OIDOIDVector) {
		function = builtins.VectorSubscripts
	}
	f, params, err := builtins.ResolveSessionSet(b.cfg.Settings, function, typesOf(args))
	if err != nil || b.err != nil {
		if err != nil {
			b.fail(sqlstate.As(err).At(e.Position()))
		}
		return nil, nil
	}
	s := &plan.SetFunc{Func: b.pinnedSetFunc(f)}
	for i := range args {
		s.Args = append(s.Args, b.f.Expr(b.implicit(args[i], params[i], e.Position())))
	}
	names, ts := f.Columns(params)
	var cols []column
	// What the rows of unnest(ARRAY[NULL]) are compared with decides their type.
	undecided := name == "unnest" && len(args) == 1 && nullArray(args[0], args[0].Type()) != nil
	for i, t := range ts {
		n := name
		if i < len(names) && names[i] != "" {
			n = names[i]
		}
		id := b.m.NewCol(n, t)
		s.Cols = append(s.Cols, id)
		cols = append(cols, column{id: id, name: n, unknown: undecided})
	}
	return s, cols
}
