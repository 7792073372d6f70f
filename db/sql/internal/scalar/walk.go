package scalar

import (
	"slices"
)

// Children returns the expressions directly inside e, in the order in which they are written.
func Children(e Expr) []Expr {
	switch e := e.(type) {
	case *And:
		return e.Args
	case *Or:
		return e.Args
	case *Not:
		return []Expr{e.X}
	case *Compare:
		return []Expr{e.Left, e.Right}
	case *IsNull:
		return []Expr{e.X}
	case *In:
		return append([]Expr{e.X}, e.List...)
	case *Quantified:
		return []Expr{e.X, e.Array}
	case *Call:
		return e.Args
	case *Cast:
		return []Expr{e.X}
	case *Case:
		var out []Expr
		if e.X != nil {
			out = append(out, e.X)
		}
		for _, w := range e.Whens {
			out = append(out, w.Cond, w.Then)
		}
		if e.Else != nil {
			out = append(out, e.Else)
		}
		return out
	case *Coalesce:
		return e.Args
	case *Array:
		return e.Items
	case *Tuple:
		return e.Items
	case *Field:
		return []Expr{e.X}
	case *Subscript:
		out := []Expr{e.X}
		for _, ix := range e.Index {
			if ix.Low != nil {
				out = append(out, ix.Low)
			}
			if ix.High != nil {
				out = append(out, ix.High)
			}
		}
		return out
	case *Subquery:
		if e.Left != nil {
			return []Expr{e.Left}
		}
	}
	return nil
}

// WithChildren returns e with other children, as many as Children gives.
func WithChildren(e Expr, kids []Expr) Expr {
	switch e := e.(type) {
	case *And:
		return &And{Args: kids}
	case *Or:
		return &Or{Args: kids}
	case *Not:
		return &Not{X: kids[0]}
	case *Compare:
		return &Compare{Op: e.Op, Left: kids[0], Right: kids[1]}
	case *IsNull:
		return &IsNull{X: kids[0], Not: e.Not}
	case *In:
		return &In{X: kids[0], List: kids[1:]}
	case *Quantified:
		c := *e
		c.X, c.Array = kids[0], kids[1]
		return &c
	case *Call:
		return &Call{Overload: e.Overload, Args: kids, Typ: e.Typ}
	case *Cast:
		return &Cast{X: kids[0], Typ: e.Typ, Kind: e.Kind}
	case *Case:
		return caseWith(e, kids)
	case *Coalesce:
		return &Coalesce{Args: kids, Typ: e.Typ}
	case *Array:
		return &Array{Items: kids, Typ: e.Typ}
	case *Tuple:
		return &Tuple{Items: kids, Typ: e.Typ}
	case *Field:
		return &Field{X: kids[0], Index: e.Index, Typ: e.Typ}
	case *Subscript:
		c := &Subscript{X: kids[0], Typ: e.Typ, Index: slices.Clone(e.Index)}
		kids = kids[1:]
		for i := range c.Index {
			for _, bound := range []*Expr{&c.Index[i].Low, &c.Index[i].High} {
				if *bound != nil {
					*bound, kids = kids[0], kids[1:]
				}
			}
		}
		return c
	case *Subquery:
		if e.Left != nil {
			c := *e
			c.Left = kids[0]
			return &c
		}
	}
	return e
}

func caseWith(e *Case, kids []Expr) Expr {
	c := &Case{Typ: e.Typ, Whens: make([]When, len(e.Whens))}
	if e.X != nil {
		c.X, kids = kids[0], kids[1:]
	}
	for i := range c.Whens {
		c.Whens[i] = When{Cond: kids[0], Then: kids[1]}
		kids = kids[2:]
	}
	if e.Else != nil {
		c.Else = kids[0]
	}
	return c
}

// Rewrite replaces every expression in e by what f makes of it, children before their parents. What
// f leaves as it is (by returning its argument) is not copied. f must not return nil. Inputs of subqueries are not entered.
func Rewrite(e Expr, f func(Expr) Expr) Expr {
	if e == nil {
		return nil
	}
	kids := Children(e)
	var changed []Expr
	for i, k := range kids {
		if n := Rewrite(k, f); n != k {
			if changed == nil {
				changed = slices.Clone(kids)
			}
			changed[i] = n
		}
	}
	if changed != nil {
		e = WithChildren(e, changed)
	}
	return f(e)
}

// Walk calls f for e and everything inside it, parents first, and skips the children of those for which f returns false.
func Walk(e Expr, f func(Expr) bool) {
	if e == nil || !f(e) {
		return
	}
	switch e := e.(type) { // Children would allocate for the first two, which are the most common
	case *Compare:
		Walk(e.Left, f)
		Walk(e.Right, f)
	case *Cast:
		Walk(e.X, f)
	default:
		for _, k := range Children(e) {
			Walk(k, f)
		}
	}
}

// Cols returns the columns that e refers to, outer columns of its subqueries included, each once, in ascending order.
func Cols(e Expr) []Col {
	var out []Col
	Walk(e, func(e Expr) bool {
		switch e := e.(type) {
		case *Var:
			out = append(out, e.Col)
		case *Subquery:
			out = append(out, e.Outer...)
		}
		return true
	})
	slices.Sort(out)
	return slices.Compact(out)
}
