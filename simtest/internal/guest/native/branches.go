//go:build linux && amd64

package native

import "sort"

// branch is a jump to a label of the function. It is emitted in its long form.
type branch struct {
	start, target int32
	condition     condition
	short         bool
	saved         int32 // bytes, by the short branches up to and including this one
}

// shortBranchSize is the size of a jump with a distance of one byte.
const shortBranchSize = 2

// end returns the offset after the long form.
func (b *branch) end() int32 {
	if b.condition == always {
		return b.start + 5
	}
	return b.start + 6
}

// jumpTo emits a jump to a label.
func (e *emitter) jumpTo(c condition, l int32) {
	e.settleBelow(int(e.labels[l].height))
	e.setBias(e.biasAt(l))
	e.lastJumpBias = e.bias
	e.branches = append(e.branches, branch{start: e.here(), target: l, condition: c})
	e.jump(c)
}

// jumpThroughTable emits a jump to the label whose index is in rcx, or else to the last one.
func (e *emitter) jumpThroughTable(targets []int32) {
	e.settleBelow(len(e.stack))
	e.setBias(usualBias)
	e.constant(rax, int64(len(targets)-1))
	e.arithmetic(0, digitCmp, rcx, in(rax))
	e.op(cmov|opcode(above), rcx, in(rax))
	e.bytes(0x48, 0x8d, 0x05, 0, 0, 0, 0) // lea rax, [rip+distance]
	table := e.here() - 4
	e.op(wide|lea, rax, at(rax, 4).plus(rcx, 2)) // each entry is a distance from its own end
	e.op(movsx32, rcx, at(rax, -4))
	e.arithmetic(wide, digitAdd, rax, in(rcx))
	e.op(groupJump, digitJump, in(rax))
	e.patch(table, e.here())
	first := len(e.entries)
	for _, l := range targets {
		e.entries = append(e.entries, reference{e.here(), l})
		e.int32(0)
	}
	// A label with another bias is reached through code that adjusts it.
	entries := e.entries[first:]
	for n, l := range targets {
		e.bias = usualBias
		switch {
		case n > 0 && l == targets[n-1]:
			entries[n].target = entries[n-1].target
		case e.biasAt(l) != usualBias:
			entries[n].target = e.newLabel(e.labels[l].height)
			e.arrive(entries[n].target)
			e.jumpTo(always, l)
		}
	}
}

// savedBy returns how many bytes the first n branches save.
func (e *emitter) savedBy(n int) int32 {
	if n == 0 {
		return 0
	}
	return e.branches[n-1].saved
}

// finalOffset returns where code of the function is after its branches have been shortened.
func (e *emitter) finalOffset(offset int32) int32 {
	return offset - e.savedBy(sort.Search(len(e.branches), func(n int) bool { return e.branches[n].start >= offset }))
}

// labelOffset is finalOffset for a label.
func (e *emitter) labelOffset(l int32) int32 {
	return e.labels[l].offset - e.savedBy(int(e.labels[l].branches))
}

// chooseShortBranches marks the branches whose distance fits into a byte. Each brings other targets
// closer, but a third round finds almost none.
func (e *emitter) chooseShortBranches() {
	for range 2 {
		for n := range e.branches {
			b := &e.branches[n]
			distance := e.labelOffset(b.target) - (b.end() - b.saved)
			b.short = distance == int32(int8(distance))
		}
		saved := int32(0)
		for n := range e.branches {
			b := &e.branches[n]
			if b.short {
				saved += b.end() - b.start - shortBranchSize
			}
			b.saved = saved
		}
	}
}

// linkBranches shortens the function's branches, fills in all distances to its labels, and moves its
// references to symbols along with the code.
func (e *emitter) linkBranches(start int32, references []reference) {
	e.chooseShortBranches()
	long, copied := e.out, start
	e.out = e.out[:start] // the code only moves down, so it is rewritten in place
	for _, b := range e.branches {
		e.bytes(long[copied:b.start]...)
		copied = b.end()
		target := e.labelOffset(b.target)
		switch distance := byte(target - e.here() - shortBranchSize); {
		case !b.short:
			e.patch(e.jump(b.condition), target)
		case b.condition == always:
			e.bytes(0xeb, distance)
		default:
			e.bytes(0x70|byte(b.condition), distance)
		}
	}
	e.bytes(long[copied:]...)
	for _, entry := range e.entries {
		e.patch(e.finalOffset(entry.offset), e.labelOffset(entry.target))
	}
	for n := range references {
		references[n].offset = e.finalOffset(references[n].offset)
	}
}
