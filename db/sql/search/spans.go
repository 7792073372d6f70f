package search

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// constraint is what conditions say of an index: the parts of it where rows may be.
type constraint struct {
	spans []plan.Span // nil: everything
	none  bool        // no row at all
	used  memo.Conds  // conditions that the spans were made of
	done  memo.Conds  // those among them that hold for all rows in the spans
	fixed int         // columns that have one value in each span
}

// maxSpans limits how many spans IN lists multiply to.
const maxSpans = 10000

// spanner makes the spans of one index.
type spanner struct {
	m        *memo.Memo
	cols     []scalar.Col // of the index, in order; 0 where the query does not read the column
	desc     []bool
	on       memo.Conds
	out      memo.ColSet // the table's columns: what refers to them is no value to look for
	c        constraint
	prefixes [][]scalar.Expr
}

func (o *optimizer) constrain(ix *catalog.Index, colOf func(catalog.ColumnID) scalar.Col, on memo.Conds, out memo.ColSet) constraint {
	if len(on) == 0 || !o.on("ConstrainScan") {
		return constraint{}
	}
	s := &spanner{m: o.m, on: on, out: out, prefixes: [][]scalar.Expr{nil}}
	for _, c := range ix.Columns {
		s.cols, s.desc = append(s.cols, colOf(c.Column)), append(s.desc, c.Desc)
	}
	for _, c := range suffix(ix) {
		s.cols, s.desc = append(s.cols, colOf(c)), append(s.desc, false)
	}
	s.run()
	return s.c
}

// suffix are the columns of the primary key that all entries of an index have in their keys: those of unique indexes have them only beside NULLs.
func suffix(ix *catalog.Index) []catalog.ColumnID {
	if ix.Unique {
		return nil
	}
	return ix.Suffix
}

func (s *spanner) run() {
	at := 0
	for at < len(s.cols) && s.cols[at] != 0 {
		n, more := s.column(at)
		at += n
		if s.c.none || !more {
			return
		}
	}
	if at == 0 {
		return
	}
	for _, p := range s.prefixes {
		s.c.spans = append(s.c.spans, plan.Span{Start: p, End: p})
	}
}

// use notes that a condition went into the spans.
func (s *spanner) use(c memo.Cond, exact bool) {
	s.c.used = append(s.c.used, c)
	if exact {
		s.c.done = append(s.c.done, c)
	}
}

// column constrains the column at, and returns how many columns it fixed and whether the next one can be constrained as well.
func (s *spanner) column(at int) (int, bool) {
	col := s.cols[at]
	if n := s.tuples(at); n > 0 {
		s.c.fixed += n
		return n, true
	}
	if x, c, ok := s.equalTo(col); ok {
		for i := range s.prefixes {
			s.prefixes[i] = append(s.prefixes[i][:at:at], x)
		}
		s.use(c, true)
		s.c.fixed++
		return 1, true
	}
	ranges := memo.Ranges{{Lo: memo.End{Open: true}, Hi: memo.End{Open: true}}}
	var used memo.Conds
	var exact []bool
	for i := range s.on {
		if !s.on[i].Cols.Has(col) || s.on[i].Sub || s.on[i].Vol {
			continue
		}
		r, x, ok := memo.RangesOf(s.on[i].X, col)
		if !ok || !ranges.Narrows(r) {
			continue
		}
		ranges = ranges.Intersect(r)
		used, exact = append(used, s.on[i]), append(exact, x)
	}
	if len(ranges) == 0 {
		s.c.none = true
		return 0, false
	}
	if s.points(at, ranges) {
		for i := range used {
			s.use(used[i], exact[i])
		}
		s.c.fixed++
		return 1, true
	}
	s.ranges(at, ranges, used, exact)
	return 0, false
}

// points extends the prefixes if the column has but a few values.
func (s *spanner) points(at int, ranges memo.Ranges) bool {
	if len(ranges)*len(s.prefixes) > maxSpans {
		return false
	}
	vals := make([]scalar.Expr, len(ranges))
	for i, r := range ranges {
		d, ok := r.Single()
		if !ok {
			return false
		}
		vals[i] = &scalar.Const{Value: d, Typ: s.m.Col(s.cols[at]).Type}
	}
	if s.desc[at] {
		slices.Reverse(vals)
	}
	var out [][]scalar.Expr
	for _, p := range s.prefixes {
		for _, v := range vals {
			out = append(out, append(p[:at:at], v))
		}
	}
	s.prefixes = out
	return true
}

