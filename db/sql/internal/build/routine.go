package build

import (
	"cmp"
	"slices"
	"strconv"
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

// VariableResolver returns the expression that a name stands for in the body of a routine, or nil if
// the name is not a variable. isColumn reports whether it also matches a column or table.
type VariableResolver func(ref *tree.ColumnRef, isColumn bool) (tree.Expr, error)

// ProcedureCall describes a CALL statement, whose plan computes the input arguments.
type ProcedureCall struct {
	Routine *plan.Routine
	// OutArgs has, for each output parameter, the index of its argument as written, or -1.
	OutArgs []int
}

// routineCall is a resolved call, with an argument for each input parameter.
type routineCall struct {
	*plan.Routine
	args      []scalar.Expr
	positions []int // as in candidate
}

// variable builds a reference to a variable of the enclosing routine. It returns nil for other names.
func (b *Builder) variable(p *place, e *tree.ColumnRef) scalar.Expr {
	if b.cfg.Variables == nil || p.stored || len(b.views) > 0 {
		return nil
	}
	isColumn := false
	for at := p.s; at != nil && !isColumn; at = at.parent {
		_, found := at.named(e.Parts)
		isColumn = found > 0 || len(e.Parts) == 1 && at.hasTable(e.Parts)
	}
	x, err := b.cfg.Variables(e, isColumn)
	if err != nil {
		b.fail(sqlstate.As(err).At(e.Position()))
		return memo.Null(types.UnknownType)
	}
	if x == nil {
		return nil
	}
	return b.expr(p, x)
}

// IsBuiltin reports whether a function, aggregate or window function of the name is built in.
func IsBuiltin(name string) bool {
	_, record := recordFormOf(name)
	return record || len(builtins.Functions(name))+len(builtins.Aggregates(name))+len(builtins.SetFuncs(name))+len(builtins.WindowFuncs(name)) > 0 ||
		slices.Contains(builtins.SpecialFormNames(), name)
}

// routinesNamed returns the user-defined routines that a call may mean.
func (b *Builder) routinesNamed(p *place, e *tree.Func) []*catalog.Routine {
	cat, ok := b.cat.(catalog.RoutineReader)
	if !ok {
		return nil
	}
	n := tree.TableName{Table: e.Name[len(e.Name)-1]}
	if len(e.Name) > 1 {
		n.Schema = e.Name[0]
		// An expression in a descriptor means the same in every session, and in jobs.
		if b.lastTable != nil && (p.stored || len(b.views) > 0 || b.internal) {
			n.Catalog = cat.FullName(b.lastTable).Catalog
		}
	}
	return b.boundRoutines(cat.RoutinesNamed(n), n.Schema != "")
}

// noteTable records a table that the statement names, so that its stored expressions can find their
// routines and types.
func (b *Builder) noteTable(t *catalog.Table, name tree.TableName) {
	if t.Kind != catalog.VirtualKind {
		b.lastTable, b.internal = t, b.internal || name.ID != 0
	}
	if name.ID != 0 { // a schema change evaluates the table's expressions
		for i := range t.Columns {
			b.noteEnums(t.Columns[i].Type)
		}
	}
}

func (b *Builder) callSite(p *place, e *tree.Func) *callSite {
	site := &callSite{variadic: e.Variadic, names: make([]string, len(e.Args))}
	plain := &tree.Func{Args: slices.Clone(e.Args)}
	for i, arg := range e.Args {
		named, ok := arg.(*tree.NamedArg)
		switch {
		case ok && slices.Contains(site.names, named.Name):
			b.failf(arg.Position(), sqlstate.SyntaxError, "argument name %q used more than once", named.Name)
		case ok:
			site.names[i], plain.Args[i] = named.Name, named.X
		case i > 0 && site.names[i-1] != "":
			b.failf(arg.Position(), sqlstate.SyntaxError, "positional argument cannot follow named argument")
		}
	}
	site.args = b.args(p, plain)
	return site
}

// prefersBuiltin reports whether a call that a built-in function could serve means that function.
// pg_catalog comes first in the search path, so only an exact match of a routine wins against it.
func (b *Builder) prefersBuiltin(name string, site *callSite, c *candidate) bool {
	if c == nil || matchesUserType(c, site.args) {
		return c == nil
	}
	args := typesOf(site.args)
	_, params, _, err := builtins.ResolveFunction(name, args)
	if err != nil {
		_, params, _, err = builtins.ResolveAggregate(name, args)
	}
	if err != nil {
		_, params, err = builtins.ResolveSet(name, args)
	}
	if err != nil || slices.ContainsFunc(site.names, func(n string) bool { return n != "" }) {
		return false
	}
	return slices.EqualFunc(params, args, builtins.SameType) || !slices.EqualFunc(c.params, args, builtins.SameType)
}

// resolveRoutine resolves a call of a user-defined routine. isRoutine is false if the call means a
// built-in function or nothing. After an error it is true, and call is nil.
func (b *Builder) resolveRoutine(p *place, e *tree.Func, procedure bool) (call *routineCall, isRoutine bool) {
	routines, name, pos := b.routinesNamed(p, e), strings.Join(e.Name, "."), e.Position()
	if len(routines) == 0 && !procedure {
		return nil, false
	}
	sets := 0
	if p.core != nil {
		sets = len(p.core.sets)
	}
	site := b.callSite(p, e)
	if site.procedure = procedure; b.err != nil {
		return nil, true
	}
	c, err := site.choose(name, routines, typesOf(site.args))
	if !procedure && (b.meansBuiltin(e.Name, site, c) || b.shadowsBuiltin(p, e.Name, site, c)) {
		if p.core != nil { // the arguments are built again
			p.core.sets = p.core.sets[:sets]
		}
		return nil, false
	}
	if err != nil && b.cockroach() { // integer literals have 64 bits, but must fit smaller parameters
		if narrow, narrowErr := site.choose(name, routines, narrowedTypes(site.args)); narrowErr == nil {
			c, err = narrow, nil
		}
	}
	if err == nil {
		err = b.checkCallable(p, e, site, c.desc)
	}
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return nil, true
	}
	b.use(&c.desc.Header)
	b.binder.noteCall(e, c, typesOf(site.args))
	return b.bindArguments(site, c, pos), true
}

