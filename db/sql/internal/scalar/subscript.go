package scalar

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// subscript is a[i], a[i][j], a[i:j] or, of JSON, j['key']. What lies outside of the array is NULL, and a slice is cut to what is there.
func (ev *evaluator) subscript(e *Subscript) (types.Datum, error) {
	x, err := ev.eval(e.X)
	if x == nil || err != nil {
		return nil, err
	}
	if j, ok := x.(*types.JSON); ok {
		return ev.jsonSubscript(j, e)
	}
	a, ok := x.(*types.Array)
	if !ok {
		return nil, sqlstate.New(sqlstate.DatatypeMismatch, "cannot subscript type %s because it does not support subscripting", e.X.Type())
	}
	dims := a.Dimensions()
	if t := e.X.Type(); t != nil && (t.OID == types.OIDInt2Vector || t.OID == types.OIDOIDVector) && len(dims) == 1 {
		dims = []types.Dim{{Lower: 0, Length: dims[0].Length}}
	}
	lows, highs := make([]int64, len(e.Index)), make([]int64, len(e.Index))
	slice := false
	for i, ix := range e.Index {
		slice = slice || ix.Slice
		if i < len(dims) {
			lows[i], highs[i] = int64(dims[i].Lower), int64(dims[i].Lower)+int64(dims[i].Length)-1
		}
		for _, b := range []struct {
			e   Expr
			out *int64
		}{{ix.Low, &lows[i]}, {ix.High, &highs[i]}} {
			if b.e == nil {
				continue
			}
			d, err := ev.eval(b.e)
			if d == nil || err != nil {
				return nil, err
			}
			*b.out = int64(d.(types.Int))
		}
	}
	if !slice {
		return element(a, dims, lows), nil
	}
	for i, ix := range e.Index {
		if !ix.Slice { // a[2] beside a slice means a[1:2]
			lows[i], highs[i] = 1, lows[i]
		}
	}
	return cut(a, dims, lows, highs), nil
}

func element(a *types.Array, dims []types.Dim, at []int64) types.Datum {
	if len(at) != len(dims) {
		return nil
	}
	pos := int64(0)
	for i, d := range dims {
		k := at[i] - int64(d.Lower)
		if k < 0 || k >= int64(d.Length) {
			return nil
		}
		pos = pos*int64(d.Length) + k
	}
	return a.Items[pos]
}

// cut returns the part of the array between bounds, counted from 1 anew.
func cut(a *types.Array, dims []types.Dim, lows, highs []int64) types.Datum {
	out := &types.Array{Elem: a.Elem}
	if len(lows) > len(dims) {
		return out
	}
	from, length := make([]int64, len(dims)), make([]int64, len(dims))
	for i, d := range dims {
		lo, hi := int64(d.Lower), int64(d.Lower)+int64(d.Length)-1
		if i < len(lows) {
			lo, hi = max(lo, lows[i]), min(hi, highs[i])
		}
		if lo > hi {
			return out
		}
		from[i], length[i] = lo-int64(d.Lower), hi-lo+1
	}
	var copyLevel func(level int, base int64)
	copyLevel = func(level int, base int64) {
		for k := range length[level] {
			pos := base*int64(dims[level].Length) + from[level] + k
			if level == len(dims)-1 {
				out.Items = append(out.Items, a.Items[pos])
			} else {
				copyLevel(level+1, pos)
			}
		}
	}
	copyLevel(0, 0)
	if len(dims) > 1 {
		for _, n := range length {
			out.Dims = append(out.Dims, types.Dim{Lower: 1, Length: int32(n)})
		}
	}
	return out
}

func (ev *evaluator) jsonSubscript(j *types.JSON, e *Subscript) (types.Datum, error) {
	for _, ix := range e.Index {
		if ix.Slice {
			return nil, sqlstate.New(sqlstate.DatatypeMismatch, "jsonb subscript does not support slices")
		}
		d, err := ev.eval(ix.Low)
		if d == nil || err != nil {
			return nil, err
		}
		switch k := d.(type) {
		case types.Int:
			j = j.At(int(k))
		case types.String:
			j = j.Field(string(k))
		}
		if j == nil {
			return nil, nil
		}
	}
	return j, nil
}
