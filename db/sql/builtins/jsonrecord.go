package builtins

import (
	"strconv"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// The functions of this file are the parts from which package build assembles jsonb_to_record and
// its relatives. They are not registered, so SQL cannot call them by name.

// JSONObjects returns a set-returning function for the SQL function name. With many it yields the
// objects in a JSON array. Otherwise it yields its argument, which must be an object or NULL.
func JSONObjects(name string, many bool) *scalar.SetFunc {
	return &scalar.SetFunc{Name: name, Params: []*types.Type{types.JSONType}, NullArgs: !many,
		Columns: func([]*types.Type) ([]string, []*types.Type) {
			return []string{"object"}, []*types.Type{types.JSONType}
		},
		Start: func(_ *scalar.Context, a []types.Datum) (rows, error) {
			if !many {
				return items([]types.Datum{a[0]}), checkObject(a[0])
			}
			j := json(a[0])
			if j.Kind != types.JSONArray {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot call %s on a non-array", name)
			}
			for _, item := range j.Items {
				if item.Kind != types.JSONObject {
					return nil, sqlstate.New(sqlstate.InvalidParameterValue, "argument of %s must be an array of objects", name)
				}
			}
			return each(len(j.Items), func(i int) []types.Datum { return []types.Datum{j.Items[i]} }), nil
		}}
}

func checkObject(d types.Datum) error {
	j, isRaw := d.(types.RawJSON)
	if isRaw && j.Kind() != types.JSONObject || !isRaw && d != nil && json(d).Kind != types.JSONObject {
		return sqlstate.New(sqlstate.InvalidParameterValue, "cannot populate a row from a JSON value that is not an object")
	}
	return nil
}

// JSONField returns a function of an object, a key and a default. It converts the value of the key
// to type t, or returns the default if the object is NULL or lacks the key.
func JSONField(t *types.Type) *scalar.Overload {
	// The name includes the type because the optimizer compares expressions by their text.
	return &scalar.Overload{Name: "json_field<" + t.SQL() + ">", Params: []*types.Type{types.JSONType, types.StringType, t}, NullArgs: true, Work: workBySize,
		Returns: func([]*types.Type) *types.Type { return t }, Volatility: scalar.Stable,
		Eval: func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if err := checkObject(a[0]); err != nil || a[0] == nil {
				return a[2], err
			}
			if j := json(a[0]).Field(text(a[1])); j != nil {
				return fromJSON(j, t, a[2], c.Format())
			}
			return a[2], nil
		}}
}

// fromJSON converts j to type t. Scalars and strings go through the type's input function. A row
// keeps the fields of base, which may be nil, for the keys that j lacks.
func fromJSON(j *types.JSON, t *types.Type, base types.Datum, f *types.Format) (types.Datum, error) {
	switch {
	case j == nil || j.Kind == types.JSONNull:
		return nil, nil
	case t.Family == types.JSONFamily:
		return j, nil
	case t.Family == types.RawJSONFamily:
		return types.RawJSON(j.String()), nil
	case j.Kind == types.JSONString:
		return types.ParseText(j.Str, t, f)
	case t.Family == types.ArrayFamily:
		return arrayFromJSON(j, t.Elem, f, nestingOf(j))
	case t.Family == types.TupleFamily:
		return tupleFromJSON(j, t, base, f)
	}
	return types.ParseText(j.String(), t, f)
}

// nestingOf returns how many arrays enclose the first element of j that is not an array.
func nestingOf(j *types.JSON) (n int) {
	for ; j != nil && j.Kind == types.JSONArray; j = j.At(0) {
		n++
	}
	return n
}

func arrayFromJSON(j *types.JSON, elem *types.Type, f *types.Format, dims int) (types.Datum, error) {
	if j.Kind != types.JSONArray {
		return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "expected JSON array")
	}
	list := make([]types.Datum, len(j.Items))
	for i, item := range j.Items {
		var err error
		if dims > 1 {
			list[i], err = arrayFromJSON(item, elem, f, dims-1)
		} else {
			list[i], err = fromJSON(item, elem, nil, f)
		}
		if err != nil {
			return nil, err
		}
	}
	if dims == 1 {
		return types.NewArray(elem, list), nil
	}
	out, err := types.Nest(elem, list)
	if err == nil {
		return out, nil
	}
	if sqlstate.CodeOf(err) == sqlstate.ArraySubscriptError {
		return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "malformed JSON array").
			WithDetail("Multidimensional arrays must have sub-arrays with matching dimensions.")
	}
	return nil, err
}

func tupleFromJSON(j *types.JSON, t *types.Type, base types.Datum, f *types.Format) (types.Datum, error) {
	if err := checkObject(j); err != nil {
		return nil, err
	}
	fields := make([]types.Datum, len(t.Fields))
	if row, ok := base.(*types.Tuple); ok {
		copy(fields, row.Items)
	}
	for i, field := range t.Fields {
		key := "f" + strconv.Itoa(i+1)
		if i < len(t.Labels) {
			key = t.Labels[i]
		}
		value := j.Field(key)
		if value == nil {
			continue
		}
		var err error
		if fields[i], err = fromJSON(value, field, fields[i], f); err != nil {
			return nil, err
		}
	}
	return types.NewTuple(fields...), nil
}

// RawJSONObjects is JSONObjects for the type json.
func RawJSONObjects(name string, many bool) *scalar.SetFunc {
	return &scalar.SetFunc{Name: name, Params: []*types.Type{types.RawJSONType}, NullArgs: !many,
		Columns: func([]*types.Type) ([]string, []*types.Type) {
			return []string{"object"}, []*types.Type{types.RawJSONType}
		},
		Start: pacedStart(func(_ *scalar.Context, a []types.Datum) (rows, error) {
			if !many {
				return items([]types.Datum{a[0]}), checkObject(a[0])
			}
			list, err := rawItems(name, a[0], types.JSONArray)
			for _, item := range list {
				if item.Kind() != types.JSONObject {
					return nil, sqlstate.New(sqlstate.InvalidParameterValue, "argument of %s must be an array of objects", name)
				}
			}
			return each(len(list), func(i int) []types.Datum { return []types.Datum{list[i]} }), err
		})}
}

// RawJSONField is JSONField for an object of the type json.
func RawJSONField(t *types.Type) *scalar.Overload {
	o := JSONField(t)
	o.Params[0] = types.RawJSONType
	o.Eval = func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		if err := checkObject(a[0]); err != nil || a[0] == nil {
			return a[2], err
		}
		value, err := raw(a[0]).Field(text(a[1]))
		if err != nil || value == "" {
			return a[2], err
		}
		return fromRawJSON(value, t, a[2], c.Format())
	}
	return o
}

// fromRawJSON is fromJSON for the type json. A result of type json or text keeps the original text.
func fromRawJSON(j types.RawJSON, t *types.Type, base types.Datum, f *types.Format) (types.Datum, error) {
	switch kind := j.Kind(); {
	case kind == types.JSONNull:
		return nil, nil
	case t.Family == types.RawJSONFamily:
		return j, nil
	case kind != types.JSONString && t.Family != types.ArrayFamily && t.Family != types.TupleFamily:
		return types.ParseText(string(j), t, f)
	}
	parsed, err := types.ParseJSON(string(j))
	if err != nil {
		return nil, err
	}
	return fromJSON(parsed, t, base, f)
}
