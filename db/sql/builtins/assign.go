package builtins

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// The overloads of this file implement UPDATE ... SET a[i] = x. They are not registered, so SQL
// cannot call them by name. Their arguments are the old value, x and the subscripts.

// AssignElement returns the function that replaces an element in an array of type t.
func AssignElement(t *types.Type) *scalar.Overload {
	return assignment("assign_element", t, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		old := array(a[0])
		if n := len(old.Dimensions()); n > 0 && n != len(a)-2 {
			return nil, subscriptError("wrong number of array subscripts")
		}
		var bounds []types.Datum
		for _, d := range a[2:] {
			bounds = append(bounds, d, d)
		}
		return replaceSlice(t.Elem, old, types.NewArray(t.Elem, a[1:2]), bounds)
	})
}

// AssignSlice returns the function that replaces a slice in an array of type t. It takes a lower and
// an upper bound for each dimension; a boolean stands for a bound that was omitted.
func AssignSlice(t *types.Type) *scalar.Overload {
	return assignment("assign_slice", t, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[1] == nil && !slices.Contains(a[2:], nil) {
			return array(a[0]), nil
		}
		return replaceSlice(t.Elem, array(a[0]), array(a[1]), a[2:])
	})
}

// AssignJSON returns the function that sets a value in a JSON document, and creates the path to it.
func AssignJSON() *scalar.Overload {
	return assignment("assign_json", types.JSONType, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		s := jsonSetter{value: types.NullJSON}
		if a[1] != nil {
			s.value = json(a[1])
		}
		for _, d := range a[2:] {
			if d == nil {
				return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "jsonb subscript in assignment must not be null")
			}
			s.path = append(s.path, types.FormatText(d, nil, nil))
		}
		if a[0] != nil {
			return checkedJSON(s.set(json(a[0]), 0))
		}
		if _, index := a[2].(types.Int); index {
			return checkedJSON(s.set(types.ArrayJSON(nil), 0))
		}
		return checkedJSON(s.set(types.ObjectJSON(nil, nil), 0))
	})
}

func assignment(name string, t *types.Type, eval evalFunc) *scalar.Overload {
	return &scalar.Overload{Name: name, Params: []*types.Type{types.AnyType}, Variadic: true, NullArgs: true,
		Returns: func([]*types.Type) *types.Type { return t }, Volatility: scalar.Immutable, Eval: eval}
}

func subscriptError(message string) error {
	return sqlstate.New(sqlstate.ArraySubscriptError, "%s", message)
}

// indexRange is the subscripts from low to high, both included.
type indexRange struct{ low, high int64 }

func rangeOf(d types.Dim) indexRange {
	return indexRange{int64(d.Lower), int64(d.Lower) + int64(d.Length) - 1}
}

func (r indexRange) length() int64 { return r.high - r.low + 1 }

// sliceRanges returns the range that bounds select in each dimension of an array.
func sliceRanges(dims []types.Dim, bounds []types.Datum) ([]indexRange, error) {
	const maxDims = 6
	switch n := len(bounds) / 2; {
	case n > maxDims:
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "number of array dimensions (%d) exceeds the maximum allowed (%d)", n, maxDims)
	case slices.Contains(bounds, nil):
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "array subscript in assignment must not be null")
	case len(dims) > 0 && n > len(dims):
		return nil, subscriptError("wrong number of array subscripts")
	}
	ranges := make([]indexRange, max(len(dims), len(bounds)/2))
	for i, d := range dims {
		ranges[i] = rangeOf(d)
	}
	for i, d := range bounds {
		switch n, given := d.(types.Int); {
		case !given && len(dims) == 0:
			return nil, subscriptError("array slice subscript must provide both boundaries")
		case given && i%2 == 0:
			ranges[i/2].low = int64(n)
		case given:
			ranges[i/2].high = int64(n)
		}
	}
	for _, r := range ranges {
		if r.length() < 0 || r.length() == 0 && len(dims) > 0 {
			return nil, subscriptError("upper bound cannot be less than lower bound")
		}
	}
	return ranges, nil
}

