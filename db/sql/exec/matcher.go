package exec

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// matcher turns candidate pairs of rows into the result of a join, whatever found the candidates. They come in the order of the left
// rows, which the result keeps: a left row without a match stands where its match would.
type matcher struct {
	c    *Context
	kind plan.JoinKind
	on   *scalar.Program
	all  []plan.Col // left and right columns
	nl   int        // columns of the left side
	cand *types.Batch
	out  *types.Batch
	sel  []int32
	li   []int32
	ri   []int32
}

func newMatcher(c *Context, kind plan.JoinKind, left, right []plan.Col, on scalar.Expr) *matcher {
	m := &matcher{c: c, kind: kind, nl: len(left)}
	m.all = slices.Concat(left, right)
	if on != nil {
		m.on = c.compileJoin(on, m.all)
	}
	return m
}

// keep drops the candidates for which the condition is not true.
func (m *matcher) keep(left, right *types.Batch, li, ri []int32) ([]int32, []int32, error) {
	if m.on == nil || len(li) == 0 {
		return li, ri, nil
	}
	m.cand = reuseBatch(m.cand, m.all, len(li))
	for i, v := range m.cand.Cols {
		if i < m.nl {
			gather(v, left.Cols[i], li)
		} else {
			gather(v, right.Cols[i-m.nl], ri)
		}
	}
	m.cand.N = len(li)
	var err error
	if m.sel, err = m.on.Select(m.c.Eval, m.cand, m.sel[:0]); err != nil {
		return nil, nil, err
	}
	for to, from := range m.sel {
		li[to], ri[to] = li[from], ri[from]
	}
	return li[:len(m.sel)], ri[:len(m.sel)], nil
}

// joined returns the rows of the result, which are valid until the next call. The index -1 stands for
// a row of NULLs. Semi and anti joins have only the left columns.
func (m *matcher) joined(left, right *types.Batch, li, ri []int32) *types.Batch {
	cols := m.all
	if m.kind == plan.Semi || m.kind == plan.Anti {
		cols = m.all[:m.nl]
	}
	m.out = reuseBatch(m.out, cols, len(li))
	m.out.N = len(li)
	for i, v := range m.out.Cols {
		if i < m.nl {
			gather(v, left.Cols[i], li)
		} else {
			gather(v, right.Cols[i-m.nl], ri)
		}
	}
	return m.out
}

// settle puts together what becomes of the left rows [from, to), whose matches are li and ri: outer joins add rows without a match,
// semi and anti joins give left rows at most once. before tells whether the row from had a match in earlier candidates, and open whether
// the last row may still find one in later ones; then it is left out here unless it matched.
func (m *matcher) settle(li, ri []int32, from, to int32, before, open bool) (l, r []int32, matched bool) {
	if m.kind == plan.Inner || m.kind == plan.Right {
		return li, ri, false
	}
	m.li, m.ri = m.li[:0], m.ri[:0]
	at := 0
	for row := from; row < to; row++ {
		had := before && row == from
		first := at
		for at < len(li) && li[at] == row {
			at++
		}
		matched = had || at > first
		last := open && row == to-1
		switch m.kind {
		case plan.Semi:
			if at > first && !had {
				m.li, m.ri = append(m.li, row), append(m.ri, -1)
			}
		case plan.Anti:
			if !matched && !last {
				m.li, m.ri = append(m.li, row), append(m.ri, -1)
			}
		default:
			m.li, m.ri = append(m.li, li[first:at]...), append(m.ri, ri[first:at]...)
			if !matched && !last {
				m.li, m.ri = append(m.li, row), append(m.ri, -1)
			}
		}
	}
	return m.li, m.ri, matched
}
