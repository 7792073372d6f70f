package exec

import (
	"cmp"
	"math"
	"sort"

	"github.com/cockroachdb/apd/v3"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// edges finds the frame of each row of a partition.
type edges struct {
	c     *Context
	f     plan.Frame
	by    *order
	peers *peers
	all   *types.Batch
	start int64 // offsets of ROWS and GROUPS
	end   int64
	// Of RANGE with offsets: the bound's value is the row's plus or minus the offset.
	startOffset, endOffset types.Datum
}

func newEdges(c *Context, w *window, f plan.Frame) (*edges, error) {
	if !f.Explicit {
		f.Start, f.End = plan.Bound{Kind: plan.UnboundedPreceding}, plan.Bound{Kind: plan.CurrentRow}
	}
	e := &edges{c: c, f: f, by: w.by}
	if f.Mode == plan.Range && (f.Start.Offset != nil || f.End.Offset != nil) && len(w.by.at) != 1 {
		return nil, sqlstate.New(sqlstate.WindowingError, "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
	}
	return e, nil
}

// evaluate computes the offsets, which are the same for all rows.
func (e *edges) evaluate() (err error) {
	if e.start, e.startOffset, err = e.offset(e.f.Start, "starting"); err != nil {
		return err
	}
	e.end, e.endOffset, err = e.offset(e.f.End, "ending")
	return err
}

func (e *edges) offset(b plan.Bound, which string) (int64, types.Datum, error) {
	if b.Offset == nil {
		return 0, nil, nil
	}
	d, err := scalar.Eval(e.c.Eval, b.Offset, nil)
	if err != nil {
		return 0, nil, err
	}
	if d == nil {
		return 0, nil, sqlstate.New(sqlstate.NullValueNotAllowed, "frame %s offset must not be null", which)
	}
	if e.f.Mode == plan.Range {
		if negative(d) {
			return 0, nil, sqlstate.New("22013", "invalid preceding or following size in window function")
		}
		return 0, d, nil
	}
	n, ok := d.(types.Int)
	if !ok {
		return 0, nil, sqlstate.New(sqlstate.DatatypeMismatch, "argument of %s must be type bigint", frameModes[e.f.Mode])
	}
	if n < 0 {
		return 0, nil, sqlstate.New("22013", "frame %s offset must not be negative", which)
	}
	return min(int64(n), math.MaxInt32), nil, nil // larger offsets select the same rows, and could overflow
}

var frameModes = [...]string{plan.Range: "RANGE", plan.Rows: "ROWS", plan.Groups: "GROUPS"}

// negative reports whether an offset of a RANGE frame is negative or NaN.
func negative(d types.Datum) bool {
	switch d := d.(type) {
	case types.Int:
		return d < 0
	case types.Float:
		return !(d >= 0)
	case types.Decimal:
		return d.Negative && !d.IsZero() || types.IsNaN(d)
	case types.Interval:
		return types.Compare(d, types.Interval{}) < 0
	}
	return false
}

// at fills in the frame of a row.
func (e *edges) at(row int, f *scalar.Frame) error {
	g := int(e.peers.of[row])
	peer := e.peers.groups[g]
	f.Row, f.PeerGroup, f.PeerStart, f.PeerEnd = row, g, peer.start, peer.end
	var err error
	if f.Start, err = e.bound(row, g, e.f.Start, e.start, e.startOffset, true); err != nil {
		return err
	}
	if f.End, err = e.bound(row, g, e.f.End, e.end, e.endOffset, false); err != nil {
		return err
	}
	f.End = max(f.End, f.Start)
	switch e.f.Exclude {
	case plan.ExcludeCurrentRow:
		f.Excluded = func(r int) bool { return r == row }
	case plan.ExcludeGroup:
		f.Excluded = func(r int) bool { return r >= peer.start && r < peer.end }
	case plan.ExcludeTies:
		f.Excluded = func(r int) bool { return r != row && r >= peer.start && r < peer.end }
	}
	return nil
}

// bound is the frame's first row, or for its end the row behind the last.
func (e *edges) bound(row, group int, b plan.Bound, n int64, by types.Datum, start bool) (int, error) {
	rows := e.all.N
	switch b.Kind {
	case plan.UnboundedPreceding:
		return 0, nil
	case plan.UnboundedFollowing:
		return rows, nil
	case plan.CurrentRow:
		n = 0
	case plan.Preceding:
		n = -n
	}
	behind := 1
	if start {
		behind = 0
	}
	switch e.f.Mode {
	case plan.Rows:
		return int(min(max(int64(row)+n+int64(behind), 0), int64(rows))), nil
	case plan.Range:
		if b.Kind != plan.CurrentRow {
			return e.rangeBound(row, b, by, start)
		}
	}
	at := int64(group) + n
	switch {
	case at < 0:
		return 0, nil
	case at >= int64(len(e.peers.groups)):
		return rows, nil
	case start:
		return e.peers.groups[at].start, nil
	}
	return e.peers.groups[at].end, nil
}

// rangeBound seeks the first row, or the one behind the last, whose value is within the offset of the row's own.
func (e *edges) rangeBound(row int, b plan.Bound, offset types.Datum, start bool) (int, error) {
	at, by := e.by.at[0], e.by.by[0]
	v := e.all.Cols[at]
	own := v.Get(row)
	if own == nil || types.IsNaN(own) { // NULL and NaN are in range of their peers alone
		p := e.peers.groups[e.peers.of[row]]
		if start {
			return p.start, nil
		}
		return p.end, nil
	}
	subtract := (b.Kind == plan.Preceding) != by.Desc
	compare, err := e.rangeLimit(own, v.Type, offset, b.Offset.Type(), subtract, start != by.Desc)
	if err != nil {
		return 0, err
	}
	// NULLs stand together at one end: search among the others.
	lo, hi := 0, e.all.N
	for lo < hi && isNull(v, lo) {
		lo = e.peers.groups[e.peers.of[lo]].end
	}
	for hi > lo && isNull(v, hi-1) {
		hi = e.peers.groups[e.peers.of[hi-1]].start
	}
	found := sort.Search(hi-lo, func(i int) bool {
		c, failed := compare(v.Get(lo + i))
		err = cmp.Or(err, failed)
		if by.Desc {
			c = -c
		}
		return c > 0 || start && c == 0
	})
	return lo + found, err
}

// rangeLimit returns a function that compares a value with own plus or minus the offset, as
// PostgreSQL's in_range functions do: the sum neither overflows nor wraps around midnight. lower
// says whether the limit is the lower one of the frame.
func (e *edges) rangeLimit(own types.Datum, t *types.Type, offset types.Datum, offsetType *types.Type, subtract, lower bool) (func(types.Datum) (int, error), error) {
	op, sign := "+", 1
	if subtract {
		op, sign = "-", -1
	}
	against := func(limit types.Datum) func(types.Datum) (int, error) {
		return func(d types.Datum) (int, error) { return e.by.by[0].Compare(d, limit), nil }
	}
	switch {
	case infinity(offset) != 0 && infinity(own) == -sign: // the sum is undefined: every number is in range
		if lower {
			return against(infinite(t, -1)), nil
		}
		return against(infinite(t, 1)), nil
	case t.Family == types.FloatFamily:
		return against(own.(types.Float) + types.Float(float64(sign)*float64(offset.(types.Float)))), nil
	case t.Family == types.TimeFamily || t.Family == types.TimeTZFamily:
		return timeLimit(own, offset.(types.Interval), sign), nil
	}
	sum, err := builtins.NewOperator(e.c.Eval.Settings, op, &scalar.Const{Value: own, Typ: t}, &scalar.Const{Value: offset, Typ: offsetType})
	if err != nil {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s and offset type %s", t, offsetType)
	}
	limit, err := scalar.Eval(e.c.Eval, sum, nil)
	switch {
	case t.Family == types.IntFamily && err != nil && sqlstate.CodeOf(err) == sqlstate.NumericValueOutOfRange:
		return func(types.Datum) (int, error) { return -sign, nil }, nil
	case err != nil || sum.Type().Family == t.Family:
		return against(limit), err
	}
	return func(d types.Datum) (int, error) { // a date and an interval make a timestamp
		d, err := types.Cast(d, t, sum.Type(), &e.c.Eval.Settings.Format, types.Implicit)
		return types.Compare(d, limit), err
	}, nil
}

// timeLimit is rangeLimit for times of day, for which the days and months of an offset do not count.
func timeLimit(own types.Datum, offset types.Interval, sign int) func(types.Datum) (int, error) {
	const beyond = 7 * 24 * 3600 * 1_000_000 // more than any two times differ by
	shift := int64(sign) * min(max(offset.Micros, -beyond), beyond)
	var limit types.Datum
	switch own := own.(type) {
	case types.Time:
		limit = own + types.Time(shift)
	case types.TimeTZ:
		own.Micros += shift
		limit = own
	}
	return func(d types.Datum) (int, error) { return types.Compare(d, limit), nil }
}

// infinity returns the sign of an infinite number, and 0 for any other value.
func infinity(d types.Datum) int {
	switch d := d.(type) {
	case types.Float:
		if math.IsInf(float64(d), 0) {
			return cmp.Compare(d, 0)
		}
	case types.Decimal:
		if d.Form == apd.Infinite {
			return d.Sign()
		}
	}
	return 0
}

// infinite returns the infinity of a FLOAT or DECIMAL type that has the given sign.
func infinite(t *types.Type, sign int) types.Datum {
	if t.Family == types.FloatFamily {
		return types.Float(math.Inf(sign))
	}
	return types.Decimal{Decimal: &apd.Decimal{Form: apd.Infinite, Negative: sign < 0}}
}