// replaceSlice returns a copy of old with the first elements of source in a slice. An empty array
// takes the bounds of the slice, and one with a single dimension grows by NULLs.
func replaceSlice(elem *types.Type, old, source *types.Array, bounds []types.Datum) (types.Datum, error) {
	dims := old.Dimensions()
	ranges, err := sliceRanges(dims, bounds)
	if err != nil {
		return nil, err
	}
	out := &types.Array{Elem: elem}
	count, total := int64(1), int64(1)
	for i, r := range ranges {
		whole := r
		if len(dims) > 0 {
			had := rangeOf(dims[i])
			if whole = (indexRange{min(r.low, had.low), max(r.high, had.high)}); whole != had && len(dims) > 1 {
				return nil, subscriptError("array subscript out of range")
			}
		}
		if count, total = count*r.length(), total*whole.length(); total > types.MaxValueSize {
			return nil, types.ErrValueTooLarge()
		}
		out.Dims = append(out.Dims, types.Dim{Lower: int32(whole.low), Length: int32(whole.length())})
	}
	if count > int64(len(source.Items)) {
		return nil, subscriptError("source array too small")
	}
	var size types.Sizer
	if err := cmp.Or(size.AddCopies(nil, total), checkBounds(out.Dims)); err != nil {
		return nil, err
	}
	out.Items = make([]types.Datum, total)
	if len(dims) > 0 {
		copy(out.Items[dims[0].Lower-out.Dims[0].Lower:], old.Items)
	}
	for n := range count {
		at, stride, rest := int64(0), int64(1), n
		for i, r := range slices.Backward(ranges) {
			at += (r.low + rest%r.length() - int64(out.Dims[i].Lower)) * stride
			stride, rest = stride*int64(out.Dims[i].Length), rest/r.length()
		}
		out.Items[at] = source.Items[n]
	}
	if total == 0 || len(out.Dims) == 1 && out.Dims[0].Lower == 1 {
		out.Dims = nil
	}
	return out, types.CheckSize(out)
}

// jsonSetter stores a value at the end of a path.
type jsonSetter struct {
	path    []string
	value   *types.JSON
	padding types.Sizer // of the nulls that fill gaps in arrays
}

// set returns a copy of j, which is at the given depth of the path, with the value set. If j is
// nil, set creates an array or an object, whichever the next step of the path suits.
func (s *jsonSetter) set(j *types.JSON, depth int) (*types.JSON, error) {
	if depth == len(s.path) {
		return s.value, nil
	}
	key := s.path[depth]
	if j == nil {
		j = types.ObjectJSON(nil, nil)
		if n, err := strconv.ParseInt(strings.TrimSpace(key), 10, 32); err == nil {
			j, key = types.ArrayJSON(nil), strconv.FormatInt(max(n, 0), 10)
		}
	}
	if scalarJSON(j) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot replace existing key").
			WithDetail("The path assumes key is a composite object, but it is a scalar value.")
	}
	if j.Kind == types.JSONObject {
		inner, err := s.set(j.Field(key), depth+1)
		return types.ObjectJSON(append(slices.Clone(j.Keys), key), append(slices.Clone(j.Items), inner)), err
	}
	n, err := pathIndex(key, depth+1)
	switch {
	case err != nil:
		return nil, err
	case n < -len(j.Items):
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "path element at position %d is out of range: %d", depth+1, n)
	case n < 0:
		n += len(j.Items)
	}
	gap := max(n-len(j.Items), -1)
	if err := s.padding.AddCopies(types.NullJSON, int64(max(gap, 0))); err != nil {
		return nil, err
	}
	items := slices.Concat(j.Items, slices.Repeat([]*types.JSON{types.NullJSON}, gap+1))
	items[n], err = s.set(j.At(n), depth+1)
	return types.ArrayJSON(items), err
}