func narrowedTypes(args []scalar.Expr) []*types.Type {
	list := typesOf(args)
	for i, arg := range args {
		if _, constant := arg.(*scalar.Const); constant && list[i].Family == types.IntFamily {
			list[i] = types.Int2Type
		}
	}
	return list
}

// checkCallable returns an error if the form of a call does not suit the routine, or the user may not call it.
func (b *Builder) checkCallable(p *place, e *tree.Func, site *callSite, r *catalog.Routine) error {
	var args []string
	for _, t := range typesOf(site.args) {
		args = append(args, builtins.BareType(t).String())
	}
	signature := r.Name + "(" + strings.Join(args, ", ") + ")"
	switch {
	case r.Procedure && !site.procedure:
		return sqlstate.New(sqlstate.WrongObjectType, "%s is a procedure", signature).WithHint("To call a procedure, use CALL.")
	case !r.Procedure && site.procedure:
		return sqlstate.New(sqlstate.WrongObjectType, "%s is not a procedure", signature).WithHint("To call a function, use SELECT.")
	case r.Derived != nil && p.clause == inFromFunction:
		return sqlstate.New(sqlstate.GroupingError, "aggregate functions are not allowed in %s", p.clause)
	case r.Derived != nil:
	case e.Over != nil:
		return sqlstate.New(sqlstate.WrongObjectType, "OVER specified, but %s is not a window function nor an aggregate function", r.Name)
	case e.Star || e.Distinct || e.Filter != nil || len(e.OrderBy)+len(e.Within) > 0:
		return sqlstate.New(sqlstate.WrongObjectType, "%s is not an aggregate function", r.Name)
	case r.IsTrigger():
		return sqlstate.New(sqlstate.FeatureNotSupported, "trigger functions can only be called as triggers")
	case p.stored && p.clause != inDefault: // reading a table compiles the expressions of its indexes; the call checks
		return nil
	}
	return b.cat.(catalog.RoutineReader).CheckExecute(r)
}

