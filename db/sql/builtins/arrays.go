package builtins

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// array returns an argument as an array; NULL is an empty one.
func array(d types.Datum) *types.Array {
	if a, ok := d.(*types.Array); ok {
		return a
	}
	return &types.Array{}
}

func oneDimensional(a *types.Array, what string) error {
	if len(a.Dimensions()) > 1 {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported for multidimensional arrays", what)
	}
	return nil
}

//house:flat declarations
func addArrays(b *tables) {
	appendTo := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return extend(a[0], a[1], false) }
	prepend := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return extend(a[1], a[0], true) }
	cat := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return concatArrays(a[0], a[1]) }
	contains := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		lacks, err := anyItem(c, array(a[1]), array(a[0]), false)
		return !lacks, err
	}
	b.registerOperators([]def{
		{"?||(anyarray, anyarray) anyarray", cat}, {"?||(anyarray, anyelement) anyarray", appendTo}, {"?||(anyelement, anyarray) anyarray", prepend},
		{"@>(anyarray, anyarray) bool", contains}, {"<@(anyarray, anyarray) bool", commuted(contains)},
		{"&&(anyarray, anyarray) bool", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return anyItem(c, array(a[0]), array(a[1]), true)
		}},
	})
	b.register(scalar.Immutable, []def{
		{"?array_append(anyarray, anyelement) anyarray", appendTo}, {"?array_prepend(anyelement, anyarray) anyarray", prepend}, {"?array_cat(anyarray, anyarray) anyarray", cat},
		{"array_length(anyarray, int) int", bound(func(d types.Dim) int64 { return int64(d.Length) })},
		{"array_lower(anyarray, int) int", bound(func(d types.Dim) int64 { return int64(d.Lower) })},
		{"array_upper(anyarray, int) int", bound(func(d types.Dim) int64 { return int64(d.Lower) + int64(d.Length) - 1 })},
		{"cardinality(anyarray) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(len(array(a[0]).Items)), nil
		}},
		{"array_ndims(anyarray) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if n := len(array(a[0]).Dimensions()); n > 0 {
				return types.Int(n), nil
			}
			return nil, nil
		}},
		{"array_dims(anyarray) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			var s strings.Builder
			for _, d := range array(a[0]).Dimensions() {
				s.WriteString("[" + types.FormatText(types.Int(d.Lower), nil, nil) + ":" + types.FormatText(types.Int(d.Lower+d.Length-1), nil, nil) + "]")
			}
			if s.Len() == 0 {
				return nil, nil
			}
			return types.String(s.String()), nil
		}},
		{"?array_position(anyarray, anyelement) int", arrayPosition}, {"?array_position(anyarray, anyelement, int) int", arrayPosition},
		{"?array_positions(anyarray, anyelement) int[]", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] == nil {
				return nil, nil
			}
			x := array(a[0])
			var out []types.Datum
			for i := indexOf(x, a[1], 0); i >= 0; i = indexOf(x, a[1], i+1) {
				out = append(out, types.Int(i)+types.Int(x.Dimensions()[0].Lower))
			}
			return types.NewArray(types.IntType, out), oneDimensional(x, "searching for elements")
		}},
		{"?array_remove(anyarray, anyelement) anyarray", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] == nil {
				return nil, nil
			}
			return mapItems(array(a[0]), func(d types.Datum) (types.Datum, bool) { return d, !equalItems(d, a[1]) }), oneDimensional(array(a[0]), "removing elements")
		}},
		{"?array_replace(anyarray, anyelement, anyelement) anyarray", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] == nil {
				return nil, nil
			}
			out := mapItems(array(a[0]), func(d types.Datum) (types.Datum, bool) {
				if equalItems(d, a[1]) {
					return a[2], true
				}
				return d, true
			})
			return out, types.CheckSize(out.Items...)
		}},
		{"?string_to_array(text, text) text[]", stringToArray}, {"?string_to_array(text, text, text) text[]", stringToArray},
		{"?array_fill(anyelement, int[]) anyarray", arrayFill}, {"?array_fill(anyelement, int[], int[]) anyarray", arrayFill},
		{"trim_array(anyarray, int) anyarray", trimArray},
	})
	b.registerPrinting("?array_to_string(anyarray, text) text", arrayToString)
	b.registerPrinting("?array_to_string(anyarray, text, text) text", arrayToString)
}

func equalItems(a, b types.Datum) bool { return types.Compare(a, b) == 0 }

