package builtins

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func json(d types.Datum) *types.JSON { return d.(*types.JSON) }

// checkedJSON returns j, or an error if it is too large or too deeply nested. The parts of j may be
// shared, so building it was cheap; printing or storing it would not be.
func checkedJSON(j *types.JSON, err error) (types.Datum, error) {
	if err == nil {
		err = types.CheckSize(j)
	}
	if err != nil {
		return nil, err
	}
	return j, nil
}

// orNull turns a missing value into NULL.
func orNull(j *types.JSON) (types.Datum, error) {
	if j == nil {
		return nil, nil
	}
	return j, nil
}

// asJSONText is what ->> gives: strings without quotes, and NULL for null.
func asJSONText(j *types.JSON) (types.Datum, error) {
	switch {
	case j == nil || j.Kind == types.JSONNull:
		return nil, nil
	case j.Kind == types.JSONString:
		return types.String(j.Str), nil
	}
	return types.String(j.String()), nil
}

// step goes one level down, by a key or by a number as text.
func step(j *types.JSON, key string) *types.JSON {
	if j.Kind != types.JSONArray {
		return j.Field(key)
	}
	n, err := pathIndex(key, 0)
	if err != nil {
		return nil
	}
	return j.At(n)
}

func path(j *types.JSON, keys []types.Datum) *types.JSON {
	for _, k := range keys {
		if j == nil || k == nil {
			return nil
		}
		j = step(j, text(k))
	}
	return j
}

func addJSON(b *tables) {
	type getter struct {
		op  string
		out func(*types.JSON) (types.Datum, error)
		typ string
	}
	for _, g := range []getter{{"->", orNull, "jsonb"}, {"->>", asJSONText, "text"}} {
		b.registerOperators([]def{
			{g.op + "(jsonb, text) " + g.typ, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return g.out(json(a[0]).Field(text(a[1])))
			}},
			{g.op + "(jsonb, int) " + g.typ, func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				if j := json(a[0]); scalarJSON(j) && postgresDialect(c) { // PostgreSQL stores a scalar as an array of one
					return g.out(types.ArrayJSON([]*types.JSON{j}).At(int(integer(a[1]))))
				}
				return g.out(json(a[0]).At(int(integer(a[1]))))
			}},
		})
	}
	for _, g := range []getter{{"#>", orNull, "jsonb"}, {"#>>", asJSONText, "text"}} {
		b.registerOperators([]def{{g.op + "(jsonb, text[]) " + g.typ, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return g.out(path(json(a[0]), array(a[1]).Items))
		}}})
	}
	exists := func(any bool) evalFunc {
		return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			for _, k := range array(a[1]).Items {
				if err := c.Spend(int64(len(json(a[0]).Items))); err != nil {
					return nil, err
				}
				if k != nil && hasKey(json(a[0]), text(k)) == any {
					return types.Bool(any), nil
				}
			}
			return types.Bool(!any), nil
		}
	}
	contains := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		found, err := containsJSON(c, json(a[0]), json(a[1]), true)
		return types.Bool(found), err
	}
	b.registerOperators([]def{
		{"@>(jsonb, jsonb) bool", contains}, {"<@(jsonb, jsonb) bool", commuted(contains)},
		{"??(jsonb, text) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(hasKey(json(a[0]), text(a[1]))), nil
		}},
		{"||(jsonb, jsonb) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return concatJSON(json(a[0]), json(a[1]))
		}},
		{"-(jsonb, text) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return removeKeys(json(a[0]), []types.Datum{a[1]})
		}},
		{"-(jsonb, text[]) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if err := checkPath(a[1]); err != nil {
				return nil, err
			}
			return removeKeys(json(a[0]), array(a[1]).Items)
		}},
		{"-(jsonb, int) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return removeAt(json(a[0]), int(integer(a[1])))
		}},
		{"#-(jsonb, text[]) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return removePath(json(a[0]), a[1])
		}},
	})
	for _, o := range []*scalar.Overload{overload(scalar.Immutable, def{"|(jsonb, text[]) bool", exists(true)}), overload(scalar.Immutable, def{"&(jsonb, text[]) bool", exists(false)})} {
		o.Name = "?" + o.Name // in a signature the question mark has a meaning
		b.operators[o.Name] = append(b.operators[o.Name], o)
	}
	// PostgreSQL's names for the operators. Drivers that reserve "?" for parameters need them.
	for _, alias := range [][2]string{
		{"@>", "jsonb_contains"}, {"<@", "jsonb_contained"}, {"?|", "jsonb_exists_any"}, {"?&", "jsonb_exists_all"},
		{"||", "jsonb_concat"}, {"-", "jsonb_delete"}, {"#-", "jsonb_delete_path"},
	} {
		for _, o := range b.operators[alias[0]] {
			if o.Params[0] == types.JSONType {
				f := *o
				f.Name = alias[1]
				b.functions[f.Name] = append(b.functions[f.Name], &f)
			}
		}
	}
}

func hasKey(j *types.JSON, key string) bool {
	switch j.Kind {
	case types.JSONObject:
		return j.Field(key) != nil
	case types.JSONArray:
		return slices.ContainsFunc(j.Items, func(it *types.JSON) bool { return it.Kind == types.JSONString && it.Str == key })
	case types.JSONString:
		return j.Str == key
	}
	return false
}

