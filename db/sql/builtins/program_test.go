package builtins

import (
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
	"pgregory.net/rapid"
)

// inputTypes are the types of the columns 1, 2, ... that random expressions refer to.
var inputTypes = []*types.Type{types.IntType, types.Int4Type, types.FloatType, types.StringType, types.BoolType, types.DecimalType, types.DateType}

// exprOf draws an expression of a type.
func exprOf(t *rapid.T, typ *types.Type, depth int) scalar.Expr {
	leaf := func() scalar.Expr {
		for i, c := range inputTypes {
			if c == typ && rapid.Bool().Draw(t, "column") {
				return &scalar.Var{Col: scalar.Col(i + 1), Typ: c}
			}
		}
		return &scalar.Const{Value: valueOf(t, typ), Typ: typ}
	}
	if depth == 0 {
		return leaf()
	}
	sub := func(typ *types.Type) scalar.Expr { return exprOf(t, typ, depth-1) }
	operator := func(op string, args ...scalar.Expr) scalar.Expr {
		e, err := NewOperator(nil, op, args...)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	switch rapid.IntRange(0, 5).Draw(t, "form") {
	case 0:
		return leaf()
	case 1:
		return &scalar.Case{Whens: []scalar.When{{Cond: sub(types.BoolType), Then: sub(typ)}}, Else: sub(typ), Typ: typ}
	case 2:
		return &scalar.Coalesce{Args: []scalar.Expr{sub(typ), sub(typ)}, Typ: typ}
	}
	switch typ {
	case types.BoolType:
		return condition(t, sub)
	case types.IntType, types.Int4Type, types.FloatType, types.DecimalType:
		e := operator(rapid.SampledFrom([]string{"+", "-", "*", "%"}).Draw(t, "operator"), sub(typ), sub(typ))
		if typ == types.IntType && rapid.Bool().Draw(t, "cast") {
			return &scalar.Cast{X: sub(rapid.SampledFrom([]*types.Type{types.Int4Type, types.FloatType, types.BoolType}).Draw(t, "from")), Typ: typ}
		}
		return e
	case types.StringType:
		return operator("||", sub(typ), sub(typ))
	}
	return leaf()
}

func condition(t *rapid.T, sub func(*types.Type) scalar.Expr) scalar.Expr {
	of := rapid.SampledFrom(inputTypes).Draw(t, "type")
	switch rapid.IntRange(0, 6).Draw(t, "condition") {
	case 0:
		return &scalar.And{Args: []scalar.Expr{sub(types.BoolType), sub(types.BoolType), sub(types.BoolType)}}
	case 1:
		return &scalar.Or{Args: []scalar.Expr{sub(types.BoolType), sub(types.BoolType)}}
	case 2:
		return &scalar.Not{X: sub(types.BoolType)}
	case 3:
		return &scalar.IsNull{X: sub(of), Not: rapid.Bool().Draw(t, "not")}
	case 4:
		list := []scalar.Expr{}
		for range rapid.IntRange(1, 4).Draw(t, "items") {
			list = append(list, &scalar.Const{Value: valueOf(t, of), Typ: of})
		}
		return &scalar.In{X: sub(of), List: list}
	case 5:
		e, err := NewOperator(nil, "LIKE", sub(types.StringType), sub(types.StringType))
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	return &scalar.Compare{Op: scalar.CompareOp(rapid.IntRange(0, 7).Draw(t, "op")), Left: sub(of), Right: sub(of)}
}

func valueOf(t *rapid.T, typ *types.Type) types.Datum {
	n := rapid.IntRange(-2, 4).Draw(t, "value")
	if n == 4 {
		return nil
	}
	switch typ {
	case types.FloatType:
		return types.Float(n) / 2
	case types.StringType:
		return types.String([]string{"", "a", "%", "ab", "_b", "\\"}[n+2])
	case types.BoolType:
		return types.Bool(n > 0)
	case types.DecimalType:
		return types.Decimal{Decimal: apd.New(int64(n), -1)}
	case types.DateType:
		return types.Date(n)
	}
	return types.Int(n)
}

// A program gives for every row what Eval gives, and fails if and only if Eval fails for one of them.
func TestProgramsAgreeWithEval(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom(inputTypes).Draw(t, "result")
		e := exprOf(t, typ, 3)
		b := &types.Batch{N: 5}
		var cols []scalar.Col
		for i, c := range inputTypes {
			v := types.NewVec(c, b.N)
			for range b.N {
				v.Append(valueOf(t, c))
			}
			b.Cols, cols = append(b.Cols, v), append(cols, scalar.Col(i+1))
		}
		c := &scalar.Context{}
		p := scalar.Compile(e, cols)
		got, err := p.Run(c, b)
		failed := false
		var chosen []int32
		for row := range b.N {
			want, evalErr := scalar.Eval(c, e, func(col scalar.Col) types.Datum { return b.Cols[col-1].Get(row) })
			if evalErr != nil {
				failed = true
				continue
			}
			if err == nil && (types.Compare(got.Get(row), want) != 0 || (got.Get(row) == nil) != (want == nil)) {
				t.Fatalf("%s: row %d is %v, and %v by Eval", scalar.String(e, nil), row, got.Get(row), want)
			}
			if want == types.Bool(true) {
				chosen = append(chosen, int32(row))
			}
		}
		if failed != (err != nil) {
			t.Fatalf("%s: the program's error is %v, and Eval fails: %v", scalar.String(e, nil), err, failed)
		}
		if typ == types.BoolType && err == nil {
			sel, err := p.Select(c, b, nil)
			if err != nil || len(sel) != len(chosen) {
				t.Fatalf("%s selects %v, %v; want %v", scalar.String(e, nil), sel, err, chosen)
			}
		}
		if again := scalar.Rewrite(e, func(x scalar.Expr) scalar.Expr { return scalar.WithChildren(x, scalar.Children(x)) }); !scalar.Equal(e, again) || scalar.Hash(e) != scalar.Hash(again) {
			t.Fatalf("a copy of %s is not equal to it", scalar.String(e, nil))
		}
	})
}

