package conn

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// evaluate computes scalar expressions and casts them to the given types.
func (c *Conn) evaluate(t env.Task, list []tree.Expr, want []*types.Type) ([]types.Datum, error) {
	if len(list) == 0 {
		return nil, nil
	}
	var items []string
	for i, x := range list {
		item := "(" + tree.String(x) + ")"
		if n := build.TypeReference(want[i]); n != nil {
			item += "::" + tree.String(n)
		} else if want[i].Family != types.TupleFamily { // an anonymous row type has no name to cast to
			item += "::" + castName(want[i])
		}
		items = append(items, item)
	}
	all, err := parser.Parse("SELECT " + strings.Join(items, ", "))
	if err != nil {
		return nil, err
	}
	s, args := &portal.Statement{Tree: all[0].Tree, Declared: c.call.argTypes}, c.call.args
	p, err := lookUp(t, c, func(cat *schema.Catalog) (*plan.Plan, error) { return c.plan(cat, s, args) })
	if e, ok := errors.AsType[*sqlstate.Error](err); ok {
		e.Position = 0 // it refers to the generated query
	}
	if err != nil {
		return nil, err
	}
	out := make([]types.Datum, len(list))
	steps := c.txn.steps
	_, err = c.execute(t, p, args, func(b *types.Batch) error {
		for i, v := range b.Cols {
			out[i] = v.Get(0)
			if t := want[i]; t.Family == types.TupleFamily && out[i] != nil && len(t.Fields) > 0 && len(v.Type.Fields) != len(t.Fields) {
				return sqlstate.New(sqlstate.DatatypeMismatch, "parameter $%d must be a row of %d values", i+1, len(t.Fields))
			}
		}
		return nil
	}, false)
	c.txn.steps = steps
	return out, err
}

// isLiteral reports whether SET and AS OF SYSTEM TIME take an expression as its own text.
func isLiteral(x tree.Expr) bool {
	switch x := x.(type) {
	case *tree.StrLit, *tree.ColumnRef, *tree.BoolLit, *tree.NumLit, *tree.NullLit, *tree.Param:
		return true
	case *tree.Unary:
		_, number := x.X.(*tree.NumLit)
		return number
	}
	return false
}

// constant computes an expression without reading anything, so that AS OF SYSTEM TIME can still fix
// the timestamp. With impure it may call functions such as now().
func (c *Conn) constant(t env.Task, x tree.Expr, impure bool) (types.Datum, *types.Type, error) {
	what := "SET"
	if !impure {
		what = "AS OF SYSTEM TIME"
	}
	if err := schema.Storable(x, what); err != nil {
		return nil, nil, err
	}
	e, err := build.Constant(c.vars.Eval, x)
	if err != nil {
		return nil, nil, err
	}
	if !impure && scalar.Calls(e, scalar.Stable) {
		return nil, nil, sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: only constant expressions or follower_read_timestamp are allowed").At(x.Position())
	}
	if err := c.begin(t); err != nil {
		return nil, nil, err
	}
	d, err := scalar.Eval(c.execContext(t, nil).Eval, e, nil)
	if err == nil && d == nil {
		err = sqlstate.New(sqlstate.InvalidParameterValue, "%s needs a value, not NULL", what).At(x.Position())
	}
	return d, e.Type(), err
}

// settingValue returns the text that an expression in SET assigns to a variable.
func (c *Conn) settingValue(t env.Task, name string, x tree.Expr) (string, error) {
	if p, ok := x.(*tree.Param); ok {
		if p.N > len(c.call.args) {
			return "", sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", p.N)
		}
		if c.call.args[p.N-1] == nil {
			return "", sqlstate.New(sqlstate.InvalidParameterValue, "SET needs a value, not NULL")
		}
		return types.FormatText(c.call.args[p.N-1], nil, c.Format()), nil
	}
	if isLiteral(x) {
		return settingText(x), nil
	}
	d, typ, err := c.constant(t, x, true)
	if err != nil {
		return "", err
	}
	if iv, ok := d.(types.Interval); ok && name == "timezone" { // as hours east of UTC
		hours := float64(iv.Micros+(int64(iv.Months)*30+int64(iv.Days))*types.DayMicros) / float64(time.Hour/time.Microsecond)
		return strconv.FormatFloat(hours, 'f', -1, 64), nil
	}
	return types.FormatText(d, typ, nil), nil
}

// settingText returns the text of a literal in SET, where a name stands for itself.
func settingText(x tree.Expr) string {
	switch x := x.(type) {
	case *tree.StrLit:
		return x.Value
	case *tree.ColumnRef:
		return strings.Join(x.Parts, ".")
	case *tree.BoolLit:
		if x.Value {
			return "on"
		}
		return "off"
	}
	return tree.String(x)
}

// evaluateList computes a single value, or the rows of a subquery with one column.
func (c *Conn) evaluateList(t env.Task, x tree.Expr, elem *types.Type) ([]types.Datum, error) {
	list := tree.Expr(&tree.ArrayLit{Items: []tree.Expr{x}})
	if q, ok := x.(*tree.Subquery); ok {
		list = &tree.Subquery{Kind: tree.ArraySubquery, Query: q.Query}
	}
	values, err := c.evaluate(t, []tree.Expr{list}, []*types.Type{types.ArrayOf(elem)})
	if err != nil {
		return nil, err
	}
	return values[0].(*types.Array).Items, nil
}

// castName returns the name of a type in a cast that must not shorten the value. BIT without a length
// would mean one bit.
func castName(t *types.Type) string {
	switch {
	case t.Family == types.ArrayFamily && t.Elem.Family == types.BitFamily:
		return castName(t.Elem) + "[]"
	case t.Family == types.BitFamily && t.Width == 0:
		return types.VarBitType.SQL()
	}
	return t.SQL()
}