// bindArguments converts the arguments to the types of their parameters, and adds the defaults.
func (b *Builder) bindArguments(site *callSite, c *candidate, pos int) *routineCall {
	r := c.desc
	given := make([][]scalar.Expr, len(r.Params))
	declared, actual := slices.Clone(c.params), typesOf(site.args)
	for i, at := range c.positions {
		given[at] = append(given[at], site.args[i])
	}
	for i, param := range r.Params {
		if given[i] == nil && param.Default != "" {
			given[i] = []scalar.Expr{b.defaultArgument(param.Default, pos)}
			declared, actual = append(declared, param.Type), append(actual, given[i][0].Type())
		}
	}
	var bound polymorphism
	if !bound.unify(declared, actual) {
		b.failf(pos, sqlstate.DatatypeMismatch, "the defaults of %s do not match the types of its polymorphic arguments", r.Signature())
	}
	resolve := func(declared *types.Type) *types.Type {
		t, err := bound.actual(declared)
		if err != nil {
			b.fail(err)
			return types.StringType
		}
		return t
	}
	b.runsRoutines = true
	call := &routineCall{Routine: &plan.Routine{Desc: r}, positions: c.positions}
	for i, param := range r.Params {
		t := resolve(param.Type)
		switch {
		case !param.IsInput():
			if given[i] != nil { // gives a placeholder its type
				b.coerce(given[i][0], t, types.Assignment, pos)
			}
		case param.Mode == catalog.ParamVariadic && c.packed:
			array := &scalar.Array{Typ: t}
			for _, item := range given[i] {
				array.Items = append(array.Items, b.coerce(item, t.Elem, types.Assignment, pos))
			}
			call.args = append(call.args, b.checkDomains(array, t))
		default:
			if t.IsRecord() && given[i][0].Type().Family == types.TupleFamily {
				t = given[i][0].Type()
			}
			call.args = append(call.args, b.checkDomains(b.coerce(given[i][0], t, types.Assignment, pos), t))
		}
		call.Params = append(call.Params, t)
	}
	if call.Result = ResultType(r, call.Params, resolve(r.Returns)); b.err != nil {
		return nil
	}
	return call
}

func (b *Builder) defaultArgument(text string, pos int) scalar.Expr {
	x, err := parser.ParseExpr(text)
	if err != nil {
		b.failf(pos, sqlstate.Internal, "the stored expression %q cannot be read: %v", text, err)
		return memo.Null(types.UnknownType)
	}
	return b.expr(&place{s: &scope{}, clause: inDefault, stored: true}, x)
}

// userFunction builds a call of a user-defined function in an expression. It returns nil if the call
// does not mean one.
func (b *Builder) userFunction(p *place, e *tree.Func) scalar.Expr {
	call, isRoutine := b.resolveRoutine(p, e, false)
	switch {
	case !isRoutine:
		return nil
	case call == nil, call.Desc.Set && !b.allowsSets(p, e.Position()):
		return memo.Null(types.UnknownType)
	case call.Desc.Derived != nil:
		return b.userAggregate(p, e, call)
	case call.Desc.Set:
		f, cols := b.routineRows(call, false)
		p.core.addSet(f)
		return b.m.Var(cols[0].id)
	}
	return &scalar.Call{Overload: b.routineOverload(call.Routine), Args: call.args, Typ: call.Result}
}

// overloadName is the name of a routine in plans. It has a schema, so that the optimizer never takes
// it for a built-in function that it has rules for.
func (b *Builder) overloadName(r *catalog.Routine) string {
	return b.cat.(catalog.RoutineReader).RoutineName(r).Schema + "." + r.Name
}

