package row

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/internal/tsearch"
	"simulacrum/db/sql/types"
)

// Invertible reports whether an inverted index can be made of a column of the type.
func Invertible(t *types.Type) bool {
	return (t.Family == types.ArrayFamily || t.Family == types.JSONFamily || t.Family == types.TSVectorFamily) && Keyable(t)
}

// Terms are what an inverted index has entries for, each a value of d's own type. A value that contains another (@>) has all terms of
// that one; the reverse does not hold, so a reader checks the rows that it finds. A term may come more than once.
//
// An array has a term for each item that is not NULL: an array of that item alone. A JSONB has one for each scalar within it: the
// document that has only the keys that lead to it, without the arrays on the way. The keys of a top-level object are terms too, as
// strings: the operator ? asks for these and for top-level strings alike. They come last, since they tell the least.
func Terms(d types.Datum) []types.Datum {
	var terms []types.Datum
	switch d := d.(type) {
	case *types.Array:
		for _, item := range d.Items {
			if item != nil {
				terms = append(terms, types.NewArray(d.Elem, []types.Datum{item}))
			}
		}
	case types.Canonical: // a tsvector, whose terms are its lexemes
		v, _ := tsearch.ParseVector(d.Text) // canonical text is valid
		for _, l := range v {
			terms = append(terms, types.Canonical{Of: d.Of, Text: tsearch.Vector{{Word: l.Word}}.String()})
		}
	case *types.JSON:
		for _, path := range paths(d) {
			terms = append(terms, path)
		}
		for _, key := range d.Keys {
			terms = append(terms, &types.JSON{Kind: types.JSONString, Str: key})
		}
	}
	return terms
}

func paths(j *types.JSON) []*types.JSON {
	if j.Kind != types.JSONArray && j.Kind != types.JSONObject {
		return []*types.JSON{j}
	}
	var all []*types.JSON
	for i, item := range j.Items {
		for _, p := range paths(item) {
			if j.Kind == types.JSONObject {
				p = &types.JSON{Kind: types.JSONObject, Keys: j.Keys[i : i+1], Items: []*types.JSON{p}}
			}
			all = append(all, p)
		}
	}
	return all
}

// Pair is an entry of an index.
type Pair struct {
	Key   keys.Key
	Value []byte
}

// Entries are those that an inverted index has of the row, in the order of their keys.
func (e *Encoder) Entries(row []types.Datum) ([]Pair, error) {
	at := e.key[e.x.indexed-1]
	one := slices.Clone(row)
	var all []Pair
	for _, term := range Terms(row[at]) {
		one[at] = term
		key, value, err := e.Entry(one)
		if err != nil {
			return nil, err
		}
		all = append(all, Pair{key, value})
	}
	slices.SortStableFunc(all, func(a, b Pair) int { return a.Key.Compare(b.Key) })
	return slices.CompactFunc(all, func(a, b Pair) bool { return a.Key.Equal(b.Key) }), nil
}