// BenchmarkProgram filters and computes batches of 1,024 rows: (a + 1) * 2 for those with a > 100 AND f < 0.5 AND s LIKE 'a%'.
func BenchmarkProgram(b *testing.B) {
	batch := &types.Batch{N: types.MaxBatch, Cols: []*types.Vec{types.NewVec(types.IntType, 0), types.NewVec(types.FloatType, 0), types.NewVec(types.StringType, 0)}}
	for i := range batch.N {
		batch.Cols[0].Append(types.Int(i))
		batch.Cols[1].Append(types.Float(float64(i%10) / 10))
		batch.Cols[2].Append(types.String([]string{"abc", "bcd", "acd"}[i%3]))
	}
	must := func(e scalar.Expr, err error) scalar.Expr {
		if err != nil {
			b.Fatal(err)
		}
		return e
	}
	a, f, s := &scalar.Var{Col: 1, Typ: types.IntType}, &scalar.Var{Col: 2, Typ: types.FloatType}, &scalar.Var{Col: 3, Typ: types.StringType}
	n := func(i int) scalar.Expr { return &scalar.Const{Value: types.Int(i), Typ: types.IntType} }
	where := &scalar.And{Args: []scalar.Expr{must(NewOperator(nil, ">", a, n(100))), must(NewOperator(nil, "<", f, &scalar.Const{Value: types.Float(0.5), Typ: types.FloatType})),
		must(NewOperator(nil, "LIKE", s, &scalar.Const{Value: types.String("a%"), Typ: types.StringType}))}}
	value := must(NewOperator(nil, "*", must(NewOperator(nil, "+", a, n(1))), n(2)))
	cols := []scalar.Col{1, 2, 3}
	filter, compute := scalar.Compile(where, cols), scalar.Compile(value, cols)
	c := &scalar.Context{}
	var sel []int32
	b.ReportAllocs()
	for b.Loop() {
		var err error
		if sel, err = filter.Select(c, batch, sel[:0]); err != nil {
			b.Fatal(err)
		}
		if _, err = compute.RunRows(c, batch, sel); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*batch.N), "ns/row")
}
