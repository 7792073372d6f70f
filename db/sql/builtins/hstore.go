package builtins

import (
	"slices"
	"strconv"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addHStore(b *tables) {
	contains := relation(types.HStoreOf, func(x, y types.HStore) bool {
		return !slices.ContainsFunc(y, func(p types.Pair) bool { return !hasPair(x, p) })
	})
	exists, defined := pure(hstoreHasAny), pure(func(a []types.Datum) types.Datum { return types.Bool(hstoreFetch(a) != nil) })
	for _, d := range []struct {
		operator, function, rest string
		eval                     evalFunc
	}{
		{"->", "fetchval", "(hstore, text) text", pure(hstoreFetch)}, {"->", "slice_array", "(hstore, text[]) text[]", pure(hstoreFetchAll)},
		{"??", "exist", "(hstore, text) bool", exists}, {"??|", "exists_any", "(hstore, text[]) bool", exists},
		{"??&", "exists_all", "(hstore, text[]) bool", pure(hstoreHasAll)},
		{"@>", "hs_contains", "(hstore, hstore) bool", contains}, {"<@", "hs_contained", "(hstore, hstore) bool", commuted(contains)},
		{"-", "delete", "(hstore, text) hstore", filterKeys(false)}, {"-", "delete", "(hstore, text[]) hstore", filterKeys(false)},
		{"-", "delete", "(hstore, hstore) hstore", hstoreDifference}, {"||", "hs_concat", "(hstore, hstore) hstore", hstoreConcat},
		{"%%", "hstore_to_array", "(hstore) text[]", hstoreArray(0, 2)}, {"%#", "hstore_to_matrix", "(hstore) text[]", pure(hstoreMatrix)},
	} {
		b.registerOperators([]def{{d.operator + d.rest, d.eval}})
		b.register(scalar.Immutable, []def{{d.function + d.rest, d.eval}})
	}
	b.register(scalar.Immutable, []def{
		{"isexists(hstore, text) bool", exists}, {"defined(hstore, text) bool", defined}, {"isdefined(hstore, text) bool", defined},
		{"slice(hstore, text[]) hstore", filterKeys(true)}, {"akeys(hstore) text[]", hstoreArray(0, 1)}, {"avals(hstore) text[]", hstoreArray(1, 2)},
		{"?hstore(text, text) hstore", hstoreOfPair}, {"?tconvert(text, text) hstore", hstoreOfPair},
		{"?hstore(text[], text[]) hstore", hstoreOfArrays}, {"hstore(text[]) hstore", casting("text[]", "hstore")},
		{"hstore(text) hstore", casting("text", "hstore")},
		{"hstore_to_json(hstore) json", casting("hstore", "json")}, {"hstore_to_jsonb(hstore) jsonb", casting("hstore", "jsonb")},
		{"hstore_to_json_loose(hstore) json", pure(func(a []types.Datum) types.Datum { return types.HStoreOf(a[0]).JSON(true) })},
		{"hstore_to_jsonb_loose(hstore) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.ParseText(string(types.HStoreOf(a[0]).JSON(true)), types.JSONType, nil)
		}},
	})
	b.registerPrinting("?hstore(record) hstore", hstoreOfRecord)
	b.registerTyped(scalar.Stable, "?populate_record(anyelement, hstore) anyelement", populateFromHStore)
	b.operators["#="] = []*scalar.Overload{b.typedOverload(scalar.Stable, "?#=(anyelement, hstore) anyelement", populateFromHStore)}
	b.registerSets([]set{
		{"skeys(hstore)", "skeys text", hstoreRows(0, 1)}, {"svals(hstore)", "svals text", hstoreRows(1, 2)},
		{"each(hstore)", "key text, value text", hstoreRows(0, 2)},
	})
}

// itemsOf returns the elements of an array, or a list of d alone.
func itemsOf(d types.Datum) []types.Datum {
	if a, ok := d.(*types.Array); ok {
		return a.Items
	}
	return []types.Datum{d}
}

// hstoreAsJSON converts an hstore to json, as to_json and its relatives do. It returns other values unchanged.
func hstoreAsJSON(d types.Datum) types.Datum {
	if d != nil && d.Family() == types.HStoreType.Family {
		return types.HStoreOf(d).JSON(false)
	}
	return d
}

func hasPair(h types.HStore, p types.Pair) bool {
	value, ok := h.Get(p.Key)
	return ok && value == p.Value
}

func hstoreFetch(a []types.Datum) types.Datum {
	value, _ := types.HStoreOf(a[0]).Get(a[1])
	return value
}

func hstoreFetchAll(a []types.Datum) types.Datum {
	h, out := types.HStoreOf(a[0]), *array(a[1])
	out.Items = slices.Clone(out.Items)
	for i, key := range out.Items {
		out.Items[i], _ = h.Get(key)
	}
	return &out
}