// routineOverload returns the scalar function that calls a routine. Equal calls get the same one,
// because expressions are compared by its address.
func (b *Builder) routineOverload(r *plan.Routine) *scalar.Overload {
	for _, o := range b.overloads[r.Desc.ID] {
		if slices.EqualFunc(o.Params, r.Params, types.Equal) {
			return o
		}
	}
	o := &scalar.Overload{Name: b.overloadName(r.Desc), Params: r.Params, Volatility: r.Desc.Volatility, NullArgs: !r.Desc.Strict, UserDefined: true,
		SharesState: r.Desc.Volatility == scalar.Volatile, SeesWrites: r.Desc.Volatility == scalar.Volatile,
		Returns: func([]*types.Type) *types.Type { return r.Result },
		Eval: func(c *scalar.Context, args []types.Datum) (types.Datum, error) {
			values, err := callRoutine(c, r, args)
			if err != nil {
				return nil, err
			}
			return values[0], nil
		}}
	b.rememberOverload(r.Desc.ID, o)
	return o
}

func callRoutine(c *scalar.Context, r *plan.Routine, args []types.Datum) ([]types.Datum, error) {
	runner, err := plan.RunnerOf(c)
	switch {
	case err != nil:
		return nil, err
	case !r.Desc.Strict || !slices.Contains(args, nil):
		if c.Settings != nil && c.Settings.Pinned {
			pinned := *r
			pinned.Config = []catalog.Field{
				{Name: "dialect", Value: tree.DefaultDialect(c.Settings.Postgres).Name()},
				{Name: "integer_division", Value: strconv.FormatBool(c.Settings.IntegerDivision)},
			}
			r = &pinned
		}
		return runner.CallRoutine(r, slices.Clone(args))
	case r.Desc.Set:
		return nil, nil
	}
	return []types.Datum{nil}, nil
}

// routineRows returns a call as a source of rows. With expand, each field of the result is a column.
func (b *Builder) routineRows(call *routineCall, expand bool) (plan.SetFunc, []column) {
	r := call.Routine
	names, fields := []string{r.Desc.Name}, []*types.Type{r.Result}
	if expand {
		names, fields = r.Result.Labels, r.Result.Fields
	}
	f := plan.SetFunc{Func: &scalar.SetFunc{Name: b.overloadName(r.Desc), Params: r.Params, NullArgs: true, Volatile: r.Desc.Volatility == scalar.Volatile,
		Columns: func([]*types.Type) ([]string, []*types.Type) { return names, fields }}}
	f.Func.Start = func(c *scalar.Context, args []types.Datum) (func() ([]types.Datum, error), error) {
		values, err := callRoutine(c, r, args)
		return func() (row []types.Datum, _ error) {
			if len(values) == 0 {
				return nil, nil
			}
			if row, values = values[:1], values[1:]; !expand {
				return row, nil
			}
			out := make([]types.Datum, len(fields))
			if tuple, ok := row[0].(*types.Tuple); ok {
				copy(out, tuple.Items)
			}
			return out, nil
		}, err
	}
	for _, arg := range call.args {
		f.Args = append(f.Args, b.f.Expr(arg))
	}
	var cols []column
	for i, t := range fields {
		name := "f" + itoa(i+1)
		if i < len(names) {
			name = names[i]
		}
		cols = append(cols, column{id: b.m.NewCol(name, t), name: name})
		f.Cols = append(f.Cols, cols[i].id)
	}
	return f, cols
}

// routineTable builds a resolved call in FROM. named reports whether the routine names its columns,
// so that the alias of the table does not.
func (b *Builder) routineTable(call *routineCall, alias tree.Alias, pos int) (f plan.SetFunc, cols []column, named bool) {
	outputs := call.Desc.Outputs()
	switch record := call.Result.IsRecord(); {
	case record && alias.Types == nil:
		b.failf(pos, sqlstate.SyntaxError, `a column definition list is required for functions returning "record"`)
	case record:
		var fields []*types.Type
		for _, field := range b.declaredFields(nil, alias, pos) {
			fields = append(fields, field.base.Type())
		}
		call.Result = types.TupleOf(fields, alias.Columns)
	case alias.Types == nil:
	case len(outputs) > 1:
		b.failf(pos, sqlstate.SyntaxError, "a column definition list is redundant for a function with OUT parameters")
	case call.Result.Family == types.TupleFamily:
		b.failf(pos, sqlstate.SyntaxError, "a column definition list is redundant for a function returning a named composite type")
	default:
		b.failf(pos, sqlstate.SyntaxError, `a column definition list is only allowed for functions returning "record"`)
	}
	named = call.Result.Family == types.TupleFamily
	f, cols = b.routineRows(call, named)
	if !named && len(outputs) == 1 && outputs[0].Name != "" {
		cols[0].name, named = outputs[0].Name, true
	}
	return f, cols, named
}

