package builtins

import (
	"maps"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// rows gives one row after the other, and nil at the end.
type rows = func() ([]types.Datum, error)

// set declares a function that returns rows: "generate_series(int, int)". Its columns are "name type, name type".
type set struct {
	signature string
	columns   string
	start     func(c *scalar.Context, a []types.Datum) (rows, error)
}

func (b *tables) registerSets(list []set) {
	for _, d := range list {
		s := parseSignature(d.signature + " void")
		var names []string
		var returns []func([]*types.Type) *types.Type
		for _, col := range strings.Split(d.columns, ", ") {
			name, typ, _ := strings.Cut(col, " ")
			names = append(names, name)
			s.result = typeNamed(typ)
			returns = append(returns, s.returns())
		}
		b.sets[s.name] = append(b.sets[s.name], &scalar.SetFunc{Name: s.name, Params: s.params, Variadic: s.variadic, NullArgs: s.nullArgs, Start: pacedStart(d.start),
			Columns: func(args []*types.Type) ([]string, []*types.Type) {
				cols := make([]*types.Type, len(returns))
				for i, r := range returns {
					cols[i] = r(args)
				}
				return names, cols
			}})
	}
}

// each gives rows made of 0 to n-1.
func each(n int, row func(i int) []types.Datum) rows {
	i := -1
	return func() ([]types.Datum, error) {
		if i++; i >= n {
			return nil, nil
		}
		return row(i), nil
	}
}

func noStep() error {
	return sqlstate.New(sqlstate.InvalidParameterValue, "step size cannot equal zero")
}

func addSets(b *tables) {
	b.registerSets([]set{
		{"generate_series(int4, int4)", "generate_series int4", intSeries}, {"generate_series(int4, int4, int4)", "generate_series int4", intSeries},
		{"generate_series(int, int)", "generate_series int", intSeries}, {"generate_series(int, int, int)", "generate_series int", intSeries},
		{"generate_series(decimal, decimal)", "generate_series decimal", decimalSeries}, {"generate_series(decimal, decimal, decimal)", "generate_series decimal", decimalSeries},
		{"generate_series(timestamp, timestamp, interval)", "generate_series timestamp", func(_ *scalar.Context, a []types.Datum) (rows, error) {
			return timeSeries(a, func(t types.Datum, iv types.Interval) (types.Datum, error) {
				return addToTimestamp(t.(types.Timestamp), iv)
			})
		}},
		{"generate_series(timestamptz, timestamptz, interval)", "generate_series timestamptz", func(c *scalar.Context, a []types.Datum) (rows, error) {
			return timeSeries(a, func(t types.Datum, iv types.Interval) (types.Datum, error) {
				return addToTimestampTZ(c, t.(types.TimestampTZ), iv)
			})
		}},
		{"unnest(anyarray)", "unnest anyelement", func(_ *scalar.Context, a []types.Datum) (rows, error) {
			items := array(a[0]).Items
			return each(len(items), func(i int) []types.Datum { return items[i : i+1 : i+1] }), nil
		}},
		{VectorSubscripts + "(anyarray, int)", "generate_subscripts int", fromZero},
		{"generate_subscripts(anyarray)", "generate_subscripts int", subscripts}, {"generate_subscripts(anyarray, int)", "generate_subscripts int", subscripts},
		{"generate_subscripts(anyarray, int, bool)", "generate_subscripts int", subscripts},
		{"_pg_expandarray(anyarray)", "x anyelement, n int", func(_ *scalar.Context, a []types.Datum) (rows, error) {
			items := array(a[0]).Items
			return each(len(items), func(i int) []types.Datum { return []types.Datum{items[i], types.Int(i + 1)} }), nil
		}},
		{"aclexplode(text[])", "grantor oid, grantee oid, privilege_type text, is_grantable bool", func(*scalar.Context, []types.Datum) (rows, error) {
			return each(0, nil), nil // no ACL is ever stored as such
		}},
		{"pg_options_to_table(text[])", "option_name text, option_value text", optionsToTable},
		{"pg_get_keywords()", "word text, catcode text, catdesc text", func(*scalar.Context, []types.Datum) (rows, error) {
			words := slices.Sorted(maps.Keys(reserved))
			return each(len(words), func(i int) []types.Datum {
				return []types.Datum{types.String(words[i]), types.String("R"), types.String("reserved")}
			}), nil
		}},
		{"?string_to_table(text, text)", "string_to_table text", stringToTable}, {"?string_to_table(text, text, text)", "string_to_table text", stringToTable},
		{"regexp_split_to_table(text, text)", "regexp_split_to_table text", regexpTable}, {"regexp_split_to_table(text, text, text)", "regexp_split_to_table text", regexpTable},
		{"regexp_matches(text, text)", "regexp_matches text[]", regexpMatches}, {"regexp_matches(text, text, text)", "regexp_matches text[]", regexpMatches},
	})
	b.addUnnests()
	for _, p := range []string{"json", "jsonb"} {
		b.addJSONSets(p)
	}
}

// addUnnests has unnest of several arrays side by side; the shorter ones end with NULLs.
func (b *tables) addUnnests() {
	for n := 2; n <= 8; n++ {
		params := make([]*types.Type, n)
		names := make([]string, n)
		for i := range params {
			params[i], names[i] = anyArray, "unnest"
		}
		b.sets["unnest"] = append(b.sets["unnest"], &scalar.SetFunc{Name: "unnest", Params: params, NullArgs: true,
			Columns: func(args []*types.Type) ([]string, []*types.Type) {
				cols := make([]*types.Type, len(args))
				for i, a := range args {
					if cols[i] = a.Elem; a.Elem == nil {
						cols[i] = types.StringType
					}
				}
				return names, cols
			},
			Start: func(_ *scalar.Context, a []types.Datum) (rows, error) {
				longest := 0
				for _, d := range a {
					longest = max(longest, len(array(d).Items))
				}
				return each(longest, func(i int) []types.Datum {
					row := make([]types.Datum, len(a))
					for k, d := range a {
						if x := array(d).Items; i < len(x) {
							row[k] = x[i]
						}
					}
					return row
				}), nil
			}})
	}
}

func items(list []types.Datum) rows {
	return each(len(list), func(i int) []types.Datum { return list[i : i+1 : i+1] })
}

func intSeries(_ *scalar.Context, a []types.Datum) (rows, error) {
	at, end, by := integer(a[0]), integer(a[1]), int64(1)
	if len(a) == 3 {
		by = integer(a[2])
	}
	if by == 0 {
		return nil, noStep()
	}
	over := false
	return func() ([]types.Datum, error) {
		if over || by > 0 && at > end || by < 0 && at < end {
			return nil, nil
		}
		row := []types.Datum{types.Int(at)}
		next, ok := addInt(at, by)
		at, over = next, !ok
		return row, nil
	}, nil
}

func decimalSeries(_ *scalar.Context, a []types.Datum) (rows, error) {
	at, end, by := number(a[0]), number(a[1]), apd.New(1, 0)
	if len(a) == 3 {
		by = number(a[2])
	}
	for _, d := range []*apd.Decimal{at, end, by} {
		if d.Form != apd.Finite {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "start, stop and step must be finite")
		}
	}
	if by.IsZero() {
		return nil, noStep()
	}
	return func() ([]types.Datum, error) {
		if c := at.Cmp(end); c != 0 && c > 0 == !by.Negative {
			return nil, nil
		}
		row := []types.Datum{types.Decimal{Decimal: at}}
		next, err := addDecimals(at, by)
		at = next
		return row, err
	}, nil
}

