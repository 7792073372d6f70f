package verify

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Anomaly returns an error unless the history confirms the anomaly's cycle. Where no read shows the
// order of some writes, it requires a cycle for each possible order.
func Anomaly(h *history.History, a *graph.Anomaly, o graph.Options) error {
	if a.Cases == nil {
		return Cycle(h, a.Cycle, o)
	}
	v := newCycleCheck(h, &o)
	var sets [][]order
	for i, c := range a.Cases {
		if err := v.cycle(c); err != nil {
			return fmt.Errorf("case %d: %w", i, err)
		}
		set := []order{}
		for _, g := range c.Given {
			first, then := v.ops.op(g.First), v.ops.op(g.Then)
			if first == nil || then == nil || !changes(first, g.Key) || !changes(then, g.Key) {
				return fmt.Errorf("case %d assumes an order of operations %d and %d, which do not both write %s", i, g.First, g.Then, g.Key)
			}
			first, then = v.branches(first, then, g.Key)
			set = append(set, order{g.Key, first, then})
		}
		sets = append(sets, set)
	}
	steps := 0
	if !exhaustive(sets, map[order]bool{}, &steps) {
		return errors.New("some order of the writes avoids all cycles")
	}
	return nil
}

// order: one operation wrote a key before another.
type order struct {
	key         string
	first, then *history.Op
}

func (o order) reversed() order { return order{o.key, o.then, o.first} }

// branches returns the writers at which the ancestries of a and b diverge, or a and b if one descends from
// the other. If the two chains interleave, an update is lost. Otherwise a and b are ordered as those
// writers are. Proofs by cases are made only for models that forbid lost updates.
func (v *cycleCheck) branches(a, b *history.Op, key string) (_, _ *history.Op) {
	ofA, ofB := v.ancestry(a, key), v.ancestry(b, key)
	for i := range min(len(ofA), len(ofB)) {
		if ofA[i] != ofB[i] {
			return ofA[i], ofB[i]
		}
	}
	return a, b
}

// ancestry returns the chain of writers that ends in op, in which each has read the write of the one before.
func (v *cycleCheck) ancestry(op *history.Op, key string) []*history.Op {
	chain := []*history.Op{op}
	for range v.h.Ops {
		before := op
		for _, r := range v.readings(op) {
			if n, ok := r.found.Int(); ok && r.key == key && !r.own {
				if w := v.writer(key, n); w != nil && w != op {
					before = w
				}
				break
			}
		}
		if before == op {
			break
		}
		op = before
		chain = append(chain, op)
	}
	slices.Reverse(chain)
	return chain
}

// writer finds who wrote a value, and did not fail.
func (v *cycleCheck) writer(key string, value int64) *history.Op {
	if v.writers == nil {
		v.writers = map[string]map[int64]*history.Op{}
	}
	if v.writers[key] == nil {
		v.writers[key] = map[int64]*history.Op{}
		for i := range v.h.Ops {
			if v.h.Ops[i].Outcome == history.Fail {
				continue
			}
			for _, n := range written(&v.h.Ops[i], key) {
				v.writers[key][n] = &v.h.Ops[i]
			}
		}
	}
	return v.writers[key][value]
}

// exhaustive: whatever the writes' orders are, those of some set hold together. It decides
// one pair after another, and gives up, with no, when that takes too long.
func exhaustive(sets [][]order, held map[order]bool, steps *int) bool {
	const patience = 1_000_000
	var next []order
	for _, set := range sets {
		if *steps++; *steps > patience {
			return false
		}
		var open []order
		possible := true
		for _, o := range set {
			possible = possible && !held[o.reversed()]
			if !held[o] {
				open = append(open, o)
			}
		}
		switch {
		case !possible:
		case len(open) == 0:
			return true
		case next == nil || len(open) < len(next):
			next = open
		}
	}
	if next == nil {
		return false
	}
	for _, o := range [2]order{next[0], next[0].reversed()} {
		held[o] = true
		closes := exhaustive(sets, held, steps)
		delete(held, o)
		if !closes {
			return false
		}
	}
	return true
}

// assumed: the cycle assumes that the first operation wrote a key before the second.
func (v *cycleCheck) assumed(key string, first, then *history.Op) bool {
	for _, g := range v.given {
		if g.Key == key && v.ops.op(g.First) == first && v.ops.op(g.Then) == then {
			return true
		}
	}
	return false
}
