package checker

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// The frontier search decides histories that are too long for Porcupine, or that have many open
// operations. It follows calls and returns in time (Lowe's just-in-time linearization, as in
// Knossos), and keeps only the configurations that explain all returns so far. Its memory depends
// on the operations in flight, not on the length of the history: at a quiescent point the
// frontier is just the possible values.
//
// One linearization proves a history valid, so the search normally keeps only a few
// configurations. If none survives a return, it alternates between two attempts with growing
// width and distance:
//
//   - It returns to a checkpoint and searches again with a wider frontier.
//   - It starts at the checkpoint with an unknown state. If no configuration survives although
//     none was discarded, the history is invalid whatever happened before the checkpoint.

const (
	maxSlots = 64 // operations in flight
	// minWidth and maxWidth bound the configurations of a frontier.
	minWidth = 8
	maxWidth = 1 << 16
	// A search gets one budget of steps for every opsPerBudget operations. It holds at most
	// maxBudgets at a time, so that it gives up early on a history that is too hard.
	opsPerBudget = 1_000
	maxBudgets   = 12
	// A checkpoint is taken every checkpointEvents calls and returns.
	checkpointEvents = 16
	maxCheckpoints   = 256
	checkpointWidth  = 128
)

// maxSearchBytes bounds the memory of one search. Sizes are estimated from counts, so the verdict
// is the same on every machine. Only tests change it.
var maxSearchBytes = 256 << 20

// followedOp is an operation in a frontier search.
type followedOp struct {
	class      *opClass
	slot       int  // -1 if the operation is open
	start, end int  // the positions of its call and return
	optional   bool // it need not take effect
	// lastChance are the needed values that no later call can write in time.
	lastChance []neededValue
}

// searchEvent is the call or the return of an operation.
type searchEvent struct {
	at      int64
	returns int32 // 0 or 1
	op      int32
}

// cursor is the state of a frontier search before the event at a position.
type cursor struct {
	position int
	busy     uint64          // the slots in use
	slots    [maxSlots]int32 // indexes of operations
	open     []*opClass      // with open operations, the most recent first; immutable
	frontier []configuration
	needs    []neededValue // whose last writers have been called
	lossy    bool          // some configuration was discarded, so an empty frontier proves nothing
}

func (c *cursor) clone() cursor {
	clone := *c
	clone.frontier, clone.needs = slices.Clone(c.frontier), slices.Clone(c.needs)
	return clone
}

// trim discards all but the first n configurations.
func (c *cursor) trim(n int) {
	if len(c.frontier) > n {
		c.frontier = c.frontier[:n]
		c.lossy = true
	}
}

// follower is a frontier search of one history.
type follower struct {
	*stateMachine
	ops           []followedOp
	events        []searchEvent
	maxSteps      int
	checkpoints   []cursor // the start, and the most recent ones
	visited, kept configurationSet
}

// newFollower returns a search of k, or nil if more than maxSlots operations are in flight.
func newFollower(k *searchKey, maxSteps int) *follower {
	f := &follower{stateMachine: newStateMachine(k), ops: make([]followedOp, len(k.ops)), maxSteps: maxSteps}
	f.events = make([]searchEvent, 0, 2*len(k.ops))
	for i, o := range k.ops {
		f.ops[i] = followedOp{class: f.classOf(inputOf(o)), slot: -1, optional: inputOf(o).op.Outcome == history.Info}
		f.events = append(f.events, searchEvent{o.Call, 0, int32(i)})
		if !isOpen(o) {
			f.events = append(f.events, searchEvent{o.Return, 1, int32(i)})
		}
	}
	// Intervals are closed, so calls precede returns of the same time.
	slices.SortFunc(f.events, func(a, b searchEvent) int {
		return cmp.Or(cmp.Compare(a.at, b.at), int(a.returns-b.returns), int(a.op-b.op))
	})
	busy, openClasses := uint64(0), 0
	for position, e := range f.events {
		op := &f.ops[e.op]
		switch {
		case isOpen(k.ops[e.op]):
			if op.class.openCalls == nil {
				op.class.openIndex = openClasses
				op.class.selfLimiting = k.selfLimiting[inputOf(k.ops[e.op])]
				openClasses++
			}
			op.class.openCalls = append(op.class.openCalls, position)
		case e.returns == 0 && ^busy != 0:
			op.slot = bits.TrailingZeros64(^busy)
			op.start = position
			busy |= 1 << op.slot
		case op.slot < 0:
			return nil
		default:
			op.end = position
			busy &^= 1 << op.slot
		}
	}
	f.checkpoints = []cursor{{frontier: []configuration{{state: f.complete.of(k.inits), used: &openUsage{}}}}}
	return f
}

// work returns the steps taken. Comparing two configurations costs a fraction of a step.
func (f *follower) work() int { return f.steps + (f.visited.comparisons+f.kept.comparisons)/4 }

func (f *follower) exhausted() bool { return f.work() > f.maxSteps }

