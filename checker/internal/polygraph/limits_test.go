package polygraph

import "testing"

// chain returns n writers in a known order. Each has a reader that no edge orders before the next.
func chain(n int32) *Problem {
	p := &Problem{At: make([]uint32, 2*n+1), Rank: make([]int64, 2*n), Groups: make([][]Item, 1)}
	for v := range 2 * n {
		if v%2 == 0 {
			p.Groups[0] = append(p.Groups[0], Item{Head: v, HeadEnd: v, Tail: v, Last: v + 1})
			for next := v + 1; next < min(v+3, 2*n); next++ {
				p.Out = append(p.Out, uint32(next))
			}
		}
		p.At[v+1] = uint32(len(p.Out))
		p.Rank[v] = int64(v)
	}
	return p
}

func TestInferenceMemoryLimit(t *testing.T) {
	defer func(limit int) { maxInferred = limit }(maxInferred)
	maxInferred = 100
	s := newSearch(chain(100))
	if a := s.run(); a.Order == nil || len(s.vars) > 2*maxInferred {
		t.Errorf("%d variables, order %v", len(s.vars), a.Order)
	}
}

func TestOverlapThatTheLayoutMissed(t *testing.T) {
	s := newSearch(chain(2))
	if s.choose() != none {
		t.Fatal("the first order has an overlap")
	}
	// The first reader moves behind the second writer, and neither item is marked as dirty.
	copy(s.order.pos, []int32{0, 2, 1, 3})
	if s.choose() == none {
		t.Error("an order with an overlap was accepted")
	}
}
