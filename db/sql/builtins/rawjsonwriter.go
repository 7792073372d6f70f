package builtins

import (
	"strconv"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// rawWriter builds a json value. Clients see its white space, so each function uses the same
// separators as in PostgreSQL.
type rawWriter struct {
	textBuilder
	c *scalar.Context
}

func (w *rawWriter) fail(err error) {
	if w.err == nil {
		w.err = err
	}
}

// json returns the value. Parsing it enforces the limit on nesting.
func (w *rawWriter) json() (types.Datum, error) { return w.jsonEndingWith("") }

func (w *rawWriter) jsonEndingWith(suffix string) (types.Datum, error) {
	if w.err != nil {
		return nil, w.err
	}
	return types.ParseRawJSON(w.b.String() + suffix)
}

func (w *rawWriter) quoted(s string) { w.write(string(types.AppendJSONString(nil, s))) }

// separate writes the separator that precedes item i of a list.
func (w *rawWriter) separate(i int, separator string) {
	if i > 0 {
		w.write(separator)
	}
}

// value writes d, whose type t may be nil. separator divides the items of the outermost array or row.
func (w *rawWriter) value(d types.Datum, t *types.Type, separator string) {
	if w.err != nil {
		return
	}
	switch x := hstoreAsJSON(d).(type) {
	case types.RawJSON:
		w.write(string(x))
	case *types.Array:
		elem := x.Elem
		if t != nil && t.Elem != nil {
			elem = t.Elem
		}
		w.array(x.Items, x.Dimensions(), elem, separator)
	case *types.Tuple:
		w.row(x, t, separator)
	case types.Float:
		if s := types.FormatText(x, t, w.c.Format()); x-x == 0 {
			w.write(s)
		} else {
			w.quoted(s)
		}
	default:
		w.write(ToJSON(d, t, w.c.Format()).String())
	}
}

func (w *rawWriter) array(items []types.Datum, dims []types.Dim, elem *types.Type, separator string) {
	w.write("[")
	for i := 0; len(items) > 0 && i < int(dims[0].Length); i++ {
		w.separate(i, separator)
		if n := len(items) / int(dims[0].Length); len(dims) > 1 {
			w.array(items[i*n:(i+1)*n], dims[1:], elem, ",")
		} else {
			w.value(items[i], elem, ",")
		}
	}
	w.write("]")
}

func (w *rawWriter) row(x *types.Tuple, t *types.Type, separator string) {
	w.write("{")
	for i, item := range x.Items {
		name, typ := fieldOf(t, i)
		w.separate(i, separator)
		w.quoted(name)
		w.write(":")
		w.value(item, typ, ",")
	}
	w.write("}")
}

// fieldOf returns the JSON key and the type of a field of a row type, which may be nil.
func fieldOf(t *types.Type, i int) (name string, typ *types.Type) {
	name = "f" + strconv.Itoa(i+1)
	if t != nil && i < len(t.Fields) {
		typ = t.Fields[i]
	}
	if t != nil && i < len(t.Labels) && t.Labels[i] != "" {
		name = t.Labels[i]
	}
	return name, typ
}

// member writes a key, which is not NULL, and its value.
func (w *rawWriter) member(key, value types.Datum, keyType, valueType *types.Type) {
	name, err := jsonKey(w.c, key, keyType)
	w.fail(err)
	w.quoted(name)
	w.write(" : ")
	w.value(value, valueType, ",")
}

// withoutNulls writes j without white space and without the fields that are null.
func (w *rawWriter) withoutNulls(j types.RawJSON) {
	switch items := j.Items(); j.Kind() {
	case types.JSONArray:
		w.write("[")
		for i, item := range items {
			w.separate(i, ",")
			w.withoutNulls(item)
		}
		w.write("]")
	case types.JSONObject:
		w.write("{")
		for i, written := 0, 0; i+1 < len(items); i += 2 {
			if items[i+1].Kind() != types.JSONNull {
				w.separate(written, ",")
				w.withoutNulls(items[i])
				w.write(":")
				w.withoutNulls(items[i+1])
				written++
			}
		}
		w.write("}")
	case types.JSONString:
		s, err := j.Text()
		w.fail(err)
		w.quoted(s)
	default:
		w.write(string(j.Trimmed()))
	}
}

func addRawJSONConstructors(b *tables) {
	for _, signature := range []string{"to_json(any)", "row_to_json(record)", "row_to_json(record, bool)",
		"array_to_json(anyarray)", "array_to_json(anyarray, bool)"} {
		b.registerPrinting(signature+" json", toRawJSON)
	}
	b.registerPrinting("?json_build_array(any...) json", buildRawArray)
	b.registerPrinting("?json_build_object(any...) json", buildRawObject)
	b.register(scalar.Immutable, []def{{"json_object(text[]) json", rawObject}, {"json_object(text[], text[]) json", rawObject}})
	b.registerAggregates([]agg{
		{signature: "?json_agg(any) json", new: func(c *scalar.Context) scalar.State { return &rawList{w: rawWriter{c: c}} }},
		{signature: "?json_object_agg(any, any) json", new: func(c *scalar.Context) scalar.State { return &rawList{w: rawWriter{c: c}, object: true} }},
	})
}

func toRawJSON(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	w, separator := rawWriter{c: c}, ","
	if len(a) == 2 && a[1] == types.Bool(true) {
		separator = ",\n "
	}
	w.value(a[0], t.at(0), separator)
	return w.json()
}

func buildRawArray(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	w := rawWriter{c: c}
	w.write("[")
	for i, d := range a {
		w.separate(i, ", ")
		w.value(d, t.at(i), ",")
	}
	return w.jsonEndingWith("]")
}

func buildRawObject(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error) {
	if len(a)%2 != 0 {
		return nil, errOddArguments("json_build_object")
	}
	w := rawWriter{c: c}
	w.write("{")
	for i := 0; i < len(a); i += 2 {
		if a[i] == nil {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "argument %d cannot be null", i+1).WithHint("Object keys should be text.")
		}
		w.separate(i, ", ")
		w.member(a[i], a[i+1], t.at(i), t.at(i+1))
	}
	return w.jsonEndingWith("}")
}

