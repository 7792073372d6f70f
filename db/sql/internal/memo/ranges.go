package memo

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// End is one end of a Range. NULL is the lowest value.
type End struct {
	Value types.Datum
	Out   bool // the value itself is left out
	Open  bool // no end: Value does not count
}

// Range is an interval of values of one column.
type Range struct{ Lo, Hi End }

// Ranges are disjoint intervals in ascending order. None is no value at all.
type Ranges []Range

func point(d types.Datum) Range { return Range{Lo: End{Value: d}, Hi: End{Value: d}} }

var notNullEnd = End{Out: true}

// Single returns the only value of a range.
func (r Range) Single() (types.Datum, bool) {
	if r.Lo.Open || r.Hi.Open || r.Lo.Out || r.Hi.Out || types.Compare(r.Lo.Value, r.Hi.Value) != 0 {
		return nil, false
	}
	return r.Lo.Value, true
}

func (r Range) empty() bool {
	if r.Lo.Open || r.Hi.Open {
		return false
	}
	c := types.Compare(r.Lo.Value, r.Hi.Value)
	return c > 0 || c == 0 && (r.Lo.Out || r.Hi.Out)
}

// compareLo orders beginnings, compareHi ends.
func compareLo(a, b End) int {
	switch {
	case a.Open && b.Open:
		return 0
	case a.Open:
		return -1
	case b.Open:
		return 1
	}
	if c := types.Compare(a.Value, b.Value); c != 0 || a.Out == b.Out {
		return c
	}
	if a.Out {
		return 1
	}
	return -1
}

func compareHi(a, b End) int {
	switch {
	case a.Open && b.Open:
		return 0
	case a.Open:
		return 1
	case b.Open:
		return -1
	}
	if c := types.Compare(a.Value, b.Value); c != 0 || a.Out == b.Out {
		return c
	}
	if a.Out {
		return -1
	}
	return 1
}

// Intersect returns the values that are in both.
func (a Ranges) Intersect(b Ranges) Ranges {
	var out Ranges
	for i, j := 0, 0; i < len(a) && j < len(b); {
		r := a[i]
		if compareLo(b[j].Lo, r.Lo) > 0 {
			r.Lo = b[j].Lo
		}
		last := compareHi(a[i].Hi, b[j].Hi)
		if last > 0 {
			r.Hi = b[j].Hi
		}
		if !r.empty() {
			out = append(out, r)
		}
		if last <= 0 {
			i++
		}
		if last >= 0 {
			j++
		}
	}
	return out
}

// mostRanges is how many ranges are kept apart. Thousands of x <> 1 AND x <> 2 AND ... say no more to the optimizer than a few.
const mostRanges = 64

// Narrows tells whether it is worth to intersect a with b as well.
func (a Ranges) Narrows(b Ranges) bool { return len(a) < mostRanges || len(b) < 2 }

// In tells whether all values of a are in b.
func (a Ranges) In(b Ranges) bool {
	both := a.Intersect(b)
	return slices.EqualFunc(both, a, func(x, y Range) bool { return compareLo(x.Lo, y.Lo) == 0 && compareHi(x.Hi, y.Hi) == 0 })
}

// union sorts ranges and joins those that touch.
func union(all Ranges) Ranges {
	slices.SortStableFunc(all, func(a, b Range) int { return compareLo(a.Lo, b.Lo) })
	var out Ranges
	for _, r := range all {
		if r.empty() {
			continue
		}
		if n := len(out); n > 0 && touches(out[n-1].Hi, r.Lo) {
			if compareHi(r.Hi, out[n-1].Hi) > 0 {
				out[n-1].Hi = r.Hi
			}
			continue
		}
		out = append(out, r)
	}
	return out
}

func touches(hi, lo End) bool {
	if hi.Open || lo.Open {
		return true
	}
	c := types.Compare(hi.Value, lo.Value)
	return c > 0 || c == 0 && !(hi.Out && lo.Out)
}

// RangesOf returns the values of a column for which a condition may hold. exact tells that it holds for all of them. ok is false if
// the condition says nothing of the column alone.
func RangesOf(e scalar.Expr, c scalar.Col) (r Ranges, exact, ok bool) {
	switch e := e.(type) {
	case *scalar.Var:
		if e.Col == c {
			return Ranges{point(types.Bool(true))}, true, true
		}
	case *scalar.Not:
		return rangesOfNot(e.X, c)
	case *scalar.Compare:
		if v, isConst := e.Right.(*scalar.Const); isConst && AsVar(e.Left) == c {
			r, ok := compareRanges(e.Op, v.Value)
			return r, ok, ok
		}
	case *scalar.IsNull:
		if AsVar(e.X) == c && e.X.Type().Family != types.TupleFamily {
			if e.Not {
				return Ranges{{Lo: notNullEnd, Hi: End{Open: true}}}, true, true
			}
			return Ranges{point(nil)}, true, true
		}
	case *scalar.In:
		if AsVar(e.X) == c {
			return rangesOfIn(e)
		}
	case *scalar.Or:
		return rangesOfOr(e, c)
	case *scalar.And:
		return rangesOfAnd(e, c)
	case *scalar.Call:
		return rangesOfLike(e, c)
	}
	return nil, false, false
}

