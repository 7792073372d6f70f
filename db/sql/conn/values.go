package conn

import (
	"strconv"
	"strings"
	"time"

	"simulacrum/db/sql/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// evaluate computes expressions that refer to no table, as values of the given types.
func (c *Conn) evaluate(t env.Task, list []tree.Expr, want []*types.Type) ([]types.Datum, error) {
	if len(list) == 0 {
		return nil, nil
	}
	var items []string
	for i, x := range list {
		item := "(" + tree.String(x) + ")"
		if want[i].Family != types.TupleFamily { // no cast names a type of rows
			item += "::" + want[i].SQL()
		}
		items = append(items, item)
	}
	all, err := parser.Parse("SELECT " + strings.Join(items, ", "))
	if err != nil {
		return nil, err
	}
	if err := c.begin(t, false); err != nil {
		return nil, err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return nil, err
	}
	p, err := c.plan(cat, &statement{tree: all[0].Tree}, nil)
	if err != nil {
		return nil, err
	}
	out := make([]types.Datum, len(list))
	ran := c.txn.ran
	_, _, err = c.execute(t, p, nil, func(b *types.Batch) error {
		for i, v := range b.Cols {
			out[i] = v.Get(0)
			if t := want[i]; t.Family == types.TupleFamily && out[i] != nil && len(t.Fields) > 0 && len(v.Type.Fields) != len(t.Fields) {
				return sqlstate.New(sqlstate.DatatypeMismatch, "parameter $%d must be a row of %d values", i+1, len(t.Fields))
			}
		}
		return nil
	}, false)
	c.txn.ran = ran
	return out, err
}

// literal reports that an expression stands for its own text in SET and AS OF SYSTEM TIME.
func literal(x tree.Expr) bool {
	switch x := x.(type) {
	case *tree.StrLit, *tree.ColumnRef, *tree.BoolLit, *tree.NumLit, *tree.NullLit, *tree.Param:
		return true
	case *tree.Unary:
		_, number := x.X.(*tree.NumLit)
		return number
	}
	return false
}

// constant computes an expression that reads no table, and leaves the transaction as it was: AS OF SYSTEM TIME may still fix its
// timestamp. With impure it may call functions such as now().
func (c *Conn) constant(t env.Task, x tree.Expr, impure bool) (types.Datum, *types.Type, error) {
	what := "SET"
	if !impure {
		what = "AS OF SYSTEM TIME"
	}
	if err := schema.Storable(x, what); err != nil {
		return nil, nil, err
	}
	e, err := build.Constant(c.settings, x)
	if err != nil {
		return nil, nil, err
	}
	if !impure && scalar.Calls(e, scalar.Stable) {
		return nil, nil, sqlstate.New(sqlstate.InvalidParameterValue, "AS OF SYSTEM TIME: only constant expressions or follower_read_timestamp are allowed").At(x.Position())
	}
	if err := c.begin(t, false); err != nil {
		return nil, nil, err
	}
	d, err := scalar.Eval(c.context(t, nil).Eval, e, nil)
	if err == nil && d == nil {
		err = sqlstate.New(sqlstate.InvalidParameterValue, "%s needs a value, not NULL", what).At(x.Position())
	}
	return d, e.Type(), err
}

// settingValue is the text that an expression gives a variable.
func (c *Conn) settingValue(t env.Task, name string, x tree.Expr) (string, error) {
	if literal(x) {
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
