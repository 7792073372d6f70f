package builtins

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// evalFunc computes a function. It must not keep the slice of arguments.
type evalFunc func(c *scalar.Context, a []types.Datum) (types.Datum, error)

// def declares a function or operator. The signature is "name(type, type) result". Integers are of type int (INT8)
// unless the result's type depends on the width. "type..." at the end may repeat, also no times at all. A question mark
// in front tells that the function sees NULL arguments; otherwise its result is NULL if one is.
type def struct {
	signature string
	eval      evalFunc
}

// tables hold everything by name. They are filled before anything runs, and read only afterwards.
type tables struct {
	functions       map[string][]*scalar.Overload
	postgres        map[string][]*scalar.Overload // tried before functions with the PostgreSQL dialect
	typed           map[*scalar.Overload]typedFunc
	operators       map[string][]*scalar.Overload
	integerDivision []*scalar.Overload // "/" of sessions that divide integers as PostgreSQL does
	aggregates      map[string][]*scalar.Aggregate
	windows         map[string][]*scalar.WindowFunc
	sets            map[string][]*scalar.SetFunc
}

var all = build()

func newTables() *tables {
	return &tables{functions: map[string][]*scalar.Overload{}, operators: map[string][]*scalar.Overload{},
		postgres: map[string][]*scalar.Overload{}, typed: map[*scalar.Overload]typedFunc{},
		aggregates: map[string][]*scalar.Aggregate{}, windows: map[string][]*scalar.WindowFunc{}, sets: map[string][]*scalar.SetFunc{}}
}

func build() *tables {
	b := newTables()
	for _, part := range []func(*tables){
		addArithmetic, addDecimalOperators,
		addIntegers, addMath, addDecimalFunctions,
		addBits, addNetworks, addSystem, addCatalog, addCounters, addRegions,
		addArrays, addJSON, addJSONFunctions,
		addDates, addDateFunctions, addTruncation, addExtract, addToChar,
		addBytes, addStrftime, addInternal,
		addStrings, addPatterns, addRegexps, addRegexpSearches, addEncodings, addConversions,
		addBasicAggregates, addStatistics, addCollecting, addWindows, addSets,
		addExtensions, addRandomExtensions, addCiphers, addAdvisoryLocks, addNormalize,
		addTextSearch, addJSONPaths, addSessionFunctions,
		addNotifications,
		addRanges, addGeometry, addGeometricRelations, addShards, addLargeObjects,
		declareVolatilities, addPostgresOverloads,
	} {
		part(b)
	}
	for _, o := range b.operators["/"] {
		if o.Params[0].Family != types.IntFamily {
			b.integerDivision = append(b.integerDivision, o)
		}
	}
	return b
}

// Functions returns the functions of a name, in lower case.
func Functions(name string) []*scalar.Overload { return all.functions[name] }

// Operators returns the operators of a sign; "LIKE", "ILIKE" and "SIMILAR TO" are among them. Comparisons are not: see NewComparison.
func Operators(op string) []*scalar.Overload { return all.operators[op] }

// Signs returns the names of all operators, in order.
func Signs() []string { return slices.Sorted(maps.Keys(all.operators)) }

// Aggregates returns the aggregates of a name.
func Aggregates(name string) []*scalar.Aggregate { return all.aggregates[name] }

// WindowFuncs returns the functions of a name that serve in windows only.
func WindowFuncs(name string) []*scalar.WindowFunc { return all.windows[name] }

// SetFuncs returns the functions of a name that return rows.
func SetFuncs(name string) []*scalar.SetFunc { return tablesFor(name, nil).sets[name] }