// equalTo finds a value that the column is compared with and that is known only when the statement runs.
func (s *spanner) equalTo(col scalar.Col) (scalar.Expr, memo.Cond, bool) {
	for _, c := range s.on {
		if x := s.bound(&c, col, scalar.EQ); x != nil {
			return x, c, true
		}
	}
	return nil, memo.Cond{}, false
}

// bound returns the other side of col op x, if it does not depend on the table and is no constant.
func (s *spanner) bound(c *memo.Cond, col scalar.Col, ops ...scalar.CompareOp) scalar.Expr {
	e, ok := c.X.(*scalar.Compare)
	if !ok || c.Vol || c.Sub {
		return nil
	}
	l, r, op := e.Left, e.Right, e.Op
	if memo.AsVar(l) != col {
		l, r, op = r, l, op.Swap()
	}
	if memo.AsVar(l) != col || !slices.Contains(ops, op) || memo.ColsOf(r).Intersects(s.out) || !sameKeys(l.Type(), r.Type()) {
		return nil
	}
	if _, ok := r.(*scalar.Const); ok {
		return nil
	}
	return r
}

// sameKeys tells whether equal values of both types have the same key.
func sameKeys(a, b *types.Type) bool { return a.Family == b.Family }

// ranges makes the spans of all prefixes with a range in the column at.
func (s *spanner) ranges(at int, ranges memo.Ranges, used memo.Conds, exact []bool) {
	col := s.cols[at]
	typ := s.m.Col(col).Type
	end := func(p []scalar.Expr, e memo.End) ([]scalar.Expr, bool) {
		if e.Open {
			return p, false
		}
		return append(p[:at:at], &scalar.Const{Value: e.Value, Typ: typ}), e.Out
	}
	if len(ranges)*len(s.prefixes) > maxSpans {
		ranges = memo.Ranges{{Lo: ranges[0].Lo, Hi: ranges[len(ranges)-1].Hi}}
		clear(exact)
	}
	low, high := s.lateBounds(col, at)
	tuple := s.tupleBound(at)
	if len(used) == 0 && low == nil && high == nil && tuple == nil {
		if at == 0 {
			return
		}
		ranges = memo.Ranges{{Lo: memo.End{Open: true}, Hi: memo.End{Open: true}}}
	}
	for _, p := range s.prefixes {
		for i := range ranges {
			r := ranges[i]
			if s.desc[at] {
				r = ranges[len(ranges)-1-i]
			}
			var sp plan.Span
			if s.desc[at] {
				sp.Start, sp.StartOut = end(p, r.Hi)
				sp.End, sp.EndOut = end(p, r.Lo)
			} else {
				sp.Start, sp.StartOut = end(p, r.Lo)
				sp.End, sp.EndOut = end(p, r.Hi)
			}
			if len(ranges) == 1 {
				s.narrow(&sp, at, p, low, high, tuple)
			}
			s.c.spans = append(s.c.spans, sp)
		}
	}
	for i := range used {
		s.use(used[i], exact[i])
	}
}

// late is a bound that is known only when the statement runs, or that several columns make together.
type late struct {
	vals []scalar.Expr
	out  bool
	cond memo.Cond
	up   bool // of tuples: a lower bound in the index's order
}

// lateBounds finds x > $1 and x < $2.
func (s *spanner) lateBounds(col scalar.Col, at int) (low, high *late) {
	for i := range s.on {
		c := s.on[i]
		if x := s.bound(&c, col, scalar.GT, scalar.GE); x != nil && low == nil {
			low = &late{vals: []scalar.Expr{x}, out: s.bound(&c, col, scalar.GT) != nil, cond: c}
		}
		if x := s.bound(&c, col, scalar.LT, scalar.LE); x != nil && high == nil {
			high = &late{vals: []scalar.Expr{x}, out: s.bound(&c, col, scalar.LT) != nil, cond: c}
		}
	}
	if s.desc[at] {
		low, high = high, low
	}
	return low, high
}