// containsJSON reports whether j contains k. At the top level, an array also contains its scalars.
func containsJSON(c *scalar.Context, j, k *types.JSON, top bool) (bool, error) {
	switch {
	case top && j.Kind == types.JSONArray && scalarJSON(k):
		return anyContainsJSON(c, j.Items, k)
	case j.Kind != k.Kind:
		return false, nil
	case scalarJSON(j):
		return j.Compare(k) == 0, nil
	}
	for i, want := range k.Items {
		candidates := j.Items
		if j.Kind == types.JSONObject {
			candidates = []*types.JSON{j.Field(k.Keys[i])}
			if candidates[0] == nil {
				return false, nil
			}
		}
		if found, err := anyContainsJSON(c, candidates, want); !found {
			return false, err
		}
	}
	return true, nil
}

// anyContainsJSON reports whether one of the items contains k.
func anyContainsJSON(c *scalar.Context, items []*types.JSON, k *types.JSON) (bool, error) {
	if err := c.Spend(comparisonWork * int64(len(items))); err != nil {
		return false, err
	}
	for _, it := range items {
		if found, err := containsJSON(c, it, k, false); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

func concatJSON(j, k *types.JSON) (types.Datum, error) {
	if j.Kind == types.JSONObject && k.Kind == types.JSONObject {
		return checkedJSON(types.ObjectJSON(slices.Concat(j.Keys, k.Keys), slices.Concat(j.Items, k.Items)), nil)
	}
	list := func(x *types.JSON) []*types.JSON {
		if x.Kind == types.JSONArray {
			return x.Items
		}
		return []*types.JSON{x}
	}
	return checkedJSON(types.ArrayJSON(slices.Concat(list(j), list(k))), nil)
}

func scalarJSON(j *types.JSON) bool { return j.Kind != types.JSONArray && j.Kind != types.JSONObject }

func cannotDelete(from, using string) error {
	return sqlstate.New(sqlstate.InvalidParameterValue, "cannot delete from %s%s", from, using)
}

func removeKeys(j *types.JSON, keys []types.Datum) (types.Datum, error) {
	if scalarJSON(j) {
		return nil, cannotDelete("scalar", "")
	}
	out := &types.JSON{Kind: j.Kind, Items: []*types.JSON{}}
	removed := map[string]bool{}
	for _, k := range keys {
		if k != nil {
			removed[text(k)] = true
		}
	}
	for i, it := range j.Items {
		if j.Kind == types.JSONObject && removed[j.Keys[i]] || j.Kind == types.JSONArray && it.Kind == types.JSONString && removed[it.Str] {
			continue
		}
		out.Items = append(out.Items, it)
		if j.Kind == types.JSONObject {
			out.Keys = append(out.Keys, j.Keys[i])
		}
	}
	return out, nil
}

func removeAt(j *types.JSON, n int) (types.Datum, error) {
	switch {
	case scalarJSON(j):
		return nil, cannotDelete("scalar", "")
	case j.Kind == types.JSONObject:
		return nil, cannotDelete("object", " using integer index")
	}
	if n < 0 {
		n += len(j.Items)
	}
	if n < 0 || n >= len(j.Items) {
		return j, nil
	}
	return types.ArrayJSON(slices.Delete(slices.Clone(j.Items), n, n+1)), nil
}

// checkPath returns an error if a list of keys has several dimensions.
func checkPath(keys types.Datum) error {
	if len(array(keys).Dims) > 1 {
		return sqlstate.New(sqlstate.ArraySubscriptError, "wrong number of array subscripts")
	}
	return nil
}

func removePath(j *types.JSON, path types.Datum) (types.Datum, error) {
	if err := checkPath(path); err != nil {
		return nil, err
	}
	if scalarJSON(j) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot delete path in scalar")
	}
	if len(j.Items) == 0 {
		return j, nil
	}
	r, err := change(j, array(path).Items, 1, func(at *types.JSON, key string) (*types.JSON, error) {
		if at.Kind == types.JSONObject {
			d, err := removeKeys(at, []types.Datum{types.String(key)})
			return json(d), err
		}
		n, err := pathIndex(key, 1)
		if err != nil {
			return nil, err
		}
		d, err := removeAt(at, n)
		return json(d), err
	})
	return r, err
}

func pathIndex(key string, depth int) (int, error) {
	n, err := strconv.ParseInt(strings.TrimLeft(key, " \t\n\r"), 10, 32)
	if err != nil {
		return 0, sqlstate.New(sqlstate.InvalidTextRepresentation, "path element at position %d is not an integer: \"%s\"", depth, key)
	}
	return int(n), nil
}

// change rebuilds the values along a path; f changes the object or array that holds the last key. What is not there stays away.
func change(j *types.JSON, keys []types.Datum, depth int, f func(at *types.JSON, key string) (*types.JSON, error)) (*types.JSON, error) {
	if len(keys) == 0 {
		return j, nil
	}
	if keys[0] == nil {
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "path element at position %d is null", depth)
	}
	if scalarJSON(j) {
		return j, nil
	}
	key := text(keys[0])
	if len(keys) == 1 {
		return f(j, key)
	}
	i := 0
	if j.Kind == types.JSONObject {
		k, ok := slices.BinarySearch(j.Keys, key)
		if !ok {
			return j, nil
		}
		i = k
	} else {
		n, err := pathIndex(key, depth)
		if err != nil {
			return nil, err
		}
		if n < 0 {
			n += len(j.Items)
		}
		if n < 0 || n >= len(j.Items) {
			return j, nil
		}
		i = n
	}
	inner, err := change(j.Items[i], keys[1:], depth+1, f)
	if err != nil {
		return nil, err
	}
	out := &types.JSON{Kind: j.Kind, Keys: j.Keys, Items: slices.Clone(j.Items)}
	out.Items[i] = inner
	return out, nil
}