func indexOf(a *types.Array, d types.Datum, from int) int {
	for i := from; i < len(a.Items); i++ {
		if equalItems(a.Items[i], d) {
			return i
		}
	}
	return -1
}

// anyItem reports whether some item of x is present in y, or is absent from it. NULL is always absent.
func anyItem(c *scalar.Context, x, y *types.Array, present bool) (types.Bool, error) {
	for _, it := range x.Items {
		if (it != nil && indexOf(y, it, 0) >= 0) == present {
			return true, nil
		}
		if err := c.Spend(comparisonWork * int64(len(y.Items))); err != nil {
			return false, err
		}
	}
	return false, nil
}

func mapItems(a *types.Array, f func(types.Datum) (types.Datum, bool)) *types.Array {
	out := &types.Array{Elem: a.Elem}
	for _, it := range a.Items {
		if d, keep := f(it); keep {
			out.Items = append(out.Items, d)
		}
	}
	if len(out.Items) == len(a.Items) {
		out.Dims = a.Dims
	} else if len(a.Dims) == 1 && len(out.Items) > 0 {
		out.Dims = []types.Dim{{Lower: a.Dims[0].Lower, Length: int32(len(out.Items))}}
	}
	return out
}

func bound(f func(types.Dim) int64) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		dims, n := array(a[0]).Dimensions(), integer(a[1])
		if n < 1 || n > int64(len(dims)) {
			return nil, nil
		}
		return types.Int(f(dims[n-1])), nil
	}
}

// extend adds an element at the end or the beginning; NULL counts as an empty array.
func extend(to, d types.Datum, front bool) (types.Datum, error) {
	a := array(to)
	if len(a.Dimensions()) > 1 {
		return nil, sqlstate.New("22000", "argument must be empty or one-dimensional array")
	}
	if err := types.CheckSize(a, d); err != nil {
		return nil, err
	}
	out := &types.Array{Elem: a.Elem, Items: make([]types.Datum, 0, len(a.Items)+1)}
	if front {
		out.Items = append(append(out.Items, d), a.Items...)
	} else {
		out.Items = append(append(out.Items, a.Items...), d)
	}
	if a.Dims != nil && len(a.Items) > 0 {
		lower := a.Dims[0].Lower
		out.Dims = []types.Dim{{Lower: lower, Length: int32(len(out.Items))}}
	}
	return out, checkBounds(out.Dims)
}

// checkBounds fails if an upper bound does not fit in an INT4.
func checkBounds(dims []types.Dim) error {
	for _, d := range dims {
		if int64(d.Lower)+int64(d.Length) > math.MaxInt32 {
			return sqlstate.New(sqlstate.ProgramLimitExceeded, "array lower bound is too large: %d", d.Lower)
		}
	}
	return nil
}

func concatArrays(x, y types.Datum) (types.Datum, error) {
	switch {
	case x == nil && y == nil:
		return nil, nil
	case x == nil || len(array(x).Items) == 0 && y != nil:
		return y, nil
	case y == nil || len(array(y).Items) == 0:
		return x, nil
	}
	if err := types.CheckSize(x, y); err != nil {
		return nil, err
	}
	a, b := array(x), array(y)
	da, db := a.Dimensions(), b.Dimensions()
	out := &types.Array{Elem: a.Elem, Items: slices.Concat(a.Items, b.Items)}
	same := slices.Equal[[]types.Dim]
	var dims []types.Dim
	switch {
	case len(da) == len(db) && same(da[1:], db[1:]):
		dims = append(dims, da...)
		dims[0].Length += db[0].Length
	case len(da) == len(db)+1 && same(da[1:], db):
		dims = append(dims, da...)
		dims[0].Length++
	case len(db) == len(da)+1 && same(db[1:], da):
		dims = append(dims, db...)
		dims[0].Length++
	default:
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "cannot concatenate incompatible arrays").WithDetail("Arrays with differing dimensions are not compatible for concatenation.")
	}
	if len(dims) > 1 || dims[0].Lower != 1 {
		out.Dims = dims
	}
	return out, checkBounds(dims)
}

