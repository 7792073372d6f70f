package build

import (
	"math"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// project computes the SELECT list. It leaves volatile results in q.late where ORDER BY or LIMIT
// follows, so that nextval numbers the rows in their order and only those that are needed.
func (b *Builder) project(q *query, in memo.Rel, out *projection, e *tree.SelectCore, s *tree.Select) memo.Rel {
	if e.Distinct || len(e.DistinctOn) > 0 || s.Limit == nil && len(s.OrderBy) == 0 {
		return b.f.Project(in, out.pass, out.items)
	}
	pass, keys := out.pass, orderCols(q.order)
	var early []memo.Item
	for _, it := range out.items {
		if c := memo.NewCond(it.X); c.Vol && !keys.Has(it.Col) {
			q.late, pass = append(q.late, it), pass.Union(c.Cols.Intersect(in.Props().Out))
		} else {
			early = append(early, it)
		}
	}
	return b.f.Project(in, pass, early)
}

// limit applies LIMIT and OFFSET, and computes q.late.
func (b *Builder) limit(q *query, s *tree.Select, outer *scope) {
	if s.Limit == nil && s.Offset == nil && q.late == nil || b.err != nil {
		return
	}
	l := &memo.Limit{Input: q.rel, Order: q.order, Ties: s.Ties}
	l.Count = b.rowCount(s.Limit, "LIMIT", sqlstate.InvalidRowCountInLimit, outer)
	l.Offset = b.rowCount(s.Offset, "OFFSET", sqlstate.InvalidRowCountInOffset, outer)
	switch {
	case !s.Ties:
	case len(q.order) == 0:
		b.failf(s.Position(), sqlstate.SyntaxError, "WITH TIES cannot be specified without ORDER BY clause")
	case combined(s.Locking).SkipLocked:
		b.failf(s.Position(), sqlstate.SyntaxError, "SKIP LOCKED and WITH TIES options cannot be used together")
	case l.Count == nil:
		b.failf(s.Position(), sqlstate.InvalidRowCountInLimit, "row count cannot be null in FETCH FIRST ... WITH TIES clause")
	}
	switch {
	case q.late != nil:
		q.rel, q.late = b.limitBeforeVolatile(l, q.late), nil
	case l.Count != nil || l.Offset != nil:
		q.rel = b.f.Add(l)
	}
}

// limitBeforeVolatile sorts and limits rows, and then computes items. As in PostgreSQL they are
// also computed for the rows that a constant OFFSET skips.
func (b *Builder) limitBeforeVolatile(l *memo.Limit, items []memo.Item) memo.Rel {
	var skip scalar.Expr
	offset, constOffset := constantInt(l.Offset)
	count, constCount := constantInt(l.Count)
	if constOffset && (l.Count == nil || constCount && count <= math.MaxInt64-offset) {
		if skip, l.Offset = l.Offset, nil; constCount && count > 0 {
			l.Count = &scalar.Const{Value: count + offset, Typ: types.IntType}
		}
	}
	in := b.f.Add(l)
	out := b.f.Project(in, in.Props().Out, items)
	if skip != nil {
		out = b.f.Add(&memo.Limit{Input: out, Offset: skip, Order: l.Order})
	}
	return out
}

func constantInt(e scalar.Expr) (types.Int, bool) {
	c, ok := e.(*scalar.Const)
	if !ok {
		return 0, false
	}
	n, ok := c.Value.(types.Int)
	return n, ok
}

// rowCount types the argument of LIMIT or OFFSET. It returns nil if there is none, or it is NULL.
func (b *Builder) rowCount(e tree.Expr, clause string, negative sqlstate.Code, outer *scope) scalar.Expr {
	if e == nil {
		return nil
	}
	x := b.expr(&place{s: &scope{parent: outer}, clause: clause}, e)
	x = b.f.Expr(b.coerce(x, types.IntType, types.Assignment, e.Position()))
	if n, _ := constantInt(x); n < 0 {
		b.failf(e.Position(), negative, "%s must not be negative", clause)
	}
	if memo.IsNullConst(x) {
		return nil
	}
	return x
}
