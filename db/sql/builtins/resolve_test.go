package builtins

import (
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

func lit(t *testing.T, text string, typ *types.Type) *scalar.Const {
	t.Helper()
	d, err := types.ParseText(text, typ, nil)
	if err != nil {
		t.Fatal(err)
	}
	return &scalar.Const{Value: d, Typ: typ}
}

// Operators find their types as in PostgreSQL, and errors have its wording.
func TestOperators(t *testing.T) {
	unknown := func(s string) *scalar.Const { return &scalar.Const{Value: types.String(s), Typ: types.UnknownType} }
	pg := scalar.DefaultSettings()
	pg.IntegerDivision = true
	for _, c := range []struct {
		s        *scalar.Settings
		op       string
		l, r     scalar.Expr
		typ, out string
	}{
		{nil, "+", lit(t, "1", types.Int4Type), lit(t, "2", types.Int4Type), "integer", "3"},
		{nil, "+", lit(t, "1", types.Int4Type), lit(t, "2", types.IntType), "bigint", "3"},
		{nil, "+", lit(t, "1", types.Int4Type), unknown("5"), "integer", "6"},
		{nil, "*", lit(t, "1.50", types.DecimalType), lit(t, "2", types.IntType), "numeric", "3.00"},
		{nil, "/", lit(t, "7", types.IntType), lit(t, "2", types.IntType), "numeric", "3.5"},
		{pg, "/", lit(t, "7", types.IntType), lit(t, "2", types.IntType), "bigint", "3"},
		{nil, "/", lit(t, "7", types.IntType), lit(t, "2", types.FloatType), "double precision", "3.5"},
		{nil, "=", lit(t, "7", types.IntType), lit(t, "7.0", types.DecimalType), "boolean", "t"},
		{nil, "<", lit(t, "a", types.StringType), unknown("b"), "boolean", "t"},
		{nil, "+", lit(t, "7", types.Int4Type), lit(t, "x", types.StringType), "", "operator does not exist: integer + text"},
		{nil, "=", lit(t, "7", types.Int4Type), lit(t, "x", types.StringType), "", "operator does not exist: integer = text"},
		{nil, "/", lit(t, "7", types.Int4Type), lit(t, "0", types.Int4Type), "numeric", "division by zero"},
		{nil, "+", lit(t, "2147483647", types.Int4Type), lit(t, "1", types.Int4Type), "integer", "integer out of range"},
	} {
		e, err := NewOperator(c.s, c.op, c.l, c.r)
		typ, out := "", ""
		if err == nil {
			typ = e.Type().String()
			var d types.Datum
			if d, err = scalar.Eval(&scalar.Context{Settings: c.s}, e, nil); err == nil {
				out = types.FormatText(d, e.Type(), nil)
			}
			v, verr := scalar.Compile(e, nil).Run(&scalar.Context{Settings: c.s}, &types.Batch{N: 3})
			if (verr == nil) != (err == nil) || err == nil && types.Compare(v.Get(2), d) != 0 {
				t.Errorf("%s: the program gives %v, %v", scalar.String(e, nil), v, verr)
			}
		}
		if err != nil {
			out = err.Error()
		}
		if typ != c.typ || out != c.out {
			t.Errorf("%s %s %s = %s %s, want %s %s", scalar.String(c.l, nil), c.op, scalar.String(c.r, nil), typ, out, c.typ, c.out)
		}
	}
}

// Calls that are no functions keep their meaning: iferror catches, to_json knows the names of fields.
func TestSpecialCalls(t *testing.T) {
	zero, one := lit(t, "0", types.IntType), lit(t, "1", types.IntType)
	col := &scalar.Var{Col: 1, Typ: types.IntType}
	quotient, err := NewOperator(nil, "/", one, col)
	if err != nil {
		t.Fatal(err)
	}
	row := &scalar.Tuple{Items: []scalar.Expr{one, zero}, Typ: types.TupleOf([]*types.Type{types.IntType, types.IntType}, []string{"a", "b"})}
	for _, c := range []struct {
		name string
		args []scalar.Expr
		want string
	}{
		{"iferror", []scalar.Expr{quotient, lit(t, "7", types.DecimalType)}, "7"}, {"iserror", []scalar.Expr{quotient}, "t"}, {"iserror", []scalar.Expr{one}, "f"},
		{"to_json", []scalar.Expr{row}, `{"a": 1, "b": 0}`}, {"if", []scalar.Expr{lit(t, "t", types.BoolType), one, quotient}, "1"},
		{"coalesce", []scalar.Expr{&scalar.Const{Typ: types.UnknownType}, one, quotient}, "1"}, {"pg_typeof", []scalar.Expr{one}, "bigint"},
	} {
		e, err := NewCall(c.name, c.args...)
		if err != nil {
			t.Fatal(err)
		}
		d, err := scalar.Eval(nil, e, func(scalar.Col) types.Datum { return types.Int(0) })
		if got := types.FormatText(d, e.Type(), nil); err != nil || got != c.want {
			t.Errorf("%s = %s, %v; want %s", scalar.String(e, nil), got, err, c.want)
		}
	}
}