func arrayPosition(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	x := array(a[0])
	if err := oneDimensional(x, "searching for elements"); err != nil || len(x.Items) == 0 || a[1] == nil && indexOf(x, nil, 0) < 0 {
		return nil, err
	}
	lower, from := int64(1), int64(0)
	if d := x.Dimensions(); len(d) == 1 {
		lower = int64(d[0].Lower)
	}
	if len(a) == 3 {
		if a[2] == nil {
			return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "initial position must not be null")
		}
		from = min(max(integer(a[2]), lower), math.MaxInt32) - lower
	}
	if i := indexOf(x, a[1], int(min(from, int64(len(x.Items))))); i >= 0 {
		return types.Int(int64(i) + lower), nil
	}
	return nil, nil
}

func arrayToString(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	if a[0] == nil || a[1] == nil {
		return nil, nil
	}
	x := array(a[0])
	elem := x.Elem
	if t != nil {
		elem = t[0].Elem
	}
	var b textBuilder
	separator := ""
	for _, it := range x.Items {
		if it == nil && len(a) == 3 {
			it = a[2]
		}
		if it != nil && b.err == nil {
			b.write(separator)
			b.write(types.FormatText(it, elem, c.Format()))
			separator = text(a[1])
		}
	}
	return b.result()
}

func stringToArray(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if a[0] == nil {
		return nil, nil
	}
	s := text(a[0])
	parts := slices.Values([]string{s})
	switch {
	case s == "":
		return types.NewArray(types.StringType, nil), nil
	case a[1] == nil || text(a[1]) != "":
		separator := types.TextOf(a[1])
		var size types.Sizer
		if err := size.AddCopies(nil, int64(strings.Count(s, separator))); err != nil {
			return nil, err
		}
		parts = strings.SplitSeq(s, separator)
	}
	var items []types.Datum
	for part := range parts {
		if len(a) == 3 && a[2] == types.String(part) {
			items = append(items, nil)
		} else {
			items = append(items, types.String(part))
		}
	}
	return types.NewArray(types.StringType, items), nil
}

// arrayFill implements array_fill(value, lengths [, lower bounds]).
func arrayFill(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if _, nested := a[0].(*types.Array); nested {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "could not find array type for an array")
	}
	for _, d := range a[1:] {
		if d == nil {
			return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "dimension array or low bound array cannot be null")
		}
		if indexOf(array(d), nil, 0) >= 0 {
			return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "dimension values cannot be null")
		}
	}
	if slices.ContainsFunc(a[1:], func(d types.Datum) bool { return len(array(d).Dimensions()) > 1 }) {
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "wrong number of array subscripts").WithDetail("Dimension array must be one dimensional.")
	}
	if len(a) == 3 && len(array(a[2]).Items) != len(array(a[1]).Items) {
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "wrong number of array subscripts").WithDetail("Low bound array has different size than dimensions array.")
	}
	out, total := &types.Array{}, int64(1)
	for i, d := range array(a[1]).Items {
		dim := types.Dim{Lower: 1, Length: int32(integer(d))}
		if len(a) == 3 {
			lower, err := types.Fit(array(a[2]).Items[i], types.Int4Type, types.Explicit)
			if err != nil {
				return nil, err
			}
			dim.Lower = int32(integer(lower))
		}
		if total *= integer(d); integer(d) < 0 || integer(d) > 1<<27 || total > 1<<27 || i >= 6 {
			return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "array size exceeds the maximum allowed (%d)", 1<<27)
		}
		out.Dims = append(out.Dims, dim)
	}
	if len(out.Dims) == 0 || total == 0 {
		return &types.Array{}, nil
	}
	var size types.Sizer
	if err := cmp.Or(size.AddCopies(a[0], total), checkBounds(out.Dims)); err != nil {
		return nil, err
	}
	out.Items = make([]types.Datum, total)
	for i := range out.Items {
		out.Items[i] = a[0]
	}
	if len(out.Dims) == 1 && out.Dims[0].Lower == 1 {
		out.Dims = nil
	}
	return out, nil
}

// trimArray cuts n elements, or rows of a matrix, at the end.
func trimArray(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	x, n := array(a[0]), integer(a[1])
	dims := slices.Clone(x.Dimensions())
	have := int64(0)
	if len(dims) > 0 {
		have = int64(dims[0].Length)
	}
	if n < 0 || n > have {
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "number of elements to trim must be between 0 and %d", have)
	}
	if n == have {
		return types.NewArray(x.Elem, nil), nil
	}
	dims[0].Length -= int32(n)
	out := types.NewArray(x.Elem, x.Items[:int64(len(x.Items))/have*(have-n)])
	if len(dims) > 1 { // a slice counts from 1
		for i := range dims {
			dims[i].Lower = 1
		}
		out.Dims = dims
	}
	return out, nil
}
