package polygraph

import "container/heap"

// heat is a heap of the variables that conflicts met, the one first that met most of late.
type heat struct {
	s    *search
	vars []int32
	at   []int32 // of each variable its place in the heap plus one, or 0
}

func (h *heat) Len() int { return len(h.vars) }
func (h *heat) Less(i, j int) bool {
	return h.s.vars[h.vars[i]].activity > h.s.vars[h.vars[j]].activity
}
func (h *heat) Swap(i, j int) {
	h.vars[i], h.vars[j] = h.vars[j], h.vars[i]
	h.at[h.vars[i]], h.at[h.vars[j]] = int32(i+1), int32(j+1)
}
func (h *heat) Push(x any) {
	h.vars = append(h.vars, x.(int32))
	h.at[x.(int32)] = int32(len(h.vars))
}
func (h *heat) Pop() any {
	v := h.vars[len(h.vars)-1]
	h.vars, h.at[v] = h.vars[:len(h.vars)-1], 0
	return v
}

// warm puts a variable back that was met before.
func (h *heat) warm(v int32) {
	if h.at[v] == 0 && h.s.vars[v].activity > 0 {
		heap.Push(h, v)
	}
}

// bump notes that a conflict met a variable.
func (s *search) heat(v int32) {
	x := &s.vars[v]
	if x.activity += s.bump; x.activity > 1e100 {
		for i := range s.vars {
			s.vars[i].activity *= 1e-100
		}
		s.bump *= 1e-100
	}
	if at := s.hot.at[v]; at > 0 {
		heap.Fix(&s.hot, int(at-1))
	} else {
		heap.Push(&s.hot, v)
	}
}

// hottest is the variable that conflicts met most of those whose items overlap, or -1.
func (s *search) hottest() int32 {
	for s.hot.Len() > 0 {
		v := heap.Pop(&s.hot).(int32)
		if x := &s.vars[v]; x.value == 0 && s.overlap(x.group, x.a, x.b) {
			return v
		}
	}
	return -1
}
