package crashcheck

import (
	"iter"
	"slices"

	"simulacrum/internal/reduce"
	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
)

const (
	// maxReductionTries limits the states that one reduction tries.
	maxReductionTries = 200
	// maxTriesPerWorkload limits those of one shorter workload.
	maxTriesPerWorkload = 16
)

// reduction looks for a simpler example of a failure.
type reduction struct {
	*checker
	best     example
	failures map[stateKey]*failure // of the states tried; nil: it has passed
}

func (c *checker) newReduction(e example) *reduction {
	return &reduction{c, e, map[stateKey]*failure{e.key(): e.failure}}
}

func (r *reduction) done() bool {
	return len(r.failures) > maxReductionTries || r.outOfTime() || r.loops > maxLoops
}

// accept makes a state the best example if it has the same symptom, and reports whether it has.
func (r *reduction) accept(s state) bool {
	key := s.key()
	f, known := r.failures[key]
	if !known && !r.done() {
		_, f = r.tryRole(s, r.best.entry)
		r.failures[key] = f
	}
	if f == nil || f.symptom() != r.best.symptom() {
		return false
	}
	r.best = example{s, f}
	return true
}

// reduceLoss returns the failure with the fewest lost pieces, on the first file system that has it.
func (c *checker) reduceLoss(e example) example {
	if len(e.chosen) == 0 {
		return e
	}
	r := c.newReduction(e)
	// Later pieces depend on earlier ones, so the earliest are restored first: package reduce starts
	// at the end of its list.
	reduce.Until(reversed(e.lost()), func(fewer []crashfs.Piece) bool { return r.accept(e.losing(e.fs, reversed(fewer))) }, r.done)
	for fs := crashfs.Any; fs < r.best.fs; fs++ {
		r.accept(r.best.losing(fs, r.best.chosen))
	}
	return r.best
}

func reversed(pieces []crashfs.Piece) []crashfs.Piece {
	pieces = slices.Clone(pieces)
	slices.Reverse(pieces)
	return pieces
}

// reduceOperations returns the failure at its earliest crash point, in the shortest workload.
func (c *checker) reduceOperations(e example) example {
	r := c.newReduction(e)
	if first := e.by.from; e.by.request.Round > 0 {
		reduce.Until(reversed(first.chosen), func(fewer []crashfs.Piece) bool {
			p := c.start(first.losing(first.fs, reversed(fewer)), crashwire.Recover, true)
			return p.message == "" && r.acceptAny(c.similarStates(e.state, slices.Values([]*process{p})))
		}, r.done)
	}
	pattern := r.best.state
	failsWith := func(steps []int) bool {
		return r.acceptAny(c.similarStates(pattern, c.similarProcesses(pattern.by, steps)))
	}
	steps := e.crashes()[0].by.request.Steps
	failsWith(steps)
	// The removal of one step can make another one unnecessary.
	for before := len(steps) + 1; len(steps) < before; {
		before = len(steps)
		steps = reduce.Until(steps, failsWith, r.done)
	}
	return c.reduceLoss(r.best)
}

// acceptAny calls accept for the first states of a sequence, until it succeeds.
func (r *reduction) acceptAny(states iter.Seq[state]) bool {
	tries := 0
	for s := range states {
		if r.accept(s) {
			return true
		}
		tries++
		if tries == maxTriesPerWorkload && r.builtIn() || r.done() {
			break
		}
	}
	return false
}

// similarStates yields the states of some processes that have the crash and the losses of a pattern
// at the same lines, the earliest first.
func (c *checker) similarStates(pattern state, processes iter.Seq[*process]) iter.Seq[state] {
	return func(yield func(state) bool) {
		line := lineOf(&pattern.by.history.Ops[pattern.point-1])
		for p := range processes {
			points := c.crashPoints(p)
			if p.request.Round > 0 {
				points = c.secondPoints(p, pattern.point > pattern.by.recoveryEnd())
			}
			for _, s := range append(points, p.end()) {
				if s.point <= p.fault.At || lineOf(&p.history.Ops[s.point-1]) != line {
					continue
				}
				for _, chosen := range similarLosses(pattern, s) {
					if !yield(s.losing(pattern.fs, chosen)) {
						return
					}
				}
			}
		}
	}
}

// similarProcesses yields the processes of another workload that have the earlier crash or the fault
// of a pattern at the same lines.
func (c *checker) similarProcesses(pattern *process, steps []int) iter.Seq[*process] {
	return func(yield func(*process) bool) {
		if pattern.request.Round > 0 {
			tries := 0
			for s := range c.similarStates(pattern.from, c.similarProcesses(pattern.from.by, steps)) {
				tries++
				if p := c.start(s, crashwire.Recover, true); p.message == "" && !yield(p) || tries == maxTriesPerWorkload {
					return
				}
			}
			return
		}
		p := c.work(pattern.request.Seed, steps)
		if pattern.fault.Kind == "" {
			yield(p)
			return
		}
		for i := range p.history.Ops {
			f := pattern.fault
			f.At = i
			similar := slices.Contains(p.history.Faults(i), f) && stackOf(&p.history.Ops[i]) == stackOf(&pattern.history.Ops[pattern.fault.At])
			if similar && !yield(c.withFault(p, f)) {
				return
			}
		}
	}
}

// similarLosses returns some sets of the unsynced pieces of s that come from the lines of a pattern's loss.
func similarLosses(pattern, s state) [][]crashfs.Piece {
	if len(pattern.chosen) == 0 {
		return [][]crashfs.Piece{nil}
	}
	sites := pattern.sites()
	all := slices.DeleteFunc(s.by.history.Units(pattern.fs, s.point), func(id crashfs.Piece) bool { return !sites[s.pieceSite(id)] })
	n := len(all)
	if n == 0 {
		return nil
	}
	return slices.CompactFunc([][]crashfs.Piece{all[n-1:], all[:1], all[max(0, n-2):max(1, n-1)], all}, slices.Equal)
}
