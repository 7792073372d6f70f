package row

import (
	"bytes"
	"slices"
	"testing"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/types"
	_ "simulacrum/internal/host/soak" // seeds rapid

	"github.com/cockroachdb/apd/v3"
	"pgregory.net/rapid"
)

// drawJSON draws from few scalars and keys, so that documents often begin alike.
func drawJSON(t *rapid.T, depth int) *types.JSON {
	word := rapid.SampledFrom([]string{"", "a", "a\x00", "b"})
	top := types.JSONObject
	if depth == 0 {
		top = types.JSONTrue
	}
	j := &types.JSON{Kind: types.JSONKind(rapid.IntRange(0, int(top)).Draw(t, "kind"))}
	switch j.Kind {
	case types.JSONString:
		j.Str = word.Draw(t, "string")
	case types.JSONNumber:
		j.Num = apd.New(rapid.SampledFrom([]int64{-10, 0, 1, 10}).Draw(t, "digits"), rapid.Int32Range(-1, 0).Draw(t, "exponent"))
	case types.JSONArray, types.JSONObject:
		for range rapid.IntRange(0, 2).Draw(t, "items") {
			j.Items = append(j.Items, drawJSON(t, depth-1))
			if j.Kind == types.JSONObject {
				j.Keys = append(j.Keys, word.Draw(t, "key"))
			}
		}
		if j.Kind == types.JSONObject {
			return types.ObjectJSON(j.Keys, j.Items)
		}
	}
	return j
}

// drawArray draws arrays that also differ in their dimensions alone.
func drawArray(t *rapid.T, typ *types.Type) *types.Array {
	a := &types.Array{Elem: typ.Elem}
	for range rapid.IntRange(0, 2).Draw(t, "items") {
		a.Items = append(a.Items, drawDatum(t, typ.Elem, "item"))
	}
	if n := int32(len(a.Items)); n > 0 {
		a.Dims = rapid.SampledFrom([][]types.Dim{nil, nil, {{Lower: 0, Length: n}}, {{Lower: 1, Length: 1}, {Lower: 1, Length: n}}, {{Lower: 1, Length: n}, {Lower: 1, Length: 1}}}).Draw(t, "dimensions")
	}
	return a
}

// TestNestedKeysSortAsValuesDo: the elements of arrays and of JSONB compare as the values do, in both directions, and none begins another.
func TestNestedKeysSortAsValuesDo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom([]*types.Type{types.JSONType, types.ArrayOf(types.BoolType), types.ArrayOf(types.StringType), types.ArrayOf(types.JSONType)}).Draw(t, "type")
		desc := rapid.Bool().Draw(t, "descending")
		var values []types.Datum
		var elements [][]byte
		for range 12 {
			d := drawDatum(t, typ, "value")
			e, err := EncodeKey(nil, typ, d, desc)
			if err != nil {
				t.Fatal(err)
			}
			if back, err := DecodeKey(typ, e); err != nil || types.Compare(back, d) != 0 {
				t.Fatalf("%s comes back as %v: %v", types.FormatText(d, typ, nil), back, err)
			}
			values, elements = append(values, d), append(elements, e)
		}
		for i, a := range values {
			for j, b := range values {
				want := types.Compare(a, b)
				if desc {
					want = -want
				}
				if got := bytes.Compare(elements[i], elements[j]); got != want || want != 0 && bytes.HasPrefix(elements[i], elements[j]) {
					t.Fatalf("the elements %x and %x compare as %d, their values as %d", elements[i], elements[j], got, want)
				}
			}
		}
	})
}

// TestContainingValuesHaveAllTerms: an inverted index finds every row for which @> holds, whichever term of the right side is looked up.
func TestContainingValuesHaveAllTerms(t *testing.T) {
	contains, _, _, err := builtins.ResolveOperator(nil, "@>", types.JSONType, types.JSONType)
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		var all []*types.JSON
		for range 20 {
			all = append(all, drawJSON(t, 2))
		}
		for _, a := range all {
			for _, b := range all {
				if yes, _ := contains.Eval(nil, []types.Datum{a, b}); yes != types.Bool(true) {
					continue
				}
				for _, term := range Terms(b) {
					if !slices.ContainsFunc(Terms(a), func(has types.Datum) bool { return types.Compare(has, term) == 0 }) {
						t.Fatalf("%s contains %s, and lacks its term %s", types.FormatText(a, nil, nil), types.FormatText(b, nil, nil), types.FormatText(term, nil, nil))
					}
				}
			}
		}
	})
}
