package crashcheck

import (
	"iter"
	"slices"

	"simulacrum/internal/base/reduce"
	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
)

const (
	// maxReductionTries limits the states that one reduction tries.
	maxReductionTries = 200
	// maxTriesPerWorkload limits those of one shorter workload.
	maxTriesPerWorkload = 16
	// maxReductionBytes limits the recordings that one reduction makes or recovers from, since a
	// try of a larger workload can take a hundred times as long as others.
	maxReductionBytes = 96 << 20
)

// reduction looks for a simpler example of a failure.
type reduction struct {
	*checker
	best      example
	signature func(*failure) string // what a simpler failure must have in common with best
	failures  map[stateKey]*failure // of the states tried; nil: it has passed
	byteLimit int                   // the value of recordedBytes at which it ends
}

func (c *checker) newReduction(e example) *reduction {
	return &reduction{c, e, (*failure).symptom, map[stateKey]*failure{e.key(): e.failure}, c.recordedBytes + maxReductionBytes}
}

func (r *reduction) done() bool {
	isSpent := len(r.failures) > maxReductionTries || r.best.by.grown && r.recordedBytes > r.byteLimit
	return isSpent || r.outOfTime() || r.loops > maxLoops
}

// accept makes a state the best example if it has the same signature, and reports whether it has.
func (r *reduction) accept(s state) bool {
	s.pinnedSchedule = r.best.schedule()
	key := s.key()
	f, known := r.failures[key]
	if !known && !r.done() {
		_, f = r.tryRole(s, r.best.entry)
		r.failures[key] = f
		r.byteLimit -= s.by.history.Size()
	}
	if f == nil || r.signature(f) != r.signature(r.best.failure) {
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
	r.dropLastNameChanges()
	// A kill before the first lost operation may leave the same damage, and is more likely.
	if best := r.best; len(best.chosen) > 0 && !best.losesAcknowledged() {
		killed := state{by: best.by, point: best.by.history.OpOf(best.chosen[0])}
		isCrashPoint := slices.ContainsFunc(c.crashPoints(best.by), func(s state) bool { return s.point == killed.point })
		if isCrashPoint && killed.point > best.by.fault.At && c.isVerifiable(killed) {
			r.accept(killed)
		}
	}
	return r.best
}

// dropLastNameChanges moves a power loss before the changes of names that the failure does not need.
// A remaining change has overtaken the lost data, such as the removal of a lock file.
func (r *reduction) dropLastNameChanges() {
	for len(r.best.chosen) > 0 {
		s := r.best.state
		s.point--
		first := max(s.by.history.OpOf(slices.Max(s.chosen)), s.by.fault.At, s.by.first)
		canMove := s.point > first && s.by.history.Ops[s.point].ChangesNames() && r.isVerifiable(s)
		if !canMove || !r.accept(s) {
			return
		}
	}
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
			recoveries := c.similarRecoveries(e.by, first.losing(first.fs, reversed(fewer)))
			return r.acceptAny(c.similarStates(e.state, recoveries))
		}, r.done)
	}
	pattern := r.best.state
	failsWith := func(steps []crashwire.Step) bool {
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
// at the same lines.
func (c *checker) similarStates(pattern state, processes iter.Seq[*process]) iter.Seq[state] {
	return func(yield func(state) bool) {
		line := lineOf(&pattern.by.history.Ops[pattern.point-1])
		for p := range processes {
			for _, s := range c.candidatePoints(pattern, p) {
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

// candidatePoints returns the points of a process at which the failure of a pattern may recur, the
// most promising first.
func (c *checker) candidatePoints(pattern state, p *process) []state {
	if pattern.failsBeforeCrash() || isInterrupt(p.fault.Kind) {
		return endOf(p)
	}
	points := c.crashPoints(p)
	if p.request.Round > 0 {
		points = c.secondPoints(p, pattern.point > pattern.by.recoveryEnd())
	}
	points = append(points, p.end())
	if p.fault.Kind != "" {
		// The later points of this process would use up the tries that other places of the fault need.
		limit := p.fault.At + 2*(pattern.point-pattern.by.fault.At)
		return slices.DeleteFunc(points, func(s state) bool { return s.point > limit && !s.atEnd() || !c.isVerifiable(s) })
	}
	if p.grown && len(p.request.Steps) > maxTriesPerWorkload { // a threshold is near its end
		slices.Reverse(points)
	}
	return points
}

// similarProcesses yields the processes of another workload that have the earlier crash and the fault
// of a pattern at the same lines. Each costs a run, so they must also be in the same operation.
func (c *checker) similarProcesses(pattern *process, steps []crashwire.Step) iter.Seq[*process] {
	if pattern.request.Round == 0 {
		return c.withSimilarFault(pattern, c.work(pattern.request.Seed, steps))
	}
	return func(yield func(*process) bool) {
		tries := 0
		for s := range c.similarStates(pattern.from, c.similarProcesses(pattern.from.by, steps)) {
			if s.by.fault.Kind == "" && s.by.operationAt(s.point) != pattern.from.by.operationAt(pattern.from.point) {
				continue
			}
			for p := range c.similarRecoveries(pattern, s) {
				if !yield(p) {
					return
				}
			}
			tries++
			if tries == maxTriesPerWorkload {
				return
			}
		}
	}
}

// similarRecoveries yields the recoveries from a state that have the schedule, the steps and the fault
// of a pattern.
func (c *checker) similarRecoveries(pattern *process, s state) iter.Seq[*process] {
	// A reduction must not arrive at a stale cache that the search would not try.
	isPermitted := !s.hasStaleCache() || pattern.from.hasStaleCache() && s.atEnd()
	if isPermitted {
		s.pinnedSchedule = pattern.from.schedule()
		p := c.recoverAfterSteps(s, pattern.request.Steps)
		if p.message == "" {
			return c.withSimilarFault(pattern, p)
		}
	}
	return slices.Values([]*process(nil))
}

// withSimilarFault yields p with the fault of a pattern at each call with the same stack in the same
// operation, or p itself if the pattern has no fault.
func (c *checker) withSimilarFault(pattern, p *process) iter.Seq[*process] {
	return func(yield func(*process) bool) {
		if pattern.fault.Kind == "" {
			yield(p)
			return
		}
		stack := pattern.history.Ops[pattern.fault.At].Stack
		similar := slices.DeleteFunc(c.injections(p, p.recoveryEnd()+1), func(in crashfs.Injection) bool {
			isSameFault := in.Kind == pattern.fault.Kind && in.On <= pattern.fault.On
			return !isSameFault || !slices.Equal(in.Stack, stack) || p.operationAt(in.At) != pattern.operationAt(pattern.fault.At)
		})
		for _, in := range similar[:min(len(similar), maxTriesPerWorkload)] {
			if !yield(c.withFault(p, in.Fault)) {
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
