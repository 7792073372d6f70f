package memo

import (
	"cmp"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// twoRows returns a batch with the given columns, whose IDs begin at 1.
func twoRows(columns [][2]types.Datum) (*types.Batch, []plan.Col) {
	b := &types.Batch{N: 2}
	var cols []plan.Col
	for i, values := range columns {
		v := types.NewVec(types.IntType, 0)
		for _, d := range values {
			v.Append(d)
		}
		b.Cols, cols = append(b.Cols, v), append(cols, plan.Col{ID: scalar.Col(i + 1)})
	}
	return b, cols
}

func TestVerifier(t *testing.T) {
	b, cols := twoRows([][2]types.Datum{{types.Int(1), types.Int(2)}, {types.Int(1), types.Int(1)}, {nil, nil}})
	for i, c := range []struct {
		props Props
		want  string
	}{
		{Props{Min: 2, Max: 2, NotNull: SetOf(1, 2), Const: SetOf(2, 3), Keys: []ColSet{SetOf(1)}}, ""},
		{Props{Max: 2, Keys: []ColSet{SetOf(2, 4)}}, ""}, // the node does not return column 4
		{Props{Max: 1}, "at most 1"},
		{Props{Min: 3, Max: 3}, "at least 3"},
		{Props{Max: 2, NotNull: SetOf(3)}, "is NULL"},
		{Props{Max: 2, Keys: []ColSet{SetOf(2, 3)}}, "same key"},
		{Props{Max: 2, Const: SetOf(1)}, "but differ"},
		{Props{Max: 2, deps: []dep{{SetOf(2), SetOf(1)}}}, "but differ"},
		{Props{Max: 2, Equal: [][2]scalar.Col{{1, 2}}}, `" differ`},
	} {
		verify := c.props.Verifier(&plan.Base{Cols: cols})
		if err := cmp.Or(verify(b), verify(nil)); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("case %d: got %v, want %q", i, err, c.want)
		}
	}
}

func TestVerifierChecksOrder(t *testing.T) {
	b, cols := twoRows([][2]types.Datum{{types.Int(1), types.Int(2)}, {nil, nil}, {types.Int(1), nil}})
	for _, c := range []struct {
		order []plan.Order
		ok    bool
	}{
		{[]plan.Order{{Col: 1}, {Col: 3}}, true},
		{[]plan.Order{{Col: 1, Desc: true}}, false},
		{[]plan.Order{{Col: 2}, {Col: 1, Desc: true}}, false},
		{[]plan.Order{{Col: 3, NullsLast: true}}, true},
		{[]plan.Order{{Col: 3, Desc: true}}, false},
		{[]plan.Order{{Col: 4}, {Col: 1, Desc: true}}, true}, // the node does not return column 4
	} {
		props := Props{Max: 2}
		if err := props.Verifier(&plan.Base{Cols: cols, Ordering: c.order})(b); (err == nil) != c.ok {
			t.Errorf("order %v: got %v", c.order, err)
		}
	}
}
