package scalar

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Eval computes e for one row. row gives the values of the input's columns, and may be nil if there is none; a column that it
// does not know is looked up in c.Outer, so it should return Missing then. Errors are of type *sqlstate.Error.
func Eval(c *Context, e Expr, row func(Col) types.Datum) (types.Datum, error) {
	ev := evaluator{c: c, row: row}
	return ev.eval(e)
}

// missing is the type of Missing.
type missing struct{}

func (missing) Family() types.Family { return types.UnknownFamily }

// Missing is what a row function returns for a column that the row does not have: it belongs to an outer query.
var Missing types.Datum = missing{}

type evaluator struct {
	c   *Context
	row func(Col) types.Datum
}

// column returns the value of a column of the row or of an outer query, and whether either has the column.
func (ev *evaluator) column(col Col) (types.Datum, bool) {
	if ev.row != nil {
		if d := ev.row(col); d != Missing {
			return d, true
		}
	}
	if ev.c == nil {
		return nil, false
	}
	d, ok := ev.c.Outer[col]
	return d, ok
}

func (ev *evaluator) eval(e Expr) (types.Datum, error) {
	switch e := e.(type) {
	case *Const:
		return e.Value, nil
	case *Var:
		d, ok := ev.column(e.Col)
		if !ok { // a fault of the planner, which NULL would turn into a wrong answer
			return nil, sqlstate.New(sqlstate.Internal, "the plan uses column @%d, which no input produces", e.Col)
		}
		return d, nil
	case *Placeholder:
		return placeholder(ev.c, e)
	case *And:
		return ev.logic(e.Args, false)
	case *Or:
		return ev.logic(e.Args, true)
	case *Not:
		d, err := ev.eval(e.X)
		if d == nil || err != nil {
			return nil, err
		}
		return !d.(types.Bool), nil
	case *Compare:
		l, r, err := ev.two(e.Left, e.Right)
		if err != nil {
			return nil, err
		}
		return CompareDatums(e.Op, l, r), nil
	case *IsNull:
		d, err := ev.eval(e.X)
		if err != nil {
			return nil, err
		}
		return types.Bool(isNull(d, e.Not)), nil
	case *In:
		return ev.in(e)
	case *Call:
		return ev.call(e)
	case *Cast:
		d, err := ev.eval(e.X)
		if d == nil || err != nil {
			return nil, err
		}
		return castDatum(ev.c, d, e)
	}
	return ev.rest(e)
}

func (ev *evaluator) rest(e Expr) (types.Datum, error) {
	switch e := e.(type) {
	case *Case:
		return ev.caseExpr(e)
	case *Coalesce:
		for _, a := range e.Args {
			if d, err := ev.eval(a); d != nil || err != nil {
				return d, err
			}
		}
		return nil, nil
	case *Array:
		items, err := ev.all(e.Items)
		if err != nil {
			return nil, err
		}
		if len(e.Items) > 0 && e.Items[0].Type().Family == types.ArrayFamily && e.Typ.Elem.Family != types.ArrayFamily {
			return types.Nest(e.Typ.Elem, items)
		}
		return types.NewArray(e.Typ.Elem, items), types.CheckSize(items...)
	case *Tuple:
		items, err := ev.all(e.Items)
		if err != nil {
			return nil, err
		}
		tuple := &types.Tuple{Items: items}
		return tuple, types.CheckSize(tuple)
	case *Field:
		d, err := ev.eval(e.X)
		t, ok := d.(*types.Tuple)
		if !ok || e.Index >= len(t.Items) {
			return nil, err
		}
		return t.Items[e.Index], nil
	case *Subscript:
		return ev.subscript(e)
	case *Quantified:
		return ev.quantified(e)
	case *Subquery:
		if ev.c == nil || ev.c.Session == nil {
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "subqueries are not allowed here")
		}
		return ev.subquery(e)
	}
	return nil, sqlstate.New(sqlstate.Internal, "expression of unknown kind %T", e)
}

