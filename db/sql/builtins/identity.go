package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
)

// Identity names a function, operator or aggregate to another node of the same build: its name, and its place among those of that name.
type Identity struct {
	Kind byte
	Name string
	N    int
}

// The kinds of identities.
const (
	aFunction byte = iota
	anOperator
	anIntegerDivision
	anAggregate
	aPart
	aPostgresFunction
)

// IdentityOf is that of a function or operator; ok is false if it has none.
func IdentityOf(o *scalar.Overload) (id Identity, ok bool) {
	for kind, list := range [][]*scalar.Overload{all.functions[o.Name], all.operators[o.Name], all.integerDivision} {
		if n := slices.Index(list, o); n >= 0 {
			return Identity{byte(kind), o.Name, n}, true
		}
	}
	n := slices.Index(all.postgres[o.Name], o)
	return Identity{aPostgresFunction, o.Name, n}, n >= 0
}

// ByIdentity is the function or operator of an identity; nil if there is none.
func ByIdentity(id Identity) *scalar.Overload {
	var list []*scalar.Overload
	switch id.Kind {
	case aFunction:
		list = all.functions[id.Name]
	case anOperator:
		list = all.operators[id.Name]
	case aPostgresFunction:
		list = all.postgres[id.Name]
	case anIntegerDivision:
		list = all.integerDivision
	}
	if id.N < 0 || id.N >= len(list) {
		return nil
	}
	return list[id.N]
}

// AggregateIdentityOf is that of an aggregate; ok is false if it has none.
func AggregateIdentityOf(a *scalar.Aggregate) (id Identity, ok bool) {
	if parts[a.Name] == a {
		return Identity{aPart, a.Name, 0}, true
	}
	n := slices.Index(all.aggregates[a.Name], a)
	return Identity{anAggregate, a.Name, n}, n >= 0
}

// AggregateByIdentity is the aggregate of an identity; nil if there is none.
func AggregateByIdentity(id Identity) *scalar.Aggregate {
	if id.Kind == aPart {
		return parts[id.Name]
	}
	if list := all.aggregates[id.Name]; id.Kind == anAggregate && id.N >= 0 && id.N < len(list) {
		return list[id.N]
	}
	return nil
}

// outside are functions that ask the session, the catalog or the connection, which only the gateway has.
var outside = []func(*tables){addSystem, addCatalog, addCounters, addRandomExtensions, addAdvisoryLocks}

// alsoOutside are the functions of other groups that need the gateway.
var alsoOutside = []string{"default_to_database_primary_region", "pg_current_snapshot", "txid_current_snapshot"}

var gatewayOnly = findGatewayOnly()

// findGatewayOnly returns the names of the functions that need the gateway, whether or not they are volatile.
func findGatewayOnly() map[string]bool {
	b := newTables()
	for _, add := range outside {
		add(b)
	}
	out := map[string]bool{}
	for _, name := range alsoOutside {
		out[name] = true
	}
	for name := range b.functions {
		out[name] = true
	}
	return out
}

// GatewayOnly tells whether a function asks for something that only the gateway of its session has.
func GatewayOnly(o *scalar.Overload) bool { return gatewayOnly[o.Name] }
