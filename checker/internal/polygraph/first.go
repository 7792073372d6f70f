package polygraph

import "container/heap"

// sort makes the order that a search begins with: that in which things seem to have
// happened, as far as the edges allow. A first writer waits while another item of its key
// is under way, if there is anything else to go on with.
//
// It is false when the edges close a cycle; then the order stays as it was.
func (o *order) sort(p *Problem) bool {
	n := len(p.At) - 1
	f := &ready{rank: p.Rank}
	left := make([]int32, n)
	for i := range o.extra {
		left[o.extra[i].to]++
	}
	for v := range n {
		if left[v] += int32(len(o.in.of(int32(v)))); left[v] == 0 {
			f.nodes = append(f.nodes, int32(v))
		}
	}
	heap.Init(f)
	// begins and ends list the groups in which a node opens or closes an item. An item of
	// one node holds nobody up.
	type opening struct {
		group int32
		holds bool
	}
	begins, ends := make([][]opening, n), make([][]int32, n)
	for g, items := range p.Groups {
		for _, it := range items {
			if it.Head != it.Last {
				ends[it.Last] = append(ends[it.Last], int32(g))
			}
			begins[it.Head] = append(begins[it.Head], opening{int32(g), it.Head != it.Last})
		}
	}
	open := make([]int32, len(p.Groups))
	waits := make([][]int32, len(p.Groups))
	var late []int32 // nodes that wait, oldest first; some have gone on since
	waiting := make([]bool, n)
	order := make([]int32, 0, n)
	place := func(v int32) {
		order = append(order, v)
		for _, b := range begins[v] {
			if b.holds {
				open[b.group]++
			}
		}
		free := func(w int32) {
			if left[w]--; left[w] == 0 {
				heap.Push(f, w)
			}
		}
		for _, w := range o.out.of(v) {
			free(int32(w))
		}
		for e := o.firstOut[v]; e > 0; e = o.extra[e-1].nextOut {
			free(o.extra[e-1].to)
		}
		for _, g := range ends[v] {
			if open[g]--; open[g] > 0 {
				continue
			}
			for _, w := range waits[g] {
				if waiting[w] {
					waiting[w] = false
					heap.Push(f, w)
				}
			}
			waits[g] = waits[g][:0]
		}
	}
	for len(order) < n {
		if len(f.nodes) == 0 {
			for len(late) > 0 && !waiting[late[0]] {
				late = late[1:]
			}
			if len(late) == 0 {
				return false
			}
			waiting[late[0]] = false
			place(late[0])
			continue
		}
		v := heap.Pop(f).(int32)
		blocked := int32(-1)
		for _, b := range begins[v] {
			if open[b.group] > 0 {
				blocked = b.group
				break
			}
		}
		if blocked >= 0 {
			waiting[v] = true
			waits[blocked] = append(waits[blocked], v)
			late = append(late, v)
			continue
		}
		place(v)
	}
	o.at = order
	for i, v := range order {
		o.pos[v] = int32(i)
	}
	return true
}

// ready is a heap of nodes by rank.
type ready struct {
	rank  []int64
	nodes []int32
}

func (r *ready) Len() int { return len(r.nodes) }
func (r *ready) Less(i, j int) bool {
	a, b := r.nodes[i], r.nodes[j]
	return r.rank[a] < r.rank[b] || r.rank[a] == r.rank[b] && a < b
}
func (r *ready) Swap(i, j int) { r.nodes[i], r.nodes[j] = r.nodes[j], r.nodes[i] }
func (r *ready) Push(x any)    { r.nodes = append(r.nodes, x.(int32)) }
func (r *ready) Pop() any {
	v := r.nodes[len(r.nodes)-1]
	r.nodes = r.nodes[:len(r.nodes)-1]
	return v
}
