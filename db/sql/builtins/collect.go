package builtins

import (
	"math"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addCollecting has aggregates of bits and booleans, and those that keep their values. Ordered-set aggregates take what WITHIN GROUP
// orders by as their last argument, and get the rows in that order.
func addCollecting(b *tables) {
	fold := func(f func(a, b types.Datum) (types.Datum, error)) func(*scalar.Context) scalar.State {
		return func(*scalar.Context) scalar.State { return &folded{f: f} }
	}
	and := fold(func(a, b types.Datum) (types.Datum, error) { return a.(types.Bool) && b.(types.Bool), nil })
	or := fold(func(a, b types.Datum) (types.Datum, error) { return a.(types.Bool) || b.(types.Bool), nil })
	b.registerAggregates([]agg{
		{"bool_and(bool) bool", and, []string{"bool_and"}, "bool_and"}, {"every(bool) bool", and, []string{"every"}, "every"}, {"bool_or(bool) bool", or, []string{"bool_or"}, "bool_or"},
		{"?string_agg(text, text) text", newTexts, nil, ""}, {"?string_agg(bytea, bytea) bytea", newTexts, nil, ""},
		{"concat_agg(text) text", newTexts, nil, ""}, {"concat_agg(bytea) bytea", newTexts, nil, ""},
		{"?array_agg(anyelement) anyarray", func(*scalar.Context) scalar.State { return &list{} }, nil, ""},
		{"?array_agg(anyarray) anyarray", func(c *scalar.Context) scalar.State { return &arrayList{strict: postgresDialect(c)} }, nil, ""},
		{"any_value(anyelement) anyelement", fold(func(a, _ types.Datum) (types.Datum, error) { return a, nil }), nil, ""},
		{"percentile_disc(float, anyelement) anyelement", func(*scalar.Context) scalar.State { return &percentile{} }, nil, ""},
		{"percentile_disc(float[], anyelement) anyarray", func(*scalar.Context) scalar.State { return &percentile{} }, nil, ""},
		{"percentile_cont(float, float) float", func(*scalar.Context) scalar.State { return &percentile{between: true} }, nil, ""},
		{"percentile_cont(float[], float) float[]", func(*scalar.Context) scalar.State { return &percentile{between: true} }, nil, ""},
		{"percentile_cont(float, interval) interval", func(*scalar.Context) scalar.State { return &percentile{between: true} }, nil, ""},
		{"percentile_cont(float[], interval) interval[]", func(*scalar.Context) scalar.State { return &percentile{between: true} }, nil, ""},
		{"mode(anyelement) anyelement", func(*scalar.Context) scalar.State { return &mode{} }, nil, ""},
	})
	for _, p := range []string{"json", "jsonb"} {
		b.registerAggregates([]agg{
			{"?" + p + "_agg(any) jsonb", func(c *scalar.Context) scalar.State { return &jsonList{c: c} }, nil, ""},
			{"?" + p + "_object_agg(any, any) jsonb", func(c *scalar.Context) scalar.State { return &jsonList{c: c, object: true} }, nil, ""},
		})
	}
	for _, f := range []struct {
		name string
		f    func(a, b int64) int64
	}{
		{"bit_and", func(a, b int64) int64 { return a & b }}, {"bit_or", func(a, b int64) int64 { return a | b }},
		{"bit_xor", func(a, b int64) int64 { return a ^ b }}, {"xor_agg", func(a, b int64) int64 { return a ^ b }},
	} {
		ints := fold(func(a, b types.Datum) (types.Datum, error) { return types.Int(f.f(integer(a), integer(b))), nil })
		bits := fold(func(a, b types.Datum) (types.Datum, error) { return combineBits(a.(types.Bits), b.(types.Bits), f.f) })
		for _, t := range []string{"int2", "int4", "int8"} {
			b.registerAggregates([]agg{{f.name + "(" + t + ") " + t, ints, []string{f.name}, f.name}})
		}
		b.registerAggregates([]agg{{f.name + "(varbit) varbit", bits, nil, ""}})
	}
	b.registerAggregates([]agg{{"xor_agg(bytea) bytea", fold(func(a, b types.Datum) (types.Datum, error) {
		x, y := content(a), content(b)
		if len(x) != len(y) {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "arguments to xor must all be the same length %d vs %d", len(x), len(y))
		}
		for i := range x {
			x[i] ^= y[i]
		}
		return types.Bytes(x), nil
	}), nil, ""}})
}

// IsOrderedSet reports whether an aggregate requires WITHIN GROUP. Its last parameter is the
// ordering expression, and the others are its direct arguments.
func IsOrderedSet(name string) bool {
	return name == "percentile_disc" || name == "percentile_cont" || name == "mode"
}

// folded combines the values two by two.
type folded struct {
	value types.Datum
	f     func(a, b types.Datum) (types.Datum, error)
}

func (s *folded) Add(a []types.Datum) (err error) {
	if s.value == nil {
		s.value = a[0]
		return nil
	}
	s.value, err = s.f(s.value, a[0])
	return err
}

func (s *folded) Result() (types.Datum, error) { return s.value, nil }
func (s *folded) Bytes() int64                 { return types.Memory(s.value) }

// texts is string_agg: each value but the first follows its own separator.
type texts struct {
	textBuilder
	bytes bool
	any   bool
}

func newTexts(*scalar.Context) scalar.State { return &texts{} }

func (s *texts) Add(a []types.Datum) error {
	if a[0] == nil {
		return nil
	}
	if s.any && len(a) > 1 && a[1] != nil {
		s.write(types.TextOf(a[1]))
	}
	s.any, s.bytes = true, a[0].Family() == types.BytesFamily
	s.write(types.TextOf(a[0]))
	return s.err
}

