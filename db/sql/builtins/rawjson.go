package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// rawJSON holds the operators and functions of PostgreSQL's type json. In all, the same names belong
// to JSONB, as in CockroachDB.
var rawJSON = buildRawJSON()

func buildRawJSON() *tables {
	b := newTables()
	addRawJSONAccess(b)
	addRawJSONSets(b)
	addRawJSONConstructors(b)
	return b
}

// hasRawJSONForm reports whether a function or operator has an overload for json.
func hasRawJSONForm(name string) bool {
	b := rawJSON
	return len(b.functions[name])+len(b.operators[name])+len(b.aggregates[name])+len(b.sets[name]) > 0
}

// rawJSONConstructors are the functions that return json whatever their arguments are.
var rawJSONConstructors = []string{"to_json", "row_to_json", "array_to_json", "json_build_array", "json_build_object",
	"json_object", "json_agg", "json_object_agg"}

// sessionTables is tablesFor for the functions of a session, which may be nil. In the PostgreSQL
// dialect a function such as json_typeof still accepts JSONB, because views and checks that were
// created without the dialect contain such calls.
func sessionTables(s *scalar.Settings, name string, args []*types.Type) *tables {
	takesJSONB := len(args) > 0 && args[0].Family == types.JSONFamily && !slices.Contains(rawJSONConstructors, name)
	if s != nil && s.Postgres && hasRawJSONForm(name) && !takesJSONB {
		return rawJSON
	}
	return tablesFor(name, args)
}

// comparingFunctions are the polymorphic functions and aggregates that compare their arguments.
var comparingFunctions = []string{"greatest", "least", "min", "max", "array_position", "array_positions", "array_remove", "array_replace"}

// CheckComparable fails if a type has no equality, as json and the arrays and rows that contain it.
// operator is "equality" or "ordering".
func CheckComparable(t *types.Type, operator string) error {
	if !isUnordered(t) {
		return nil
	}
	return sqlstate.New(sqlstate.UndefinedFunction, "could not identify an %s operator for type %s", operator, t).
		WithHint("Cast the value to text, or json to jsonb.")
}

func isJSON(t *types.Type) bool {
	return t.Family == types.JSONFamily || t.Family == types.RawJSONFamily
}

// isUnordered reports whether values of t cannot be sorted or grouped.
func isUnordered(t *types.Type) bool {
	if d := t.Family.Definition(); d != nil {
		return d.Unordered
	}
	return t.Family == types.RawJSONFamily || t.Elem != nil && isUnordered(t.Elem) || slices.ContainsFunc(t.Fields, isUnordered)
}

func raw(d types.Datum) types.RawJSON { return d.(types.RawJSON) }

// rawOutput converts a part of a json value, which is "" if it is missing, to a result.
type rawOutput func(types.RawJSON) (types.Datum, error)

func rawOrNull(j types.RawJSON) (types.Datum, error) {
	if j == "" {
		return nil, nil
	}
	return j, nil
}

func rawAsText(j types.RawJSON) (types.Datum, error) {
	if j == "" || j.Kind() == types.JSONNull {
		return nil, nil
	}
	s, err := j.Text()
	return types.String(s), err
}

func rawPath(j types.RawJSON, keys []types.Datum, out rawOutput) (_ types.Datum, err error) {
	j = j.Trimmed()
	for _, key := range keys {
		if j == "" || key == nil {
			return nil, nil
		}
		if j.Kind() != types.JSONArray {
			if j, err = j.Field(text(key)); err != nil {
				return nil, err
			}
		} else if i, err := pathIndex(text(key), 0); err == nil {
			j = j.At(i)
		} else {
			return nil, nil
		}
	}
	return out(j)
}

func addRawJSONAccess(b *tables) {
	for _, form := range []struct {
		operator, function, result string // suffixes, and the result type
		out                        rawOutput
	}{{"", "", "json", rawOrNull}, {">", "_text", "text", rawAsText}} {
		field := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			value, err := raw(a[0]).Field(text(a[1]))
			if err != nil {
				return nil, err
			}
			return form.out(value)
		}
		element := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return form.out(raw(a[0]).At(int(integer(a[1]))))
		}
		b.registerOperators([]def{
			{"->" + form.operator + "(json, text) " + form.result, field},
			{"->" + form.operator + "(json, int) " + form.result, element},
			{"#>" + form.operator + "(json, text[]) " + form.result, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return rawPath(raw(a[0]), array(a[1]).Items, form.out)
			}},
		})
		b.register(scalar.Immutable, []def{
			{"json_object_field" + form.function + "(json, text) " + form.result, field},
			{"json_array_element" + form.function + "(json, int) " + form.result, element},
			{"json_extract_path" + form.function + "(json, text...) " + form.result, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				return rawPath(raw(a[0]), a[1:], form.out)
			}},
		})
	}
	b.register(scalar.Immutable, []def{
		{"json_typeof(json) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return jsonKindName(raw(a[0]).Kind()), nil
		}},
		{"json_array_length(json) int4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			items, err := rawItems("json_array_length", a[0], types.JSONArray)
			return types.Int(len(items)), err
		}},
		{"json_strip_nulls(json) json", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			w := rawWriter{c: c}
			w.withoutNulls(raw(a[0]))
			return w.json()
		}},
	})
}

// rawItems returns the items of a function's argument, which must be an array or an object.
func rawItems(function string, d types.Datum, want types.JSONKind) ([]types.RawJSON, error) {
	found := "a scalar"
	switch raw(d).Kind() {
	case want:
		return raw(d).Items(), nil
	case types.JSONArray:
		found = "an array"
	case types.JSONObject:
		found = "a non-array"
	}
	return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot call %s on %s", function, found)
}

// rawSet returns a function that yields a row for each element of an array or each key of an
// object. columns converts the items of one row; it omits the rest if it is shorter.
func rawSet(name, result string, kind types.JSONKind, columns ...rawOutput) set {
	width := 1
	if kind == types.JSONObject {
		width = 2
	}
	return set{name + "(json)", result, func(_ *scalar.Context, a []types.Datum) (rows, error) {
		items, err := rawItems(name, a[0], kind)
		return func() (row []types.Datum, err error) {
			if len(items) < width {
				return nil, nil
			}
			row = make([]types.Datum, len(columns))
			for i, convert := range columns {
				if row[i], err = convert(items[i]); err != nil {
					return nil, err
				}
			}
			items = items[width:]
			return row, nil
		}, err
	}}
}

func addRawJSONSets(b *tables) {
	b.registerSets([]set{
		rawSet("json_array_elements", "value json", types.JSONArray, rawOrNull),
		rawSet("json_array_elements_text", "value text", types.JSONArray, rawAsText),
		rawSet("json_each", "key text, value json", types.JSONObject, rawAsText, rawOrNull),
		rawSet("json_each_text", "key text, value text", types.JSONObject, rawAsText, rawAsText),
		rawSet("json_object_keys", "json_object_keys text", types.JSONObject, rawAsText),
	})
}

// checkFitsJSONB fails if the values contain json that JSONB cannot hold, such as \u0000.
func checkFitsJSONB(values ...types.Datum) (err error) {
	for _, d := range values {
		switch x := d.(type) {
		case types.RawJSON:
			_, err = types.ParseJSON(string(x))
		case *types.Array:
			err = checkFitsJSONB(x.Items...)
		case *types.Tuple:
			err = checkFitsJSONB(x.Items...)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