func timeSeries(a []types.Datum, add func(types.Datum, types.Interval) (types.Datum, error)) (rows, error) {
	at, end, by := a[0], a[1], a[2].(types.Interval)
	sign := types.Compare(by, types.Interval{})
	if sign == 0 {
		return nil, noStep()
	}
	return func() ([]types.Datum, error) {
		if types.Compare(at, end) == sign || isInfinite(types.ToWord(at)) {
			return nil, nil
		}
		row := []types.Datum{at}
		next, err := add(at, by)
		if err == nil && types.Compare(next, at) != sign {
			// A step such as '1 month -29 days' can stand still or go back, and would never end.
			err = sqlstate.New(sqlstate.InvalidParameterValue, "step size does not advance the series")
		}
		at = next
		return row, err
	}, nil
}

// VectorSubscripts is generate_subscripts for int2vector and oidvector.
const VectorSubscripts = "crdb_internal_vector_subscripts"

// fromZero are the subscripts of int2vector and oidvector, which count from 0.
func fromZero(_ *scalar.Context, a []types.Datum) (rows, error) {
	if integer(a[1]) != 1 {
		return each(0, nil), nil
	}
	return each(len(array(a[0]).Items), func(i int) []types.Datum { return []types.Datum{types.Int(i)} }), nil
}

