package scalar

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// maxLiveBytes limits the values that evaluating one expression holds at a time: the results and
// intermediate results for a batch, or the arguments of one call. types.MaxValueSize alone would
// allow a full-size value in every row.
const maxLiveBytes = 4 * types.MaxValueSize

func errLiveBytes() error {
	return sqlstate.New(sqlstate.OutOfMemory, "an expression needs more than %d MiB of memory", maxLiveBytes>>20).
		WithHint("Compute fewer or smaller values at a time.")
}

// store sets a row of out to a value that the program has computed, and accounts for its memory.
func (p *Program) store(out *types.Vec, row int32, d types.Datum) error {
	out.Set(int(row), d)
	if out.Form != types.Words {
		if p.liveBytes += types.Memory(d); p.liveBytes > maxLiveBytes {
			return errLiveBytes()
		}
	}
	return nil
}

// switchToRows reports whether a failed batch should be computed again. If its intermediate results
// were too large, the program evaluates row by row from now on, which keeps only the final results.
// Volatile functions must not run twice, so their error stands.
func (p *Program) switchToRows() bool {
	if _, rowwise := p.root.(*rowNode); rowwise || p.liveBytes <= maxLiveBytes || VolatilityOf(p.expr) == Volatile {
		return false
	}
	p.root, p.liveBytes = &rowNode{e: p.expr, out: types.NewVec(p.typ, 0)}, 0
	return true
}

// shallowSize returns a lower bound for the memory of d, in constant time.
func shallowSize(d types.Datum) int64 {
	switch x := d.(type) {
	case types.String:
		return int64(len(x))
	case types.Bytes:
		return int64(len(x))
	case *types.Array:
		return 16 * int64(len(x.Items))
	}
	return 0
}

// callChecked paces a call and refuses a result beyond types.MaxValueSize. Functions that can
// multiply the size of their input check before they allocate; this covers those that add a little.
func callChecked(c *Context, o *Overload, args []types.Datum) (d types.Datum, err error) {
	if o.Work == nil {
		d, err = o.Eval(c, args)
	} else {
		d, err = Compute(c, o.Work(args), args, o.Eval)
	}
	if err == nil {
		err = types.CheckLength(shallowSize(d))
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}