func rawObject(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	keys, values, err := objectMembers(a)
	if err != nil {
		return nil, err
	}
	w := rawWriter{c: c}
	w.write("{")
	for i, key := range keys {
		w.separate(i, ", ")
		w.member(key, values[i], nil, nil)
	}
	return w.jsonEndingWith("}")
}

// rawList is the state of json_agg, or with object set of json_object_agg.
type rawList struct {
	w      rawWriter
	object bool
	types  argTypes
}

func (s *rawList) setTypes(t argTypes) { s.types = t }

func (s *rawList) Add(a []types.Datum) error {
	w := &s.w
	switch first := w.b.Len() == 0; {
	case s.object && a[0] == nil:
		return sqlstate.New(sqlstate.InvalidParameterValue, "field name must not be null")
	case s.object && first:
		w.write("{ ")
	case first:
		w.write("[")
	case !s.object && a[0] != nil && (a[0].Family() == types.ArrayFamily || a[0].Family() == types.TupleFamily):
		w.write(", \n ")
	default:
		w.write(", ")
	}
	if s.object {
		w.member(a[0], a[1], s.types.at(0), s.types.at(1))
	} else {
		w.value(a[0], s.types.at(0), ",")
	}
	return w.err
}

func (s *rawList) Result() (types.Datum, error) {
	switch {
	case s.w.b.Len() == 0:
		return nil, nil
	case s.object:
		return s.w.jsonEndingWith(" }")
	}
	return s.w.jsonEndingWith("]")
}

func (s *rawList) Bytes() int64 { return int64(s.w.b.Cap()) }
