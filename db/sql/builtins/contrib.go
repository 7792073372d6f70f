package builtins

import (
	"cmp"
	"maps"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// contrib holds the overloads that need an extension. They are separate from all, so that they
// neither change the meaning of a call without the extension nor hide a user's function. They have no
// Identity, and so run on the gateway.
var contrib = buildContrib()

func buildContrib() *tables {
	b := newTables()
	for _, extension := range []struct {
		name string
		add  func(*tables)
	}{{"btree_gist", addDistances}, {"fuzzystrmatch", addFuzzyMatching}, {"hstore", addHStore}, {"ltree", addLTree}, {"pg_trgm", addTrigrams}, {"unaccent", addUnaccent}} {
		extension.add(b)
		for _, o := range slices.Concat(sortedOverloads(b.functions), sortedOverloads(b.operators)) {
			o.Extension = cmp.Or(o.Extension, extension.name)
		}
	}
	return b
}

func sortedOverloads(byName map[string][]*scalar.Overload) (list []*scalar.Overload) {
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		list = append(list, byName[name]...)
	}
	return list
}

// YieldsToRoutine reports whether a user's routine takes precedence over the built-in functions of a
// name. That is so for extensions, ranges and geometry, which have common names such as area.
func YieldsToRoutine(name string) bool {
	from := tablesFor(name, nil)
	return from == contrib || from.functions[name] != nil && !slices.ContainsFunc(from.functions[name], func(o *scalar.Overload) bool {
		return !hasStructured(o.Params) && !hasStructured([]*types.Type{o.Returns(o.Params)})
	})
}

// chooseOperator chooses among the built-in overloads of an operator and those of extensions. The
// latter come first only if an argument has the type of an extension.
func chooseOperator(first []*scalar.Overload, op string, args []*types.Type) (*scalar.Overload, []*types.Type, error) {
	second := contrib.operators[op]
	if slices.ContainsFunc(args, func(t *types.Type) bool { return t.Extension() != "" }) {
		first, second = second, first
	}
	for _, list := range [][]*scalar.Overload{first, second} {
		i, params, err := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, false }, args, len(args) == 2)
		switch {
		case err == nil && (!hasStructured(params) || hasStructured(args) || len(all.operators[op]) == 0):
			return bindTypes(list[i], params), params, nil
		case err == errAmbiguous:
			return nil, nil, err
		}
	}
	return nil, nil, errNone
}

// hasStructured reports whether one of the types, or its element, has a types.Definition.
func hasStructured(list []*types.Type) bool {
	return slices.ContainsFunc(list, func(t *types.Type) bool { return cmp.Or(t.Elem, t).Family.Definition() != nil && !t.IsCollatable() })
}

// preferPlain drops the candidates that would read a literal as a range, a point or the like,
// unless another argument has such a type or no other candidate fits.
func preferPlain(fits []candidate, args []*types.Type) []candidate {
	if len(fits) < 2 || hasStructured(args) || !slices.ContainsFunc(fits, func(c candidate) bool { return !hasStructured(c.params) }) {
		return fits
	}
	return slices.DeleteFunc(fits, func(c candidate) bool { return hasStructured(c.params) })
}

// pure adapts a function that needs no context and cannot fail.
func pure(f func(a []types.Datum) types.Datum) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return f(a), nil }
}

// relation adapts a predicate on two arguments that decode converts.
func relation[T any](decode func(types.Datum) T, holds func(x, y T) bool) evalFunc {
	return pure(func(a []types.Datum) types.Datum { return types.Bool(holds(decode(a[0]), decode(a[1]))) })
}

// commuted returns f with its two arguments exchanged.
func commuted(f evalFunc) evalFunc {
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return f(c, []types.Datum{a[1], a[0]}) }
}

// casting returns a function that casts its argument between two named types.
func casting(from, to string) evalFunc {
	source, target := typeNamed(from), typeNamed(to)
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		return types.Cast(a[0], source, target, c.Format(), types.Explicit)
	}
}

// addDistances adds the operator <-> of btree_gist: the larger value minus the smaller one.
func addDistances(b *tables) {
	for _, name := range []string{"int2", "int4", "int8", "float4", "float8", "date", "time", "timestamp", "timestamptz", "interval"} {
		t, list := typeNamed(name), all.operators["-"]
		i, params, _ := choose(len(list), func(i int) ([]*types.Type, bool) { return list[i].Params, false }, []*types.Type{t, t}, true)
		b.operators["<->"] = append(b.operators["<->"], &scalar.Overload{Name: "<->", Params: params, Returns: list[i].Returns,
			Eval: func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				if types.Compare(a[0], a[1]) < 0 {
					a = []types.Datum{a[1], a[0]}
				}
				return list[i].Eval(c, a)
			}})
	}
}
