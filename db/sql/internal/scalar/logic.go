package scalar

import "simulacrum/db/sql/types"

// logicNode is AND and OR: an argument is computed only for the rows that the ones before it left open.
type logicNode struct {
	args []node
	out  *types.Vec
	end  int64 // the value that decides: 0 for AND, 1 for OR
	open [2][]int32
}

type (
	andNode struct {
		logicNode
		bufs [2][]int32 // of selectRows
	}
	orNode struct{ logicNode }
)

func (n *logicNode) run(p *Program, sel []int32) (*types.Vec, error) {
	n.out.Resize(p.batch.N)
	out := n.out.Words
	for _, i := range sel {
		out[i] = 1 - n.end
	}
	open := sel
	for k, arg := range n.args {
		v, err := arg.run(p, open)
		if err != nil {
			return nil, err
		}
		next := n.open[k%2][:0]
		for _, i := range open {
			switch {
			case v.IsNull(int(i)):
				n.out.SetNull(int(i))
				next = append(next, i)
			case word(v, i) != n.end:
				next = append(next, i)
			default:
				out[i] = n.end
				if n.out.Nulls != nil {
					n.out.Nulls[i] = false
				}
			}
		}
		n.open[k%2] = next
		open = next
	}
	return n.out, nil
}

// word reads a boolean, which is no word only if its type is unknown.
func word(v *types.Vec, i int32) int64 {
	if v.Form == types.Words {
		return v.Words[i]
	}
	return types.ToWord(v.Get(int(i)))
}

type notNode struct {
	x   node
	out *types.Vec
}

func (n *notNode) run(p *Program, sel []int32) (*types.Vec, error) {
	v, err := n.x.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out.Resize(p.batch.N)
	for _, i := range sel {
		if v.IsNull(int(i)) {
			n.out.SetNull(int(i))
		} else {
			n.out.Words[i] = 1 - word(v, i)
		}
	}
	return n.out, nil
}

type isNullNode struct {
	x   node
	not bool
	out *types.Vec
}

func (n *isNullNode) run(p *Program, sel []int32) (*types.Vec, error) {
	v, err := n.x.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out.Resize(p.batch.N)
	for _, i := range sel {
		n.out.Words[i] = bit(v.IsNull(int(i)) != n.not)
	}
	return n.out, nil
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// caseNode is CASE without an operand, or with one that each condition is compared with.
type caseNode struct {
	conds, thens []node
	other        node // nil: NULL
	out          *types.Vec
	open, hit    []int32
	rest         []int32
}

func (p *Program) compileCase(e *Case) node {
	n := &caseNode{out: types.NewVec(e.Typ, 0)}
	for _, w := range e.Whens {
		cond := w.Cond
		if e.X != nil {
			cond = &Compare{Op: EQ, Left: e.X, Right: cond}
		}
		n.conds, n.thens = append(n.conds, p.compile(cond)), append(n.thens, p.compile(w.Then))
	}
	if e.Else != nil {
		n.other = p.compile(e.Else)
	}
	if e.X != nil && VolatilityOf(e.X) == Volatile {
		return &rowNode{e: e, out: n.out} // the operand must be evaluated once
	}
	return n
}

func (n *caseNode) run(p *Program, sel []int32) (*types.Vec, error) {
	n.out.Resize(p.batch.N)
	n.open = append(n.open[:0], sel...)
	for k, cond := range n.conds {
		if len(n.open) == 0 {
			return n.out, nil
		}
		v, err := cond.run(p, n.open)
		if err != nil {
			return nil, err
		}
		n.hit, n.rest = n.hit[:0], n.rest[:0]
		for _, i := range n.open {
			if !v.IsNull(int(i)) && word(v, i) != 0 {
				n.hit = append(n.hit, i)
			} else {
				n.rest = append(n.rest, i)
			}
		}
		if err := n.take(p, n.thens[k], n.hit); err != nil {
			return nil, err
		}
		n.open, n.rest = n.rest, n.open
	}
	return n.out, n.take(p, n.other, n.open)
}

func (n *caseNode) take(p *Program, from node, rows []int32) error {
	if len(rows) == 0 {
		return nil
	}
	if from == nil {
		for _, i := range rows {
			n.out.SetNull(int(i))
		}
		return nil
	}
	v, err := from.run(p, rows)
	if err == nil {
		copyRows(n.out, v, rows)
	}
	return err
}

// copyRows copies the rows that sel names.
func copyRows(dst, src *types.Vec, sel []int32) {
	switch {
	case dst.Form != src.Form:
		for _, i := range sel {
			dst.Set(int(i), src.Get(int(i)))
		}
		return
	case dst.Form == types.Words:
		for _, i := range sel {
			dst.Words[i] = src.Words[i]
		}
	case dst.Form == types.Text:
		for _, i := range sel {
			dst.Text[i] = src.Text[i]
		}
	default:
		for _, i := range sel {
			dst.Datums[i] = src.Datums[i]
		}
	}
	if src.Nulls != nil {
		for _, i := range sel {
			if src.Nulls[i] {
				dst.SetNull(int(i))
			}
		}
	}
}

type coalesceNode struct {
	args []node
	out  *types.Vec
	open [2][]int32
}

func (n *coalesceNode) run(p *Program, sel []int32) (*types.Vec, error) {
	n.out.Resize(p.batch.N)
	open := sel
	for k, arg := range n.args {
		if len(open) == 0 {
			return n.out, nil
		}
		v, err := arg.run(p, open)
		if err != nil {
			return nil, err
		}
		next, have := n.open[k%2][:0], 0
		for _, i := range open {
			if v.IsNull(int(i)) {
				next = append(next, i)
				continue
			}
			have++
			if v.Form == types.Words && n.out.Form == types.Words {
				n.out.Words[i] = v.Words[i]
			} else {
				n.out.Set(int(i), v.Get(int(i)))
			}
		}
		n.open[k%2] = next
		open = next
	}
	for _, i := range open {
		n.out.SetNull(int(i))
	}
	return n.out, nil
}
