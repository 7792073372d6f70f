package plan

import (
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Tags of expressions in their encoding.
const (
	tagNone byte = iota
	tagConst
	tagVar
	tagAnd
	tagOr
	tagNot
	tagCompare
	tagIsNull
	tagIn
	tagQuantified
	tagCall
	tagCast
	tagCase
	tagCoalesce
	tagArray
	tagTuple
	tagField
	tagSubscript
)

func (e *encoder) exprs(list []scalar.Expr) {
	e.count(len(list))
	for _, x := range list {
		e.expr(x)
	}
}

func (e *encoder) identity(id builtins.Identity, ok bool) {
	if !ok {
		e.failf("a function that has no name")
	}
	e.byte(id.Kind)
	e.string(id.Name)
	e.count(id.N)
}

func (e *encoder) aggregate(a *scalar.Aggregate) { e.identity(builtins.AggregateIdentityOf(a)) }

func (e *encoder) overload(o *scalar.Overload) {
	if o.Volatility == scalar.Volatile || builtins.GatewayOnly(o) {
		e.failf("%s() is for the gateway", o.Name)
	}
	e.identity(builtins.IdentityOf(o))
}

// expr writes an expression, or that there is none.
//
//house:flat one case an expression
func (e *encoder) expr(x scalar.Expr) {
	if e.depth++; e.depth > maxPartDepth {
		e.failf("it is nested deeper than %d", maxPartDepth)
	}
	defer func() { e.depth-- }()
	if e.err != nil {
		return
	}
	switch x := x.(type) {
	case nil:
		e.byte(tagNone)
	case *scalar.Const:
		e.constant(x.Value, x.Typ)
	case *scalar.Placeholder:
		if x.N < 1 || x.N > len(e.args) {
			e.failf("no value of $%d", x.N)
			return
		}
		e.constant(e.args[x.N-1], x.Typ)
	case *scalar.Var:
		e.byte(tagVar)
		e.int(int64(x.Col))
		e.typ(x.Typ)
	case *scalar.And:
		e.byte(tagAnd)
		e.exprs(x.Args)
	case *scalar.Or:
		e.byte(tagOr)
		e.exprs(x.Args)
	case *scalar.Not:
		e.byte(tagNot)
		e.expr(x.X)
	case *scalar.Compare:
		e.byte(tagCompare)
		e.byte(byte(x.Op))
		e.expr(x.Left)
		e.expr(x.Right)
	case *scalar.IsNull:
		e.byte(tagIsNull)
		e.bool(x.Not)
		e.expr(x.X)
	case *scalar.In:
		e.byte(tagIn)
		e.expr(x.X)
		e.exprs(x.List)
	case *scalar.Quantified:
		e.byte(tagQuantified)
		e.byte(byte(x.Op))
		e.bool(x.All)
		if e.bool(x.Overload != nil); x.Overload != nil {
			e.overload(x.Overload)
		}
		e.expr(x.X)
		e.expr(x.Array)
	case *scalar.Call:
		e.byte(tagCall)
		e.overload(x.Overload)
		e.typ(x.Typ)
		e.exprs(x.Args)
	case *scalar.Cast:
		if f := x.X.Type(); (f.Family == types.OIDFamily) != (x.Typ.Family == types.OIDFamily) || x.Typ.Family == types.OIDFamily && f.OID != x.Typ.OID {
			e.failf("names of the catalog are for the gateway")
		}
		e.byte(tagCast)
		e.byte(byte(x.Kind))
		e.typ(x.Typ)
		e.expr(x.X)
	case *scalar.Case:
		e.byte(tagCase)
		e.typ(x.Typ)
		e.expr(x.X)
		e.expr(x.Else)
		e.count(len(x.Whens))
		for _, w := range x.Whens {
			e.expr(w.Cond)
			e.expr(w.Then)
		}
	case *scalar.Coalesce:
		e.byte(tagCoalesce)
		e.typ(x.Typ)
		e.exprs(x.Args)
	case *scalar.Array:
		e.byte(tagArray)
		e.typ(x.Typ)
		e.exprs(x.Items)
	case *scalar.Tuple:
		e.byte(tagTuple)
		e.typ(x.Typ)
		e.exprs(x.Items)
	case *scalar.Field:
		e.byte(tagField)
		e.count(x.Index)
		e.typ(x.Typ)
		e.expr(x.X)
	case *scalar.Subscript:
		e.byte(tagSubscript)
		e.typ(x.Typ)
		e.expr(x.X)
		e.count(len(x.Index))
		for _, i := range x.Index {
			e.bool(i.Slice)
			e.expr(i.Low)
			e.expr(i.High)
		}
	default:
		e.failf("%T", x)
	}
}

func (e *encoder) constant(d types.Datum, t *types.Type) {
	e.byte(tagConst)
	e.typ(t)
	e.b = types.AppendDatum(e.b, d)
}
