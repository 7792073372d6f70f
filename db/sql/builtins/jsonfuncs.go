package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// ToJSON makes JSON of any value, as to_jsonb does: numbers and booleans stay what they are, arrays and rows become arrays and objects, and everything else its text.
func ToJSON(d types.Datum, t *types.Type, f *types.Format) *types.JSON {
	switch x := hstoreAsJSON(d).(type) {
	case nil:
		return types.NullJSON
	case *types.JSON:
		return x
	case types.RawJSON:
		if j, err := types.ParseJSON(string(x)); err == nil { // callers use checkFitsJSONB
			return j
		}
	case types.Bool:
		return types.BoolJSON(bool(x))
	case types.Int:
		if t == nil || t.OID != types.OIDXID8 { // a transaction ID is no number
			return types.IntJSON(int64(x))
		}
	case types.Decimal:
		if x.Form == apd.Finite {
			return types.NumberJSON(x.Decimal)
		}
	case types.Float:
		if x-x == 0 {
			n, _, err := apd.NewFromString(types.FormatText(x, t, nil))
			if err == nil {
				return types.NumberJSON(types.RoundDecimal(n, max(-n.Exponent, 0)))
			}
		}
	case *types.Array:
		elem := x.Elem
		if t != nil && t.Elem != nil {
			elem = t.Elem
		}
		items, _ := nestedJSON(x.Items, x.Dimensions(), elem, f)
		return types.ArrayJSON(items)
	case *types.Tuple:
		return tupleJSON(x, t, f)
	case types.Timestamp, types.TimestampTZ:
		s, bc := strings.CutSuffix(strings.Replace(types.FormatText(d, t, f), " ", "T", 1), " BC")
		if n := len(s); n > 3 && (s[n-3] == '+' || s[n-3] == '-') && d.Family() == types.TimestampTZFamily {
			s += ":00"
		}
		if bc {
			s += " BC"
		}
		return types.StringJSON(s)
	}
	return types.StringJSON(types.FormatText(d, t, f))
}

func nestedJSON(items []types.Datum, dims []types.Dim, elem *types.Type, f *types.Format) ([]*types.JSON, []types.Datum) {
	out := []*types.JSON{}
	if len(dims) == 0 {
		return out, nil
	}
	for range dims[0].Length {
		if len(dims) > 1 {
			var inner []*types.JSON
			inner, items = nestedJSON(items, dims[1:], elem, f)
			out = append(out, types.ArrayJSON(inner))
			continue
		}
		out = append(out, ToJSON(items[0], elem, f))
		items = items[1:]
	}
	return out, items
}

func tupleJSON(x *types.Tuple, t *types.Type, f *types.Format) *types.JSON {
	keys, values := make([]string, len(x.Items)), make([]*types.JSON, len(x.Items))
	for i, it := range x.Items {
		name, typ := fieldOf(t, i)
		keys[i], values[i] = name, ToJSON(it, typ, f)
	}
	return types.ObjectJSON(keys, values)
}

func addJSONFunctions(b *tables) {
	for _, p := range []string{"json", "jsonb"} {
		b.registerPrinting("to_"+p+"(any) jsonb", toJSON)
		b.registerPrinting("?"+p+"_build_array(any...) jsonb", buildArray)
		b.registerPrinting("?"+p+"_build_object(any...) jsonb", buildObject)
		b.register(scalar.Immutable, []def{
			{p + "_typeof(jsonb) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return jsonKindName(json(a[0]).Kind), nil
			}},
			{p + "_array_length(jsonb) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				switch j := json(a[0]); j.Kind {
				case types.JSONArray:
					return types.Int(len(j.Items)), nil
				case types.JSONObject:
					return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot get array length of a non-array")
				}
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot get array length of a scalar")
			}},
			{p + "_extract_path(jsonb, text...) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return orNull(path(json(a[0]), a[1:])) }},
			{p + "_extract_path_text(jsonb, text...) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return asJSONText(path(json(a[0]), a[1:]))
			}},
			{p + "_object(text[]) jsonb", jsonObject}, {p + "_object(text[], text[]) jsonb", jsonObject},
			{p + "_strip_nulls(jsonb) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return stripNulls(json(a[0])), nil }},
			{p + "_pretty(jsonb) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				var b textBuilder
				writePretty(&b, json(a[0]), "\n")
				return b.result()
			}},
			{p + "_set(jsonb, text[], jsonb) jsonb", jsonSet}, {p + "_set(jsonb, text[], jsonb, bool) jsonb", jsonSet},
			{p + "_insert(jsonb, text[], jsonb) jsonb", jsonInsert}, {p + "_insert(jsonb, text[], jsonb, bool) jsonb", jsonInsert},
			{p + "_exists(jsonb, text) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return types.Bool(hasKey(json(a[0]), text(a[1]))), nil
			}},
			{p + "_valid(text) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				_, err := types.ParseJSON(text(a[0]))
				return types.Bool(err == nil), nil
			}},
			{p + "_remove_path(jsonb, text[]) jsonb", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return removePath(json(a[0]), a[1])
			}},
		})
	}
	for _, signature := range []string{"array_to_json(anyarray", "row_to_json(record"} {
		b.registerPrinting(signature+") jsonb", toJSON)
		b.registerPrinting(signature+", bool) jsonb", toJSON)
	}
	b.register(scalar.Immutable, []def{
		{"?jsonb_set_lax(jsonb, text[], jsonb) jsonb", jsonSetLax}, {"?jsonb_set_lax(jsonb, text[], jsonb, bool) jsonb", jsonSetLax},
		{"?jsonb_set_lax(jsonb, text[], jsonb, bool, text) jsonb", jsonSetLax},
	})
}