// narrow uses late bounds where the span has none by constants.
func (s *spanner) narrow(sp *plan.Span, at int, p []scalar.Expr, low, high, tuple *late) {
	once := len(s.c.spans) == 0
	ascending := !s.desc[at]
	if tuple != nil && tuple.up && low == nil && len(sp.Start) == at {
		low = tuple
	}
	if tuple != nil && !tuple.up && high == nil && len(sp.End) == at {
		high = tuple
	}
	if low != nil && len(sp.Start) == at {
		sp.Start, sp.StartOut = append(p[:at:at], low.vals...), low.out
		if once {
			s.use(low.cond, low != tuple)
		}
	}
	if high != nil && len(sp.End) == at {
		sp.End, sp.EndOut = append(p[:at:at], high.vals...), high.out
		if once {
			s.use(high.cond, high != tuple)
		}
	}
	// A comparison holds for no NULL, and NULLs are at the low end.
	null := &scalar.Const{Typ: s.m.Col(s.cols[at]).Type}
	if ascending && len(sp.Start) == at && len(sp.End) > at {
		sp.Start, sp.StartOut = append(p[:at:at], null), true
	}
	if !ascending && len(sp.End) == at && len(sp.Start) > at {
		sp.End, sp.EndOut = append(p[:at:at], null), true
	}
}

// tuples uses (a, b) IN ((1, 2), (3, 4)), and returns how many columns that fixes.
func (s *spanner) tuples(at int) int {
	for _, c := range s.on {
		in, ok := c.X.(*scalar.In)
		if !ok || c.Sub || c.Vol {
			continue
		}
		t, ok := in.X.(*scalar.Tuple)
		if !ok || !s.columnsAt(t.Items, at) || len(in.List)*len(s.prefixes) > maxSpans {
			continue
		}
		var rows [][]scalar.Expr
		for _, x := range in.List {
			r := tupleItems(x)
			if len(r) != len(t.Items) {
				// A row that is not constant can match outside the spans of the others.
				rows = nil
				break
			}
			if !slices.ContainsFunc(r, memo.IsNullConst) {
				rows = append(rows, r)
			}
		}
		if len(rows) == 0 {
			continue
		}
		var out [][]scalar.Expr
		for _, p := range s.prefixes {
			for _, r := range rows {
				out = append(out, append(p[:at:at], r...))
			}
		}
		s.prefixes = out
		s.use(c, false)
		return len(t.Items)
	}
	return 0
}

// columnsAt tells whether expressions are the index's columns from at on.
func (s *spanner) columnsAt(items []scalar.Expr, at int) bool {
	for i, x := range items {
		if at+i >= len(s.cols) || s.cols[at+i] == 0 || memo.AsVar(x) != s.cols[at+i] {
			return false
		}
	}
	return len(items) > 0
}

// tupleItems are the constant fields of a row.
func tupleItems(e scalar.Expr) []scalar.Expr {
	switch e := e.(type) {
	case *scalar.Tuple:
		for _, x := range e.Items {
			if _, ok := x.(*scalar.Const); !ok {
				return nil
			}
		}
		return e.Items
	case *scalar.Const:
		t, ok := e.Value.(*types.Tuple)
		if !ok || len(e.Typ.Fields) != len(t.Items) {
			return nil
		}
		out := make([]scalar.Expr, len(t.Items))
		for i, d := range t.Items {
			out[i] = &scalar.Const{Value: d, Typ: e.Typ.Fields[i]}
		}
		return out
	}
	return nil
}

// tupleBound uses (a, b) > (1, 2) as one bound of the index, if all its columns go the same way.
func (s *spanner) tupleBound(at int) *late {
	for _, c := range s.on {
		e, ok := c.X.(*scalar.Compare)
		if !ok || c.Sub || c.Vol {
			continue
		}
		t, ok := e.Left.(*scalar.Tuple)
		vals := tupleItems(e.Right)
		if !ok || len(vals) != len(t.Items) {
			continue
		}
		n := 0 // how many of the fields are the index's columns: the first ones are a bound too
		for n < len(vals) && s.columnsAt(t.Items[:n+1], at) && s.desc[at+n] == s.desc[at] && sameKeys(t.Items[n].Type(), vals[n].Type()) && !memo.IsNullConst(vals[n]) {
			n++
		}
		if n == 0 {
			continue
		}
		up := e.Op == scalar.GT || e.Op == scalar.GE
		if !up && e.Op != scalar.LT && e.Op != scalar.LE {
			continue
		}
		strict := n == len(vals) && (e.Op == scalar.GT || e.Op == scalar.LT)
		return &late{vals: vals[:n], out: strict, cond: c, up: up != s.desc[at]}
	}
	return nil
}
