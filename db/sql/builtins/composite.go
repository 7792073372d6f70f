package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// compositeKey wraps a row in an array, and keeps NULL. Values of a composite type compare as array
// elements do: a NULL field equals another one, whereas it makes a comparison of row constructors NULL.
var compositeKey = &scalar.Overload{Name: "composite_key", Params: []*types.Type{types.AnyElementType}, Volatility: scalar.Immutable,
	Returns: func(params []*types.Type) *types.Type { return types.ArrayOf(params[0]) },
	Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return types.NewArray(types.RecordType, slices.Clone(a)), nil
	}}

func asCompositeKey(row scalar.Expr) scalar.Expr {
	return &scalar.Call{Overload: compositeKey, Args: []scalar.Expr{row}, Typ: types.ArrayOf(row.Type())}
}

// CompareAsRecords returns a comparison of two rows that treats them as values of a composite type.
func CompareAsRecords(c *scalar.Compare) scalar.Expr {
	return &scalar.Compare{Op: c.Op, Left: asCompositeKey(c.Left), Right: asCompositeKey(c.Right)}
}

// CompareFieldsAsRecords does the same for the rows inside two row constructors or row subqueries.
func CompareFieldsAsRecords(c *scalar.Compare) scalar.Expr {
	if !slices.ContainsFunc(c.Left.Type().Fields, isRow) {
		return c
	}
	return &scalar.Compare{Op: c.Op, Left: withFieldKeys(c.Left), Right: withFieldKeys(c.Right)}
}

func isRow(t *types.Type) bool { return t.Family == types.TupleFamily }

// withFieldKeys applies compositeKey to the fields of a row that are rows themselves.
func withFieldKeys(row scalar.Expr) scalar.Expr {
	constructor, ok := row.(*scalar.Tuple)
	if !ok {
		return &scalar.Call{Overload: fieldKeys, Args: []scalar.Expr{row}, Typ: fieldKeys.Returns([]*types.Type{row.Type()})}
	}
	items := slices.Clone(constructor.Items)
	for i, x := range items {
		if isRow(x.Type()) {
			items[i] = asCompositeKey(x)
		}
	}
	return &scalar.Tuple{Items: items, Typ: types.TupleOf(typesOf(items), nil)}
}

// fieldKeys implements withFieldKeys for a row whose fields are not separate expressions.
var fieldKeys = &scalar.Overload{Name: "field_keys", Params: []*types.Type{types.AnyElementType}, Volatility: scalar.Immutable,
	Returns: func(params []*types.Type) *types.Type {
		fields := slices.Clone(params[0].Fields)
		for i, t := range fields {
			if isRow(t) {
				fields[i] = types.ArrayOf(t)
			}
		}
		return types.TupleOf(fields, nil)
	},
	Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		items := slices.Clone(a[0].(*types.Tuple).Items)
		for i, d := range items {
			if _, ok := d.(*types.Tuple); ok {
				items[i] = types.NewArray(types.RecordType, []types.Datum{d})
			}
		}
		return &types.Tuple{Items: items}, nil
	}}

// CompositeComparison undoes what NewComparison has done for values of a composite type: it returns the
// comparison as a call with the two rows as its arguments. It returns other expressions unchanged.
// postgres selects the order of types.ComparePostgres.
func CompositeComparison(e scalar.Expr, postgres bool) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	if !ok {
		return e
	}
	left, _ := c.Left.(*scalar.Call)
	right, _ := c.Right.(*scalar.Call)
	if left == nil || right == nil || left.Overload != compositeKey {
		return e
	}
	o := &scalar.Overload{Name: "composite" + c.Op.String(), Params: []*types.Type{types.AnyType, types.AnyType}, Volatility: scalar.Immutable,
		Returns: func([]*types.Type) *types.Type { return types.BoolType },
		Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return scalar.CompareDatums(c.Op, types.Int(orderOf(postgres)(a[0], a[1])), types.Int(0)), nil
		}}
	return &scalar.Call{Overload: o, Args: []scalar.Expr{left.Args[0], right.Args[0]}, Typ: types.BoolType}
}

// AssignField returns the function that implements UPDATE ... SET c.f = x for a column of type t. path
// has the position of the field at each level. The arguments are the old value and x.
func AssignField(t *types.Type, path []int) *scalar.Overload {
	return assignment("assign_field", t, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return replaceField(t, a[0], path, a[1]), nil
	})
}

func replaceField(t *types.Type, old types.Datum, path []int, x types.Datum) types.Datum {
	if len(path) == 0 {
		return x
	}
	items := make([]types.Datum, len(t.Fields))
	if row, ok := old.(*types.Tuple); ok {
		copy(items, row.Items)
	}
	items[path[0]] = replaceField(t.Fields[path[0]], items[path[0]], path[1:], x)
	return &types.Tuple{Items: items}
}
