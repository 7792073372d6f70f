package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// argTypes holds the static types of a call's arguments. A value does not know the names of its
// fields, or that it is a FLOAT4, so functions that print values need them. It is nil if the values
// say enough.
type argTypes []*types.Type

func (t argTypes) at(i int) *types.Type {
	if i < len(t) {
		return t[i]
	}
	return nil
}

// typedFunc is an evalFunc that is also given the types of its arguments.
type typedFunc func(c *scalar.Context, a []types.Datum, t argTypes) (types.Datum, error)

// typedOverload returns an overload that bindTypes specializes for a call where that is needed.
func (b *tables) typedOverload(v scalar.Volatility, signature string, f typedFunc) *scalar.Overload {
	o := overload(v, def{signature, func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return f(c, a, nil) }})
	b.typed[o] = f
	return o
}

func (b *tables) registerTyped(v scalar.Volatility, signature string, f typedFunc) {
	o := b.typedOverload(v, signature, f)
	b.functions[o.Name] = append(b.functions[o.Name], o)
}

// printingOverload returns an overload whose result contains the text of its arguments.
func (b *tables) printingOverload(signature string, f typedFunc) *scalar.Overload {
	o := b.typedOverload(scalar.Stable, signature, f)
	o.PrintsArgs = true
	return o
}

func (b *tables) registerPrinting(signature string, f typedFunc) {
	o := b.printingOverload(signature, f)
	b.functions[o.Name] = append(b.functions[o.Name], o)
}

// needsTypes reports whether printing values of these types requires the types.
func needsTypes(list ...*types.Type) bool {
	for _, t := range list {
		if t.Family == types.TupleFamily || t.Family == types.EnumFamily || t.OID == types.OIDFloat4 || t.OID == types.OIDXID8 || t.OID == types.OIDBPChar || t.Elem != nil && needsTypes(t.Elem) {
			return true
		}
	}
	return false
}

// bindTypes returns o, or a copy of it that knows the types of its arguments. A copy has no
// Identity, so it is evaluated on the gateway.
func bindTypes(o *scalar.Overload, params []*types.Type) *scalar.Overload {
	f := all.typed[o]
	if f == nil {
		f = rawJSON.typed[o]
	}
	if o.Extension != "" {
		f = contrib.typed[o]
	}
	if f == nil || !needsTypes(params...) {
		return o
	}
	bound := *o
	bound.Eval = func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return f(c, a, params) }
	return &bound
}

// typedState is the state of an aggregate that prints its arguments.
type typedState interface {
	setTypes(argTypes)
}

// bindAggregateTypes is bindTypes for aggregates.
func bindAggregateTypes(a *scalar.Aggregate, params []*types.Type) *scalar.Aggregate {
	if _, typed := a.New(nil).(typedState); !typed || !needsTypes(params...) {
		return a
	}
	bound := *a
	bound.New = func(c *scalar.Context) scalar.State {
		s := a.New(c)
		s.(typedState).setTypes(params)
		return s
	}
	return &bound
}
