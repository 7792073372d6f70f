package polygraph_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/checker/internal/polygraph"
	"simulacrum/internal/host/soak"
)

// draw makes a small problem: some edges that lead forward, and items that begin and end
// at single nodes or, every other time, have a beginning apart from their commit.
func draw(r *rand.Rand) *polygraph.Problem {
	n := 4 + r.IntN(5)
	p := &polygraph.Problem{At: make([]uint32, n+1), Rank: make([]int64, n)}
	next := make([][]uint32, n)
	edge := func(a, b int32) {
		if a != b && !slices.Contains(next[a], uint32(b)) {
			next[a] = append(next[a], uint32(b))
		}
	}
	for range r.IntN(n) {
		a, b := r.Int32N(int32(n)), r.Int32N(int32(n))
		edge(min(a, b), max(a, b))
	}
	for range 1 + r.IntN(3) {
		var items []polygraph.Item
		for _, at := range r.Perm(n)[:2+r.IntN(2)] {
			head := int32(at)
			span := []int32{head, min(head+r.Int32N(2), int32(n-1)), 0, 0}
			span[2] = min(span[1]+r.Int32N(2), int32(n-1))
			span[3] = min(span[2]+r.Int32N(2), int32(n-1))
			for i := 1; i < 4; i++ {
				edge(span[i-1], span[i])
			}
			items = append(items, polygraph.Item{Head: span[0], HeadEnd: span[1], Tail: span[2], Last: span[3]})
		}
		p.Groups = append(p.Groups, items)
	}
	for v := range n {
		p.Out = append(p.Out, next[v]...)
		p.At[v+1] = uint32(len(p.Out))
		p.Rank[v] = r.Int64N(10)
	}
	return p
}

// fits tells whether an order satisfies a problem, by its definition.
func fits(p *polygraph.Problem, order []int32) bool {
	pos := make([]int, len(order))
	for i, v := range order {
		pos[v] = i
	}
	for v := range order {
		for _, w := range p.Out[p.At[v]:p.At[v+1]] {
			if pos[v] >= pos[w] {
				return false
			}
		}
	}
	before := func(a, b polygraph.Item) bool { return pos[a.Tail] < pos[b.Head] && pos[a.Last] < pos[b.HeadEnd] }
	for _, items := range p.Groups {
		for i := range items {
			for j := range i {
				if !before(items[i], items[j]) && !before(items[j], items[i]) {
					return false
				}
			}
		}
	}
	return true
}

func possible(p *polygraph.Problem, order []int32, used int) bool {
	n := len(p.At) - 1
	if len(order) == n {
		return fits(p, order)
	}
	for v := range int32(n) {
		if used>>v&1 == 0 && possible(p, append(order, v), used|1<<v) {
			return true
		}
	}
	return false
}

// The search finds an order exactly when there is one.
func TestAgainstAllOrders(t *testing.T) {
	n := soak.Size(500, 3000)
	r := rand.New(rand.NewPCG(1, 2))
	refuted, chosen := 0, int64(0)
	for i := range n {
		p := draw(r)
		a := polygraph.Solve(p)
		chosen += a.Choices
		switch {
		case !a.Decided():
			t.Fatalf("draw %d: undecided", i)
		case a.Order != nil && !fits(p, a.Order):
			t.Fatalf("draw %d: %v does not fit %+v", i, a.Order, p)
		case a.Order == nil:
			refuted++
			if possible(p, nil, 0) {
				t.Fatalf("draw %d: refuted by %v, and possible: %+v", i, a.Refuted, p)
			}
		}
	}
	t.Logf("%d of %d refuted, %d choices", refuted, n, chosen)
	if refuted < n/20 || refuted > n*19/20 || chosen < int64(n)/10 {
		t.Error("the draw is one-sided")
	}
}

// Beyond the bound nobody knows.
func TestBound(t *testing.T) {
	const n = 40
	p := &polygraph.Problem{At: make([]uint32, 2*n+1), Rank: make([]int64, 2*n), Groups: make([][]polygraph.Item, 1), MaxSteps: 10}
	for i := range int32(2 * n) {
		if i < n { // all begin before any ends
			p.Out = append(p.Out, uint32(i+n))
			p.Groups[0] = append(p.Groups[0], polygraph.Item{Head: i, HeadEnd: i, Tail: i, Last: i + n})
			p.Rank[i+n] = 1
		}
		p.At[i+1] = uint32(len(p.Out))
	}
	p.Out = append(p.Out, n) // the last two wait for each other's readers
	p.At[2*n] = uint32(len(p.Out))
	if a := polygraph.Solve(p); a.Decided() && a.Steps > 10 {
		t.Errorf("went on after %d steps", a.Steps)
	}
	if p.MaxSteps = 0; !decided(p) {
		t.Error("undecided without a bound")
	}
}

func decided(p *polygraph.Problem) bool {
	a := polygraph.Solve(p)
	return a.Decided()
}
