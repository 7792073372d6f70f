package checker

import (
	"slices"

	"simulacrum/checker/history"
)

// A narrow frontier must keep the right configurations. It ranks them by looking ahead: one that
// has overwritten a value which a later operation reads, and has no write of it left, will fail.
// The rank only orders the search, so it cannot change a verdict.

// rowValue is an integer value of one key of a state.
type rowValue struct {
	row int
	n   int64
}

// neededValue is a value that an operation finds.
type neededValue struct {
	rowValue
	reader int32
	// readerSlot and writerSlots are the bit sets of its reader and its writers, if they are in flight.
	readerSlot, writerSlots uint64
}

// rowValues returns the integers that actions find before they write a key, and those that they leave.
func rowValues(rows []history.Row, in *searchInput) (finds, leaves []rowValue) {
	for _, a := range in.actions {
		row := rowIndex(rows, a.Key)
		sameRow := func(v rowValue) bool { return v.row == row }
		found := a.Result
		if a.F == history.CAS {
			found = a.Expect
		}
		if n, ok := found.Int(); ok && !in.mismatches() && !slices.ContainsFunc(leaves, sameRow) {
			finds = append(finds, rowValue{row, n})
		}
		if n, ok := a.Arg.Int(); ok && in.changesState() {
			leaves = append(slices.DeleteFunc(leaves, sameRow), rowValue{row, n})
		}
	}
	return finds, leaves
}

// matchValues prepares the values that the operations find and leave, and reports whether reads
// can be matched to writes. On a key with appends, a read needs the write that its list begins
// with, and the hash of that write's list serves as the value.
func (f *follower) matchValues() bool {
	written := map[uint64]bool{}
	var lengths []int
	for _, op := range f.ops {
		for _, a := range op.class.input.actions {
			if a.F == history.Increment || a.F == history.Dequeue || a.F == history.Append && f.observed == nil {
				return false
			}
			if a.F == history.Write && f.observed != nil {
				written[hashValue(a.Arg)] = true
				lengths = append(lengths, len(a.Arg.List()))
			}
		}
	}
	if f.observed == nil {
		return true
	}
	slices.Sort(lengths)
	lengths = slices.Compact(lengths)
	for _, op := range f.ops {
		a := op.class.input.actions[0]
		op.class.finds, op.class.leaves = nil, nil
		if a.F == history.Write {
			op.class.leaves = []rowValue{{n: int64(hashValue(a.Arg))}}
		}
		for _, n := range lengths {
			if a.F != history.Read || n > len(a.Result.List()) {
				break
			}
			if hash := hashValue(history.List(a.Result.List()[:n]...)); written[hash] {
				op.class.finds = []rowValue{{n: int64(hash)}}
			}
		}
	}
	return true
}

// planLookahead attaches each needed value to the last call that can write it in time.
func (f *follower) planLookahead() {
	if !f.matchValues() {
		return
	}
	lastWriter := map[rowValue]*followedOp{}
	for _, e := range f.events {
		op := &f.ops[e.op]
		if e.returns == 0 {
			for _, v := range op.class.leaves {
				lastWriter[v] = op
			}
			continue
		}
		for _, v := range op.class.finds {
			w := lastWriter[v]
			if w == nil || w.slot < 0 || op.optional {
				continue
			}
			// Of several readers, the one that is called last needs the value longest. Readers of
			// lists differ in the appends that they need.
			if i := slices.IndexFunc(w.lastChance, func(n neededValue) bool { return n.rowValue == v }); i < 0 || f.observed != nil && len(w.lastChance) < 8 {
				w.lastChance = append(w.lastChance, neededValue{rowValue: v, reader: e.op})
			} else if f.ops[w.lastChance[i].reader].start < op.start {
				w.lastChance[i].reader = e.op
			}
		}
	}
}

// locateNeeds drops the needed values whose readers have returned, and sets the slots of the others.
func (x *expansion) locateNeeds() {
	x.needs = slices.DeleteFunc(x.needs, func(n neededValue) bool { return x.ops[n.reader].end < x.position })
	x.needs = x.needs[max(0, len(x.needs)-maxSlots):]
	for i := range x.needs {
		n := &x.needs[i]
		n.readerSlot, n.writerSlots = 0, 0
		if reader := &x.ops[n.reader]; reader.start < x.position {
			n.readerSlot = 1 << reader.slot
		}
		for rest := x.busy &^ x.reads; rest != 0; rest &= rest - 1 {
			if slices.Contains(x.op(rest).class.leaves, n.rowValue) {
				n.writerSlots |= rest & -rest
			}
		}
	}
}

// costOf ranks a configuration by the open operations that it has used and the needed values that
// it has lost. Lower is better.
func (x *expansion) costOf(c configuration) int {
	cost := c.used.total
	for _, need := range x.needs {
		if c.satisfied&need.readerSlot != 0 || need.writerSlots&^c.applied != 0 {
			continue
		}
		v := c.state.value
		if x.rows != nil {
			v = v.Rows()[need.row].Value
		}
		n, holds := v.Int()
		holds = holds && n == need.n
		if x.observed != nil {
			holds = hasPrefix(x.ops[need.reader].class.input.actions[0].Result.List(), v.List())
		}
		if !holds {
			cost += 2
		}
	}
	return cost
}
