package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file builds the uses of user-defined aggregates, operators and casts.

// typedExpr passes an expression that is already built as an argument in a syntax tree.
type typedExpr struct {
	tree.Pos
	x scalar.Expr
}

// callStored calls a function of a catalog.Derived.
func (b *Builder) callStored(r *catalog.Routine, function string, args ...scalar.Expr) scalar.Expr {
	b.use(&r.Header)
	x, err := parser.ParseExpr(function)
	call, ok := x.(*tree.Func)
	if !ok {
		b.failf(0, sqlstate.Internal, "the function %q of %s cannot be read: %v", function, r.Signature(), err)
		return memo.Null(types.UnknownType)
	}
	for _, arg := range args {
		call.Args = append(call.Args, &typedExpr{x: arg})
	}
	return b.expr(&place{s: &scope{}, clause: r.Kind() + " definitions", stored: b.inStored}, call)
}

// symbolReader is a catalog.Reader with user-defined operators and casts.
type symbolReader interface {
	// Symbolic returns the operators or casts of a name. The database 0 is the session's.
	Symbolic(database catalog.ID, name string) []*catalog.Routine
}

func (b *Builder) symbolic(name string) []*catalog.Routine {
	cat, ok := b.cat.(symbolReader)
	switch {
	case !ok:
		return nil
	case b.lastTable != nil: // jobs have no current database
		return cat.Symbolic(b.lastTable.Database, name)
	}
	return cat.Symbolic(0, name)
}

// userOperator returns the call of a user-defined operator, or nil if none fits better than the
// built-in ones. hasBuiltin is set if one of these accepts the arguments.
func (b *Builder) userOperator(op string, args []scalar.Expr, hasBuiltin bool) scalar.Expr {
	all := b.boundRoutines(b.symbolic(op), false)
	if len(all) == 0 {
		return nil
	}
	site, assumed := &callSite{args: args, names: make([]string, len(args))}, typesOf(args)
	for i, t := range assumed { // a literal first takes the type of the other operand
		if t.Family == types.UnknownFamily {
			assumed[i] = assumed[len(args)-1-i]
		}
	}
	c, err := site.choose(op, all, assumed)
	if err != nil || !slices.EqualFunc(c.params, assumed, builtins.SameType) {
		if c, err = site.choose(op, all, typesOf(args)); err != nil || hasBuiltin && !matchesUserType(c, args) {
			return nil
		}
	}
	call := b.bindArguments(site, c, 0)
	if call == nil {
		return memo.Null(types.UnknownType)
	}
	return b.callStored(c.desc, c.desc.Derived.Function, call.args...)
}

// matchesUserType reports whether a parameter has exactly the user-defined type of its argument. The
// routine then fits better than a built-in one, which can only take that argument polymorphically.
func matchesUserType(c *candidate, args []scalar.Expr) bool {
	for i, t := range c.params {
		if t.UserID() != 0 && t.DomainID == 0 && builtins.SameType(t, args[i].Type()) {
			return true
		}
	}
	return false
}

// userCast applies the user-defined cast from the type of x to t. It returns x if there is none.
func (b *Builder) userCast(x scalar.Expr, t *types.Type, kind types.CastKind) scalar.Expr {
	for _, r := range b.symbolic(tree.CastName) {
		d := r.Derived
		allowed := kind == types.Explicit || d.Context == "IMPLICIT" || d.Context == "ASSIGNMENT" && kind == types.Assignment
		if !allowed || !builtins.SameType(r.Params[0].Type, x.Type()) || !builtins.SameType(r.Returns, t) {
			continue
		}
		if d.Function != "" {
			return b.callStored(r, d.Function, x)
		}
		b.use(&r.Header)
		return &scalar.Cast{X: &scalar.Cast{X: x, Typ: types.StringType, Kind: types.Explicit}, Typ: r.Returns, Kind: types.Explicit}
	}
	return x
}

