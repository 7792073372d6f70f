package exec

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/cockroachdb/apd/v3"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// accumulator computes one aggregate for all groups, which are numbered from 0 on.
type accumulator interface {
	// grow makes room for n groups in all.
	grow(n int)
	// add takes in n rows; groups[i] is the group of row i, or -1 if the row does not count.
	add(groups []int32, args []*types.Vec, n int) error
	// result appends the value of group g.
	result(g int, out *types.Vec) error
	// bytes is what the accumulator holds.
	bytes() int64
}

// newAccumulator picks a vectorized form for the common aggregates of words, and one State a group for all others.
func (c *Context) newAccumulator(a *plan.Agg, in []plan.Col) (accumulator, error) {
	if a.Distinct || len(a.OrderBy) > 0 {
		return c.newCollected(a, in)
	}
	if len(a.Args) == 0 && (a.Func.Name == "count" || a.Func.Name == "count_rows") {
		return &counter{}, nil
	}
	if len(a.Args) != 1 {
		return &states{c: c, fn: a.Func}, nil
	}
	arg := a.Args[0].Type()
	words := types.FormOf(arg.Family) == types.Words
	switch {
	case a.Func.Name == "count":
		return &counter{skipNull: true}, nil
	case a.Func.Name == "sum" && arg.Family == types.IntFamily:
		return &intSum{decimal: a.Func.Returns([]*types.Type{arg}).Family == types.DecimalFamily}, nil
	case a.Func.Name == "sum" && arg.Family == types.FloatFamily && arg.Width == 64:
		return &floatSum{}, nil
	case (a.Func.Name == "min" || a.Func.Name == "max") && words:
		return &extreme{max: a.Func.Name == "max", float: arg.Family == types.FloatFamily}, nil
	}
	return &states{c: c, fn: a.Func}, nil
}

// counter is count(*) and count(x).
type counter struct {
	skipNull bool
	n        []int64
}

func (a *counter) grow(n int) { a.n = append(a.n, make([]int64, n-len(a.n))...) }

func (a *counter) add(groups []int32, args []*types.Vec, n int) error {
	if !a.skipNull {
		for _, g := range groups[:n] {
			if g >= 0 {
				a.n[g]++
			}
		}
		return nil
	}
	for i, g := range groups[:n] {
		if g >= 0 && !isNull(args[0], i) {
			a.n[g]++
		}
	}
	return nil
}

func (a *counter) result(g int, out *types.Vec) error {
	out.Append(types.Int(a.n[g]))
	return nil
}

func (a *counter) bytes() int64 { return int64(cap(a.n)) * 8 }

// intSum adds integers in 128 bits.
type intSum struct {
	decimal bool
	some    []bool
	hi      []int64
	lo      []uint64
}

func (a *intSum) grow(n int) {
	more := n - len(a.lo)
	a.some = append(a.some, make([]bool, more)...)
	a.hi = append(a.hi, make([]int64, more)...)
	a.lo = append(a.lo, make([]uint64, more)...)
}

func (a *intSum) add(groups []int32, args []*types.Vec, n int) error {
	v := args[0]
	for i, g := range groups[:n] {
		if g < 0 || v.Nulls != nil && v.Nulls[i] {
			continue
		}
		w := v.Words[i]
		lo, carry := bits.Add64(a.lo[g], uint64(w), 0)
		a.lo[g] = lo
		a.hi[g] += w>>63 + int64(carry)
		a.some[g] = true
	}
	return nil
}

func (a *intSum) result(g int, out *types.Vec) error {
	if !a.some[g] {
		out.Append(nil)
		return nil
	}
	lo, hi := a.lo[g], a.hi[g]
	fits := hi == int64(lo)>>63
	if !a.decimal {
		if !fits {
			return sqlstate.New(sqlstate.NumericValueOutOfRange, "bigint out of range")
		}
		out.Append(types.Int(int64(lo)))
		return nil
	}
	if fits {
		out.Append(types.Decimal{Decimal: apd.New(int64(lo), 0)})
		return nil
	}
	negative := hi < 0
	if negative {
		var borrow uint64
		lo, borrow = bits.Sub64(0, lo, 0)
		hi = -hi - int64(borrow)
	}
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(hi))
	binary.BigEndian.PutUint64(b[8:], lo)
	d := new(apd.Decimal)
	d.Coeff.SetBytes(b[:])
	d.Negative = negative
	out.Append(types.Decimal{Decimal: d})
	return nil
}