// followed is the result of a frontier search.
type followed struct {
	valid Valid
	steps int
	// limit names the limit other than steps that left the result unknown.
	limit string
	// Of a violation, wrong is the first operation whose return has no explanation. Operations
	// that returned before the time since play no part in it.
	wrong porcupine.Operation
	since int64
}

// follow decides k by a frontier search, with a budget of steps for every opsPerBudget operations.
func (k *searchKey) follow(budget int) followed {
	reserve := budget * min(1+len(k.ops)/opsPerBudget, maxBudgets)
	f := newFollower(k, reserve)
	if f == nil {
		return followed{limit: fmt.Sprintf("more than %d operations are in flight at once", maxSlots)}
	}
	violation := func(from, position int) followed {
		return followed{valid: Violation, steps: f.work(), wrong: k.ops[f.events[position].op], since: f.events[from].at}
	}
	f.planLookahead()
	at := f.rewind(0)
	furthest, retries, width, resumed := -1, 0, minWidth, 0
	for at.position < len(f.events) {
		if f.exhausted() {
			return followed{steps: f.work()}
		}
		if at.position > furthest {
			retries, width = 0, minWidth
			f.maxSteps = min(f.maxSteps+budget/(2*opsPerBudget), f.work()+reserve)
		}
		f.checkpoint(at)
		if f.advance(&at, width) {
			continue
		}
		if !at.lossy {
			return violation(0, at.position)
		}
		if width == maxWidth && resumed == 0 && !f.exhausted() {
			return followed{steps: f.work(), limit: fmt.Sprintf("the search needs more than %d MB", maxSearchBytes>>20)}
		}
		furthest = max(furthest, at.position)
		retries++
		width = min(4*width, maxWidth)
		at = f.rewind(furthest - (4+bits.OnesCount64(at.busy))<<min(retries, 32))
		resumed = at.position
		if retries > 1 && at.lossy && f.refutes(f.withUnknownPast(at), furthest, width) {
			return violation(at.position, furthest)
		}
	}
	return followed{valid: OK, steps: f.work()}
}

// advance processes one event, and reports whether a configuration has survived it.
func (f *follower) advance(at *cursor, width int) bool {
	e := f.events[at.position]
	switch op := &f.ops[e.op]; {
	case op.slot < 0:
		others := slices.DeleteFunc(slices.Clone(at.open), func(c *opClass) bool { return c == op.class })
		at.open = slices.Insert(others, 0, op.class)
		f.steps += len(others) / 16
	case e.returns == 0:
		at.busy |= 1 << op.slot
		at.slots[op.slot] = e.op
		at.needs = append(at.needs, op.lastChance...)
		for i := range at.frontier {
			c := &at.frontier[i]
			if op.optional || (op.class.readOnly || c.state == f.unobserved) && f.apply(c.state, op.class) == c.state {
				c.satisfied |= 1 << op.slot
			}
		}
	default:
		if f.bytes() > maxSearchBytes/8 {
			f.forget()
			// The frontier's states stay alive, so they count towards the limit again.
			for i := range at.frontier {
				at.frontier[i].state = f.remember(at.frontier[i].state)
			}
		}
		f.expand(at, op.slot, width)
	}
	if len(at.frontier) == 0 {
		return false
	}
	at.position++
	return true
}

// checkpoint saves a cursor if a checkpoint is due and small enough.
func (f *follower) checkpoint(at cursor) {
	if at.position%checkpointEvents != 0 || at.position == f.checkpoints[len(f.checkpoints)-1].position {
		return
	}
	at.trim(checkpointWidth)
	size := 8 * len(at.open)
	for i, c := range at.frontier {
		size += stateBytes(c.state.value) + 4*len(c.used.counts)
		if size > maxSearchBytes/4/maxCheckpoints {
			at.trim(i)
			break
		}
	}
	if len(at.frontier) == 0 {
		return
	}
	if len(f.checkpoints) == maxCheckpoints {
		f.checkpoints = slices.Delete(f.checkpoints, 1, maxCheckpoints/4)
	}
	f.checkpoints = append(f.checkpoints, at.clone())
}

// rewind drops the checkpoints after a position, and returns a copy of the last one left.
func (f *follower) rewind(position int) cursor {
	f.checkpoints = slices.DeleteFunc(f.checkpoints, func(c cursor) bool { return c.position > max(position, 0) })
	return f.checkpoints[len(f.checkpoints)-1].clone()
}

// withUnknownPast returns a cursor that covers every configuration at its position: the state is
// unknown, the operations in flight may have taken effect, and all open ones still can.
func (f *follower) withUnknownPast(at cursor) cursor {
	at.frontier = []configuration{{state: f.unknownState(), satisfied: at.busy, used: &openUsage{}}}
	at.lossy, at.needs = false, nil
	return at
}

// refutes reports whether an exhaustive search from a cursor fails at or before a position.
func (f *follower) refutes(at cursor, last, width int) bool {
	for at.position <= last && !at.lossy {
		if !f.advance(&at, width) {
			return !at.lossy
		}
	}
	return false
}