// procedureCall builds CALL as a row of its input arguments.
func (b *Builder) procedureCall(s *tree.Call, root *Root) {
	tree.Walk(s, func(n tree.Node) {
		if _, ok := n.(*tree.Select); ok {
			b.failf(n.Position(), sqlstate.FeatureNotSupported, "cannot use subquery in CALL argument")
		}
	})
	call, _ := b.resolveRoutine(&place{s: &scope{}, clause: "CALL arguments"}, s.Procedure, true)
	if call == nil {
		return
	}
	root.Call = &ProcedureCall{Routine: call.Routine}
	for i, param := range call.Desc.Params {
		if param.IsOutput() {
			root.Call.OutArgs = append(root.Call.OutArgs, slices.Index(call.positions, i))
		}
	}
	row := []scalar.Expr{}
	for _, arg := range call.args {
		row = append(row, b.f.Expr(arg))
		root.Cols, root.Names = append(root.Cols, b.m.NewCol("argument", arg.Type())), append(root.Names, "argument")
	}
	root.Rel = b.f.Add(&memo.Values{Cols: root.Cols, Rows: [][]scalar.Expr{row}})
}

// intervalParams are the names of the parameters of make_interval, the one built-in function that
// is usually called with named arguments.
var intervalParams = []string{"years", "months", "weeks", "days", "hours", "mins", "secs"}

// makeInterval builds a call of make_interval whose last argument has a name.
func (b *Builder) makeInterval(p *place, e *tree.Func) scalar.Expr {
	site := b.callSite(p, e)
	args := slices.Repeat([]scalar.Expr{&scalar.Const{Value: types.Int(0), Typ: types.Int4Type}}, len(intervalParams))
	positional := slices.IndexFunc(site.names, func(name string) bool { return name != "" })
	for i, name := range site.names {
		at := i
		if name != "" {
			at = slices.Index(intervalParams, name)
		}
		if at >= len(args) || name != "" && at < positional {
			b.failf(e.Position(), sqlstate.UndefinedFunction, "function make_interval with these arguments does not exist")
			break
		}
		args[at] = site.args[i]
	}
	return b.function(e.Position(), "make_interval", args...)
}

func hasNamedArgument(e *tree.Func) bool {
	return slices.ContainsFunc(e.Args, func(x tree.Expr) bool { _, named := x.(*tree.NamedArg); return named })
}

// expandRows returns VALUES with each t.* and (x).* replaced by its fields, as in VALUES (NEW.*).
func (b *Builder) expandRows(v *tree.Values, outer *scope) *tree.Values {
	isStar := func(x tree.Expr) bool { s, ok := x.(*tree.Star); return ok && (s.X != nil || len(s.Parts) > 0) }
	if !slices.ContainsFunc(v.Rows, func(row []tree.Expr) bool { return slices.ContainsFunc(row, isStar) }) {
		return v
	}
	out := &tree.Values{Pos: v.Pos}
	for _, row := range v.Rows {
		var items []tree.Expr
		for _, x := range row {
			if !isStar(x) {
				items = append(items, x)
				continue
			}
			t := b.expr(&place{s: &scope{parent: outer}, clause: "VALUES"}, x).Type()
			if t.Family != types.TupleFamily { // the value of a scalar function, or an error
				items = append(items, x)
			}
			for i := range t.Fields {
				items = append(items, &tree.Field{Pos: tree.Pos(x.Position()), X: cmp.Or(x.(*tree.Star).X, x), Index: i + 1})
			}
		}
		if len(items) == 0 {
			b.failf(row[0].Position(), sqlstate.FeatureNotSupported, "a row of VALUES without columns is not supported")
			return v
		}
		out.Rows = append(out.Rows, items)
	}
	return out
}
