package checker

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// opClass describes the operations that have equal actions. The frontier search treats them as
// interchangeable.
type opClass struct {
	input *searchInput
	hash  uint64
	// readOnly operations never change the state, and unconditional ones fit every state.
	readOnly, unconditional bool
	// changes are the keys that the operation may change, and overwrites those that it sets
	// without regard to their values, as bit sets.
	changes, overwrites uint64
	finds, leaves       []rowValue
	// expect is the condition of a single compare-and-set, or None.
	expect history.Value
	// openCalls are the positions of the calls of this class's open operations, and openIndex is
	// its index in openUsage.counts.
	openCalls    []int
	openIndex    int
	selfLimiting bool // see searchKey
}

// hides reports whether an operation of class other leaves no trace if it takes effect
// immediately before one of class c.
func (c *opClass) hides(other *opClass) bool {
	return other.unconditional && other.changes&^c.overwrites == 0
}

// transition is a cached step. to is nil if the operation does not fit.
type transition struct {
	from, to *searchState
	class    *opClass
}

// stateMachine applies classes of operations to states.
type stateMachine struct {
	rows    []history.Row // the keys of a state that has several
	classes map[uint64][]*opClass
	// Partial states contain unknown values, which are None.
	complete, partial searchStates
	cache             []transition
	// observed are the lists that operations found, sorted. Unless it is nil, all lists that are
	// no prefix of one of them behave alike, and unobserved represents them.
	observed   [][]int64
	unobserved *searchState
	steps      int
}

func newStateMachine(k *searchKey) *stateMachine {
	return &stateMachine{
		rows:     k.inits.Rows(),
		classes:  map[uint64][]*opClass{},
		cache:    make([]transition, 1<<min(bits.Len(uint(len(k.ops)))+3, 16)),
		observed: observedLists(k.ops),
	}
}

// observedLists returns the sorted results of the reads of a key that has appends. It returns nil
// if the key has no appends, or if anything but a read depends on its value.
func observedLists(ops []porcupine.Operation) (lists [][]int64) {
	appends := false
	for _, o := range ops {
		for _, a := range inputOf(o).actions {
			switch a.F {
			case history.Append:
				appends = true
			case history.Read:
				if a.Result.Kind() == history.ListKind {
					lists = append(lists, a.Result.List())
				}
			case history.Write, history.Delete:
			default:
				return nil
			}
		}
	}
	if !appends {
		return nil
	}
	lists = append(lists, nil)
	slices.SortFunc(lists, slices.Compare)
	return lists
}

// classOf returns the class of an operation.
func (m *stateMachine) classOf(in *searchInput) *opClass {
	outcome := in.op.Outcome
	hash, hasResults := uint64(0), false
	for _, a := range in.actions {
		for _, n := range [...]uint64{uint64(a.F), uint64(rowIndex(m.rows, a.Key)), hashValue(a.Arg), hashValue(a.Expect), hashValue(a.Result)} {
			hash = mixHash(hash, n)
		}
		hasResults = hasResults || a.F == history.Read || a.F == history.Increment || a.F == history.Dequeue
	}
	if outcome == history.Info && !hasResults {
		outcome = history.OK // if it takes effect, it does so like an acknowledged one
	}
	for _, c := range m.classes[hash] {
		if c.input.op.Outcome == outcome && slices.EqualFunc(c.input.actions, in.actions, equalActions) {
			return c
		}
	}
	if outcome != in.op.Outcome {
		in = &searchInput{&history.Op{Outcome: outcome}, in.actions}
	}
	c := &opClass{input: in, hash: hash, readOnly: !in.changesState(), unconditional: len(m.rows) <= 64}
	c.finds, c.leaves = rowValues(m.rows, in)
	var touched uint64
	for _, a := range in.actions {
		key := uint64(1) << rowIndex(m.rows, a.Key)
		sets := a.F == history.Write || a.F == history.Delete
		if sets && outcome == history.OK {
			c.overwrites |= key &^ touched
		}
		if a.F.Writes() {
			c.changes |= key
		}
		touched |= key
		c.unconditional = c.unconditional && (sets || a.F == history.Append)
	}
	if len(in.actions) == 1 && in.actions[0].F == history.CAS && m.rows == nil {
		c.expect = in.actions[0].Expect
	}
	m.classes[hash] = append(m.classes[hash], c)
	return c
}

func equalActions(a, b history.Action) bool {
	return a.F == b.F && a.Key == b.Key && a.Arg.Equal(b.Arg) && a.Expect.Equal(b.Expect) && a.Result.Equal(b.Result)
}

