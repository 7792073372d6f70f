package norm

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// ScalarRules are all normalization rules of scalar expressions.
func ScalarRules() []*ScalarRule {
	return []*ScalarRule{
		{"FoldNullArgument", foldNull},
		{"FoldConstants", foldConstants},
		{"SimplifyAnd", simplifyAnd},
		{"SimplifyOr", simplifyOr},
		{"PushNot", pushNot},
		{"SimplifyIsNull", simplifyIsNull},
		{"NaNIsHighest", nanIsHighest},
		{"ConstantToTheRight", constantRight},
		{"ColumnToTheLeft", columnLeft},
		{"SingleValueIn", singleIn},
		{"SortInList", sortIn},
		{"SplitTupleEquality", splitTuple},
		{"UnwrapComparedCast", unwrapCast},
		{"SimplifyCase", simplifyCase},
		{"SimplifyCoalesce", simplifyCoalesce},
		{"FieldOfTuple", fieldOfTuple},
		{"OrToIn", orToIn},
		{"FactorOr", factorOr},
		{"SameColumn", sameColumn},
	}
}

// foldNull replaces an operation on the constant NULL by NULL.
//
// Precondition: the operation is strict: not IS [NOT] DISTINCT FROM, IN of an empty list, or a
// function that accepts NULL.
func foldNull(_ *Factory, e scalar.Expr) scalar.Expr {
	null := func(args ...scalar.Expr) bool { return slices.ContainsFunc(args, memo.IsNullConst) }
	switch e := e.(type) {
	case *scalar.Compare:
		if e.Op != scalar.IsDistinctFrom && e.Op != scalar.IsNotDistinctFrom && null(e.Left, e.Right) {
			return memo.Null(types.BoolType)
		}
	case *scalar.Call:
		if !e.Overload.NullArgs && null(e.Args...) {
			return memo.Null(e.Typ)
		}
	case *scalar.Not:
		if null(e.X) {
			return memo.Null(types.BoolType)
		}
	case *scalar.Cast:
		if null(e.X) {
			return memo.Null(e.Typ)
		}
	case *scalar.In:
		if null(e.X) && len(e.List) > 0 {
			return memo.Null(types.BoolType)
		}
	}
	return nil
}

// foldConstants evaluates an expression at planning time.
//
// Precondition: the expression is immutable and all its arguments are constants. One that fails is
// kept, and fails only if a row needs it.
func foldConstants(f *Factory, e scalar.Expr) scalar.Expr {
	if f.cfg.Eval == nil {
		return nil
	}
	switch x := e.(type) {
	case *scalar.Call, *scalar.Cast, *scalar.Quantified:
		if scalar.VolatilityOf(x) != scalar.Immutable && !isFixedTime(x) {
			return nil
		}
	case *scalar.Subquery, *scalar.Case, *scalar.Coalesce:
		return nil
	}
	ok := true
	memo.Map(e, func(a scalar.Expr) scalar.Expr {
		_, is := a.(*scalar.Const)
		ok = ok && is
		return a
	})
	if !ok {
		return nil
	}
	d, err := f.cfg.Eval(e)
	if err != nil || types.Memory(d) > maxFolded && isCall(e) {
		return nil
	}
	return &scalar.Const{Value: d, Typ: e.Type()}
}

// isFixedTime reports whether e converts a literal that names a date or time without a word such as
// "now" or "today". Only settings then decide its value, and their change makes a new plan.
func isFixedTime(e scalar.Expr) bool {
	literal := scalar.TimeLiteral(e)
	if literal == nil {
		return false
	}
	text, to := string(literal.Value.(types.String)), e.Type()
	const halfYear = 183 * 24 * 3600e6 // summer time changes the offset of a time without a date
	early, earlyErr := types.ParseText(text, to, &types.Format{})
	late, lateErr := types.ParseText(text, to, &types.Format{Now: halfYear})
	return earlyErr == nil && lateErr == nil && types.Compare(early, late) == 0 && cmp.Or(to.Elem, to).Family != types.TimeTZFamily
}

// simplifyAnd flattens nested ANDs, removes TRUE and repeated operands, and reduces an AND with
// FALSE to FALSE.
//
// Precondition: a repeated operand is small and not volatile.
func simplifyAnd(f *Factory, e scalar.Expr) scalar.Expr {
	a, ok := e.(*scalar.And)
	if !ok {
		return nil
	}
	args, changed := flatten(a.Args, true)
	if !changed {
		return nil
	}
	return join(args, true)
}

// simplifyOr flattens nested ORs, removes FALSE and repeated operands, and reduces an OR with TRUE
// to TRUE.
//
// Precondition: a repeated operand is small and not volatile.
func simplifyOr(f *Factory, e scalar.Expr) scalar.Expr {
	a, ok := e.(*scalar.Or)
	if !ok {
		return nil
	}
	args, changed := flatten(a.Args, false)
	if !changed {
		return nil
	}
	return join(args, false)
}