func compareRanges(op scalar.CompareOp, v types.Datum) (Ranges, bool) {
	if v == nil {
		switch op {
		case scalar.IsNotDistinctFrom:
			return Ranges{point(nil)}, true
		case scalar.IsDistinctFrom:
			return Ranges{{Lo: notNullEnd, Hi: End{Open: true}}}, true
		}
		return nil, true
	}
	open := End{Open: true}
	switch op {
	case scalar.EQ, scalar.IsNotDistinctFrom:
		return Ranges{point(v)}, true
	case scalar.NE:
		return Ranges{{notNullEnd, End{Value: v, Out: true}}, {End{Value: v, Out: true}, open}}, true
	case scalar.LT:
		return Ranges{{notNullEnd, End{Value: v, Out: true}}}, true
	case scalar.LE:
		return Ranges{{notNullEnd, End{Value: v}}}, true
	case scalar.GT:
		return Ranges{{End{Value: v, Out: true}, open}}, true
	case scalar.GE:
		return Ranges{{End{Value: v}, open}}, true
	}
	return nil, false
}

func rangesOfNot(e scalar.Expr, c scalar.Col) (Ranges, bool, bool) {
	if AsVar(e) == c {
		return Ranges{point(types.Bool(false))}, true, true
	}
	in, ok := e.(*scalar.In)
	if !ok || AsVar(in.X) != c {
		return nil, false, false
	}
	out := Ranges{{Lo: notNullEnd, Hi: End{Open: true}}}
	for _, x := range in.List {
		v, ok := x.(*scalar.Const)
		if !ok || len(in.List) > 16 {
			return Ranges{{Lo: notNullEnd, Hi: End{Open: true}}}, false, true
		}
		r, _ := compareRanges(scalar.NE, v.Value)
		out = out.Intersect(r)
	}
	return out, true, true
}

func rangesOfIn(e *scalar.In) (Ranges, bool, bool) {
	all := make(Ranges, 0, len(e.List))
	for _, x := range e.List {
		v, ok := x.(*scalar.Const)
		if !ok {
			return nil, false, false
		}
		if v.Value != nil {
			all = append(all, point(v.Value))
		}
	}
	return union(all), true, true
}

func rangesOfOr(e *scalar.Or, c scalar.Col) (Ranges, bool, bool) {
	var all Ranges
	exact := true
	for _, a := range e.Args {
		r, x, ok := RangesOf(a, c)
		if !ok {
			return nil, false, false
		}
		exact = exact && x
		all = append(all, r...)
	}
	return union(all), exact, true
}

func rangesOfAnd(e *scalar.And, c scalar.Col) (Ranges, bool, bool) {
	out := Ranges{{Lo: End{Open: true}, Hi: End{Open: true}}}
	exact, any := true, false
	for _, a := range e.Args {
		r, x, ok := RangesOf(a, c)
		exact = exact && x && ok
		if ok {
			any = true
			out = out.Intersect(r)
		}
	}
	return out, exact, any
}

// rangesOfLike uses the text before the first wildcard of a LIKE.
func rangesOfLike(e *scalar.Call, c scalar.Col) (Ranges, bool, bool) {
	if !isLike(e) || AsVar(e.Args[0]) != c || e.Args[0].Type().Family != types.StringFamily {
		return nil, false, false
	}
	v, ok := e.Args[1].(*scalar.Const)
	if !ok {
		return nil, false, false
	}
	s, ok := v.Value.(types.String)
	if !ok {
		return nil, false, false
	}
	text := string(s)
	n := strings.IndexAny(text, `%_\`)
	if n < 0 {
		return Ranges{point(s)}, true, true
	}
	if n == 0 {
		return nil, false, false
	}
	r := Range{Lo: End{Value: types.String(text[:n])}, Hi: End{Open: true}}
	if next := after(text[:n]); next != "" {
		r.Hi = End{Value: types.String(next), Out: true}
	}
	return Ranges{r}, text[n:] == "%", true
}

func isLike(e *scalar.Call) bool {
	return len(e.Args) == 2 && (e.Overload.Name == "like" || e.Overload.Name == "LIKE" || e.Overload.Name == "~~")
}

// after returns the lowest text that is above all texts beginning with s; "" if there is none. Text is UTF-8, so its last character is raised.
func after(s string) string {
	r := []rune(s)
	for i := len(r) - 1; i >= 0; i-- {
		switch {
		case r[i] == 0xd7ff:
			return string(append(r[:i:i], 0xe000))
		case r[i] < 0x10ffff && r[i] != 0xfffd:
			return string(append(r[:i:i], r[i]+1))
		}
	}
	return ""
}