// Names returns the names of all functions, aggregates, window functions and functions that return rows, in order.
func Names() []string {
	var out []string
	for n := range all.functions {
		out = append(out, n)
	}
	for n := range all.aggregates {
		out = append(out, n)
	}
	for n := range all.windows {
		out = append(out, n)
	}
	for n := range all.sets {
		out = append(out, n)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// signature is a parsed declaration.
type signature struct {
	name     string
	params   []*types.Type
	variadic bool
	nullArgs bool
	result   *types.Type
}

func typeNamed(name string) *types.Type {
	if elem, ok := strings.CutSuffix(name, "[]"); ok {
		return types.ArrayOf(typeNamed(elem))
	}
	switch name {
	case "int":
		return types.IntType
	case "float":
		return types.FloatType
	case "decimal":
		return types.DecimalType
	case "any":
		return types.AnyType
	case "anyenum":
		return anyEnum
	case "astext":
		return asText
	case "json":
		return types.RawJSONType
	case "regclass":
		return types.RegClassType
	}
	return cmp.Or(types.Named(name), types.ExtensionType(name))
}

var (
	anyEnum = &types.Type{Family: types.EnumFamily, Name: "anyenum"}
	// anyArray stands for an array of anything, whatever the others are.
	anyArray = &types.Type{Family: types.ArrayFamily, Name: "any[]", Elem: types.AnyType}
	// asText stands for a parameter that takes anything but an array, and gets the text of it.
	asText = &types.Type{Family: types.AnyFamily, Name: "anynonarray"}
)

func parseSignature(s string) signature {
	var sig signature
	if sig.nullArgs = s[0] == '?' && s[1] != '?'; s[0] == '?' { // ??( is the operator ? itself
		s = s[1:]
	}
	open, end := strings.IndexByte(s, '('), strings.LastIndexByte(s, ')')
	sig.name = s[:open]
	if list := s[open+1 : end]; list != "" {
		for _, p := range strings.Split(list, ", ") {
			p, more := strings.CutSuffix(p, "...")
			sig.variadic = sig.variadic || more
			sig.params = append(sig.params, typeNamed(p))
		}
	}
	sig.result = typeNamed(strings.TrimSpace(s[end+1:]))
	return sig
}

// returns makes the function that tells the result's type.
func (s signature) returns() func([]*types.Type) *types.Type {
	result := s.result
	if !polymorphic(result) {
		return func([]*types.Type) *types.Type { return result }
	}
	params := s.params
	return func(args []*types.Type) *types.Type {
		for i, a := range args {
			p := params[min(i, len(params)-1)]
			if !polymorphic(p) || a.Family == types.UnknownFamily {
				continue
			}
			switch {
			case (p.Family == types.ArrayFamily) == (result.Family == types.ArrayFamily):
				return a
			case result.Family == types.ArrayFamily:
				return types.ArrayOf(a)
			case a.Elem != nil:
				return a.Elem
			}
		}
		if result.Family == types.ArrayFamily {
			return types.ArrayOf(types.StringType)
		}
		return types.StringType
	}
}

// polymorphic tells whether t stands for a type that the call decides: anyelement, anyarray, anyenum.
func polymorphic(t *types.Type) bool {
	return t == types.AnyElementType || t == types.AnyArrayType || t == anyEnum
}

func overload(v scalar.Volatility, d def) *scalar.Overload {
	s := parseSignature(d.signature)
	return &scalar.Overload{Name: s.name, Params: s.params, Variadic: s.variadic, Returns: s.returns(), Volatility: v, NullArgs: s.nullArgs, Eval: d.eval,
		Work: workOf(s.name, s.params)}
}

func (b *tables) register(v scalar.Volatility, defs []def) {
	for _, d := range defs {
		o := overload(v, d)
		b.functions[o.Name] = append(b.functions[o.Name], o)
	}
}

func (b *tables) registerOperators(defs []def) { b.registerOperatorsAs(scalar.Immutable, defs) }

func (b *tables) registerOperatorsAs(v scalar.Volatility, defs []def) {
	for _, d := range defs {
		o := overload(v, d)
		b.operators[o.Name] = append(b.operators[o.Name], o)
	}
}