// flatten takes the arguments of an AND (or OR) apart that are ANDs themselves, and leaves out repeated ones and TRUE (FALSE). FALSE (TRUE) alone stays.
func flatten(args []scalar.Expr, and bool) ([]scalar.Expr, bool) {
	var out []scalar.Expr
	changed := false
	var seen []string
	var add func(x scalar.Expr) bool
	add = func(x scalar.Expr) bool {
		var inner []scalar.Expr
		switch y := x.(type) {
		case *scalar.And:
			if and {
				inner = y.Args
			}
		case *scalar.Or:
			if !and {
				inner = y.Args
			}
		}
		if inner != nil {
			changed = true
			return !slices.ContainsFunc(inner, func(z scalar.Expr) bool { return !add(z) })
		}
		switch {
		case memo.IsConst(x, and):
			changed = true
			return true
		case memo.IsConst(x, !and):
			out = []scalar.Expr{x}
			changed = changed || len(args) > 1
			return false
		}
		if len(args) <= 64 && isSmall(x) && !memo.NewCond(x).Vol {
			key := memo.Text(x)
			if slices.Contains(seen, key) {
				changed = true
				return true
			}
			seen = append(seen, key)
		}
		out = append(out, x)
		return true
	}
	for _, x := range args {
		if !add(x) {
			break
		}
	}
	return out, changed || len(out) < 2
}

func join(args []scalar.Expr, and bool) scalar.Expr {
	switch {
	case len(args) == 0 && and:
		return memo.True()
	case len(args) == 0:
		return memo.False()
	case len(args) == 1:
		return args[0]
	case and:
		return &scalar.And{Args: args}
	}
	return &scalar.Or{Args: args}
}

// pushNot moves NOT into comparisons, AND, OR, IS NULL, ANY and ALL.
//
// Precondition: the operand is not an ordering comparison or IS NULL of a row, whose negations are
// not their complements.
func pushNot(f *Factory, e scalar.Expr) scalar.Expr {
	n, ok := e.(*scalar.Not)
	if !ok {
		return nil
	}
	not := func(args []scalar.Expr) []scalar.Expr {
		out := make([]scalar.Expr, len(args))
		for i, a := range args {
			out[i] = f.top(&scalar.Not{X: a})
		}
		return out
	}
	switch x := n.X.(type) {
	case *scalar.Not:
		return x.X
	case *scalar.Compare:
		if x.Left.Type().Family != types.TupleFamily || x.Op == scalar.EQ || x.Op == scalar.NE {
			return f.top(&scalar.Compare{Op: x.Op.Negate(), Left: x.Left, Right: x.Right})
		}
	case *scalar.And:
		return f.top(&scalar.Or{Args: not(x.Args)})
	case *scalar.Or:
		return f.top(&scalar.And{Args: not(x.Args)})
	case *scalar.IsNull:
		if x.X.Type().Family != types.TupleFamily {
			return f.top(&scalar.IsNull{X: x.X, Not: !x.Not})
		}
	case *scalar.Subquery:
		if x.Kind == scalar.AnyQuery || x.Kind == scalar.AllQuery {
			c := *x
			c.Kind, c.Op = scalar.AnyQuery+scalar.AllQuery-x.Kind, x.Op.Negate()
			return &c
		}
	}
	return nil
}

// simplifyIsNull replaces IS [NOT] NULL by TRUE or FALSE.
//
// Precondition: the operand is a constant, an array constructor or another IS NULL, and is not a
// row.
func simplifyIsNull(_ *Factory, e scalar.Expr) scalar.Expr {
	n, ok := e.(*scalar.IsNull)
	if !ok || n.X.Type().Family == types.TupleFamily {
		return nil
	}
	switch n.X.(type) {
	case *scalar.IsNull, *scalar.Array:
	case *scalar.Const:
	default:
		return nil
	}
	if memo.IsNullConst(n.X) != n.Not {
		return memo.True()
	}
	return memo.False()
}

// constantRight rewrites 5 < x as x > 5.
//
// Precondition: the left operand, and only that, has no columns or subqueries and is not volatile.
func constantRight(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok || !isFixed(c.Left) || isFixed(c.Right) {
		return nil
	}
	return f.top(&scalar.Compare{Op: c.Op.Swap(), Left: c.Right, Right: c.Left})
}

func isFixed(e scalar.Expr) bool {
	c := memo.NewCond(e)
	return c.Cols.Empty() && !c.Sub && !c.Vol
}

