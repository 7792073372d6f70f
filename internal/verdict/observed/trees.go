package observed

import "math"

// counter counts keys that are there, in any range of them (a Fenwick tree).
type counter []int32

func newCounter(n int) counter { return make(counter, n+1) }

func (c counter) add(i int, by int32) {
	for i++; i < len(c); i += i & -i {
		c[i] += by
	}
}

// before is the count of [0, i).
func (c counter) before(i int) (n int32) {
	for ; i > 0; i -= i & -i {
		n += c[i]
	}
	return n
}

// earliest has the least number of any range of keys (a segment tree).
type earliest struct {
	n    int
	tree []int64
}

func newEarliest(n int) *earliest {
	e := &earliest{n: n, tree: make([]int64, 2*n)}
	for i := range e.tree {
		e.tree[i] = math.MaxInt64
	}
	return e
}

// lower notes v for key i.
func (e *earliest) lower(i int, v int64) {
	for i += e.n; i > 0 && e.tree[i] > v; i /= 2 {
		e.tree[i] = v
	}
}

// least is that of [from, to).
func (e *earliest) least(from, to int) int64 {
	v := int64(math.MaxInt64)
	for from, to = from+e.n, to+e.n; from < to; from, to = from/2, to/2 {
		if from&1 == 1 {
			v = min(v, e.tree[from])
			from++
		}
		if to&1 == 1 {
			to--
			v = min(v, e.tree[to])
		}
	}
	return v
}