func subscripts(_ *scalar.Context, a []types.Datum) (rows, error) {
	dims, n := array(a[0]).Dimensions(), int64(1)
	if len(a) > 1 {
		n = integer(a[1])
	}
	if n < 1 || n > int64(len(dims)) {
		return each(0, nil), nil
	}
	d := dims[n-1]
	reverse := len(a) == 3 && bool(a[2].(types.Bool))
	return each(int(d.Length), func(i int) []types.Datum {
		if reverse {
			i = int(d.Length) - 1 - i
		}
		return []types.Datum{types.Int(int(d.Lower) + i)}
	}), nil
}

// optionsToTable splits each name=value of an array. An option without = has the value NULL.
func optionsToTable(_ *scalar.Context, a []types.Datum) (rows, error) {
	options := array(a[0]).Items
	if slices.Contains(options, nil) {
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "null array element not allowed in this context")
	}
	return each(len(options), func(i int) []types.Datum {
		name, value, found := strings.Cut(text(options[i]), "=")
		if !found {
			return []types.Datum{types.String(name), nil}
		}
		return []types.Datum{types.String(name), types.String(value)}
	}), nil
}

func stringToTable(c *scalar.Context, a []types.Datum) (rows, error) {
	d, err := stringToArray(c, a)
	return items(array(d).Items), err
}

func regexpTable(c *scalar.Context, a []types.Datum) (rows, error) {
	parts, err := splitByRegexp(c, text(a[0]), text(a[1]), flagsAt(a, 2))
	return items(parts), err
}

func (b *tables) addJSONSets(p string) {
	elements := func(out func(*types.JSON) (types.Datum, error)) func(*scalar.Context, []types.Datum) (rows, error) {
		return func(_ *scalar.Context, a []types.Datum) (rows, error) {
			j := json(a[0])
			if j.Kind != types.JSONArray {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot extract elements from %s", map[bool]string{true: "an object", false: "a scalar"}[j.Kind == types.JSONObject])
			}
			return each(len(j.Items), func(i int) []types.Datum { d, _ := out(j.Items[i]); return []types.Datum{d} }), nil
		}
	}
	pairs := func(out func(*types.JSON) (types.Datum, error)) func(*scalar.Context, []types.Datum) (rows, error) {
		return func(_ *scalar.Context, a []types.Datum) (rows, error) {
			j := json(a[0])
			if j.Kind != types.JSONObject {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot call %s_each on a non-object", p)
			}
			return each(len(j.Items), func(i int) []types.Datum { d, _ := out(j.Items[i]); return []types.Datum{types.String(j.Keys[i]), d} }), nil
		}
	}
	b.registerSets([]set{
		{p + "_array_elements(jsonb)", "value jsonb", elements(orNull)}, {p + "_array_elements_text(jsonb)", "value text", elements(asJSONText)},
		{p + "_each(jsonb)", "key text, value jsonb", pairs(orNull)}, {p + "_each_text(jsonb)", "key text, value text", pairs(asJSONText)},
		{p + "_object_keys(jsonb)", p + "_object_keys text", func(_ *scalar.Context, a []types.Datum) (rows, error) {
			j := json(a[0])
			if j.Kind != types.JSONObject {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot call %s_object_keys on %s", p, map[bool]string{true: "an array", false: "a scalar"}[j.Kind == types.JSONArray])
			}
			return each(len(j.Keys), func(i int) []types.Datum { return []types.Datum{types.String(j.Keys[i])} }), nil
		}},
	})
}