func (s *texts) Result() (types.Datum, error) {
	switch {
	case !s.any:
		return nil, nil
	case s.bytes:
		return types.Bytes(s.b.String()), nil
	}
	return types.String(s.b.String()), nil
}

func (s *texts) Bytes() int64 { return int64(s.b.Cap()) }

// list is array_agg.
type list struct {
	items  []types.Datum
	memory int64
	size   types.Sizer
}

func (s *list) Add(a []types.Datum) error {
	s.items = append(s.items, a[0])
	s.memory += 16 + types.Memory(a[0])
	return s.size.Add(a[0])
}

func (s *list) Result() (types.Datum, error) {
	if len(s.items) == 0 {
		return nil, nil
	}
	return types.NewArray(nil, slices.Clip(s.items)), nil
}

func (s *list) Bytes() int64 { return s.memory }

// arrayList is array_agg of arrays, which returns an array with one more dimension.
type arrayList struct {
	list
	strict bool // the PostgreSQL dialect refuses input that consists of NULL or empty arrays alone
}

func (s *arrayList) Result() (types.Datum, error) {
	if len(s.items) == 0 {
		return nil, nil
	}
	first := array(s.items[0])
	switch {
	case s.items[0] == nil && !s.strict && !slices.ContainsFunc(s.items, func(d types.Datum) bool { return d != nil }):
		return s.list.Result()
	case s.strict && s.items[0] != nil && len(first.Items) == 0:
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "cannot accumulate empty arrays")
	case slices.Contains(s.items, nil):
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "cannot accumulate null arrays")
	}
	return types.Nest(first.Elem, s.items)
}

// jsonList is jsonb_agg, or with object set jsonb_object_agg.
type jsonList struct {
	c      *scalar.Context
	object bool
	types  argTypes
	keys   []string
	items  []*types.JSON
	memory int64
	size   types.Sizer
}

func (s *jsonList) setTypes(t argTypes) { s.types = t }

func (s *jsonList) Add(a []types.Datum) error {
	if s.object {
		if a[0] == nil {
			return sqlstate.New(sqlstate.InvalidParameterValue, "field name must not be null")
		}
		key, err := jsonKey(s.c, a[0], s.types.at(0))
		if err != nil && !postgresDialect(s.c) {
			key, err = types.FormatText(a[0], s.types.at(0), s.c.Format()), nil
		}
		if err == nil {
			err = s.size.Add(types.String(key))
		}
		if err != nil {
			return err
		}
		s.keys = append(s.keys, key)
		s.memory += int64(len(key))
	}
	last := len(a) - 1
	if err := checkFitsJSONB(a[last]); err != nil {
		return err
	}
	item := ToJSON(a[last], s.types.at(last), s.c.Format())
	s.items = append(s.items, item)
	s.memory += 80 + types.Memory(a[last])
	return s.size.Add(item)
}

func (s *jsonList) Result() (types.Datum, error) {
	switch {
	case len(s.items) == 0:
		return nil, nil
	case s.object:
		return checkedJSON(types.ObjectJSON(s.keys, s.items), nil)
	}
	return checkedJSON(types.ArrayJSON(slices.Clip(s.items)), nil)
}

func (s *jsonList) Bytes() int64 { return s.memory }

// percentile keeps its values, which come in order. between takes the mean of two neighbours, weighted by their distance.
type percentile struct {
	items   []types.Datum
	memory  int64
	at      types.Datum
	between bool
}

func (s *percentile) Add(a []types.Datum) error {
	s.at = a[0]
	s.items = append(s.items, a[1])
	s.memory += 16 + types.Memory(a[1])
	return nil
}

func (s *percentile) Bytes() int64 { return s.memory }

func (s *percentile) Result() (types.Datum, error) {
	if len(s.items) == 0 {
		return nil, nil
	}
	if a, ok := s.at.(*types.Array); ok {
		out := &types.Array{Dims: a.Dims}
		for _, p := range a.Items {
			d, err := s.value(p)
			if err != nil {
				return nil, err
			}
			out.Items = append(out.Items, d)
		}
		return out, types.CheckSize(out.Items...)
	}
	return s.value(s.at)
}

func (s *percentile) value(p types.Datum) (types.Datum, error) {
	if p == nil {
		return nil, nil
	}
	f := float(p)
	if !(f >= 0 && f <= 1) {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "percentile value %s is not between 0 and 1", types.FormatText(p, nil, nil))
	}
	if !s.between {
		return s.items[max(int(math.Ceil(float64(f*float64(len(s.items)))))-1, 0)], nil
	}
	pos := float64(f * float64(len(s.items)-1))
	low, high := s.items[int(math.Floor(pos))], s.items[int(math.Ceil(pos))]
	part := pos - math.Floor(pos)
	if part == 0 {
		return low, nil
	}
	if x, ok := low.(types.Interval); ok {
		d, err := subIntervals(high.(types.Interval), x)
		if err != nil {
			return nil, err
		}
		if d, err = multiplyInterval(d, part); err != nil {
			return nil, err
		}
		return addIntervals(x, d)
	}
	return types.Float(float(low) + float64(part*(float(high)-float(low)))), nil
}

// mode is the most frequent value, the first one of equals; the values come in order.
type mode struct {
	best, last  types.Datum
	most, count int
}

func (s *mode) Add(a []types.Datum) error {
	if s.last == nil || types.Compare(s.last, a[0]) != 0 {
		s.last, s.count = a[0], 0
	}
	if s.count++; s.count > s.most {
		s.best, s.most = s.last, s.count
	}
	return nil
}

func (s *mode) Result() (types.Datum, error) { return s.best, nil }
func (s *mode) Bytes() int64                 { return types.Memory(s.best) + types.Memory(s.last) }
