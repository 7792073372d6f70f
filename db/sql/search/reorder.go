package search

import (
	"math/bits"
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// exactJoins is up to how many tables all join orders are tried; beyond it the join that gives the fewest rows is made first, again and again.
const exactJoins = 8

// joinGraph holds the inputs of a tree of inner joins and the conditions between them.
type joinGraph struct {
	o      *optimizer
	leaves []memo.Rel
	conds  []edge
	equal  []class
	rels   []memo.Rel // by set of leaves, for the exact search
}

// edge is a condition with the leaves that it refers to.
type edge struct {
	cond memo.Cond
	on   uint64
}

// class is a set of columns that the conditions make equal.
type class struct {
	cols []scalar.Col
	leaf []int // of each column
}

func reorderJoins(o *optimizer, g *memo.Group, r memo.Rel) {
	e := r.(*memo.Join)
	if o.on("ReorderOuterJoins") && reorderMixed(o, g, e) || e.Kind != plan.Inner || e.Hint != "" {
		return
	}
	j := &joinGraph{o: o}
	var on memo.Conds
	if !j.flatten(e, &on) || len(j.leaves) < 3 || len(j.leaves) > 64 {
		return
	}
	j.connect(on)
	if len(j.leaves) <= exactJoins {
		j.exact(g)
	} else {
		j.greedy(g)
	}
}

// flatten collects the inputs; false if one depends on another.
func (j *joinGraph) flatten(e memo.Rel, on *memo.Conds) bool {
	if x, ok := e.(*memo.Join); ok && x.Kind == plan.Inner && x.Hint == "" {
		if x.Right.Props().Outer.Intersects(x.Left.Props().Out) {
			return false
		}
		*on = append(*on, x.On...)
		return j.flatten(x.Left, on) && j.flatten(x.Right, on)
	}
	j.leaves = append(j.leaves, e)
	return true
}

func (j *joinGraph) leafOf(c scalar.Col) int {
	return slices.IndexFunc(j.leaves, func(r memo.Rel) bool { return r.Props().Out.Has(c) })
}

// connect sorts the conditions into classes of equal columns and others.
func (j *joinGraph) connect(on memo.Conds) {
	for _, c := range on {
		a, b := c.EqualCols()
		if a != 0 {
			la, lb := j.leafOf(a), j.leafOf(b)
			if la >= 0 && lb >= 0 && la != lb && sameKeys(j.o.m.Col(a).Type, j.o.m.Col(b).Type) {
				j.equate(a, la, b, lb)
				continue
			}
		}
		var set uint64
		for i, l := range j.leaves {
			if c.Cols.Intersects(l.Props().Out) {
				set |= 1 << i
			}
		}
		j.conds = append(j.conds, edge{c, set})
	}
	j.equalWithin()
}

// equalWithin filters leaves that have several columns of one class: a.x = b.y and a.z = b.y make a.x = a.z, which no join of two leaves would say.
func (j *joinGraph) equalWithin() {
	for _, c := range j.equal {
		for i, leaf := range c.leaf {
			if first := slices.Index(c.leaf, leaf); first < i && !j.leaves[leaf].Props().Same(c.cols[first], c.cols[i]) {
				x := &scalar.Compare{Op: scalar.EQ, Left: j.o.m.Var(c.cols[first]), Right: j.o.m.Var(c.cols[i])}
				j.leaves[leaf] = j.o.f.Select(j.leaves[leaf], memo.Conds{memo.NewCond(x)})
			}
		}
	}
}

func (j *joinGraph) equate(a scalar.Col, la int, b scalar.Col, lb int) {
	find := func(c scalar.Col) int {
		return slices.IndexFunc(j.equal, func(x class) bool { return slices.Contains(x.cols, c) })
	}
	ia, ib := find(a), find(b)
	switch {
	case ia < 0 && ib < 0:
		j.equal = append(j.equal, class{[]scalar.Col{a, b}, []int{la, lb}})
	case ia < 0:
		j.equal[ib].cols, j.equal[ib].leaf = append(j.equal[ib].cols, a), append(j.equal[ib].leaf, la)
	case ib < 0:
		j.equal[ia].cols, j.equal[ia].leaf = append(j.equal[ia].cols, b), append(j.equal[ia].leaf, lb)
	case ia != ib:
		j.equal[ia].cols, j.equal[ia].leaf = append(j.equal[ia].cols, j.equal[ib].cols...), append(j.equal[ia].leaf, j.equal[ib].leaf...)
		j.equal = slices.Delete(j.equal, ib, ib+1)
	}
}

// between returns the conditions of a join of two sets of leaves: one equality for each class that is on both sides, and what has
// columns of both. Within a set all columns of a class are equal already.
func (j *joinGraph) between(a, b uint64) memo.Conds {
	var on memo.Conds
	for _, c := range j.equal {
		l, r := scalar.Col(0), scalar.Col(0)
		for i, leaf := range c.leaf {
			if a&(1<<leaf) != 0 && l == 0 {
				l = c.cols[i]
			}
			if b&(1<<leaf) != 0 && r == 0 {
				r = c.cols[i]
			}
		}
		if l != 0 && r != 0 {
			on = append(on, memo.NewCond(&scalar.Compare{Op: scalar.EQ, Left: j.o.m.Var(l), Right: j.o.m.Var(r)}))
		}
	}
	for _, e := range j.conds {
		if e.on&^(a|b) == 0 && e.on&a != 0 && e.on&b != 0 {
			on = append(on, e.cond)
		}
	}
	return on
}

// linked tells whether a condition connects two sets.
func (j *joinGraph) linked(a, b uint64) bool {
	for _, c := range j.equal {
		var set uint64
		for _, leaf := range c.leaf {
			set |= 1 << leaf
		}
		if set&a != 0 && set&b != 0 {
			return true
		}
	}
	for _, e := range j.conds {
		if e.on&^(a|b) == 0 && e.on&a != 0 && e.on&b != 0 {
			return true
		}
	}
	return false
}

// leftOver are conditions that belong to no join of two sets: those with columns of one leaf, or of none.
func (j *joinGraph) leftOver() memo.Conds {
	var on memo.Conds
	for _, e := range j.conds {
		if bits.OnesCount64(e.on) < 2 {
			on = append(on, e.cond)
		}
	}
	return on
}

// exact makes a group for each set of leaves, with a member for each way to divide it in two. Sets that no condition holds together are left out,
// unless the whole falls apart.
func (j *joinGraph) exact(g *memo.Group) {
	if len(j.leftOver()) > 0 {
		return
	}
	n := len(j.leaves)
	full := uint64(1)<<n - 1
	j.rels = make([]memo.Rel, full+1)
	for i, l := range j.leaves {
		j.rels[1<<i] = l
	}
	cross := !j.connected(full)
	var members []memo.Rel
	for set := uint64(1); set <= full; set++ {
		if bits.OnesCount64(set) < 2 {
			continue
		}
		low := set & -set
		for a := (set - 1) & set; a != 0; a = (a - 1) & set {
			b := set &^ a
			if a&low == 0 || j.rels[a] == nil || j.rels[b] == nil || !cross && !j.linked(a, b) {
				continue
			}
			e := &memo.Join{Kind: plan.Inner, Left: j.rels[a], Right: j.rels[b], On: j.between(a, b)}
			switch {
			case set == full:
				members = append(members, e)
			case j.rels[set] == nil:
				j.rels[set] = j.o.m.Add(e)
				j.o.seen[memo.GroupOf(j.rels[set])] = true
			default:
				j.o.m.AddMember(memo.GroupOf(j.rels[set]), e)
			}
		}
	}
	j.replace(g, members)
}

// replace puts the new members in the place of the old tree, whose inputs need no plans of their own then.
func (j *joinGraph) replace(g *memo.Group, members []memo.Rel) {
	if len(members) == 0 {
		return
	}
	g.Members = g.Members[:0]
	for _, e := range members {
		j.o.m.AddMember(g, e)
	}
}

func (j *joinGraph) connected(full uint64) bool {
	reached := uint64(1)
	for {
		before := reached
		for i := range j.leaves {
			if bit := uint64(1) << i; reached&bit == 0 && j.linked(reached, bit) {
				reached |= bit
			}
		}
		if reached == full {
			return true
		}
		if reached == before {
			return false
		}
	}
}

// greedy joins the two parts whose join has the fewest rows until one part is left.
func (j *joinGraph) greedy(g *memo.Group) {
	if len(j.leftOver()) > 0 {
		return
	}
	type part struct {
		set uint64
		rel memo.Rel
	}
	parts := make([]part, len(j.leaves))
	for i, l := range j.leaves {
		parts[i] = part{1 << i, l}
	}
	rows := map[[2]uint64]float64{}
	size := func(a, b part) float64 {
		k := [2]uint64{a.set, b.set}
		n, ok := rows[k]
		if !ok {
			n = a.rel.Props().Rows * b.rel.Props().Rows
			if on := j.between(a.set, b.set); len(on) > 0 {
				n *= j.o.m.JoinPart(on, a.rel.Props(), b.rel.Props())
			} else {
				n = float64(n*1e6) + 1e12 // only when nothing else is left
			}
			rows[k] = n
		}
		return n
	}
	for len(parts) > 1 {
		x, y := 0, 1
		for a := range parts {
			for b := a + 1; b < len(parts); b++ {
				if size(parts[a], parts[b]) < size(parts[x], parts[y]) {
					x, y = a, b
				}
			}
		}
		e := &memo.Join{Kind: plan.Inner, Left: parts[x].rel, Right: parts[y].rel, On: j.between(parts[x].set, parts[y].set)}
		if len(parts) == 2 {
			j.replace(g, []memo.Rel{e})
			return
		}
		r := j.o.m.Add(e)
		j.o.seen[memo.GroupOf(r)] = true
		parts[x] = part{parts[x].set | parts[y].set, r}
		parts = slices.Delete(parts, y, y+1)
	}
}