func jsonKindName(kind types.JSONKind) types.String {
	return [...]types.String{"null", "string", "number", "boolean", "boolean", "array", "object"}[kind]
}

func errOddArguments(function string) error {
	return sqlstate.New(sqlstate.InvalidParameterValue, "argument list must have even number of elements").
		WithHint("The arguments of %s() must consist of alternating keys and values.", function)
}

func toJSON(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	if len(a) == 2 && a[1] == types.Bool(true) {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "pretty printing is not supported")
	}
	return checkedJSON(ToJSON(a[0], t.at(0), c.Format()), checkFitsJSONB(a[0]))
}

func buildArray(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	if err := types.CheckSize(a...); err != nil {
		return nil, err
	}
	items := make([]*types.JSON, len(a))
	for i, d := range a {
		items[i] = ToJSON(d, t.at(i), c.Format())
	}
	return checkedJSON(types.ArrayJSON(items), checkFitsJSONB(a...))
}

// jsonKey returns the text of a value as the key of an object.
func jsonKey(c *scalar.Context, d types.Datum, t *types.Type) (string, error) {
	switch d.Family() {
	case types.JSONFamily, types.RawJSONFamily, types.ArrayFamily, types.TupleFamily:
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "key value must be scalar, not array, composite, or json")
	case types.TimestampFamily, types.TimestampTZFamily, types.INetFamily:
		if postgresDialect(c) {
			return ToJSON(d, t, c.Format()).Str, nil
		}
	}
	key, err := types.Cast(d, t, types.StringType, c.Format(), types.Explicit)
	return types.TextOf(key), err
}

func buildObject(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	if len(a)%2 != 0 {
		return nil, errOddArguments("jsonb_build_object")
	}
	if err := types.CheckSize(a...); err != nil {
		return nil, err
	}
	var keys []string
	var values []*types.JSON
	for i := 0; i < len(a); i += 2 {
		if a[i] == nil {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "argument %d: key must not be null", i+1)
		}
		key, err := jsonKey(c, a[i], t.at(i))
		if err != nil {
			return nil, err
		}
		keys, values = append(keys, key), append(values, ToJSON(a[i+1], t.at(i+1), c.Format()))
	}
	return checkedJSON(types.ObjectJSON(keys, values), checkFitsJSONB(a...))
}

// objectMembers returns the keys and values that the arguments of jsonb_object hold in one array, or in two.
func objectMembers(a []types.Datum) (keys, values []types.Datum, err error) {
	x := array(a[0])
	switch dims := x.Dimensions(); {
	case len(a) == 2:
		keys, values = x.Items, array(a[1]).Items
		if len(keys) != len(values) || len(dims) > 1 || len(array(a[1]).Dims) > 1 {
			return nil, nil, sqlstate.New(sqlstate.ArraySubscriptError, "mismatched array dimensions")
		}
	case len(dims) > 2 || len(dims) == 2 && dims[1].Length != 2:
		return nil, nil, sqlstate.New(sqlstate.ArraySubscriptError, "array must have two columns")
	case len(x.Items)%2 != 0:
		return nil, nil, sqlstate.New(sqlstate.ArraySubscriptError, "array must have even number of elements")
	default:
		for i, it := range x.Items {
			if i%2 == 0 {
				keys = append(keys, it)
			} else {
				values = append(values, it)
			}
		}
	}
	if slices.Contains(keys, nil) {
		return nil, nil, sqlstate.New(sqlstate.NullValueNotAllowed, "null value not allowed for object key")
	}
	return keys, values, nil
}

