package crashcheck

import (
	"math"
	"math/bits"
	"slices"

	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
)

// plan returns the tiers of the search, the simplest failures first.
func (c *checker) plan() (tiers []*tier) {
	var points []state
	for _, p := range c.runs {
		points = append(points, c.crashPoints(p)...)
	}
	add := func(name string, weight int, sources func() []*source) {
		tiers = append(tiers, &tier{name: name, weight: weight, sources: sources})
	}
	addAtPoints := func(name string, weight int, from, to crashfs.FileSystem, at func(state, crashfs.FileSystem) *source) {
		add(name, weight, func() (sources []*source) {
			for fs := from; fs <= to; fs++ {
				for _, s := range points {
					sources = append(sources, at(s, fs))
				}
			}
			return sources
		})
	}
	addAtPoints("kill", 0, crashfs.Any, crashfs.Any, kill)
	if weakest := c.weakest(); c.call.PowerLoss {
		addAtPoints("power loss: all that is unsynced", 0, crashfs.Any, weakest, loseAll)
		addAtPoints("power loss: one piece", 5, crashfs.Any, weakest, loseOne)
		addAtPoints("power loss: one write, page or file", 3, crashfs.Ext4, weakest, loseGroup)
		addAtPoints("power loss: two pieces", 1, weakest, weakest, loseTwo)
		addAtPoints("power loss: any set of pieces", 1, weakest, weakest, c.loseSet)
	}
	if c.call.Errors {
		add("failed write or sync, full disk", 4, c.faults)
	}
	add("second crash during the recovery", 3, func() []*source { return c.secondCrashes(false) })
	add("second crash after the recovery", 2, func() []*source { return c.secondCrashes(true) })
	return tiers
}

func kill(s state, _ crashfs.FileSystem) *source {
	return &source{size: 1, states: func(uint64) []state { return []state{s} }}
}

// losses returns a source of power losses, whose size follows from the number of unsynced pieces.
// It lists those again for each case, since the lists of all points would take quadratic memory.
func losses(s state, fs crashfs.FileSystem, size func(n float64) float64, choose func(units []crashfs.Piece, i uint64) []crashfs.Piece) *source {
	units := func() []crashfs.Piece { return s.by.history.Units(fs, s.point) }
	return &source{size: size(float64(len(units()))), states: func(i uint64) []state {
		return []state{s.losing(fs, choose(units(), i))}
	}}
}

func loseAll(s state, fs crashfs.FileSystem) *source {
	return losses(s, fs, func(n float64) float64 { return min(n, 1) }, func(units []crashfs.Piece, _ uint64) []crashfs.Piece { return units })
}

func loseOne(s state, fs crashfs.FileSystem) *source {
	return losses(s, fs, func(n float64) float64 { return n }, func(units []crashfs.Piece, i uint64) []crashfs.Piece { return units[i : i+1] })
}

func loseTwo(s state, fs crashfs.FileSystem) *source {
	return losses(s, fs, func(n float64) float64 { return n * (n - 1) / 2 }, func(units []crashfs.Piece, i uint64) []crashfs.Piece {
		second := uint64(1)
		for ; i >= second; second++ {
			i -= second
		}
		return []crashfs.Piece{units[i], units[second]}
	})
}

func loseGroup(s state, fs crashfs.FileSystem) *source {
	groups := func() [][]crashfs.Piece { return s.by.history.Groups(fs, s.point) }
	return &source{size: float64(len(groups())), states: func(i uint64) []state { return []state{s.losing(fs, groups()[i])} }}
}

// loseSet takes the index as a bit mask. If that is too short, it draws a density and then the pieces.
func (c *checker) loseSet(s state, fs crashfs.FileSystem) *source {
	return losses(s, fs, func(n float64) float64 { return math.Exp2(n) - 1 }, func(units []crashfs.Piece, i uint64) (chosen []crashfs.Piece) {
		drawn := len(units) >= bits.Len(maxIndex)
		oneIn := 2 << c.rand.IntN(bits.Len(uint(len(units)/8))+1)
		for bit, id := range units {
			if drawn && c.rand.IntN(oneIn) == 0 || !drawn && (i+1)>>bit&1 == 1 {
				chosen = append(chosen, id)
			}
		}
		return chosen
	})
}

// faults returns a source for each kind of fault and call stack, so that rare calls come early.
func (c *checker) faults() (sources []*source) {
	type injection struct {
		run   *process
		fault crashfs.Fault
	}
	injections := map[string][]injection{}
	var calls []string
	for _, p := range c.runs {
		for i := range p.history.Ops {
			for _, f := range p.history.Faults(i) {
				call := string(f.Kind) + stackOf(&p.history.Ops[i])
				if f.On <= c.weakest() {
					injections[call] = append(injections[call], injection{p, f})
					calls = append(calls, call)
				}
			}
		}
	}
	slices.Sort(calls)
	for _, call := range slices.Compact(calls) {
		sources = append(sources, &source{size: float64(len(injections[call])), states: func(i uint64) []state {
			in := injections[call][i]
			return c.statesAfterFault(c.withFault(in.run, in.fault))
		}})
	}
	return sources
}

