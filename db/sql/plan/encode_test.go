package plan

import (
	"errors"
	"reflect"
	"testing"

	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

func column(c scalar.Col, t *types.Type) scalar.Expr { return &scalar.Var{Col: c, Typ: t} }

func number(n int) scalar.Expr { return &scalar.Const{Value: types.Int(n), Typ: types.IntType} }

// everything is a part of a plan with all nodes and expressions that can leave the gateway.
func everything(t testing.TB) (Node, *Scan) {
	color := &types.Type{Family: types.EnumFamily, OID: 100007, Name: "color", TypeID: 7, Labels: []string{"red", "blue"}, LabelIDs: []uint32{1, 3}}
	tab := &catalog.Table{Columns: []catalog.Column{
		{ID: 1, Name: "a", Type: types.IntType, State: catalog.Public},
		{ID: 3, Name: "b", Type: color, State: catalog.Public, Missing: []byte{}},
		{ID: 4, Name: "v", Type: types.StringType, State: catalog.Public, Virtual: true},
	}, Indexes: []catalog.Index{
		{ID: 1, Name: "primary", Unique: true, State: catalog.Public, Columns: []catalog.IndexColumn{{Column: 1}}},
		{ID: 2, Name: "by_b", State: catalog.Public, Columns: []catalog.IndexColumn{{Column: 3, Desc: true}}, Suffix: []catalog.ColumnID{1}, Storing: []catalog.ColumnID{4}},
	}}
	tab.ID, tab.Name = 52, "t"
	a, b := Col{ID: 1, Type: types.IntType}, Col{ID: 2, Type: color}
	fetch := []Fetch{{Col: 1, Column: 1}, {Col: 2, Column: 3}}
	va, vb := column(1, types.IntType), column(2, color)
	plus, _, _, err := builtins.ResolveOperator(scalar.DefaultSettings(), "+", types.IntType, types.IntType)
	if err != nil {
		t.Fatal(err)
	}
	like := builtins.Operators("LIKE")[0]
	exprs := []scalar.Expr{
		&scalar.And{Args: []scalar.Expr{&scalar.Compare{Op: scalar.GE, Left: va, Right: number(3)}, &scalar.Not{X: &scalar.IsNull{X: vb, Not: true}}}},
		&scalar.Or{Args: []scalar.Expr{&scalar.In{X: va, List: []scalar.Expr{number(1), number(2)}}, &scalar.IsNull{X: va}}},
		&scalar.Call{Overload: plus, Args: []scalar.Expr{va, number(-1)}, Typ: types.IntType},
		&scalar.Cast{X: va, Typ: types.StringType, Kind: scalar.Assignment},
		&scalar.Case{X: va, Whens: []scalar.When{{Cond: number(1), Then: number(2)}}, Else: number(3), Typ: types.IntType},
		&scalar.Case{Whens: []scalar.When{{Cond: &scalar.IsNull{X: va}, Then: number(2)}}, Typ: types.IntType},
		&scalar.Coalesce{Args: []scalar.Expr{va, number(0)}, Typ: types.IntType},
		&scalar.Subscript{X: &scalar.Array{Items: []scalar.Expr{va, number(0)}, Typ: types.ArrayOf(types.IntType)}, Typ: types.IntType,
			Index: []scalar.Index{{Low: number(1)}, {Slice: true, High: number(2)}}},
		&scalar.Field{X: &scalar.Tuple{Items: []scalar.Expr{va, vb}, Typ: &types.Type{Family: types.TupleFamily, Fields: []*types.Type{types.IntType, color}}}, Index: 1, Typ: color},
		&scalar.Quantified{X: va, Op: scalar.LT, All: true, Array: &scalar.Array{Items: []scalar.Expr{va}, Typ: types.ArrayOf(types.IntType)}},
		&scalar.Quantified{X: &scalar.Cast{X: va, Typ: types.StringType}, Overload: like, Array: &scalar.Array{Typ: types.ArrayOf(types.StringType)}},
	}
	drive := &Scan{B: Base{Cols: []Col{a, b}}, Table: tab, Index: &tab.Indexes[1], Fetch: fetch, Reverse: true, Hint: 7, Filter: exprs[0], Name: "t"}
	whole := &Scan{B: Base{Cols: []Col{{ID: 11, Type: types.IntType}}}, Table: tab, Index: &tab.Indexes[0], Fetch: []Fetch{{Col: 11, Column: 1}}, Name: "t",
		Spans: []Span{{Start: []scalar.Expr{number(1)}, End: []scalar.Expr{number(9)}, EndOut: true}}}
	var n Node = &Filter{B: drive.B, Input: drive, Cond: exprs[1]}
	project := &Project{Input: n, Exprs: append([]scalar.Expr{va, vb}, exprs[2:]...)}
	for i, x := range project.Exprs {
		project.B.Cols = append(project.B.Cols, Col{ID: scalar.Col(20 + i), Type: x.Type()})
	}
	n = &HashJoin{B: project.B, Kind: Semi, Left: project, Right: whole, LeftKeys: []scalar.Col{20}, RightKeys: []scalar.Col{11}, On: exprs[0]}
	n = &MergeJoin{B: project.B, Kind: Anti, Left: n, Right: whole, LeftKeys: []scalar.Col{20}, RightKeys: []scalar.Col{11}, Desc: []bool{true}}
	n = &LoopJoin{B: project.B, Kind: Left, Left: n, Right: &Values{B: Base{Cols: []Col{a}}, Rows: [][]scalar.Expr{{number(5)}}}, On: exprs[1]}
	n = &IndexJoin{B: Base{Cols: []Col{a, b}}, Input: n, Table: tab, Key: []scalar.Col{20}, Fetch: fetch, Filter: exprs[0]}
	n = &LookupJoin{B: Base{Cols: []Col{a, b}}, Kind: Left, Input: n, Table: tab, Index: &tab.Indexes[1], Key: []scalar.Expr{vb}, Fetch: fetch, On: exprs[0]}
	n = &Distinct{B: Base{Cols: []Col{a, b}}, Input: n, Keys: []scalar.Col{1, 2}, Streaming: true}
	n = &Sort{B: Base{Cols: []Col{a, b}}, Input: n, By: []Order{{Col: 1, Desc: true}, {Col: 2, NullsLast: true}}, Limit: 5, Prefix: 1}
	n = &Limit{B: Base{Cols: []Col{a, b}}, Input: n, Count: number(3)}
	sum, _, _, err := builtins.ResolveAggregate("sum", []*types.Type{types.IntType})
	if err != nil {
		t.Fatal(err)
	}
	return &GroupBy{B: Base{Cols: []Col{b, {ID: 40, Type: types.DecimalType}}}, Input: n, Keys: []scalar.Col{2}, Streaming: true,
		Aggs: []Agg{{Func: sum, Args: []scalar.Expr{va}, Distinct: true, Filter: exprs[0], OrderBy: []Order{{Col: 1}}}}}, drive
}

// TestPartsComeBack: what was encoded is decoded as it was.
func TestPartsComeBack(t *testing.T) {
	part, drive := everything(t)
	b, err := Encode(part, drive, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, scan, err := Decode(b)
	if err != nil {
		t.Fatal(err)
	}
	if scan.Index.Name != "by_b" || scan.Spans != nil {
		t.Errorf("the divided scan is of %s", scan.Index.Name)
	}
	again, err := Encode(got, scan, nil)
	if err != nil || !reflect.DeepEqual(again, b) {
		t.Errorf("%d bytes became %d: %v", len(b), len(again), err)
	}
	if want := Explain(&Plan{Root: part}, Detail{}); !reflect.DeepEqual(Explain(&Plan{Root: got}, Detail{}), want) {
		t.Errorf("the plan became another:\n%v\n%v", Explain(&Plan{Root: got}, Detail{}), want)
	}
	if typ := got.Base().Cols[0].Type; !reflect.DeepEqual(typ.LabelIDs, []uint32{1, 3}) {
		t.Errorf("an enum came back as %+v", typ)
	}
}

// TestPartsStay: what only the gateway can do does not leave it, nor does what is too large or too deep.
func TestPartsStay(t *testing.T) {
	_, scan := everything(t)
	random, _, _, err := builtins.ResolveFunction("random", nil)
	if err != nil {
		t.Fatal(err)
	}
	deep := column(1, types.BoolType)
	for range maxPartDepth {
		deep = &scalar.Not{X: deep}
	}
	long := &scalar.Const{Value: types.String(make([]byte, MaxPartBytes)), Typ: types.StringType}
	for name, x := range map[string]scalar.Expr{
		"volatile": &scalar.Call{Overload: random, Typ: types.FloatType}, "subquery": &scalar.Subquery{Typ: types.BoolType}, "deep": deep, "long": long,
		"no value": &scalar.Placeholder{N: 2, Typ: types.IntType}, "a name of the catalog": &scalar.Cast{X: number(1), Typ: types.RegClassType},
	} {
		if _, err := Encode(&Filter{B: scan.B, Input: scan, Cond: x}, scan, []types.Datum{types.Int(1)}); !errors.Is(err, ErrPart) {
			t.Errorf("%s: %v", name, err)
		}
	}
	locked := *scan
	locked.Locking.Strength = 1
	if _, err := Encode(&locked, &locked, nil); !errors.Is(err, ErrPart) {
		t.Errorf("a scan that locks: %v", err)
	}
}

// FuzzDecode: no bytes are more than an error, and what is accepted can be encoded again.
func FuzzDecode(f *testing.F) {
	part, drive := everything(f)
	b, err := Encode(part, drive, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Add(b[:len(b)/2])
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		part, scan, err := Decode(b)
		if err != nil {
			return
		}
		if _, err := Encode(part, scan, nil); err != nil && !errors.Is(err, ErrPart) {
			t.Error(err)
		}
	}))
}