// userAggregate builds a resolved call of an aggregate, with or without OVER.
func (b *Builder) userAggregate(p *place, e *tree.Func, call *routineCall) scalar.Expr {
	name := b.overloadName(call.Desc)
	if len(e.Within) > 0 || hasNamedArgument(e) || e.Star != (len(e.Args) == 0) {
		b.failf(e.Position(), sqlstate.WrongObjectType, "aggregate %s takes positional arguments or *, and no WITHIN GROUP", call.Desc.Name)
	}
	f := b.newFold(call)
	if b.err != nil {
		return memo.Null(types.UnknownType)
	}
	if b.aggregates == nil {
		b.aggregates = map[*tree.Func]*scalar.Aggregate{}
	}
	b.aggregates[e] = &scalar.Aggregate{Name: name, Params: call.Params, NullArgs: !f.strict, UserDefined: true,
		Returns: func([]*types.Type) *types.Type { return f.final.Type() }, New: f.start}
	if e.Over != nil {
		return b.window(p, e, name)
	}
	return b.aggregate(p, e, name)
}

// fold is a user-defined aggregate for the types of one call.
type fold struct {
	// cols are the state and the arguments, which step and final read.
	cols                 []scalar.Col
	initial, step, final scalar.Expr
	// strict is set if step is not called with NULLs.
	strict bool
}

func (b *Builder) newFold(call *routineCall) *fold {
	r, d := call.Desc, call.Desc.Derived
	var declared []*types.Type
	for _, p := range r.Params {
		declared = append(declared, p.Type)
	}
	var bound polymorphism
	bound.unify(declared, call.Params)
	state, err := bound.actual(d.State)
	if err != nil {
		b.fail(err)
		return nil
	}
	f := &fold{initial: memo.Null(state)}
	var vars []scalar.Expr
	for i, t := range append([]*types.Type{state}, call.Params...) {
		f.cols = append(f.cols, b.m.NewCol("", t))
		vars = append(vars, b.m.Var(f.cols[i]))
	}
	f.step, f.final = b.callStored(r, d.Function, vars...), vars[0]
	step, isCall := f.step.(*scalar.Call)
	f.strict = !isCall || !step.Overload.NullArgs
	if !types.Equivalent(f.step.Type(), state) {
		b.failf(0, sqlstate.DatatypeMismatch, "return type of transition function %s is not %s", d.Function, state)
	}
	if d.Initial != nil {
		f.initial = b.explicit(b.text(&tree.StrLit{Value: *d.Initial}), state, 0)
	} else if f.strict && (len(call.Params) == 0 || !types.Equivalent(call.Params[0], state)) {
		b.failf(0, "42P13", "must not omit initial value when transition function is strict and transition type is not compatible with input type")
	}
	if d.Final != "" {
		args := []scalar.Expr{vars[0]}
		for i := 0; d.FinalExtra && i < len(call.Params); i++ {
			args = append(args, memo.Null(call.Params[i]))
		}
		f.final = b.callStored(r, d.Final, args...)
	}
	return f
}

func (f *fold) start(c *scalar.Context) scalar.State {
	s := &foldState{fold: f, c: c, row: make([]types.Datum, len(f.cols))}
	s.row[0], s.err = s.eval(f.initial)
	s.awaitsFirst = f.strict && s.row[0] == nil
	return s
}

// foldState implements scalar.State.
type foldState struct {
	*fold
	c   *scalar.Context
	row []types.Datum // parallel to cols
	err error
	// awaitsFirst is set while the next input will become the state.
	awaitsFirst bool
}

func (s *foldState) eval(x scalar.Expr) (types.Datum, error) {
	if s.err != nil {
		return nil, s.err
	}
	return scalar.Eval(s.c, x, func(col scalar.Col) types.Datum { return s.row[slices.Index(s.cols, col)] })
}

func (s *foldState) Add(args []types.Datum) error {
	switch {
	case s.strict && slices.Contains(args, nil):
	case s.awaitsFirst:
		s.row[0], s.awaitsFirst = args[0], false
	default:
		copy(s.row[1:], args)
		s.row[0], s.err = s.eval(s.step)
	}
	return s.err
}

func (s *foldState) Result() (types.Datum, error) { return s.eval(s.final) }
func (s *foldState) Bytes() int64                 { return types.Memory(s.row[0]) }
