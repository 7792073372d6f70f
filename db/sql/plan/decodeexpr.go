package plan

import (
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

func (d *decoder) exprs() (out []scalar.Expr) {
	d.list(func() { out = append(out, d.some()) })
	return out
}

// some reads an expression that must be there.
func (d *decoder) some() scalar.Expr {
	x := d.expr()
	if x == nil {
		d.Failf("an expression is missing")
		return &scalar.Const{Typ: types.BoolType}
	}
	return x
}

func (d *decoder) identity() builtins.Identity {
	return builtins.Identity{Kind: d.Byte(), Name: d.String(), N: int(d.small())}
}

// small reads a count that fits into 31 bits.
func (d *decoder) small() int32 {
	n := d.Uvarint()
	if n > 1<<31-1 {
		d.Failf("count %d", n)
		return 0
	}
	return int32(n)
}

func (d *decoder) overload() *scalar.Overload {
	id := d.identity()
	o := builtins.ByIdentity(id)
	if o == nil {
		d.Failf("unknown function %q", id.Name)
		return &scalar.Overload{}
	}
	return o
}

func (d *decoder) aggregate() *scalar.Aggregate {
	id := d.identity()
	a := builtins.AggregateByIdentity(id)
	if a == nil {
		d.Failf("unknown aggregate %q", id.Name)
		return &scalar.Aggregate{}
	}
	return a
}

func (d *decoder) compareOp() scalar.CompareOp {
	op := scalar.CompareOp(d.Byte())
	if op > scalar.IsDistinctFrom {
		d.Failf("unknown comparison %d", op)
	}
	return op
}

// expr reads an expression; nil if there is none.
//
//house:flat one case an expression
func (d *decoder) expr() scalar.Expr {
	defer func() { d.depth-- }()
	if !d.enter("an expression") {
		return nil
	}
	switch tag := d.Byte(); tag {
	case tagNone:
		return nil
	case tagConst:
		t := d.typ()
		return &scalar.Const{Typ: t, Value: types.ReadDatum(d.Reader, t)}
	case tagVar:
		return &scalar.Var{Col: scalar.Col(d.Int32()), Typ: d.typ()}
	case tagAnd:
		return &scalar.And{Args: d.exprs()}
	case tagOr:
		return &scalar.Or{Args: d.exprs()}
	case tagNot:
		return &scalar.Not{X: d.some()}
	case tagCompare:
		return &scalar.Compare{Op: d.compareOp(), Left: d.some(), Right: d.some()}
	case tagIsNull:
		return &scalar.IsNull{Not: d.Bool(), X: d.some()}
	case tagIn:
		return &scalar.In{X: d.some(), List: d.exprs()}
	case tagQuantified:
		x := &scalar.Quantified{Op: d.compareOp(), All: d.Bool()}
		if d.Bool() {
			x.Overload = d.overload()
		}
		x.X, x.Array = d.some(), d.some()
		return x
	case tagCall:
		return &scalar.Call{Overload: d.overload(), Typ: d.typ(), Args: d.exprs()}
	case tagCast:
		return &scalar.Cast{Kind: scalar.CastKind(d.Byte()), Typ: d.typ(), X: d.some()}
	case tagCase:
		x := &scalar.Case{Typ: d.typ(), X: d.expr(), Else: d.expr()}
		d.list(func() { x.Whens = append(x.Whens, scalar.When{Cond: d.some(), Then: d.some()}) })
		return x
	case tagCoalesce:
		return &scalar.Coalesce{Typ: d.typ(), Args: d.exprs()}
	case tagArray:
		return &scalar.Array{Typ: d.typ(), Items: d.exprs()}
	case tagTuple:
		return &scalar.Tuple{Typ: d.typ(), Items: d.exprs()}
	case tagField:
		return &scalar.Field{Index: int(d.small()), Typ: d.typ(), X: d.some()}
	case tagSubscript:
		x := &scalar.Subscript{Typ: d.typ(), X: d.some()}
		d.list(func() { x.Index = append(x.Index, scalar.Index{Slice: d.Bool(), Low: d.expr(), High: d.expr()}) })
		return x
	default:
		d.Failf("unknown expression %d", tag)
	}
	return nil
}