func (a *intSum) bytes() int64 { return int64(cap(a.lo)) * 17 }

// floatSum adds floats in the order in which they come.
type floatSum struct {
	some []bool
	sum  []float64
}

func (a *floatSum) grow(n int) {
	a.some = append(a.some, make([]bool, n-len(a.some))...)
	a.sum = append(a.sum, make([]float64, n-len(a.sum))...)
}

func (a *floatSum) add(groups []int32, args []*types.Vec, n int) error {
	v := args[0]
	for i, g := range groups[:n] {
		if g < 0 || v.Nulls != nil && v.Nulls[i] {
			continue
		}
		x := math.Float64frombits(uint64(v.Words[i]))
		sum := x // adding the first value to 0 would lose the sign of -0
		if a.some[g] {
			sum += a.sum[g]
		}
		if math.IsInf(sum, 0) && !math.IsInf(x, 0) && !math.IsInf(a.sum[g], 0) {
			return sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: overflow")
		}
		a.sum[g] = sum
		a.some[g] = true
	}
	return nil
}

func (a *floatSum) result(g int, out *types.Vec) error {
	if !a.some[g] {
		out.Append(nil)
		return nil
	}
	out.Append(types.Float(a.sum[g]))
	return nil
}

func (a *floatSum) bytes() int64 { return int64(cap(a.sum)) * 9 }

// extreme is min and max of words.
type extreme struct {
	max, float bool
	some       []bool
	w          []int64
}

func (a *extreme) grow(n int) {
	a.some = append(a.some, make([]bool, n-len(a.some))...)
	a.w = append(a.w, make([]int64, n-len(a.w))...)
}

func (a *extreme) add(groups []int32, args []*types.Vec, n int) error {
	v := args[0]
	for i, g := range groups[:n] {
		if g < 0 || v.Nulls != nil && v.Nulls[i] {
			continue
		}
		if !a.some[g] {
			a.some[g], a.w[g] = true, v.Words[i]
			continue
		}
		c := 0
		if a.float {
			c = types.CompareFloats(math.Float64frombits(uint64(v.Words[i])), math.Float64frombits(uint64(a.w[g])))
		} else {
			c = cmp.Compare(v.Words[i], a.w[g])
		}
		if c > 0 == a.max && c != 0 {
			a.w[g] = v.Words[i]
		}
	}
	return nil
}

func (a *extreme) result(g int, out *types.Vec) error {
	if !a.some[g] {
		out.Append(nil)
		return nil
	}
	one := types.Vec{Type: out.Type, Form: types.Words, Words: a.w[g : g+1]}
	appendRange(out, &one, 0, 1)
	return nil
}

func (a *extreme) bytes() int64 { return int64(cap(a.w)) * 9 }

// states is any aggregate, with one State a group.
type states struct {
	c    *Context
	fn   *scalar.Aggregate
	s    []scalar.State
	args []types.Datum
	held int64 // the sum of State.Bytes
}

func (a *states) grow(n int) {
	for len(a.s) < n {
		a.s = append(a.s, a.fn.New(a.c.Eval))
	}
}

