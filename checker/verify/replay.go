package verify

import (
	"fmt"
	"slices"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// replay executes operations one after another.
type replay struct {
	o        *graph.Options
	cells    map[string]*cell
	universe []string
	turn     int     // counts operations
	below    *replay // of a snapshot, what others had committed; else nil
}

// cell is what the replay knows of one key.
type cell struct {
	value history.Value
	known bool    // value is of this replay, and not of the one below
	list  []int64 // what was appended; each state is the beginning of one
	// was is what the operation of a turn found here before it wrote.
	was  history.Value
	turn int
	times
}

func newReplay(h *history.History, o *graph.Options) *replay {
	return &replay{o: o, cells: map[string]*cell{}, universe: universe(h, o)}
}

func (r *replay) cell(key string) *cell {
	c := r.cells[key]
	if c == nil {
		c = &cell{times: none}
		r.cells[key] = c
	}
	return c
}

func (r *replay) now(key string) history.Value {
	return r.valueOf(r.cell(key), key)
}

func (r *replay) valueOf(c *cell, key string) history.Value {
	switch {
	case c.known:
		return c.value
	case r.below != nil:
		return r.below.now(key)
	case r.o.Initial != nil:
		return r.o.Initial(key)
	}
	return history.NoKey()
}

// put writes a value.
func (r *replay) put(c *cell, key string, v history.Value) {
	if c.turn != r.turn {
		c.turn, c.was = r.turn, r.valueOf(c, key)
	}
	c.value, c.known = v, true
}

// renewed: the last operation left a version that a reader can tell from the one before.
// Nothing after nothing is none.
func (c *cell) renewed() bool { return !c.was.IsAbsent() || !c.value.IsAbsent() }

func (r *replay) run(op *history.Op) error {
	r.turn++
	for i := range op.Actions {
		a := &op.Actions[i]
		if a.F == history.Scan {
			if err := r.scan(op, a); err != nil {
				return err
			}
			continue
		}
		c := r.cell(a.Key)
		switch a.F {
		case history.Read:
			if err := r.see(op, c, a.Key, a.Result); err != nil {
				return err
			}
		case history.CAS:
			if err := r.see(op, c, a.Key, a.Expect); err != nil {
				return err
			}
			r.put(c, a.Key, a.Arg)
		case history.Write:
			r.put(c, a.Key, a.Arg)
		case history.Delete:
			r.put(c, a.Key, history.NoKey())
		case history.Append:
			r.append(c, a)
		default:
			return fmt.Errorf("operation %d does %s, which is not a list or register operation", op.ID, a)
		}
	}
	return nil
}

func (r *replay) see(op *history.Op, c *cell, key string, found history.Value) error {
	if found.IsNone() {
		return nil
	}
	if now := r.valueOf(c, key); !same(now, found) {
		return fmt.Errorf("operation %d read %s at %s, but the value was %s", op.ID, found, key, now)
	}
	return nil
}

func (r *replay) scan(op *history.Op, a *history.Action) error {
	if a.Result.IsNone() {
		return nil
	}
	for key, found := range scanned(*a, r.universe) { //determinism:ok whether any of the keys differs is the same in any order
		if err := r.see(op, r.cell(key), key, found); err != nil {
			return err
		}
	}
	return nil
}

// append puts elements behind the list of a key. The lists before stay as they were: they
// are the beginning of the same memory.
func (r *replay) append(c *cell, a *history.Action) {
	now := r.valueOf(c, a.Key).List()
	list := c.list
	if len(list) != len(now) || len(now) > 0 && &list[0] != &now[0] {
		list = slices.Clone(now) // somebody else's, or written since
	}
	if n, ok := a.Arg.Int(); ok {
		list = append(list, n)
	}
	c.list = append(list, a.Arg.List()...)
	r.put(c, a.Key, history.List(c.list...))
}

// scanned is what a scan says of each key that it covered.
func scanned(a history.Action, universe []string) map[string]history.Value {
	found := map[string]history.Value{}
	if rows := a.Arg.Rows(); rows != nil {
		for _, r := range rows {
			found[r.Key] = history.NoKey()
		}
	} else {
		for _, key := range universe {
			found[key] = history.NoKey()
		}
	}
	for _, r := range a.Result.Rows() {
		found[r.Key] = r.Value
	}
	return found
}

// same compares values; the missing list and the empty one are the same.
func same(a, b history.Value) bool {
	return a.Equal(b) || len(a.List()) == 0 && len(b.List()) == 0 && listy(a) && listy(b)
}

func listy(v history.Value) bool { return v.IsAbsent() || v.Kind() == history.ListKind }
