package checker

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// searchState is one value that a key can have during a search. Equal values are one
// state, so that the search compares pointers.
type searchState struct {
	value history.Value
	hash  uint64
	// partial is set if the value, or that of some of its rows, is unknown.
	partial bool
}

// searchStates interns the states of a search. The zero value is empty.
type searchStates struct {
	byHash map[uint64][]*searchState
	bytes  int // estimated
}

// stateBytes estimates the memory of an interned state.
func stateBytes(v history.Value) int { return 200 + 12*len(v.List()) + 32*len(v.Rows()) }

// of returns the state of a value.
func (s *searchStates) of(v history.Value) *searchState {
	h := hashValue(v)
	for _, known := range s.byHash[h] {
		if known.value.Equal(v) {
			return known
		}
	}
	if s.byHash == nil {
		s.byHash = map[uint64][]*searchState{}
	}
	n := &searchState{value: v, hash: h}
	s.byHash[h] = append(s.byHash[h], n)
	s.bytes += stateBytes(v)
	return n
}

// model returns the specification of one key for Porcupine. Once the search exceeds the budget of
// steps or maxSearchBytes, no step fits and *steps is above the budget: the outcome is unknown.
func (k *searchKey) model(steps *int, budget int) porcupine.Model {
	type move struct {
		from *searchState
		in   *searchInput
	}
	states := searchStates{}
	moves := map[move]*searchState{} // nil where the operation does not fit
	cacheBytes := 0
	return porcupine.Model{
		Init: func() interface{} { return states.of(k.inits) },
		Step: func(state, input, _ interface{}) (bool, interface{}) {
			if states.bytes+cacheBytes+48*len(moves) > maxSearchBytes {
				*steps = max(*steps, budget)
			}
			*steps++
			if *steps > budget {
				return false, state
			}
			m := move{state.(*searchState), input.(*searchInput)}
			to, known := moves[m]
			if !known {
				if fits, v := step(m.from.value, m.in); fits {
					to = states.of(v)
				}
				moves[m] = to
			}
			if to != nil {
				cacheBytes += 100 + len(k.ops)/8 // Porcupine stores a bit for each operation
			}
			return to != nil, to
		},
		Equal: func(a, b interface{}) bool { return a == b },
		Hash:  func(s interface{}) uint64 { return s.(*searchState).hash },
		DescribeOperation: func(input, _ interface{}) string {
			in := input.(*searchInput)
			var b strings.Builder
			for i, a := range in.actions {
				if i > 0 {
					b.WriteString("; ")
				}
				b.WriteString(a.String())
			}
			if in.op.Outcome != history.OK {
				b.WriteString(" " + in.op.Outcome.String())
			}
			return b.String()
		},
		DescribeState: func(s interface{}) string { return s.(*searchState).value.String() },
	}
}

// hashValue is FNV-1a over numbers: the same in every process, so that the search is as
// well.
func hashValue(v history.Value) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset) + uint64(v.Kind())
	mix := func(n int64) {
		h = (h ^ uint64(n)) * prime
		h ^= h >> 29
	}
	if n, ok := v.Int(); ok {
		mix(n)
	}
	for _, n := range v.List() {
		mix(n)
	}
	for _, r := range v.Rows() {
		mix(int64(hashValue(r.Value)))
	}
	return h
}

// step applies the actions of one operation to the value of the key.
func step(state history.Value, in *searchInput) (bool, history.Value) {
	if state.Kind() == history.RowsKind {
		return stepSeveral(state, in)
	}
	// An operation of unknown outcome is open to the end of time, so that "it never
	// happened" is the same as "it happened after everything". Only one with a
	// condition needs more: where the condition does not hold, it does nothing.
	info := in.op.Outcome == history.Info
	was := state
	for _, a := range in.actions {
		switch a.F {
		case history.Read:
			if !a.Result.Equal(normal(state, a.Result)) && !(info && a.Result.IsNone()) {
				return info, was // an operation that cannot have happened has done nothing
			}
		case history.Write:
			state = a.Arg
		case history.Delete:
			state = history.NoKey()
		case history.CAS:
			holds := state.Equal(a.Expect)
			if in.op.Outcome == history.Fail {
				return !holds, was
			}
			if !holds {
				return info, was
			}
			state = a.Arg
		case history.Increment:
			n, _ := state.Int()
			by, _ := a.Arg.Int()
			state = history.Int(n + by)
			if !info && !a.Result.IsNone() && !a.Result.Equal(state) {
				return false, was
			}
		case history.Append:
			state = history.List(append(slices.Clone(elements(state)), elements(a.Arg)...)...)
		case history.Dequeue:
			left := state.List()
			if info && a.Result.IsNone() {
				state = history.List(left[min(1, len(left)):]...)
				continue
			}
			took := elements(a.Result)
			if len(took) == 0 && len(left) > 0 || len(took) > len(left) || !slices.Equal(left[:len(took)], took) {
				return info, was
			}
			state = history.List(left[len(took):]...)
		default:
			return false, was
		}
	}
	return true, state
}

// elements are those of a list, or one alone.
func elements(v history.Value) []int64 {
	if n, ok := v.Int(); ok {
		return []int64{n}
	}
	return v.List()
}

// normal lets an absent key read as the empty list, in histories of lists.
func normal(state, read history.Value) history.Value {
	if state.IsAbsent() && read.Kind() == history.ListKind {
		return history.List()
	}
	return state
}
