package integration

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
)

func newContext(postgres bool) *scalar.Context {
	c := &scalar.Context{Settings: scalar.DefaultSettings()}
	if postgres {
		c.Settings.Postgres, c.Settings.IntegerDivision, c.Settings.ExtraFloat = true, true, 1
	}
	return c
}

// evaluate returns the text of an expression's value, "NULL", or "error" and the SQLSTATE.
func evaluate(c *scalar.Context, sql string) string {
	var e scalar.Expr
	var d types.Datum
	parsed, err := parser.ParseExpr(sql)
	if err == nil {
		e, err = build.Constant(c.Settings, parsed)
	}
	if err == nil {
		d, err = scalar.Eval(c, e, nil)
	}
	switch {
	case err != nil:
		return "error " + string(sqlstate.CodeOf(err))
	case d == nil:
		return "NULL"
	}
	return types.FormatText(d, e.Type(), c.Format())
}

// TestExpressions evaluates the lines "expression => result" of a file for each dialect.
func TestExpressions(t *testing.T) {
	for _, dialect := range []string{"postgresql", "cockroachdb"} {
		text, err := os.ReadFile("../testdata/" + dialect)
		if err != nil {
			t.Fatal(err)
		}
		c := newContext(dialect == "postgresql")
		for line := range strings.Lines(string(text)) {
			if line == "\n" || line[0] == '#' {
				continue
			}
			sql, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " => ")
			if got := evaluate(c, sql); got != want {
				t.Errorf("%s: %s\n got %.200s\nwant %s", dialect, sql, got, want)
			}
		}
	}
}

// TestSizeLimit checks that a value beyond the limit is refused before most of it is allocated.
func TestSizeLimit(t *testing.T) {
	soak.Slow(t)
	const big = "repeat('x', 100000)" // its square is 10 GB
	c := newContext(true)
	for _, sql := range []string{
		"repeat(BIG, 100000)",
		"replace(BIG, 'x', BIG)",
		"regexp_replace(BIG, 'x', BIG, 'g')",
		`regexp_replace(BIG, '.*', repeat('\&', 100000))`,
		"format(repeat('%1$s', 100000), BIG)",
		"format('%2147483647s', '')",
		"lpad('', 30000000, '😀')",
		"array_fill(1, ARRAY[100000000])",
		"array_fill(BIG, ARRAY[100000])",
		"array_replace(array_fill(''::text, ARRAY[100000]), '', BIG)",
		"array_to_string(array_fill(1, ARRAY[100000]), BIG)",
		"string_to_array(repeat('x', 10000000), NULL)",
		"jsonb_pretty((repeat('[', 1900) || repeat('1,', 100000) || '1' || repeat(']', 1900))::jsonb)",
		"to_char(now(), repeat('J', 10000000))",
		strings.Repeat("ROW(", 40) + "'a b'" + strings.Repeat(")", 40),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := evaluate(c, strings.ReplaceAll(sql, "BIG", big))
		runtime.ReadMemStats(&after)
		// A growing buffer allocates several times its final size.
		if allocated := after.TotalAlloc - before.TotalAlloc; got != "error 54000" || allocated > 8*types.MaxValueSize {
			t.Errorf("%.100s = %.30s after allocating %d MiB, want error 54000", sql, got, allocated>>20)
		}
	}
}

// TestRepeatedGrowth feeds the result of a call back into it, as a recursive query does.
func TestRepeatedGrowth(t *testing.T) {
	soak.Slow(t)
	text := types.String(strings.Repeat("x", 1<<20))
	constant := func(d types.Datum, typ *types.Type) scalar.Expr { return &scalar.Const{Value: d, Typ: typ} }
	array := constant(types.NewArray(types.StringType, []types.Datum{text}), types.ArrayOf(types.StringType))
	for _, tc := range []struct {
		name string
		x    scalar.Expr
		args int
		want sqlstate.Code
	}{
		{"array_cat", array, 2, "54000"},
		{"concat", constant(text, types.StringType), 2, "54000"},
		{"quote_literal", constant(types.String(strings.Repeat("x", types.MaxValueSize-1)), types.StringType), 1, "54000"},
		{"jsonb_concat", constant(types.StringJSON(string(text)), types.JSONType), 2, "54000"},
		{"jsonb_build_array", constant(types.StringJSON(string(text)), types.JSONType), 2, "54000"},
		{"jsonb_build_array", constant(types.NullJSON, types.JSONType), 1, "54001"},
	} {
		var err error
		rounds := 10 // enough to double 1 MiB past the limit
		if tc.want == "54001" {
			rounds = 3000
		}
		for ; err == nil && rounds > 0; rounds-- {
			var call scalar.Expr
			var d types.Datum
			if call, err = builtins.NewCall(tc.name, []scalar.Expr{tc.x, tc.x}[:tc.args]...); err == nil {
				d, err = scalar.Eval(nil, call, nil)
				tc.x = constant(d, call.Type())
			}
		}
		if err == nil || sqlstate.CodeOf(err) != tc.want {
			t.Errorf("%s: got %v, want %s", tc.name, err, tc.want)
		}
	}
}

// TestBatchMemory evaluates an expression that returns 1 MiB for each row of a batch.
func TestBatchMemory(t *testing.T) {
	batch := &types.Batch{N: 300, Cols: []*types.Vec{types.NewVec(types.IntType, 300)}}
	mebibyte := &scalar.Const{Value: types.String(strings.Repeat("x", 1<<20)), Typ: types.StringType}
	identity := &scalar.Overload{Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], nil }}
	large := &scalar.Call{Overload: identity, Args: []scalar.Expr{mebibyte}, Typ: types.StringType}
	if _, err := scalar.Compile(large, []scalar.Col{1}).Run(nil, batch); err == nil || sqlstate.CodeOf(err) != sqlstate.OutOfMemory {
		t.Errorf("a batch of large results: got %v, want 53200", err)
	}
	small, err := builtins.NewCall("octet_length", large)
	if err != nil {
		t.Fatal(err)
	}
	if v, err := scalar.Compile(small, []scalar.Col{1}).Run(nil, batch); err != nil || v.Get(299) != types.Int(1<<20) {
		t.Errorf("large intermediate results must be evaluated row by row: %v", err)
	}
}
