package memo

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// Inputs returns the relational expressions directly below e, those in scalar subqueries left out.
func Inputs(e Rel) []Rel {
	switch e := e.(type) {
	case *Select:
		return []Rel{e.Input}
	case *Project:
		return []Rel{e.Input}
	case *Join:
		return []Rel{e.Left, e.Right}
	case *GroupBy:
		return []Rel{e.Input}
	case *DistinctOn:
		return []Rel{e.Input}
	case *SetOp:
		return []Rel{e.Left, e.Right}
	case *Limit:
		return []Rel{e.Input}
	case *Window:
		return []Rel{e.Input}
	case *ProjectSet:
		return []Rel{e.Input}
	case *Ordinality:
		return []Rel{e.Input}
	case *Barrier:
		return []Rel{e.Input}
	case *OneRow:
		return []Rel{e.Input}
	case *With:
		return []Rel{e.Value, e.Input}
	case *Recursive:
		return []Rel{e.Initial, e.Step}
	case *LockRows:
		return []Rel{e.Input}
	case *RowLoop:
		return []Rel{e.Input, e.Body}
	case *Mutate:
		return []Rel{e.Input}
	}
	return nil
}

// Rebuild returns a copy of e, without a group yet, whose inputs are what rel makes of them and whose scalars are what x makes of them.
//
//house:flat dispatch over all relational expressions
func Rebuild(e Rel, rel func(Rel) Rel, x func(scalar.Expr) scalar.Expr) Rel {
	switch e := e.(type) {
	case *Scan:
		n := *e
		n.Node = Node{}
		return &n
	case *Values:
		n := &Values{Cols: e.Cols}
		for _, r := range e.Rows {
			n.Rows = append(n.Rows, exprs(r, x))
		}
		return n
	case *Select:
		return &Select{Input: rel(e.Input), On: e.On.Map(x)}
	case *Project:
		n := &Project{Input: rel(e.Input), Pass: e.Pass}
		for _, it := range e.Items {
			n.Items = append(n.Items, Item{it.Col, x(it.X)})
		}
		return n
	case *Join:
		return &Join{Kind: e.Kind, Left: rel(e.Left), Right: rel(e.Right), On: e.On.Map(x), Hint: e.Hint}
	case *GroupBy:
		n := &GroupBy{Input: rel(e.Input), Keys: e.Keys, Scalar: e.Scalar, Aggs: slices.Clone(e.Aggs)}
		for i := range n.Aggs {
			n.Aggs[i].Args = exprs(n.Aggs[i].Args, x)
			n.Aggs[i].Filter = mapNil(n.Aggs[i].Filter, x)
		}
		return n
	case *DistinctOn:
		return &DistinctOn{Input: rel(e.Input), Keys: e.Keys, Order: e.Order, Err: e.Err}
	case *SetOp:
		return &SetOp{Kind: e.Kind, All: e.All, Left: rel(e.Left), Right: rel(e.Right), LeftCols: e.LeftCols, RightCols: e.RightCols, Cols: e.Cols}
	case *Limit:
		return &Limit{Input: rel(e.Input), Count: mapNil(e.Count, x), Offset: mapNil(e.Offset, x), Order: e.Order, Ties: e.Ties}
	case *Window:
		n := &Window{Input: rel(e.Input), Partition: e.Partition, Order: e.Order, Funcs: slices.Clone(e.Funcs)}
		for i := range n.Funcs {
			f := &n.Funcs[i]
			f.Args, f.Filter = exprs(f.Args, x), mapNil(f.Filter, x)
			f.Frame.Start.Offset, f.Frame.End.Offset = mapNil(f.Frame.Start.Offset, x), mapNil(f.Frame.End.Offset, x)
		}
		return n
	case *ProjectSet:
		n := &ProjectSet{Input: rel(e.Input)}
		for _, f := range e.Funcs {
			n.Funcs = append(n.Funcs, plan.SetFunc{Func: f.Func, Args: exprs(f.Args, x), Cols: f.Cols})
		}
		return n
	case *Ordinality:
		return &Ordinality{Input: rel(e.Input), Col: e.Col, Order: e.Order}
	case *Barrier:
		return &Barrier{Input: rel(e.Input)}
	case *OneRow:
		return &OneRow{Input: rel(e.Input)}
	case *With:
		n := *e
		n.Node = Node{}
		n.Value, n.Input = rel(e.Value), rel(e.Input)
		return &n
	case *WithScan:
		n := *e
		n.Node = Node{}
		return &n
	case *Recursive:
		n := *e
		n.Node = Node{}
		n.Initial, n.Step = rel(e.Initial), rel(e.Step)
		return &n
	case *LockRows:
		return &LockRows{Input: rel(e.Input), Order: e.Order, Spec: e.Spec.MapExprs(x)}
	case *RowLoop:
		return &RowLoop{Input: rel(e.Input), Body: rel(e.Body), InputCols: e.InputCols, Spec: e.Spec}
	case *Mutate:
		return &Mutate{Input: rel(e.Input), Spec: e.Spec, Name: e.Name}
	}
	return e
}

func exprs(list []scalar.Expr, x func(scalar.Expr) scalar.Expr) []scalar.Expr {
	out, _ := mapList(list, x)
	return out
}

// Map returns the conditions that x makes of each.
func (c Conds) Map(x func(scalar.Expr) scalar.Expr) Conds {
	out := make(Conds, 0, len(c))
	for i := range c {
		if n := x(c[i].X); n == c[i].X {
			out = append(out, c[i])
		} else {
			out = append(out, CondsOf(n)...)
		}
	}
	return out
}