// subquery hands the columns of this row on to the subquery, as outer columns.
func (ev *evaluator) subquery(e *Subquery) (types.Datum, error) {
	inner := *ev.c
	inner.Outer = make(map[Col]types.Datum, len(e.Outer))
	for _, col := range e.Outer {
		if d, ok := ev.column(col); ok {
			inner.Outer[col] = d
		}
	}
	if e.Left != nil {
		d, err := ev.eval(e.Left)
		if err != nil {
			return nil, err
		}
		q := *e
		q.Left = &Const{Value: d, Typ: e.Left.Type()}
		return ev.c.Session.Subquery(&inner, &q)
	}
	return ev.c.Session.Subquery(&inner, e)
}

func placeholder(c *Context, e *Placeholder) (types.Datum, error) {
	if c == nil || e.N > len(c.Args) {
		return nil, sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", e.N)
	}
	return c.Args[e.N-1], nil
}

func (ev *evaluator) all(list []Expr) ([]types.Datum, error) {
	out := make([]types.Datum, len(list))
	var size int64
	for i, e := range list {
		d, err := ev.eval(e)
		if err != nil {
			return nil, err
		}
		if size += shallowSize(d); size > maxLiveBytes {
			return nil, errLiveBytes()
		}
		out[i] = d
	}
	return out, nil
}

func (ev *evaluator) two(a, b Expr) (x, y types.Datum, err error) {
	if x, err = ev.eval(a); err != nil {
		return nil, nil, err
	}
	y, err = ev.eval(b)
	return x, y, err
}

// logic is AND, which ends at the first false, and OR, which ends at the first true.
func (ev *evaluator) logic(args []Expr, end types.Bool) (types.Datum, error) {
	var out types.Datum = !end
	for _, a := range args {
		d, err := ev.eval(a)
		if err != nil {
			return nil, err
		}
		if d == nil {
			out = nil
		} else if d.(types.Bool) == end {
			return end, nil
		}
	}
	return out, nil
}

// isNull is IS NULL, or IS NOT NULL: of rows, all fields must be so.
func isNull(d types.Datum, not bool) bool {
	if t, ok := d.(*types.Tuple); ok {
		for _, it := range t.Items {
			if (it == nil) == not {
				return false
			}
		}
		return true
	}
	return (d == nil) != not
}

// CompareDatums compares two values as SQL does: the result is NULL if one is, and a row with a NULL in it is equal to another only if that does not matter.
func CompareDatums(op CompareOp, a, b types.Datum) types.Datum {
	switch {
	case op == IsNotDistinctFrom:
		return types.Bool(types.Compare(a, b) == 0)
	case op == IsDistinctFrom:
		return types.Bool(types.Compare(a, b) != 0)
	case a == nil || b == nil:
		return nil
	}
	if x, ok := a.(*types.Tuple); ok {
		if y, ok := b.(*types.Tuple); ok {
			return compareTuples(op, x, y, types.Compare)
		}
	}
	return types.Bool(op.holds(types.Compare(a, b)))
}

// holds tells whether op is true for a result of types.Compare.
func (op CompareOp) holds(c int) bool {
	switch op {
	case EQ, IsNotDistinctFrom:
		return c == 0
	case NE, IsDistinctFrom:
		return c != 0
	case LT:
		return c < 0
	case LE:
		return c <= 0
	case GT:
		return c > 0
	}
	return c >= 0
}

// compareTuples compares two rows field by field. For equality, any pair that differs decides. An
// inequality is NULL if a NULL comes before the first such pair.
func compareTuples(op CompareOp, a, b *types.Tuple, compare func(a, b types.Datum) int) types.Datum {
	unknown := false
	for i := range min(len(a.Items), len(b.Items)) {
		eq := CompareDatums(EQ, a.Items[i], b.Items[i])
		switch {
		case eq == nil && (op == EQ || op == NE):
			unknown = true
		case eq == nil:
			return nil
		case eq == types.Bool(false):
			if op == EQ || op == NE {
				return types.Bool(op == NE)
			}
			return types.Bool(op.holds(compare(a.Items[i], b.Items[i])))
		}
	}
	if unknown {
		return nil
	}
	return types.Bool(op.holds(0))
}

func (ev *evaluator) in(e *In) (types.Datum, error) {
	x, err := ev.eval(e.X)
	if err != nil {
		return nil, err
	}
	if len(e.List) == 0 {
		return types.Bool(false), nil
	}
	var out types.Datum = types.Bool(false)
	for _, a := range e.List {
		y, err := ev.eval(a)
		if err != nil {
			return nil, err
		}
		switch d := CompareDatums(EQ, x, y); d {
		case nil:
			out = nil
		case types.Bool(true):
			return d, nil
		}
	}
	return out, nil
}

