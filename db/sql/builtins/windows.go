package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addWindows(b *tables) {
	for _, w := range []struct {
		signature string
		eval      func(c *scalar.Context, f *scalar.Frame) (types.Datum, error)
	}{
		{"row_number() int", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) { return types.Int(f.Row + 1), nil }},
		{"rank() int", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) { return types.Int(f.PeerStart + 1), nil }},
		{"dense_rank() int", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) { return types.Int(f.PeerGroup + 1), nil }},
		{"percent_rank() float", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
			if f.Rows <= 1 {
				return types.Float(0), nil
			}
			return types.Float(float64(f.PeerStart) / float64(f.Rows-1)), nil
		}},
		{"cume_dist() float", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
			return types.Float(float64(f.PeerEnd) / float64(f.Rows)), nil
		}},
		{"ntile(int) int", ntile},
		{"lag(anyelement) anyelement", shifted(-1)}, {"lag(anyelement, int) anyelement", shifted(-1)}, {"lag(anyelement, int, anyelement) anyelement", shifted(-1)},
		{"lead(anyelement) anyelement", shifted(1)}, {"lead(anyelement, int) anyelement", shifted(1)}, {"lead(anyelement, int, anyelement) anyelement", shifted(1)},
		{"first_value(anyelement) anyelement", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) { return nth(f, 1), nil }},
		{"last_value(anyelement) anyelement", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
			for row := f.End - 1; row >= f.Start; row-- {
				if f.Excluded == nil || !f.Excluded(row) {
					return f.Arg(row, 0), nil
				}
			}
			return nil, nil
		}},
		{"nth_value(anyelement, int) anyelement", func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
			n := f.Arg(f.Row, 1)
			if n == nil {
				return nil, nil
			}
			if integer(n) <= 0 {
				return nil, sqlstate.New("22016", "argument of nth_value must be greater than zero")
			}
			return nth(f, integer(n)), nil
		}},
	} {
		s := parseSignature(w.signature)
		b.windows[s.name] = append(b.windows[s.name], &scalar.WindowFunc{Name: s.name, Params: s.params, Returns: s.returns(), Eval: w.eval})
	}
}

// nth is the first argument in the n-th row of the frame, or NULL.
func nth(f *scalar.Frame, n int64) types.Datum {
	if f.Excluded == nil {
		if n > int64(f.End-f.Start) {
			return nil
		}
		return f.Arg(f.Start+int(n)-1, 0)
	}
	for row := f.Start; row < f.End; row++ {
		if !f.Excluded(row) {
			if n--; n == 0 {
				return f.Arg(row, 0)
			}
		}
	}
	return nil
}

// shifted is lag and lead, which look at the partition and not at the frame. Arguments: what, how far, and what stands for rows outside.
func shifted(direction int64) func(c *scalar.Context, f *scalar.Frame) (types.Datum, error) {
	return func(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
		by := int64(1)
		if f.Args > 1 {
			n := f.Arg(f.Row, 1)
			if n == nil {
				return nil, nil
			}
			by = integer(n)
		}
		if row := int64(f.Row) + direction*by; row >= 0 && row < int64(f.Rows) {
			return f.Arg(int(row), 0), nil
		}
		if f.Args > 2 {
			return f.Arg(f.Row, 2), nil
		}
		return nil, nil
	}
}

// ntile divides the partition into buckets whose sizes differ by at most one.
func ntile(_ *scalar.Context, f *scalar.Frame) (types.Datum, error) {
	d := f.Arg(0, 0) // the first row decides for the partition
	if d == nil {
		return nil, nil
	}
	n := integer(d)
	if n <= 0 {
		return nil, sqlstate.New("22014", "argument of ntile must be greater than zero")
	}
	size, larger := int64(f.Rows)/n, int64(f.Rows)%n
	row := int64(f.Row)
	if row < larger*(size+1) {
		return types.Int(row/(size+1) + 1), nil
	}
	return types.Int(larger + (row-larger*(size+1))/size + 1), nil
}
