package polygraph

import (
	"cmp"
	"slices"
)

// layout keeps the items of each group in the order in which they stand, to find those that
// overlap: after a move only an item that moved can, and only with its neighbours.
type layout struct {
	p       *Problem
	pos     []int32   // of each node, by the order of the search
	start   []int32   // of each group its first item, all items being numbered; one more at the end
	group   []int32   // of each item
	sorted  []int32   // items by where they stand, group after group
	place   []int32   // of each item, in sorted
	bounded adjacency // of each node, the items that it bounds
	dirty   []int32
	isDirty []bool
	steps   *int64
}

func newLayout(p *Problem, pos []int32, steps *int64) *layout {
	l := &layout{p: p, pos: pos, start: make([]int32, 1, len(p.Groups)+1), steps: steps}
	nodes := len(p.At) - 1
	l.bounded = adjacency{at: make([]uint32, nodes+2)}
	each := func(visit func(node, item int32)) {
		item := int32(0)
		for _, items := range p.Groups {
			for _, it := range items {
				last := int32(-1)
				for _, v := range [...]int32{it.Head, it.HeadEnd, it.Tail, it.Last} {
					if v != last {
						visit(v, item)
					}
					last = v
				}
				item++
			}
		}
	}
	each(func(node, _ int32) { l.bounded.at[node+2]++ })
	for v := 2; v < len(l.bounded.at); v++ {
		l.bounded.at[v] += l.bounded.at[v-1]
	}
	l.bounded.to = make([]uint32, l.bounded.at[nodes+1])
	each(func(node, item int32) {
		l.bounded.to[l.bounded.at[node+1]] = uint32(item)
		l.bounded.at[node+1]++
	})
	l.bounded.at = l.bounded.at[:nodes+1]
	for g, items := range p.Groups {
		for range items {
			l.group = append(l.group, int32(g))
		}
		l.start = append(l.start, int32(len(l.group)))
	}
	l.place, l.sorted, l.isDirty = make([]int32, len(l.group)), make([]int32, len(l.group)), make([]bool, len(l.group))
	for i := range l.sorted {
		l.sorted[i] = int32(i)
	}
	return l
}

func (l *layout) item(i int32) *Item { return &l.p.Groups[l.group[i]][i-l.start[l.group[i]]] }

// at is where an item stands among those of its group.
func (l *layout) at(i int32) int32 { return l.pos[l.item(i).HeadEnd] }

// renew sorts all groups again, after all nodes have moved.
func (l *layout) renew() {
	for g := range l.p.Groups {
		slices.SortFunc(l.sorted[l.start[g]:l.start[g+1]], func(a, b int32) int { return cmp.Compare(l.at(a), l.at(b)) })
	}
	for i, item := range l.sorted {
		l.place[item] = int32(i)
		l.soil(item)
	}
}

func (l *layout) soil(item int32) {
	if !l.isDirty[item] {
		l.isDirty[item] = true
		l.dirty = append(l.dirty, item)
	}
}

// moved: items that a node bounds may overlap others now.
func (l *layout) moved(node int32) {
	for _, item := range l.bounded.of(node) {
		l.soil(int32(item))
	}
}

// before: the first item ends before the second begins.
func (l *layout) before(a, b *Item) bool {
	return l.pos[a.Tail] < l.pos[b.Head] && l.pos[a.Last] < l.pos[b.HeadEnd]
}

// overlap finds two items that overlap, by their places in their group.
func (l *layout) overlap() (group, a, b int32, found bool) {
	for len(l.dirty) > 0 {
		x := l.dirty[len(l.dirty)-1]
		g := l.group[x]
		low, high := l.start[g], l.start[g+1]-1
		i := l.place[x]
		was := i
		for ; i > low && l.at(l.sorted[i-1]) > l.at(x); i-- {
			l.put(l.sorted[i-1], i)
		}
		for ; i < high && l.at(l.sorted[i+1]) < l.at(x); i++ {
			l.put(l.sorted[i+1], i)
		}
		l.put(x, i)
		*l.steps += int64(max(i-was, was-i)) + 1
		if i > low && !l.before(l.item(l.sorted[i-1]), l.item(x)) {
			return g, l.sorted[i-1] - low, x - low, true
		}
		if i < high && !l.before(l.item(x), l.item(l.sorted[i+1])) {
			return g, x - low, l.sorted[i+1] - low, true
		}
		l.isDirty[x] = false
		l.dirty = l.dirty[:len(l.dirty)-1]
		if i != was { // those that it stood between are neighbours now
			l.soil(l.sorted[was])
		}
	}
	return 0, 0, 0, false
}

func (l *layout) put(item, place int32) { l.sorted[place], l.place[item] = item, place }
