package builtins

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addRanges(b *tables) {
	for _, t := range types.RangeTypes() {
		b.addRange(t)
	}
}

// addRange instantiates the signatures for the range type R. E is its subtype, and A is that as an
// argument: integer literals have 64 bits in the default dialect.
func (b *tables) addRange(t *types.Type) {
	element, argument := t.Subtype().Internal(), t.Subtype().Internal()
	if t.TypeID == 0 && element == "int4" {
		argument = "int"
	}
	names := strings.NewReplacer("R", "anyelement", "E", element, "A", argument)
	add := func(byName map[string][]*scalar.Overload, list []def) {
		for _, d := range list {
			o := overload(scalar.Immutable, def{names.Replace(d.signature), d.eval})
			o.Params, o.Instance = slices.Clone(o.Params), t.Internal()+" "+d.signature
			for i, p := range o.Params {
				if p == types.AnyElementType {
					o.Params[i] = t
				}
			}
			if o.Name == "anyelement" {
				o.Name, o.Returns = t.Internal(), func([]*types.Type) *types.Type { return t }
			}
			byName[o.Name] = append(byName[o.Name], o)
		}
	}
	add(b.operators, rangeOperators())
	add(b.functions, rangeFunctions(t))
}

// userRangeTables returns the overloads of the first argument that has a user's range type, or nil.
func userRangeTables(args ...*types.Type) *tables {
	for _, t := range args {
		if t.TypeID != 0 && t.Subtype() != nil {
			b := newTables()
			b.addRange(t.WithoutDomain())
			return b
		}
	}
	return nil
}

// NewRange calls the constructor of a range type.
func NewRange(t *types.Type, args []scalar.Expr) (scalar.Expr, error) {
	o, params, _, err := resolveAmong(cmp.Or(userRangeTables(t), all).functions[t.Internal()], t.Internal(), typesOf(args))
	if err != nil {
		return nil, err
	}
	args, err = CoerceAll(args, params)
	return &scalar.Call{Overload: o, Args: args, Typ: t}, err
}

func rangeOperators() []def {
	nonEmpty := func(holds func(x, y types.Range) bool) evalFunc {
		return relation(types.RangeOf, func(x, y types.Range) bool { return !x.Empty && !y.Empty && holds(x, y) })
	}
	contains := relation(types.RangeOf, rangeContains)
	hasElement := pure(func(a []types.Datum) types.Datum {
		point := types.Bound{Value: a[1], Inclusive: true}
		return types.Bool(rangeContains(types.RangeOf(a[0]), types.Range{Lower: point, Upper: point}))
	})
	return []def{
		{"@>(R, R) bool", contains}, {"<@(R, R) bool", commuted(contains)},
		{"@>(R, A) bool", hasElement}, {"<@(A, R) bool", commuted(hasElement)},
		{"&&(R, R) bool", relation(types.RangeOf, rangesOverlap)}, {"-|-(R, R) bool", nonEmpty(rangesAdjacent)},
		{"<<(R, R) bool", nonEmpty(rangeBefore)}, {">>(R, R) bool", commuted(nonEmpty(rangeBefore))},
		{"&<(R, R) bool", nonEmpty(func(x, y types.Range) bool { return x.Upper.Compare(y.Upper) <= 0 })},
		{"&>(R, R) bool", nonEmpty(func(x, y types.Range) bool { return x.Lower.Compare(y.Lower) >= 0 })},
		{"+(R, R) R", onRanges(rangeUnion)}, {"*(R, R) R", onRanges(rangeIntersection)}, {"-(R, R) R", onRanges(rangeDifference)},
	}
}