// rowIndex returns the position of a key in sorted rows.
func rowIndex(rows []history.Row, key string) int {
	i, _ := slices.BinarySearchFunc(rows, key, func(r history.Row, key string) int { return strings.Compare(r.Key, key) })
	return i
}

func mixHash(h, n uint64) uint64 {
	h = (h ^ n) * 0x9e3779b97f4a7c15
	return h ^ h>>32
}

// apply returns the state after an operation, or nil if it does not fit.
func (m *stateMachine) apply(from *searchState, c *opClass) *searchState {
	m.steps++
	cached := &m.cache[mixHash(from.hash, c.hash)&uint64(len(m.cache)-1)]
	if cached.from != from || cached.class != c {
		*cached = transition{from, m.compute(from, c), c}
	}
	return cached.to
}

func (m *stateMachine) compute(from *searchState, c *opClass) *searchState {
	// Most attempts fail at a read, which is cheap to see.
	if a := c.input.actions[0]; m.rows != nil && !from.partial && a.F == history.Read && !a.Result.IsNone() {
		if v := from.value.Rows()[rowIndex(m.rows, a.Key)].Value; !a.Result.Equal(normal(v, a.Result)) {
			return nil
		}
	}
	m.steps += stateBytes(from.value) / 32 // large states take longer to copy and compare
	run := step
	if from.partial {
		run = stepPartial
	}
	fits, v := run(from.value, c.input)
	switch {
	case !fits:
		return nil
	case v.Equal(from.value):
		return from
	case from.partial && (v.IsNone() || slices.ContainsFunc(v.Rows(), func(r history.Row) bool { return r.Value.IsNone() })):
		return m.partialState(v)
	case m.observed != nil && !m.isObservedPrefix(v.List()):
		if m.unobserved == nil {
			m.unobserved = m.complete.of(v)
		}
		return m.unobserved
	}
	return m.complete.of(v)
}

func (m *stateMachine) isObservedPrefix(list []int64) bool {
	i, _ := slices.BinarySearchFunc(m.observed, list, slices.Compare)
	return i < len(m.observed) && hasPrefix(m.observed[i], list)
}

func hasPrefix(list, prefix []int64) bool {
	return len(list) >= len(prefix) && slices.Equal(list[:len(prefix)], prefix)
}

func (m *stateMachine) partialState(v history.Value) *searchState {
	s := m.partial.of(v)
	s.partial = true
	return s
}

// unknownState returns the state in which every key may have any value.
func (m *stateMachine) unknownState() *searchState {
	if m.rows == nil {
		return m.partialState(history.Value{})
	}
	rows := make([]history.Row, len(m.rows))
	for i := range rows {
		rows[i].Key = m.rows[i].Key
	}
	return m.partialState(history.Rows(rows...))
}

// bytes returns the estimated size of the states that were created since the last forget.
func (m *stateMachine) bytes() int { return m.complete.bytes + m.partial.bytes }

// forget releases the states.
func (m *stateMachine) forget() {
	m.complete, m.partial = searchStates{}, searchStates{}
	clear(m.cache)
}

// remember returns the state that equals one from before the last forget.
func (m *stateMachine) remember(s *searchState) *searchState {
	switch {
	case s == m.unobserved:
		return s
	case s.partial:
		return m.partialState(s.value)
	}
	return m.complete.of(s.value)
}

// stepPartial is step for a state with unknown values. An unknown value fits every action, and
// becomes known once an action determines it.
func stepPartial(state history.Value, in *searchInput) (bool, history.Value) {
	rows := slices.Clone(state.Rows())
	for i, a := range in.actions {
		v := &state
		if rows != nil {
			v = &rows[rowIndex(rows, a.Key)].Value
		}
		switch {
		case !v.IsNone() || a.F == history.Write || a.F == history.Delete:
			fits, next := step(*v, &searchInput{in.op, in.actions[i : i+1]})
			if !fits {
				return false, state
			}
			*v = next
		case a.F == history.CAS && in.op.Outcome != history.Fail:
			*v = a.Arg
		case a.Result.Kind() == history.RowsKind:
		case a.Result.Kind() == history.ListKind && len(a.Result.List()) == 0: // the key may also be absent
		case a.F == history.Read, a.F == history.Increment && in.op.Outcome == history.OK:
			*v = a.Result
		}
	}
	if rows != nil {
		return true, history.Rows(rows...)
	}
	return true, state
}
