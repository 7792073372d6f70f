package memo

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Strict returns the columns that make e NULL if they are NULL.
func Strict(e scalar.Expr) ColSet {
	switch e := e.(type) {
	case *scalar.Var:
		return SetOf(e.Col)
	case *scalar.Compare:
		if e.Op != scalar.IsDistinctFrom && e.Op != scalar.IsNotDistinctFrom && e.Left.Type().Family != types.TupleFamily {
			return Strict(e.Left).Union(Strict(e.Right))
		}
	case *scalar.Not:
		return Strict(e.X)
	case *scalar.Cast:
		return Strict(e.X)
	case *scalar.Call:
		if !e.Overload.NullArgs {
			return strictAny(e.Args)
		}
	case *scalar.In:
		if e.X.Type().Family != types.TupleFamily && len(e.List) > 0 {
			return Strict(e.X)
		}
	case *scalar.And:
		return strictAll(e.Args)
	case *scalar.Or:
		return strictAll(e.Args)
	case *scalar.Coalesce:
		return strictAll(e.Args)
	}
	return ColSet{}
}

func strictAny(args []scalar.Expr) ColSet {
	var s ColSet
	for _, a := range args {
		s = s.Union(Strict(a))
	}
	return s
}

func strictAll(args []scalar.Expr) ColSet {
	s := Strict(args[0])
	for _, a := range args[1:] {
		s = s.Intersect(Strict(a))
	}
	return s
}

// Rejects returns the columns among in that are not NULL where the condition e holds.
func Rejects(e scalar.Expr, in ColSet) ColSet {
	switch e := e.(type) {
	case *scalar.And:
		var s ColSet
		for _, a := range e.Args {
			s = s.Union(Rejects(a, in))
		}
		return s
	case *scalar.Or:
		s := in
		for _, a := range e.Args {
			s = s.Intersect(Rejects(a, in))
		}
		return s
	case *scalar.IsNull:
		if e.Not && e.X.Type().Family != types.TupleFamily {
			return Strict(e.X).Intersect(in)
		}
		return ColSet{}
	case *scalar.Not:
		if n, ok := e.X.(*scalar.IsNull); ok && !n.Not && n.X.Type().Family != types.TupleFamily {
			return Strict(n.X).Intersect(in)
		}
	case *scalar.Compare:
		if e.Op == scalar.IsNotDistinctFrom {
			if c, ok := e.Right.(*scalar.Const); ok && c.Value != nil {
				return Strict(e.Left).Intersect(in)
			}
		}
	case *scalar.Const:
		if e.Value != types.Datum(types.Bool(true)) {
			return in
		}
	}
	return Strict(e).Intersect(in)
}

func (m *Memo) rejectsAll(on Conds, in ColSet) ColSet {
	var s ColSet
	for i := range on {
		s = s.Union(Rejects(on[i].X, in))
	}
	return s
}

// Nullable tells whether e may be NULL if the columns notNull are not.
func Nullable(e scalar.Expr, notNull ColSet) bool {
	any := func(args []scalar.Expr) bool {
		for _, a := range args {
			if Nullable(a, notNull) {
				return true
			}
		}
		return false
	}
	switch e := e.(type) {
	case *scalar.Const:
		return e.Value == nil
	case *scalar.Var:
		return !notNull.Has(e.Col)
	case *scalar.And:
		return any(e.Args)
	case *scalar.Or:
		return any(e.Args)
	case *scalar.Not:
		return Nullable(e.X, notNull)
	case *scalar.Compare:
		if e.Op == scalar.IsDistinctFrom || e.Op == scalar.IsNotDistinctFrom {
			return false
		}
		return e.Left.Type().Family == types.TupleFamily || Nullable(e.Left, notNull) || Nullable(e.Right, notNull)
	case *scalar.IsNull, *scalar.Array, *scalar.Tuple:
		return false
	case *scalar.In:
		return e.X.Type().Family == types.TupleFamily || Nullable(e.X, notNull) || any(e.List)
	case *scalar.Cast:
		return Nullable(e.X, notNull)
	case *scalar.Coalesce:
		for _, a := range e.Args {
			if !Nullable(a, notNull) {
				return false
			}
		}
	case *scalar.Case:
		if e.Else == nil || Nullable(e.Else, notNull) {
			return true
		}
		for _, w := range e.Whens {
			if Nullable(w.Then, notNull) {
				return true
			}
		}
		return false
	case *scalar.Subquery:
		return e.Kind != scalar.ExistsQuery && e.Kind != scalar.ArrayQuery
	case *scalar.Call:
		switch e.Overload.Name {
		case "+", "-", "*":
			return any(e.Args)
		}
	}
	return true
}
