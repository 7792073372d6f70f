package builtins

import (
	"maps"
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// CallKind is the syntax with which an overload is called.
type CallKind uint8

// The kinds of calls.
const (
	FunctionCall CallKind = iota // also of a function that returns rows
	OperatorCall
	AggregateCall
)

// Signature describes an overload, for generators of SQL.
type Signature struct {
	Kind CallKind
	Name string
	// Params are the names of the types. The last can repeat if Variadic is set.
	Params   []string
	Variadic bool
	// Extension provides the overload, or is "". The types of Params may need others.
	Extension string
}

// Signatures returns the overloads that have arguments, and whose result depends only on those and
// on the session's settings. Unlike pg_proc, it includes those of extensions. The order is fixed.
func Signatures() (list []Signature) {
	add := func(kind CallKind, name string, params []*types.Type, variadic bool, extension string) {
		s := Signature{Kind: kind, Name: name, Variadic: variadic, Extension: extension}
		for _, p := range params {
			s.Params = append(s.Params, p.String())
		}
		if len(params) > 0 && !gatewayOnly[name] {
			list = append(list, s)
		}
	}
	addScalars := func(kind CallKind, byName map[string][]*scalar.Overload) {
		for _, o := range sortedOverloads(byName) {
			if o.Volatility != scalar.Volatile {
				add(kind, o.Name, o.Params, o.Variadic, o.Extension)
			}
		}
	}
	for _, b := range []*tables{all, contrib, rawJSON, citext} {
		addScalars(FunctionCall, b.functions)
		addScalars(FunctionCall, b.postgres)
		addScalars(OperatorCall, b.operators)
		for _, name := range slices.Sorted(maps.Keys(b.sets)) {
			for _, f := range b.sets[name] {
				add(FunctionCall, name, f.Params, f.Variadic, "")
			}
		}
		for _, name := range slices.Sorted(maps.Keys(b.aggregates)) {
			for _, a := range b.aggregates[name] {
				add(AggregateCall, name, a.Params, false, "")
			}
		}
	}
	return list
}