func hstoreHasAny(a []types.Datum) types.Datum {
	h := types.HStoreOf(a[0])
	return types.Bool(slices.ContainsFunc(itemsOf(a[1]), func(key types.Datum) bool { _, ok := h.Get(key); return ok }))
}

func hstoreHasAll(a []types.Datum) types.Datum {
	h := types.HStoreOf(a[0])
	return types.Bool(!slices.ContainsFunc(itemsOf(a[1]), func(key types.Datum) bool { _, ok := h.Get(key); return !ok && key != nil }))
}

// filterKeys returns a function that keeps or removes the keys in its second argument.
func filterKeys(keep bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		listed := map[types.Datum]bool{}
		for _, key := range itemsOf(a[1]) {
			listed[key] = true
		}
		return slices.DeleteFunc(types.HStoreOf(a[0]), func(p types.Pair) bool { return listed[p.Key] != keep }).Datum()
	}
}

func hstoreDifference(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	other := types.HStoreOf(a[1])
	return slices.DeleteFunc(types.HStoreOf(a[0]), func(p types.Pair) bool { return hasPair(other, p) }).Datum()
}

func hstoreConcat(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	return append(types.HStoreOf(a[1]), types.HStoreOf(a[0])...).Datum()
}

// hstoreArray returns a function that lists the fields [from:to] of each (key, value).
func hstoreArray(from, to int) evalFunc {
	return pure(func(a []types.Datum) types.Datum {
		var items []types.Datum
		for _, p := range types.HStoreOf(a[0]) {
			items = append(items, []types.Datum{p.Key, p.Value}[from:to]...)
		}
		return types.NewArray(types.StringType, items)
	})
}

// hstoreRows is like hstoreArray, with a row for each pair.
func hstoreRows(from, to int) func(*scalar.Context, []types.Datum) (rows, error) {
	return func(_ *scalar.Context, a []types.Datum) (rows, error) {
		h := types.HStoreOf(a[0])
		return each(len(h), func(i int) []types.Datum { return []types.Datum{h[i].Key, h[i].Value}[from:to] }), nil
	}
}

func hstoreMatrix(a []types.Datum) types.Datum {
	out := types.NewArray(types.StringType, a[0].(*types.Structured).Parts)
	if n := len(out.Items); n > 0 {
		out.Dims = []types.Dim{{Lower: 1, Length: int32(n / 2)}, {Lower: 1, Length: 2}}
	}
	return out
}

func hstoreOfPair(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	return types.HStore{{Key: a[0], Value: a[1]}}.Datum()
}

func hstoreOfArrays(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	keys := array(a[0])
	if len(keys.Dims) > 1 || a[1] != nil && !slices.Equal(keys.Dimensions(), array(a[1]).Dimensions()) {
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "arrays must have one dimension and the same bounds")
	}
	h := make(types.HStore, len(keys.Items))
	for i, key := range keys.Items {
		if h[i].Key = key; a[1] != nil {
			h[i].Value = array(a[1]).Items[i]
		}
	}
	return h.Datum()
}

// recordFields returns the names and values of the fields of a row, which may be NULL.
func recordFields(d types.Datum, t *types.Type) (names, values []types.Datum, err error) {
	row, _ := d.(*types.Tuple)
	if t == nil || t.Family != types.TupleFamily || row != nil && len(row.Items) != len(t.Fields) {
		return nil, nil, sqlstate.New(sqlstate.DatatypeMismatch, "first argument must be a row of a known type")
	}
	if values = make([]types.Datum, len(t.Fields)); row != nil {
		copy(values, row.Items)
	}
	for i := range values {
		if names = append(names, types.String("f"+strconv.Itoa(i+1))); i < len(t.Labels) {
			names[i] = types.String(t.Labels[i])
		}
	}
	return names, values, nil
}

func hstoreOfRecord(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	names, values, err := recordFields(a[0], t.at(0))
	if err != nil {
		return nil, err
	}
	h := make(types.HStore, len(names))
	for i, value := range values {
		if h[i].Key = names[i]; value != nil {
			h[i].Value = types.String(types.FormatText(value, t[0].Fields[i], c.Format()))
		}
	}
	return h.Datum()
}

func populateFromHStore(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	names, values, err := recordFields(a[0], t.at(0))
	if err != nil || a[1] == nil {
		return a[0], err
	}
	h := types.HStoreOf(a[1])
	for i, name := range names {
		if value, ok := h.Get(name); ok {
			if values[i], err = types.Cast(value, types.StringType, t[0].Fields[i], c.Format(), types.Assignment); err != nil {
				return nil, err
			}
		}
	}
	return types.NewTuple(values...), nil
}