// columnLeft rewrites y + 1 = x as x = y + 1, and puts the lower-numbered of two columns first.
//
// Precondition: the right operand is a column.
func columnLeft(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok || isFixed(c.Right) {
		return nil
	}
	l, r := memo.AsVar(c.Left), memo.AsVar(c.Right)
	if r != 0 && (l == 0 || l > r) {
		return f.top(&scalar.Compare{Op: c.Op.Swap(), Left: c.Right, Right: c.Left})
	}
	return nil
}

// sameColumn simplifies x = x, x <= x and x >= x to x IS NOT NULL OR NULL, and folds x IS [NOT]
// DISTINCT FROM x.
//
// Precondition: both operands are the same column, and it is not a row, whose NULL fields make x =
// x NULL.
func sameColumn(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok || memo.AsVar(c.Left) == 0 || memo.AsVar(c.Left) != memo.AsVar(c.Right) || c.Left.Type().Family == types.TupleFamily {
		return nil
	}
	switch c.Op {
	case scalar.IsNotDistinctFrom:
		return memo.True()
	case scalar.IsDistinctFrom:
		return memo.False()
	case scalar.EQ, scalar.LE, scalar.GE:
		return &scalar.Or{Args: []scalar.Expr{&scalar.IsNull{X: c.Left, Not: true}, memo.Null(types.BoolType)}}
	}
	return nil
}

// singleIn rewrites x IN (y) as x = y, and x IN () as FALSE.
//
// Precondition: the list has at most one item.
func singleIn(f *Factory, e scalar.Expr) scalar.Expr {
	n, ok := e.(*scalar.In)
	if !ok {
		return nil
	}
	switch len(n.List) {
	case 0:
		return memo.False()
	case 1:
		return f.top(&scalar.Compare{Op: scalar.EQ, Left: n.X, Right: n.List[0]})
	}
	return nil
}

// sortIn sorts an IN list and removes repeated items.
//
// Precondition: all items are constants.
func sortIn(f *Factory, e scalar.Expr) scalar.Expr {
	n, ok := e.(*scalar.In)
	if !ok || slices.ContainsFunc(n.List, func(x scalar.Expr) bool { _, is := x.(*scalar.Const); return !is }) {
		return nil
	}
	order := func(a, b scalar.Expr) int { return types.Compare(a.(*scalar.Const).Value, b.(*scalar.Const).Value) }
	sorted := true
	for i := 1; i < len(n.List); i++ {
		sorted = sorted && order(n.List[i-1], n.List[i]) < 0
	}
	if sorted {
		return nil
	}
	list := slices.Clone(n.List)
	slices.SortStableFunc(list, order)
	list = slices.CompactFunc(list, func(a, b scalar.Expr) bool { return order(a, b) == 0 })
	return f.top(&scalar.In{X: n.X, List: list})
}

// splitTuple rewrites (a, b) = (c, d) as a = c AND b = d, and <> with OR.
//
// Precondition: both operands are row constructors or constants of the same, non-zero length.
func splitTuple(f *Factory, e scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok || c.Op != scalar.EQ && c.Op != scalar.NE {
		return nil
	}
	l, r := items(c.Left), items(c.Right)
	if len(l) == 0 || len(l) != len(r) {
		return nil
	}
	args := make([]scalar.Expr, len(l))
	for i := range l {
		args[i] = f.top(&scalar.Compare{Op: c.Op, Left: l[i], Right: r[i]})
	}
	if len(args) == 1 {
		return args[0]
	}
	if c.Op == scalar.EQ {
		return f.top(&scalar.And{Args: args})
	}
	return f.top(&scalar.Or{Args: args})
}

// items are the fields of a tuple that is written out or constant; nil for others.
func items(e scalar.Expr) []scalar.Expr {
	switch e := e.(type) {
	case *scalar.Tuple:
		return e.Items
	case *scalar.Const:
		t, ok := e.Value.(*types.Tuple)
		if !ok || len(e.Typ.Fields) != len(t.Items) {
			return nil
		}
		out := make([]scalar.Expr, len(t.Items))
		for i, d := range t.Items {
			out[i] = &scalar.Const{Value: d, Typ: e.Typ.Fields[i]}
		}
		return out
	}
	return nil
}

// isSmall tells whether an expression is so small that it may be compared with others as a text, again and again.
func isSmall(e scalar.Expr) bool { return size(e, 0) <= smallSize }

const smallSize = 16

// size counts the parts of an expression, and stops beyond smallSize.
func size(e scalar.Expr, n int) int {
	n++
	for _, k := range scalar.Children(e) {
		if n > smallSize {
			break
		}
		n = size(k, n)
	}
	return n
}

// maxFolded is the size of the largest function result that a plan holds as a constant. Plans are
// cached, and no memory budget covers them.
const maxFolded = 1 << 20

func isCall(e scalar.Expr) bool {
	_, ok := e.(*scalar.Call)
	return ok
}