func (a *states) add(groups []int32, args []*types.Vec, n int) error {
	a.args = append(a.args[:0], make([]types.Datum, len(args))...)
rows:
	for i, g := range groups[:n] {
		if g < 0 {
			continue
		}
		for k, v := range args {
			a.args[k] = v.Get(i)
			if a.args[k] == nil && !a.fn.NullArgs {
				continue rows
			}
		}
		before := a.s[g].Bytes()
		if err := a.s[g].Add(a.args); err != nil {
			return err
		}
		grown := a.s[g].Bytes() - before
		a.held += grown
		if grown >= scalar.WorkSlice/8 { // smaller values are paced as rows
			if err := a.c.Eval.Spend(grown); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *states) result(g int, out *types.Vec) error {
	d, err := a.fn.Result(a.c.Eval, a.s[g])
	if err != nil {
		return err
	}
	out.Append(d)
	return nil
}

func (a *states) bytes() int64 { return int64(len(a.s))*64 + a.held }

// collected is an aggregate with DISTINCT or ORDER BY: it keeps its arguments until the end.
type collected struct {
	c        *Context
	a        *plan.Agg
	order    []int // positions in kept rows
	by       []plan.Order
	kept     *rows
	group    []int32
	seen     map[string]struct{}
	n        int
	done     []types.Datum
	computed bool
	key      []byte
	held     int64
}

// newCollected keeps the arguments, and behind them the columns of the ORDER BY, which the caller passes as further arguments.
func (c *Context) newCollected(a *plan.Agg, in []plan.Col) (accumulator, error) {
	k := &collected{c: c, a: a}
	var cols []plan.Col
	for i, x := range a.Args {
		cols = append(cols, plan.Col{ID: scalar.Col(-1 - i), Type: x.Type()})
	}
	for _, o := range a.OrderBy {
		at, err := position(in, o.Col)
		if err != nil {
			return nil, err
		}
		k.order = append(k.order, len(cols))
		cols = append(cols, plan.Col{ID: o.Col, Type: in[at].Type})
	}
	k.by = a.OrderBy
	k.kept = newRows(c, cols)
	if a.Distinct {
		k.seen = make(map[string]struct{})
	}
	return k, nil
}

func (k *collected) grow(n int) { k.n = n }

func (k *collected) add(groups []int32, args []*types.Vec, n int) error {
	b := &types.Batch{N: n, Cols: args}
	all := make([]int, len(k.a.Args))
	for i := range all {
		all[i] = i
	}
	var idx []int32
rows:
	for i, g := range groups[:n] {
		if g < 0 {
			continue
		}
		if !k.a.Func.NullArgs {
			for _, v := range args[:len(k.a.Args)] {
				if isNull(v, i) {
					continue rows
				}
			}
		}
		if k.seen != nil {
			k.key = appendKey(binary.AppendUvarint(k.key[:0], uint64(g)), b, all, i)
			if _, ok := k.seen[string(k.key)]; ok {
				continue
			}
			k.seen[string(k.key)] = struct{}{}
			k.held += int64(len(k.key)) + entryBytes
		}
		idx = append(idx, int32(i))
		k.group = append(k.group, g)
	}
	k.kept.addRows(b, idx)
	return nil
}

// compute feeds the kept rows to their groups, in order.
func (k *collected) compute() error {
	k.computed = true
	all := k.kept.all()
	idx := make([]int32, k.kept.n)
	for i := range idx {
		idx[i] = int32(i)
	}
	if len(k.by) > 0 || k.seen != nil {
		o := &order{at: k.order, by: k.by}
		if len(k.by) == 0 { // PostgreSQL sorts the values of DISTINCT
			for i := range k.a.Args {
				o.at = append(o.at, i)
				o.by = append(o.by, plan.Order{NullsLast: true, Postgres: k.c.Eval.Settings.Postgres})
			}
		}
		for i, at := range o.at {
			o.kind = append(o.kind, comparer(all.Cols[at].Type, o.by[i]))
		}
		slices.SortStableFunc(idx, func(i, j int32) int { return o.compare(all, int(i), all, int(j)) })
	}
	states := make([]scalar.State, k.n)
	for i := range states {
		states[i] = k.a.Func.New(k.c.Eval)
	}
	args := make([]types.Datum, len(k.a.Args))
	for _, i := range idx {
		for j := range args {
			args[j] = all.Cols[j].Get(int(i))
		}
		if err := states[k.group[i]].Add(args); err != nil {
			return err
		}
		if err := k.c.worked(1); err != nil {
			return err
		}
	}
	k.done = make([]types.Datum, k.n)
	for i, s := range states {
		d, err := k.a.Func.Result(k.c.Eval, s)
		if err != nil {
			return err
		}
		k.done[i] = d
	}
	k.kept.clear()
	k.seen = nil
	return nil
}

func (k *collected) result(g int, out *types.Vec) error {
	if !k.computed {
		if err := k.compute(); err != nil {
			return err
		}
	}
	out.Append(k.done[g])
	return nil
}

// bytes leaves out the kept rows, which account for themselves.
func (k *collected) bytes() int64 { return k.held + int64(len(k.group))*4 }
