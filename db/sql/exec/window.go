package exec

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// window computes window functions. It keeps one partition at a time, which must fit into the budget.
type window struct {
	c    *Context
	n    *plan.Window
	in   Operator
	cols []plan.Col
	part []int
	by   *order
	args [][]*scalar.Program
	cond []*scalar.Program
	edge []*edges

	rest    *types.Batch
	started bool
	ended   bool
	mem     *rows
	out     []*types.Vec // results for mem
	given   int
	held    int64 // bytes of out
}

func newWindow(c *Context, n *plan.Window) (Operator, error) {
	in, err := c.Build(n.Input)
	if err != nil {
		return nil, err
	}
	w := &window{c: c, n: n, in: in, cols: n.Input.Base().Cols}
	w.mem = newRows(c, w.cols)
	if w.part, err = positions(w.cols, n.PartitionBy); err != nil {
		return nil, err
	}
	if w.by, err = newOrder(w.cols, n.By); err != nil {
		return nil, err
	}
	for i := range n.Funcs {
		f := &n.Funcs[i]
		var progs []*scalar.Program
		for _, a := range f.Args {
			progs = append(progs, c.compile(a, w.cols))
		}
		w.args = append(w.args, progs)
		var cond *scalar.Program
		if f.Filter != nil {
			cond = c.compile(f.Filter, w.cols)
		}
		w.cond = append(w.cond, cond)
		e, err := newEdges(c, w, f.Frame)
		if err != nil {
			return nil, err
		}
		w.edge = append(w.edge, e)
	}
	return w, nil
}

func (w *window) Next() (*types.Batch, error) {
	if !w.started {
		w.started = true
		for _, e := range w.edge {
			if err := e.evaluate(); err != nil {
				return nil, err
			}
		}
	}
	for w.given >= w.mem.n {
		if w.ended {
			return nil, nil
		}
		if err := w.load(); err != nil {
			return nil, err
		}
	}
	to := min(w.given+w.c.batchRows(), w.mem.n)
	b := w.mem.batch(w.given, to)
	for _, v := range w.out {
		b.Cols = append(b.Cols, view(v, w.given, to))
	}
	w.given = to
	return b, nil
}

// load reads the next partition and computes all functions over it.
func (w *window) load() error {
	w.release()
	w.given = 0
	for {
		b := w.rest
		w.rest = nil
		if b == nil {
			var err error
			if b, err = w.in.Next(); err != nil {
				return err
			}
		}
		if b == nil {
			w.ended = true
			break
		}
		n := w.samePartition(b)
		if !w.mem.addRange(b, 0, n) && w.c.exceedsAlone(w.mem.bytes) {
			return errMemory("a partition of a window function", w.c.Budget.Limit)
		}
		if n < b.N {
			w.rest = cut(b, n, b.N)
			break
		}
	}
	if w.mem.n == 0 {
		return nil
	}
	return w.compute()
}

// samePartition is how many rows at the front of b belong to the partition under way.
func (w *window) samePartition(b *types.Batch) int {
	if len(w.part) == 0 {
		return b.N
	}
	first := b
	if w.mem.n > 0 {
		first = w.mem.all()
	}
	key := appendKey(nil, first, w.part, 0)
	var buf []byte
	for i := range b.N {
		if buf = appendKey(buf[:0], b, w.part, i); string(buf) != string(key) {
			return i
		}
	}
	return b.N
}