func jsonObject(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	keys, values, err := objectMembers(a)
	if err != nil {
		return nil, err
	}
	names, items := make([]string, len(keys)), make([]*types.JSON, len(keys))
	for i, k := range keys {
		names[i], items[i] = text(k), ToJSON(values[i], nil, nil)
	}
	return checkedJSON(types.ObjectJSON(names, items), nil)
}

// stripNulls removes fields of objects that are null.
func stripNulls(j *types.JSON) *types.JSON {
	if scalarJSON(j) {
		return j
	}
	out := &types.JSON{Kind: j.Kind, Items: []*types.JSON{}}
	for i, it := range j.Items {
		if j.Kind == types.JSONObject {
			if it.Kind == types.JSONNull {
				continue
			}
			out.Keys = append(out.Keys, j.Keys[i])
		}
		out.Items = append(out.Items, stripNulls(it))
	}
	return out
}

// writePretty writes j with one element on each line. newline includes the current indentation.
func writePretty(b *textBuilder, j *types.JSON, newline string) {
	if scalarJSON(j) {
		b.write(j.String())
		return
	}
	open, end := "[", "]"
	if j.Kind == types.JSONObject {
		open, end = "{", "}"
	}
	b.write(open)
	inner := newline + "    "
	for i := 0; i < len(j.Items) && b.err == nil; i++ {
		if i > 0 {
			b.write(",")
		}
		b.write(inner)
		if j.Kind == types.JSONObject {
			b.write(string(types.AppendJSONString(nil, j.Keys[i])) + ": ")
		}
		writePretty(b, j.Items[i], inner)
	}
	b.write(newline + end)
}

// jsonSetLax is jsonb_set with a choice of what a new value of NULL does.
func jsonSetLax(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	full := []types.Datum{nil, nil, nil, types.Bool(true), types.String("use_json_null")}
	copy(full, a)
	switch {
	case full[0] == nil || full[1] == nil || full[3] == nil:
		return nil, nil
	case full[2] != nil && full[4] != nil:
		return jsonSet(c, full[:4])
	}
	switch types.TextOf(full[4]) {
	case "use_json_null":
		full[2] = types.NullJSON
		return jsonSet(c, full[:4])
	case "delete_key":
		return removePath(json(full[0]), full[1])
	case "return_target":
		return full[0], nil
	case "raise_exception":
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "JSON value must not be null")
	}
	return nil, sqlstate.New(sqlstate.InvalidParameterValue, `null_value_treatment must be "delete_key", "return_target", "use_json_null", or "raise_exception"`)
}

func jsonSet(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	value, create := json(a[2]), len(a) < 4 || bool(a[3].(types.Bool))
	if err := checkPath(a[1]); err != nil {
		return nil, err
	}
	if scalarJSON(json(a[0])) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot set path in scalar")
	}
	if len(json(a[0]).Items) == 0 && !create {
		return a[0], nil
	}
	return checkedJSON(change(json(a[0]), array(a[1]).Items, 1, func(at *types.JSON, key string) (*types.JSON, error) {
		if at.Kind == types.JSONObject {
			if at.Field(key) == nil && !create {
				return at, nil
			}
			return types.ObjectJSON(append(slices.Clone(at.Keys), key), append(slices.Clone(at.Items), value)), nil
		}
		n, err := pathIndex(key, len(array(a[1]).Items))
		if err != nil {
			return nil, err
		}
		items := slices.Clone(at.Items)
		if n < 0 {
			n += len(items)
		}
		switch {
		case n >= 0 && n < len(items):
			items[n] = value
		case create && n < 0:
			items = slices.Insert(items, 0, value)
		case create:
			items = append(items, value)
		}
		return types.ArrayJSON(items), nil
	}))
}

func jsonInsert(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	value, after := json(a[2]), len(a) == 4 && bool(a[3].(types.Bool))
	if err := checkPath(a[1]); err != nil {
		return nil, err
	}
	if scalarJSON(json(a[0])) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot set path in scalar")
	}
	return checkedJSON(change(json(a[0]), array(a[1]).Items, 1, func(at *types.JSON, key string) (*types.JSON, error) {
		if at.Kind == types.JSONObject {
			if at.Field(key) != nil {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot replace existing key").WithHint("Try using the function jsonb_set to replace key value.")
			}
			return types.ObjectJSON(append(slices.Clone(at.Keys), key), append(slices.Clone(at.Items), value)), nil
		}
		n, err := pathIndex(key, len(array(a[1]).Items))
		if err != nil {
			return nil, err
		}
		if n < 0 {
			if n += len(at.Items); n < 0 {
				n, after = 0, false
			}
		}
		if after && n < len(at.Items) {
			n++
		}
		return types.ArrayJSON(slices.Insert(slices.Clone(at.Items), min(n, len(at.Items)), value)), nil
	}))
}