// statesAfterFault returns the crashes at the first acknowledgement after a fault, and at the end.
func (c *checker) statesAfterFault(p *process) (states []state) {
	points := []state{p.end()}
	if ack := p.end().ackAfter(p.fault.At); ack >= 0 {
		points = []state{{by: p, point: ack + 1}, p.end()}
	}
	for _, s := range points {
		states = append(states, c.plainCrashes(s)...)
	}
	return states
}

// plainCrashes returns a kill, and the loss of all that each file system has not synced.
func (c *checker) plainCrashes(killed state) []state {
	states := []state{killed}
	for fs := crashfs.Any; c.call.PowerLoss && fs <= c.weakest(); fs++ {
		if s := killed.losingAll(fs); len(s.chosen) > 0 {
			states = append(states, s)
		}
	}
	return states
}

// recovery is a set of states whose recoveries make the same kinds of calls.
type recovery struct {
	calls  string
	states []recoveredState
}

type recoveredState struct {
	state
	during, after int // the numbers of crash points

	// The recovery without its history, and its own operations. nil: it must run again.
	kept *process
	ops  []crashfs.Op
}

// maxKeptBytes limits the recordings that save running a recovery again for its second crashes.
const maxKeptBytes = 32 << 20

// recoveryFrom returns the process that recovers from a state, with stacks.
func (c *checker) recoveryFrom(s recoveredState) *process {
	if s.kept == nil {
		return c.start(s.state, crashwire.Recover, true)
	}
	p := *s.kept
	p.request = s.nextRequest(crashwire.Recover)
	p.history = s.nextHistory()
	p.history.Ops = append(p.history.Ops, s.ops...)
	return &p
}

// addRecovery remembers a successful recovery for a second crash.
func (c *checker) addRecovery(p *process) {
	calls := ""
	for _, op := range p.history.Ops[p.first:p.recoveryEnd()] {
		calls += string(op.Kind)
	}
	// After a kill, the recovery may trust what the interrupted call has not synced.
	if len(p.from.chosen) == 0 {
		calls += stackOf(&p.from.by.history.Ops[p.from.point-1])
	}
	i := slices.IndexFunc(c.recoveries, func(r *recovery) bool { return r.calls == calls })
	if i < 0 {
		i = len(c.recoveries)
		c.recoveries = append(c.recoveries, &recovery{calls: calls})
	}
	s := recoveredState{state: p.from, during: len(c.secondPoints(p, false)), after: len(c.secondPoints(p, true))}
	if p.stacks {
		// The journal and the earlier operations follow from the state, and would take quadratic memory.
		kept := *p
		kept.request, kept.history = crashwire.Request{}, nil
		s.kept, s.ops = &kept, slices.Clone(p.history.Ops[p.first:])
		for i := range s.ops {
			c.keptBytes += s.ops[i].Size()
		}
	}
	c.recoveries[i].states = append(c.recoveries[i].states, s)
}

// secondPoints returns the crash points during the recovery, or the acknowledgements after it. Of the
// user's workload it takes only the last, because a partial second run may undo changes of the first.
func (c *checker) secondPoints(p *process, after bool) []state {
	end := p.recoveryEnd()
	points := slices.DeleteFunc(c.crashPoints(p), func(s state) bool {
		return after != (s.point > end) || after && p.event(s.point-1).Kind != crashwire.Ack
	})
	if after && !c.builtIn() {
		return points[max(0, len(points)-1):]
	}
	return points
}

// secondCrashes returns a source for each kind of recovery, so that rare repairs come early.
func (c *checker) secondCrashes(after bool) (sources []*source) {
	for _, r := range c.recoveries {
		ends := []uint64{0} // state i has the cases from ends[i] to ends[i+1]
		for i, s := range r.states {
			points := s.during
			if after {
				points = s.after
			}
			ends = append(ends, ends[i]+uint64(points))
		}
		sources = append(sources, &source{size: float64(ends[len(r.states)]), states: func(i uint64) []state {
			next, _ := slices.BinarySearch(ends, i+1)
			p := c.recoveryFrom(r.states[next-1])
			s := c.secondPoints(p, after)[i-ends[next-1]]
			states := c.plainCrashes(s)
			if units := p.history.Units(c.weakest(), s.point); c.call.PowerLoss && len(units) > 1 {
				states = append(states, s.losing(c.weakest(), []crashfs.Piece{units[c.rand.IntN(len(units))]}))
			}
			return states
		}})
	}
	return sources
}
