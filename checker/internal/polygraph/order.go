package polygraph

import "slices"

// order keeps the nodes in an order along which all edges lead forward, while edges are
// added and taken away again.
type order struct {
	out, in adjacency
	pos     []int32 // of each node
	at      []int32 // node at each place
	extra   []edge  // edges by choice, the last added on top
	// firstOut and firstIn are the latest such edge of each node, plus one.
	firstOut, firstIn []int32

	mark    []int32 // the search that met a node
	now     int32
	stack   []int32
	ahead   []int32 // what a new edge moves back, and what it moves forward
	behind  []int32
	places  []int32
	steps   int64
	touched func(node int32) // told of each node that moves
}

type adjacency struct{ at, to []uint32 }

func (a *adjacency) of(v int32) []uint32 { return a.to[a.at[v]:a.at[v+1]] }

type edge struct {
	from, to        int32
	why             literal
	nextOut, nextIn int32
}

func reverse(a adjacency) adjacency {
	n := len(a.at) - 1
	r := adjacency{at: make([]uint32, n+2), to: make([]uint32, len(a.to))}
	for _, w := range a.to {
		r.at[w+2]++
	}
	for v := 2; v < len(r.at); v++ {
		r.at[v] += r.at[v-1]
	}
	for v := range n {
		for _, w := range a.of(int32(v)) {
			r.to[r.at[w+1]] = uint32(v)
			r.at[w+1]++
		}
	}
	r.at = r.at[:n+1]
	return r
}

// add adds an edge. If it closes a cycle it is not added, and the choices that the cycle
// rests on are the result, that of the edge among them.
func (o *order) add(from, to int32, why literal) (conflict []literal, ok bool) {
	if from == to {
		return []literal{why}, false
	}
	if o.pos[from] > o.pos[to] {
		if !o.reorder(from, to) {
			cycle, _ := o.path(to, from, int32(len(o.extra)))
			return append(cycle, why), false
		}
	}
	o.append(from, to, why)
	return nil, true
}

// append adds an edge that the order need not keep yet.
func (o *order) append(from, to int32, why literal) {
	o.extra = append(o.extra, edge{from, to, why, o.firstOut[from], o.firstIn[to]})
	o.firstOut[from], o.firstIn[to] = int32(len(o.extra)), int32(len(o.extra))
}

// shrink takes edges away until n are left. The order still keeps the others.
func (o *order) shrink(n int) {
	for i := len(o.extra) - 1; i >= n; i-- {
		e := &o.extra[i]
		o.firstOut[e.from], o.firstIn[e.to] = e.nextOut, e.nextIn
	}
	o.extra = o.extra[:n]
}

// reorder moves what follows to behind what leads to from; false when from itself follows.
func (o *order) reorder(from, to int32) bool {
	low, high := o.pos[to], o.pos[from]
	o.ahead, o.behind = o.ahead[:0], o.behind[:0]
	if !o.collect(&o.ahead, to, from, func(v int32) bool { return o.pos[v] <= high }, &o.out, o.firstOut, false) {
		return false
	}
	o.collect(&o.behind, from, -1, func(v int32) bool { return o.pos[v] >= low }, &o.in, o.firstIn, true)
	byPlace := func(a, b int32) int { return int(o.pos[a] - o.pos[b]) }
	slices.SortFunc(o.ahead, byPlace)
	slices.SortFunc(o.behind, byPlace)
	o.places = o.places[:0]
	for _, v := range o.behind {
		o.places = append(o.places, o.pos[v])
	}
	for _, v := range o.ahead {
		o.places = append(o.places, o.pos[v])
	}
	slices.Sort(o.places)
	for i, v := range append(o.behind, o.ahead...) {
		o.pos[v], o.at[o.places[i]] = o.places[i], v
		o.touched(v)
	}
	return true
}

// collect lists what can be reached from a node among those within bounds; false when
// that is the goal.
func (o *order) collect(out *[]int32, start, goal int32, within func(int32) bool, fixed *adjacency, first []int32, back bool) bool {
	o.now++
	o.mark[start] = o.now
	o.stack = append(o.stack[:0], start)
	for len(o.stack) > 0 {
		v := o.stack[len(o.stack)-1]
		o.stack = o.stack[:len(o.stack)-1]
		*out = append(*out, v)
		visit := func(w int32) bool {
			o.steps++
			if w == goal {
				return false
			}
			if o.mark[w] != o.now && within(w) {
				o.mark[w] = o.now
				o.stack = append(o.stack, w)
			}
			return true
		}
		for _, w := range fixed.of(v) {
			if !visit(int32(w)) {
				return false
			}
		}
		for i := first[v]; i > 0; {
			e := &o.extra[i-1]
			w := e.to
			i = e.nextOut
			if back {
				w, i = e.from, e.nextIn
			}
			if !visit(w) {
				return false
			}
		}
	}
	return true
}

// path finds a way that rests on the fewest choices, and lists these. Edges that hold in
// any case cost nothing, so that they are followed first; of others only the first ones
// count, by how many they are.
func (o *order) path(from, to int32, extra int32) ([]literal, bool) {
	type step struct {
		node, before int32
		why          literal
	}
	high := o.pos[to]
	var steps []step
	now, next := []step{{from, -1, none}}, []step(nil)
	o.now++
	for len(now) > 0 {
		for len(now) > 0 {
			s := now[len(now)-1]
			now = now[:len(now)-1]
			if o.mark[s.node] == o.now {
				continue
			}
			o.mark[s.node] = o.now
			steps = append(steps, s)
			here := int32(len(steps) - 1)
			if s.node == to {
				var why []literal
				for i := here; i >= 0; i = steps[i].before {
					if l := steps[i].why; l != none && !slices.Contains(why, l) {
						why = append(why, l)
					}
				}
				return why, true
			}
			for _, w := range o.out.of(s.node) {
				o.steps++
				if o.pos[w] <= high && o.mark[w] != o.now {
					now = append(now, step{int32(w), here, none})
				}
			}
			for i := o.firstOut[s.node]; i > 0; i = o.extra[i-1].nextOut {
				o.steps++
				if e := &o.extra[i-1]; i <= extra && o.pos[e.to] <= high && o.mark[e.to] != o.now {
					next = append(next, step{e.to, here, e.why})
				}
			}
		}
		now, next = next, now
	}
	return nil, false
}