func (w *window) compute() error {
	all := w.mem.all()
	peers := w.peers(all)
	w.out = w.out[:0]
	for i := range w.n.Funcs {
		f := &w.n.Funcs[i]
		var counts []bool
		var sel []int32
		if w.cond[i] != nil {
			var err error
			if sel, err = w.cond[i].Select(w.c.Eval, all, nil); err != nil {
				return err
			}
			counts = make([]bool, all.N)
			for _, s := range sel {
				counts[s] = true
			}
		}
		args := make([]*types.Vec, len(f.Args))
		for k, p := range w.args[i] {
			v, err := runFiltered(w.c, p, all, w.cond[i] != nil, sel)
			if err != nil {
				return err
			}
			args[k] = v
		}
		out := types.NewVec(w.n.B.Cols[len(w.cols)+i].Type, all.N)
		w.edge[i].all, w.edge[i].peers = all, peers
		var err error
		if f.Agg != nil {
			err = w.aggregate(f, w.edge[i], args, counts, all.N, out)
		} else {
			err = w.function(f, w.edge[i], args, all.N, out)
		}
		if err != nil {
			return err
		}
		w.out = append(w.out, out)
	}
	return nil
}

// peerGroup is rows that are equal by ORDER BY.
type peerGroup struct{ start, end int }

// peers lists the peer groups, and for each row the number of its own.
type peers struct {
	groups []peerGroup
	of     []int32
}

func (w *window) peers(all *types.Batch) *peers {
	p := &peers{of: make([]int32, all.N)}
	for i := range all.N {
		if i == 0 || len(w.by.at) > 0 && w.by.compare(all, i-1, all, i) != 0 {
			p.groups = append(p.groups, peerGroup{start: i})
		}
		p.of[i] = int32(len(p.groups) - 1)
		p.groups[len(p.groups)-1].end = i + 1
	}
	return p
}

func (w *window) function(f *plan.WindowFunc, e *edges, args []*types.Vec, n int, out *types.Vec) error {
	fr := scalar.Frame{Rows: n, Args: len(args), Arg: func(row, arg int) types.Datum { return args[arg].Get(row) }}
	for i := range n {
		if err := e.at(i, &fr); err != nil {
			return err
		}
		d, err := f.Func.Eval(w.c.Eval, &fr)
		if err != nil {
			return err
		}
		out.Append(d)
		if err := w.c.worked(1); err != nil {
			return err
		}
	}
	return nil
}

// aggregate computes an aggregate over each row's frame. A frame that only grows at its end is added to; any other is computed anew.
func (w *window) aggregate(f *plan.WindowFunc, e *edges, args []*types.Vec, counts []bool, n int, out *types.Vec) error {
	var state scalar.State
	var result types.Datum
	start, end := 0, 0
	fr := scalar.Frame{Rows: n}
	vals := make([]types.Datum, len(args))
	add := func(row int) error {
		if len(counts) > 0 && !counts[row] || fr.Excluded != nil && fr.Excluded(row) {
			return nil
		}
		for k, v := range args {
			if vals[k] = v.Get(row); vals[k] == nil && !f.Agg.NullArgs {
				return nil
			}
		}
		return state.Add(vals)
	}
	for i := range n {
		if err := e.at(i, &fr); err != nil {
			return err
		}
		if state != nil && fr.Start == start && fr.End == end && fr.Excluded == nil {
			out.Append(result)
			continue
		}
		if state == nil || fr.Start != start || fr.End < end || fr.Excluded != nil {
			state, start, end = f.Agg.New(w.c.Eval), fr.Start, fr.Start
		}
		for ; end < fr.End; end++ {
			if err := add(end); err != nil {
				return err
			}
			if err := w.c.worked(1); err != nil {
				return err
			}
		}
		var err error
		if result, err = f.Agg.Result(w.c.Eval, state); err != nil {
			return err
		}
		if err := w.account(result); err != nil {
			return err
		}
		out.Append(result)
	}
	return nil
}

func (w *window) Close() {
	w.in.Close()
	w.release()
}

// account charges a result to the budget. A running array_agg needs quadratic space.
func (w *window) account(d types.Datum) error {
	bytes := types.Memory(d)
	w.held += bytes
	if !w.c.grow(bytes) && w.c.overdrawn(w.held+w.mem.bytes) {
		return errMemory("the result of a window function", w.c.Budget.Limit)
	}
	return nil
}

// release frees the current partition and its results.
func (w *window) release() {
	w.mem.recycle()
	w.c.shrink(w.held)
	w.held = 0
}