func (ev *evaluator) call(e *Call) (types.Datum, error) {
	args, err := ev.all(e.Args)
	if err != nil {
		return nil, err
	}
	return Apply(ev.c, e.Overload, args)
}

// Apply calls a function with values, NULLs included.
func Apply(c *Context, o *Overload, args []types.Datum) (types.Datum, error) {
	if !o.NullArgs {
		for _, a := range args {
			if a == nil {
				return nil, nil
			}
		}
	}
	return callChecked(c, o, args)
}

// castDatum converts one value, and paces that if the value is large.
func castDatum(c *Context, d types.Datum, e *Cast) (types.Datum, error) {
	if work := types.Memory(d); work >= minWork {
		return Compute(c, work, nil, func(c *Context, _ []types.Datum) (types.Datum, error) { return convertDatum(c, d, e) })
	}
	return convertDatum(c, d, e)
}

// convertDatum converts one value. For regclass and similar types it checks the range of an integer,
// and asks the catalog for the name.
func convertDatum(c *Context, d types.Datum, e *Cast) (types.Datum, error) {
	if e.Typ.OID == types.OIDRegType {
		r, err := types.Cast(d, e.X.Type(), e.Typ, c.Format(), e.Kind)
		if oid, ok := r.(types.OID); ok && err == nil {
			if oid.Name != "" || c == nil || c.Session == nil {
				return r, nil // a built-in type
			}
			d = r
		}
	}
	if e.Typ.Family == types.OIDFamily && e.Typ.OID != types.OIDOID && c != nil && c.Session != nil {
		if _, ok := d.(types.Int); ok { // the catalog does not know the integer's type, which decides its range
			if _, err := types.Cast(d, e.X.Type(), e.Typ, c.Format(), e.Kind); err != nil {
				return nil, err
			}
		}
		if s, ok := d.(types.String); ok && !numeric(string(s)) || !ok && d.Family() != types.StringFamily {
			return c.Session.Catalog("cast_"+e.Typ.Internal(), []types.Datum{d})
		}
	}
	f := c.Format()
	if f != nil && c.TxnStart != 0 && f.Now != c.TxnStart && castVolatility(e.X.Type(), e.Typ) == Stable {
		current := *f
		current.Now = c.TxnStart // for 'now' and 'today'
		f = &current
	}
	return types.Cast(d, e.X.Type(), e.Typ, f, e.Kind)
}

func numeric(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

func (ev *evaluator) caseExpr(e *Case) (types.Datum, error) {
	var x types.Datum
	if e.X != nil {
		var err error
		if x, err = ev.eval(e.X); err != nil {
			return nil, err
		}
	}
	for _, w := range e.Whens {
		d, err := ev.eval(w.Cond)
		if err != nil {
			return nil, err
		}
		if e.X != nil {
			d = CompareDatums(EQ, x, d)
		}
		if d == types.Bool(true) {
			return ev.eval(w.Then)
		}
	}
	if e.Else == nil {
		return nil, nil
	}
	return ev.eval(e.Else)
}

func (ev *evaluator) quantified(e *Quantified) (types.Datum, error) {
	x, arr, err := ev.two(e.X, e.Array)
	if err != nil {
		return nil, err
	}
	var items []types.Datum
	switch a := arr.(type) {
	case nil:
		return nil, nil
	case *types.Array:
		items = a.Items
	case *types.Tuple:
		items = a.Items
	}
	return quantify(ev.c, e, x, items)
}

// quantify compares x with any or all of the items.
func quantify(c *Context, e *Quantified, x types.Datum, items []types.Datum) (types.Datum, error) {
	if len(items) >= minWork {
		if err := c.Spend(int64(len(items))); err != nil {
			return nil, err
		}
	}
	end := types.Bool(!e.All)
	var out types.Datum = !end
	for _, it := range items {
		var d types.Datum
		if e.Overload != nil {
			var err error
			if d, err = Apply(c, e.Overload, []types.Datum{x, it}); err != nil {
				return nil, err
			}
		} else {
			d = CompareDatums(e.Op, x, it)
		}
		if d == nil {
			out = nil
		} else if d == end {
			return end, nil
		}
	}
	return out, nil
}
