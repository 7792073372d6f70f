package verify

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Cycle confirms a cycle: its edges join up, each is derived again from the two
// transactions that it joins, and each transaction certainly happened.
func Cycle(h *history.History, c *graph.Cycle, o graph.Options) error {
	if len(c.Given) > 0 {
		return errors.New("the cycle assumes an order of writes that nothing shows")
	}
	return newCycleCheck(h, &o).cycle(c)
}

func newCycleCheck(h *history.History, o *graph.Options) *cycleCheck {
	v := &cycleCheck{h: h, o: o, ops: newIndex(h), universe: universe(h, o)}
	return v
}

func (v *cycleCheck) cycle(c *graph.Cycle) error {
	if len(c.Edges) < 2 {
		return errors.New("a cycle has at least two edges")
	}
	v.given = c.Given
	for i, e := range c.Edges {
		if next := c.Edges[(i+1)%len(c.Edges)]; e.To != next.From {
			return fmt.Errorf("edge %d leads to operation %d and the next begins at %d", i, e.To, next.From)
		}
		from, to := v.ops.op(e.From), v.ops.op(e.To)
		if from == nil || to == nil || from == to {
			return fmt.Errorf("edge %d joins operations %d and %d, which are not two of the history", i, e.From, e.To)
		}
		if !v.happened(from) {
			return fmt.Errorf("operation %d may not have committed", e.From)
		}
		if err := v.edge(e, from, to); err != nil {
			return fmt.Errorf("edge %d, %s from operation %d to %d: %w", i, e.Kind, e.From, e.To, err)
		}
	}
	return nil
}

type cycleCheck struct {
	h        *history.History
	o        *graph.Options
	ops      *index
	universe []string
	known    map[*history.Op]bool // see happened
	given    []graph.Given        // of the cycle at hand
	writers  map[string]map[int64]*history.Op
}

func holds(v history.Value, n int64) bool {
	got, ok := v.Int()
	return ok && got == n || slices.Contains(v.List(), n)
}

// reading is what one transaction found at a key; own: it had changed the key itself
// before.
type reading struct {
	key   string
	found history.Value
	own   bool
}

func (v *cycleCheck) readings(op *history.Op) []reading {
	var out []reading
	own := map[string]bool{}
	for _, a := range op.Actions {
		switch a.F {
		case history.Read:
			out = append(out, reading{a.Key, a.Result, own[a.Key]})
		case history.CAS:
			out = append(out, reading{a.Key, a.Expect, own[a.Key]})
		case history.Scan:
			if !a.Result.IsNone() {
				for key, found := range scanned(a, v.universe) { //determinism:ok looked through for any that serves
					out = append(out, reading{key, found, own[key]})
				}
			}
		}
		if a.F.Writes() {
			own[a.Key] = true
		}
	}
	return out
}

func changes(op *history.Op, key string) bool {
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.Key == key && a.F.Writes() })
}

func written(op *history.Op, key string) []int64 {
	var out []int64
	for _, a := range op.Actions {
		if a.Key == key && a.F.Writes() {
			if n, ok := a.Arg.Int(); ok {
				out = append(out, n)
			}
			out = append(out, a.Arg.List()...)
		}
	}
	return out
}

func (v *cycleCheck) edge(e graph.Edge, from, to *history.Op) error {
	switch e.Kind {
	case graph.WW:
		return v.writeWrite(e, from, to)
	case graph.WR:
		for _, r := range v.readings(to) {
			for _, n := range written(from, e.Key) {
				if r.key == e.Key && holds(r.found, n) {
					return nil
				}
			}
			if since, _, ok := v.absence(to, r); ok && r.key == e.Key && v.wrote(from, e.Key, func(at history.Timestamp) bool { return at.Compare(since) <= 0 }) {
				return nil
			}
		}
		return fmt.Errorf("nothing that the second read at %s was written by the first", e.Key)
	case graph.RW:
		return v.readWrite(e, from, to)
	case graph.Session:
		if from.End() >= to.Call || from.Stale || to.Stale {
			return errors.New("the first had not ended when the second began, or one is a historical read")
		}
		if a, b := sessionName(from, v.o), sessionName(to, v.o); a != b || !a.any {
			return fmt.Errorf("the sessions are %s and %s", a, b)
		}
		return nil
	case graph.RealTime:
		if to.Stale {
			return errors.New("the second is a historical read")
		}
		if from.End() >= to.Call {
			return v.seenBefore(e, from, to)
		}
		if v.o.AllRealTime && (!v.o.SkewExceeded || slices.ContainsFunc(to.Actions, func(a history.Action) bool { return a.F.Writes() })) {
			return nil
		}
		a, inA := footprint(from, v.universe)[e.Key]
		b, inB := footprint(to, v.universe)[e.Key]
		if !inA || !inB || !a && !b || v.o.SkewExceeded && !b {
			return fmt.Errorf("they do not conflict at %s", e.Key)
		}
		return nil
	}
	return errors.New("of unknown kind")
}

