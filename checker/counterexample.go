package checker

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
	"simulacrum/internal/base/reduce"
)

// counterexample is a set of operations that has no linearization, whichever of the history's
// other operations take effect. Merely deleting operations while the rest stays invalid would not
// do: that ends at a single read whose write was deleted.
type counterexample struct {
	reason string
	wrong  porcupine.Operation
	others []porcupine.Operation
	// first is set if the history is linearizable until wrong returns.
	first bool
	// selfContained is set if others include the writes of all values that were read.
	selfContained bool
}

const (
	// shrinkSteps bounds the work of shrinking one counterexample.
	shrinkSteps = 30_000_000
	// maxSources bounds the writes that are added to show where values came from.
	maxSources = 24
)

// shrink returns a small counterexample for the violation that a frontier search of k found.
func (k *searchKey) shrink(found followed) *counterexample {
	s := shrinker{k: k, wrong: found.wrong, left: min(shrinkSteps, 100_000+100*len(k.ops)*len(k.ops))}
	var candidates []porcupine.Operation
	for _, o := range k.ops {
		if o.Call <= found.wrong.Return && o.Return >= found.since && !isOpen(o) && o.Input != found.wrong.Input {
			candidates = append(candidates, o)
		}
	}
	slices.SortStableFunc(candidates, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	// Most violations are local, and a short window makes each further trial cheap.
	s.setWindow(found.since)
	for n := 32; n < len(candidates) && s.left > 0; n *= 4 {
		recent := candidates[len(candidates)-n:]
		s.setWindow(min(recent[0].Call, found.wrong.Call))
		if s.refutes(recent) {
			candidates = recent
			break
		}
		s.setWindow(found.since)
	}
	// Until removes from the end. Old operations go first, and reads before writes: an acknowledged
	// write is easier to follow than a read that implies it.
	slices.Reverse(candidates)
	changes := func(o porcupine.Operation) bool { return inputOf(o).changesState() }
	reads := slices.DeleteFunc(slices.Clone(candidates), changes)
	writes := slices.DeleteFunc(candidates, func(o porcupine.Operation) bool { return !changes(o) })
	return &counterexample{
		reason: fmt.Sprintf("The history is linearizable until op %d returns", inputOf(found.wrong).op.ID),
		wrong:  found.wrong,
		others: reduce.Until(append(writes, reads...), s.refutes, func() bool { return s.left <= 0 }),
		first:  true,
	}
}

// shrinker tests candidates for a counterexample on the operations between since and wrong.
type shrinker struct {
	k           *searchKey
	wrong       porcupine.Operation
	window      []porcupine.Operation
	since       int64
	unknownPast bool // some operation precedes the window
	left        int  // steps
}

func (s *shrinker) setWindow(since int64) {
	s.window, s.since, s.unknownPast = nil, since, false
	for _, o := range s.k.ops {
		if o.Return < since {
			s.unknownPast = true
		} else if o.Call <= s.wrong.Return {
			s.window = append(s.window, o)
		}
	}
}

// refutes reports whether wrong and the required operations have no linearization, even if any of
// the other operations take effect.
func (s *shrinker) refutes(required []porcupine.Operation) bool {
	needed := map[*searchInput]bool{inputOf(s.wrong): true}
	for _, o := range required {
		needed[inputOf(o)] = true
	}
	trial := &searchKey{inits: s.k.inits, selfLimiting: s.k.selfLimiting}
	for _, o := range s.window {
		in := inputOf(o)
		if !needed[in] && in.op.Outcome == history.Info {
			o.Return = math.MaxInt64 // the read that closed it is not listed
		}
		if needed[in] || in.changesState() {
			trial.ops = append(trial.ops, o)
		}
	}
	f := newFollower(trial, s.left/8)
	for i, o := range trial.ops {
		if !needed[inputOf(o)] || o.Return > s.wrong.Return || s.unknownPast && o.Call < s.since {
			f.ops[i].optional = true
		}
	}
	at := f.rewind(0)
	if s.unknownPast {
		at = f.withUnknownPast(at)
	}
	last := slices.IndexFunc(trial.ops, func(o porcupine.Operation) bool { return o.Input == s.wrong.Input })
	refuted := f.refutes(at, f.ops[last].end, maxWidth)
	s.left -= f.work() + 20*len(s.window)
	return refuted
}

// listing is a counterexample with the writes that a reader needs to follow it. Adding operations
// of the history never makes a counterexample valid.
type listing struct {
	k   *searchKey
	ops []porcupine.Operation // the wrong one first
	has map[*searchInput]bool
}

// list returns the operations of c and the writes of the values that they read. It reports whether
// they explain every result but the wrong one; a long chain of updates is cut short.
func (k *searchKey) list(c *counterexample) (ops []porcupine.Operation, explained bool) {
	l := &listing{k: k, has: map[*searchInput]bool{}}
	l.add(c.wrong)
	start := c.wrong.Call
	for _, o := range c.others {
		l.add(o)
		start = min(start, o.Call)
	}
	if c.selfContained || len(l.ops) > maxListed {
		return l.ops, c.selfContained
	}
	limit := len(l.ops) + maxSources
	// Show each write that might seem to explain the wrong result: the concurrent ones, and the
	// last one before them.
	for _, a := range inputOf(c.wrong).actions {
		for _, w := range l.sources(c.wrong, a) {
			earlier := w.Return < start
			if len(l.ops) >= limit || earlier && a.F == history.CAS && a.Expect.Equal(k.inits) {
				break
			}
			l.add(w)
			if earlier && len(a.Result.List()) == 0 {
				break
			}
		}
	}
	// No order of any writes gives this result, so show what was written instead.
	for i := len(k.ops) - 1; i >= 0 && len(l.ops) == 1; i-- {
		if o := k.ops[i]; o.Call <= c.wrong.Return && inputOf(o).changesState() {
			l.add(o)
		}
	}
	direct := len(l.ops)
	checkRest := func(sources []porcupine.Operation) followed {
		rest := &searchKey{inits: k.inits, ops: slices.Concat(l.ops[:direct], sources)}
		return rest.until(c.wrong.Return - 1).follow(defaultMaxSteps)
	}
	for len(l.ops) <= limit {
		rest := checkRest(l.ops[direct:])
		if rest.valid != Violation {
			// Some of the sources that were tried have not helped.
			needed := reduce.List(l.ops[direct:], func(fewer []porcupine.Operation) bool { return checkRest(fewer).valid == OK })
			return slices.Concat(l.ops[:direct], needed), true
		}
		if !l.addSource(rest.wrong) {
			return l.ops, true // a second violation
		}
	}
	return l.ops[:direct], false
}

// add lists an operation. A write of unknown outcome brings the read that shows when it took effect.
func (l *listing) add(o porcupine.Operation) {
	if l.has[inputOf(o)] {
		return
	}
	l.has[inputOf(o)] = true
	l.ops = append(l.ops, o)
	if reader, closed := l.k.closedBy[inputOf(o)]; closed {
		l.add(reader)
	}
}

// addSource lists one more write of a value that reader found, and reports whether there was one.
// It picks the value with the fewest listed writes.
func (l *listing) addSource(reader porcupine.Operation) bool {
	var best porcupine.Operation
	fewest := math.MaxInt
	for _, a := range inputOf(reader).actions {
		all := l.sources(reader, a)
		if i := slices.IndexFunc(all, func(w porcupine.Operation) bool { return !l.has[inputOf(w)] }); i >= 0 && i < fewest {
			best, fewest = all[i], i
		}
	}
	if best.Input != nil {
		l.add(best)
	}
	return best.Input != nil
}

// sources returns the writes that can have contributed to what an action of reader found, those
// that returned last first.
func (l *listing) sources(reader porcupine.Operation, a history.Action) (all []porcupine.Operation) {
	mismatch := inputOf(reader).mismatches()
	for _, o := range l.k.ops {
		if o.Call > reader.Return || o.Input == reader.Input || !inputOf(o).changesState() {
			continue
		}
		if slices.ContainsFunc(inputOf(o).actions, func(w history.Action) bool { return w.Key == a.Key && w.F.Writes() && supplies(w, a) != mismatch }) {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(b.Return, a.Return), cmp.Compare(b.Call, a.Call))
	})
	return all
}

// supplies reports whether a write can have produced all or part of the value that a found.
func supplies(write, a history.Action) bool {
	value := a.Result
	if a.F == history.CAS {
		value = a.Expect
	}
	found, written := elements(value), elements(write.Arg)
	switch {
	case value.IsNone():
		return false
	case write.F == history.Increment || write.F == history.Dequeue || a.F == history.Increment:
		return true
	case len(written) == 0:
		return len(found) == 0 || value.Kind() == history.ListKind
	}
	for ; len(found) >= len(written); found = found[1:] {
		if slices.Equal(found[:len(written)], written) {
			return true
		}
		if write.F != history.Append {
			break
		}
	}
	return false
}
