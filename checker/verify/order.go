package verify

import (
	"fmt"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Order replays operations in the order given, as ids. It confirms that every
// acknowledged operation stands in it once and no failed one, that each read finds
// what it found, and that sessions and real time lead forward.
func Order(h *history.History, order []int, o graph.Options) error {
	ops := newIndex(h)
	r := newReplay(h, &o)
	times := newTimes(&o, r)
	used := make([]bool, len(h.Ops))
	for place, id := range order {
		i, ok := ops.find(id)
		if !ok {
			return fmt.Errorf("place %d of the order names operation %d, which is not in the history", place, id)
		}
		op := &h.Ops[i]
		switch {
		case used[i]:
			return fmt.Errorf("operation %d appears in the order twice", id)
		case op.Outcome == history.Fail:
			return fmt.Errorf("operation %d failed but appears in the order", id)
		}
		used[i] = true
		if op.Outcome == history.OK {
			ops.acknowledged--
		}
		if err := r.run(op); err != nil {
			return fmt.Errorf("replay at place %d: %w", place, err)
		}
		if err := times.place(op); err != nil {
			return err
		}
	}
	return ops.complete()
}

// index finds operations by their ids, which normally are their places.
type index struct {
	h            *history.History
	moved        map[int]int
	acknowledged int // how many have not been met
}

func newIndex(h *history.History) *index {
	x := &index{h: h, moved: map[int]int{}}
	for i := range h.Ops {
		if h.Ops[i].ID != i {
			x.moved[h.Ops[i].ID] = i
		}
		if h.Ops[i].Outcome == history.OK {
			x.acknowledged++
		}
	}
	return x
}

func (x *index) find(id int) (place int, ok bool) {
	i, moved := x.moved[id]
	if !moved {
		i = id
	}
	return i, i >= 0 && i < len(x.h.Ops) && x.h.Ops[i].ID == id
}

// op is the operation with an id, nil when there is none.
func (x *index) op(id int) *history.Op {
	if i, ok := x.find(id); ok {
		return &x.h.Ops[i]
	}
	return nil
}

func (x *index) complete() error {
	if x.acknowledged > 0 {
		return fmt.Errorf("%d acknowledged operations are missing from the order", x.acknowledged)
	}
	return nil
}

func universe(h *history.History, o *graph.Options) []string {
	if o.Universe != nil {
		return o.Universe
	}
	var all []string
	named := map[string]bool{}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F != history.Scan && !named[a.Key] {
				named[a.Key] = true
				all = append(all, a.Key)
			}
		}
	}
	return all
}
