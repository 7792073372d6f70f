package checker

import (
	"math"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// An operation of unknown outcome is open: it may take effect at any time after its call, so each
// one doubles the search. Three reductions remove most of them. Each keeps a history linearizable
// if and only if it was.
//
//  1. An open write is dropped if no operation can have observed its value. Removing it from a
//     linearization changes no result, and it can always be put back at the very end.
//  2. An open write is closed if it alone wrote a value that a completed operation observed. It
//     took effect before that operation returned.
//  3. A compare-and-set that failed without reporting what it found observes every value but the
//     one it expected, so on its key unobserved writes must stay. They are interchangeable, though,
//     and all get the same value. The search in configurations.go counts equal operations and does
//     not try their subsets.
//
// An open compare-and-set observes its expected value only if its own write matters, so the set of
// observed values is a fixed point.

// element identifies a value of a key, or an element of its list. An absent key and an empty list
// are the same element, since they read alike.
type element struct {
	key   string
	n     int64
	empty bool
}

func elementsOf(key string, v history.Value) []element {
	if v.IsNone() {
		return nil
	}
	var all []element
	for _, n := range elements(v) {
		all = append(all, element{key: key, n: n})
	}
	if all == nil {
		return []element{{key: key, empty: true}}
	}
	return all
}

// observations returns the elements that an operation finds if it takes effect.
func (in *searchInput) observations() []element {
	var all []element
	for _, a := range in.actions {
		switch a.F {
		case history.Read:
			all = append(all, elementsOf(a.Key, a.Result)...)
		case history.CAS:
			all = append(all, elementsOf(a.Key, a.Expect)...)
		}
	}
	return all
}

// writes returns the elements that an operation writes if it takes effect.
func (in *searchInput) writes() []element {
	var all []element
	for _, a := range in.actions {
		switch {
		case in.op.Outcome == history.Fail:
		case a.F == history.Delete:
			all = append(all, element{key: a.Key, empty: true})
		case a.F.Writes():
			all = append(all, elementsOf(a.Key, a.Arg)...)
		}
	}
	return all
}

// reducer holds the analysis of one searchKey. Operations are indexes into ops.
type reducer struct {
	ops     []porcupine.Operation
	writers map[element][]int // -1 is the initial value
	// observed are the values that some result may depend on.
	observed map[element]bool
	// needed are the open operations that write an observed value.
	needed map[int]bool
	// mismatch: a compare-and-set failed without reporting what it found.
	mismatch bool
	appends  bool
}

// reduced returns a history with fewer open operations that is linearizable if and only if k is.
func (k *searchKey) reduced() *searchKey {
	if k.small == nil {
		k.small = k.reduce()
	}
	return k.small
}

func (k *searchKey) reduce() *searchKey {
	r := &reducer{ops: append([]porcupine.Operation(nil), k.ops...), writers: map[element][]int{}, observed: map[element]bool{}, needed: map[int]bool{}}
	if !r.index(k) {
		return k
	}
	r.findNeeded()
	out := &searchKey{key: k.key, inits: k.inits, closedBy: r.closeObserved()}
	var placeholder history.Value
	for i, o := range r.ops {
		in := r.input(i)
		if in.op.Outcome != history.Info || r.needed[i] {
			out.ops = append(out.ops, o)
			continue
		}
		// Replacing one unobserved value by another makes no difference even to a mismatch.
		a := in.actions[0]
		if !r.mismatch || a.F == history.CAS && !r.observed[elementsOf(a.Key, a.Expect)[0]] {
			continue
		}
		if a.F != history.Delete {
			if placeholder.IsNone() {
				placeholder = a.Arg
			}
			a.Arg = placeholder
			o.Input = &searchInput{in.op, []history.Action{a}}
		}
		out.ops = append(out.ops, o)
	}
	out.selfLimiting = map[*searchInput]bool{}
	for _, o := range out.ops {
		in := o.Input.(*searchInput)
		if a := in.actions[0]; len(in.actions) == 1 && a.F == history.CAS && !r.appends {
			out.selfLimiting[in] = len(r.writers[elementsOf(a.Key, a.Expect)[0]]) == 1
		}
	}
	return out
}

func (r *reducer) input(i int) *searchInput { return r.ops[i].Input.(*searchInput) }

// index records the writers of each element. It reports whether the reductions apply: they need
// values that are read as they were written, which rules out increments and queues.
func (r *reducer) index(k *searchKey) bool {
	initial := k.inits.Rows()
	if k.inits.Kind() != history.RowsKind {
		initial = []history.Row{{Key: k.key, Value: k.inits}}
	}
	for _, row := range initial {
		for _, e := range elementsOf(row.Key, row.Value) {
			r.writers[e] = append(r.writers[e], -1)
		}
	}
	open, lists := false, false
	for i := range r.ops {
		in := r.input(i)
		open = open || in.op.Outcome == history.Info
		for _, a := range in.actions {
			switch a.F {
			case history.Read, history.Write, history.Delete:
			case history.CAS:
				r.mismatch = r.mismatch || in.op.Outcome == history.Fail
				if a.Expect.IsNone() {
					return false
				}
			case history.Append:
				r.appends = true
			default:
				return false
			}
			lists = lists || a.Arg.Kind() == history.ListKind
		}
		for _, e := range in.writes() {
			r.writers[e] = append(r.writers[e], i)
		}
	}
	return open && !(r.mismatch && (lists || r.appends || k.inits.Kind() == history.RowsKind))
}

// findNeeded computes the observed values and the open operations that write them.
func (r *reducer) findNeeded() {
	var queue []int
	need := func(i int) {
		if i >= 0 && !r.needed[i] {
			r.needed[i] = true
			queue = append(queue, i)
		}
	}
	for i := range r.ops {
		in := r.input(i)
		// The third reduction rewrites single actions only.
		if in.op.Outcome != history.Info || r.mismatch && len(in.actions) > 1 {
			need(i)
		}
		for _, e := range in.writes() {
			if e.empty && r.appends { // a later read shows that the list was emptied
				need(i)
			}
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		for _, e := range r.input(queue[0]).observations() {
			if r.observed[e] {
				continue
			}
			r.observed[e] = true
			for _, i := range r.writers[e] {
				need(i)
			}
		}
	}
}

// closeObserved sets the return time of an open operation to that of the first operation that certainly
// observed its write. It then certainly took effect, so its own observations count in turn.
// It returns the observer of each operation that it closed.
func (r *reducer) closeObserved() map[*searchInput]porcupine.Operation {
	closedBy := map[*searchInput]porcupine.Operation{}
	var queue []int
	for i := range r.ops {
		if in := r.input(i); r.ops[i].Return != math.MaxInt64 && !in.mismatches() {
			queue = append(queue, i)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		reader := queue[0]
		for _, e := range r.input(reader).observations() {
			writers := r.writers[e]
			if e.empty || len(writers) != 1 || writers[0] < 0 || r.input(writers[0]).op.Outcome != history.Info {
				continue
			}
			w, by := &r.ops[writers[0]], r.ops[reader].Return
			if w.Call <= by && by < w.Return {
				w.Return = by
				queue = append(queue, writers[0])
				closedBy[inputOf(*w)] = r.ops[reader]
			}
		}
	}
	return closedBy
}

// mismatches reports whether the operation is a compare-and-set that did not find its expected
// value, and did not report what it found.
func (in *searchInput) mismatches() bool {
	return in.op.Outcome == history.Fail && in.actions[0].F == history.CAS
}