func rangeFunctions(t *types.Type) []def {
	construct := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		flags := "[)"
		if len(a) == 3 {
			if a[2] == nil {
				return nil, sqlstate.New(dataException, "range constructor flags argument must not be null")
			}
			flags = text(a[2])
		}
		if !slices.Contains([]string{"[]", "[)", "(]", "()"}, flags) {
			return nil, sqlstate.New(sqlstate.SyntaxError, "invalid range bound flags").WithHint(`Valid values are "[]", "[)", "(]", and "()".`)
		}
		return types.Range{Of: t.Family, Lower: types.Bound{Value: a[0], Inclusive: flags[0] == '['},
			Upper: types.Bound{Value: a[1], Inclusive: flags[1] == ']'}}.Datum()
	}
	property := func(holds func(types.Range) bool) evalFunc {
		return pure(func(a []types.Datum) types.Datum { return types.Bool(holds(types.RangeOf(a[0]))) })
	}
	return []def{
		{"?R(A, A) R", construct}, {"?R(A, A, text) R", construct}, {"range_merge(R, R) R", onRanges(rangeMerge)},
		{"lower(R) E", pure(func(a []types.Datum) types.Datum { return types.RangeOf(a[0]).Lower.Value })},
		{"upper(R) E", pure(func(a []types.Datum) types.Datum { return types.RangeOf(a[0]).Upper.Value })},
		{"isempty(R) bool", property(func(r types.Range) bool { return r.Empty })},
		{"lower_inc(R) bool", property(func(r types.Range) bool { return r.Lower.Inclusive })},
		{"upper_inc(R) bool", property(func(r types.Range) bool { return r.Upper.Inclusive })},
		{"lower_inf(R) bool", property(func(r types.Range) bool { return !r.Empty && r.Lower.Value == nil })},
		{"upper_inf(R) bool", property(func(r types.Range) bool { return !r.Empty && r.Upper.Value == nil })},
	}
}

const dataException sqlstate.Code = "22000"

func onRanges(f func(x, y types.Range) (types.Datum, error)) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return f(types.RangeOf(a[0]), types.RangeOf(a[1]))
	}
}

func rangeContains(x, y types.Range) bool {
	return y.Empty || !x.Empty && x.Lower.Compare(y.Lower) <= 0 && x.Upper.Compare(y.Upper) >= 0
}

func rangeBefore(x, y types.Range) bool { return x.Upper.Compare(y.Lower) < 0 }

func rangesOverlap(x, y types.Range) bool {
	return !x.Empty && !y.Empty && !rangeBefore(x, y) && !rangeBefore(y, x)
}

func rangesAdjacent(x, y types.Range) bool {
	meets := func(upper, lower types.Bound) bool { return upper.Value != nil && upper.Opposite().Compare(lower) == 0 }
	return meets(x.Upper, y.Lower) || meets(y.Upper, x.Lower)
}

func rangeMerge(x, y types.Range) (types.Datum, error) {
	if x.Empty {
		return y.Datum()
	}
	if !y.Empty && y.Lower.Compare(x.Lower) <= 0 {
		x.Lower = y.Lower
	}
	if !y.Empty && y.Upper.Compare(x.Upper) >= 0 {
		x.Upper = y.Upper
	}
	return x.Datum()
}

func rangeUnion(x, y types.Range) (types.Datum, error) {
	if !x.Empty && !y.Empty && !rangesOverlap(x, y) && !rangesAdjacent(x, y) {
		return nil, sqlstate.New(dataException, "result of range union would not be contiguous")
	}
	return rangeMerge(x, y)
}

func rangeIntersection(x, y types.Range) (types.Datum, error) {
	x.Empty = !rangesOverlap(x, y)
	if y.Lower.Compare(x.Lower) > 0 {
		x.Lower = y.Lower
	}
	if y.Upper.Compare(x.Upper) < 0 {
		x.Upper = y.Upper
	}
	return x.Datum()
}

func rangeDifference(x, y types.Range) (types.Datum, error) {
	switch below, above := x.Lower.Compare(y.Lower) < 0, x.Upper.Compare(y.Upper) > 0; {
	case !rangesOverlap(x, y):
	case below && above:
		return nil, sqlstate.New(dataException, "result of range difference would not be contiguous")
	case below:
		x.Upper = y.Lower.Opposite()
	case above:
		x.Lower = y.Upper.Opposite()
	default:
		x.Empty = true
	}
	return x.Datum()
}