// writeWrite: a list shows both elements in this order, or was read without the
// second; a register's second writer read the first; or the store holds both.
func (v *cycleCheck) writeWrite(e graph.Edge, from, to *history.Op) error {
	first, second := written(from, e.Key), written(to, e.Key)
	if !changes(to, e.Key) {
		return fmt.Errorf("the second wrote nothing at %s", e.Key)
	}
	if v.assumed(e.Key, from, to) {
		return nil
	}
	if via := v.ops.op(e.Via); via != nil && v.happened(via) {
		for _, r := range v.readings(via) {
			if r.key == e.Key && shows(r.found.List(), first, second) {
				return nil
			}
		}
	}
	for _, r := range v.readings(to) {
		if n, ok := r.found.Int(); ok && r.key == e.Key && slices.Contains(first, n) && !r.own {
			return nil
		}
	}
	if v.storedList(e.Key, first, second) {
		return nil
	}
	if v.wrote(from, e.Key, func(at history.Timestamp) bool { return v.wroteAfter(to, e.Key, at) }) {
		return nil
	}
	return fmt.Errorf("nothing shows that the second wrote %s later", e.Key)
}

// shows: the list holds an element of the first, and behind it, or not yet, one of
// the second.
func shows(list, first, second []int64) bool {
	for i, n := range list {
		if !slices.Contains(first, n) {
			continue
		}
		for _, m := range second {
			if j := slices.Index(list, m); j < 0 || j > i {
				return true
			}
		}
	}
	return false
}

// readWrite: the first read the key without what the second wrote there, and what
// it did read is the initial value, was read by the second as well, or is older by
// the store. A list that lacks an element is older than the one with it, and so is
// the absence of a key that nobody deletes.
func (v *cycleCheck) readWrite(e graph.Edge, from, to *history.Op) error {
	if !changes(to, e.Key) {
		return fmt.Errorf("the second wrote nothing at %s", e.Key)
	}
	for _, r := range v.readings(from) {
		if r.key != e.Key || r.found.IsNone() {
			continue
		}
		n, isInt := r.found.Int()
		switch {
		case isInt && r.own:
		case isInt:
			at, stored := v.storedAt(e.Key, n)
			if w := v.writer(e.Key, n); w != nil && v.assumed(e.Key, w, to) {
				return nil
			}
			if v.o.Initial != nil && same(v.o.Initial(e.Key), r.found) || v.read(to, e.Key, r.found) || stored && v.wroteAfter(to, e.Key, at) {
				return nil
			}
		case v.deleted(e.Key):
			if _, until, ok := v.absence(from, r); ok && v.wroteAfter(to, e.Key, until) {
				return nil
			}
		case listy(r.found) && slices.ContainsFunc(written(to, e.Key), func(m int64) bool { return !slices.Contains(r.found.List(), m) }):
			return nil
		}
	}
	return fmt.Errorf("nothing shows that the second wrote %s later than what the first read", e.Key)
}

// read: the operation found the value before it wrote the key itself.
func (v *cycleCheck) read(op *history.Op, key string, value history.Value) bool {
	return slices.ContainsFunc(v.readings(op), func(r reading) bool { return r.key == key && !r.own && same(r.found, value) })
}
