package build

import (
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// assignPart returns the value of a column after the assignment a[...] = x. old is its value before.
func (b *Builder) assignPart(p *place, old scalar.Expr, a *tree.Assignment) scalar.Expr {
	if a.Fields != nil {
		return b.assignField(p, old, a)
	}
	t := old.Type()
	if _, ok := a.X.(*tree.DefaultLit); ok {
		b.failf(a.X.Position(), sqlstate.FeatureNotSupported, "cannot set an array element to DEFAULT")
		return old
	}
	call := &scalar.Call{Typ: t}
	var subscripts []scalar.Expr
	want := t
	switch {
	case t.Family == types.JSONFamily:
		call.Overload = builtins.AssignJSON()
		for _, s := range a.Subscripts {
			subscripts = append(subscripts, b.jsonSubscript(p, s))
		}
	case t.Family.Definition() != nil:
		return b.structuredSubscript(p, old, a.Subscripts, a.X)
	case t.Family != types.ArrayFamily:
		b.failf(a.Position(), sqlstate.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", t)
		return old
	case hasSlice(a.Subscripts):
		call.Overload = builtins.AssignSlice(t)
		for _, s := range a.Subscripts {
			low, high := s.Low, s.High
			if !s.Slice { // among slices, [n] means [1:n]
				low, high = &tree.NumLit{Text: "1"}, s.Low
			}
			subscripts = append(subscripts, b.sliceBound(p, low), b.sliceBound(p, high))
		}
	default:
		call.Overload, want = builtins.AssignElement(t), t.Elem
		for _, s := range a.Subscripts {
			subscripts = append(subscripts, b.sliceBound(p, s.Low))
		}
	}
	x := b.expr(p, a.X)
	if !builtins.CastAllowed(x.Type(), want, types.Assignment) && nullArray(x, want) == nil {
		b.failf(a.X.Position(), sqlstate.DatatypeMismatch, "subscripted assignment to %q requires type %s but expression is of type %s", a.Columns[0], want, x.Type())
	}
	call.Args = append([]scalar.Expr{old, b.coerce(x, want, types.Assignment, a.X.Position())}, subscripts...)
	return call
}

func hasSlice(list []*tree.Subscript) bool {
	for _, s := range list {
		if s.Slice {
			return true
		}
	}
	return false
}

// sliceBound builds a subscript of an array. An omitted one is TRUE, because NULL is an error.
func (b *Builder) sliceBound(p *place, e tree.Expr) scalar.Expr {
	if e == nil {
		return memo.True()
	}
	return b.coerce(b.expr(p, e), types.Int4Type, types.Assignment, e.Position())
}

// jsonSubscript builds a subscript of a JSON value, which is text or an integer.
func (b *Builder) jsonSubscript(p *place, s *tree.Subscript) scalar.Expr {
	if s.Slice {
		b.failf(s.Position(), sqlstate.DatatypeMismatch, "jsonb subscript does not support slices")
		return memo.Null(types.StringType)
	}
	step := b.known(b.expr(p, s.Low))
	if f := step.Type().Family; f != types.StringFamily && f != types.IntFamily {
		b.failf(s.Position(), sqlstate.DatatypeMismatch, "subscript type %s is not supported", step.Type())
	}
	return step
}

// nameSubscript builds n[i] for a value of type NAME: its character at position i, counted from 0.
func (b *Builder) nameSubscript(p *place, name scalar.Expr, e *tree.Subscript) scalar.Expr {
	pos, one := e.Position(), &scalar.Const{Value: types.Int(1), Typ: types.Int4Type}
	from := b.operator(pos, "+", b.sliceBound(p, e.Low), one)
	return b.explicit(b.function(pos, "substr", b.explicit(name, types.StringType, pos), from, one), types.ByOID(types.OIDChar), pos)
}
