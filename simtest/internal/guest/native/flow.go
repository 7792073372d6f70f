//go:build linux && amd64

package native

import "slices"

// improve rewrites the instructions so that they do the same in fewer steps.
func (f *function) improve() {
	f.shareStackPointer()
	f.threadJumps()
	// Shortcuts leave more values unread, and dropping those allows more shortcuts.
	for range 2 {
		for f.liveness() {
		}
		f.simplify()
		f.shortcutJumps()
	}
	f.simplify()
	f.markUsedLabels()
	f.markWriteBarriers()
}

// is reports whether the instruction at an index is op of n.
func (f *function) is(at int, op byte, n int32) bool {
	return at >= 0 && at < len(f.code) && f.code[at].op == op && f.code[at].n == n
}

// stackCopy is the local in which Go's functions keep a copy of the stack pointer.
const stackCopy = 1

// shareStackPointer removes that copy, if it equals the stack pointer at all times.
func (f *function) shareStackPointer() {
	refreshes := func(at int) bool { return f.is(at, opLocalGet, stackPointer) && f.is(at+1, opLocalSet, stackCopy) }
	if !refreshes(0) {
		return
	}
	for at, i := range f.code {
		switch {
		case (i.op == opCall && f.module.hasBody(i.n) || i.op == opCallIndirect) && !refreshes(at+1),
			i.op == opLocalSet && i.n == stackCopy && !refreshes(at-1),
			i.op == opLocalTee && i.n == stackCopy && !f.is(at+1, opLocalSet, stackPointer),
			i.op == opLocalSet && i.n == stackPointer && !f.is(at-1, opLocalTee, stackCopy):
			return
		}
	}
	for at := range f.code {
		if i := &f.code[at]; i.n == stackCopy {
			switch i.op {
			case opLocalGet:
				i.n = stackPointer
			case opLocalSet:
				i.op, f.code[at-1].op = opNop, opNop
			case opLocalTee:
				i.op = opNop
			}
		}
	}
}

// threadJumps finds jumps that set a local to a constant and go to a branch table on that local, which is how Go writes
// every jump. Each then goes where the table would send it.
func (f *function) threadJumps() {
	from, to := int32(-1), 0 // a label, and the first instruction after it
	for at := 2; at < len(f.code); at++ {
		jump, set, constant := &f.code[at], &f.code[at-1], &f.code[at-2]
		if jump.op != opJump || set.op != opLocalSet || constant.op != opI64Const {
			continue
		}
		if jump.n != from {
			from = jump.n
			to = f.skipLabels(int(f.labels[from].at))
		}
		if f.is(to, opLocalGet, set.n) && f.code[to+1].op == opBrTable {
			table := f.code[to+1]
			jump.n = f.targets[table.imm+min(int64(uint32(constant.imm)), int64(table.n-1))]
		}
	}
}

// liveness is one backward pass that finds which locals are read later. It notes them at labels and calls, and marks
// accesses with deadAfter. It reports whether another pass is needed.
func (f *function) liveness() (again bool) {
	for l := range f.labels {
		f.labels[l].read = false
	}
	of := func(l int32) uint64 {
		f.labels[l].read = true
		return f.labels[l].live
	}
	live := uint64(0)
	for at := len(f.code) - 1; at >= 0; at-- {
		switch i := &f.code[at]; i.op {
		case opLocalGet:
			i.imm = int64(^live >> i.n & 1)
			live |= 1 << i.n
		case opLocalSet, opLocalTee:
			i.imm = int64(^live >> i.n & 1)
			live &^= 1 << i.n
		case opLabel:
			l := &f.labels[i.n]
			again = again || l.read && l.live != live
			l.live = live
		case opJump:
			live = of(i.n)
		case opJumpIf, opJumpUnless:
			live |= of(i.n)
		case opBrTable:
			live = 0
			for _, l := range f.tableOf(i) {
				live |= of(l)
			}
		case opReturn, opUnreachable:
			live = 0
		case opCall, opCallIndirect:
			i.imm = int64(live)
		default:
			if interpreted(i.op) {
				i.imm = int64(live)
			}
		}
	}
	f.liveAtEntry = live
	return again
}

func (f *function) tableOf(i *instruction) []int32 { return f.targets[i.imm : i.imm+int64(i.n)] }

// skipLabels returns the index of the first instruction from at on that is no label.
func (f *function) skipLabels(at int) int {
	for f.code[at].op == opLabel {
		at++
	}
	return at
}

// markUsedLabels sets label.used.
func (f *function) markUsedLabels() {
	for l := range f.labels {
		f.labels[l].used = false
	}
	for at := range f.code {
		switch i := &f.code[at]; i.op {
		case opJump, opJumpIf, opJumpUnless:
			f.labels[i.n].used = true
		case opBrTable:
			for _, l := range f.tableOf(i) {
				f.labels[l].used = true
			}
		}
	}
}

// shortcutJumps makes jumps skip other jumps, and tests whose outcome they know.
func (f *function) shortcutJumps() {
	for at := range f.code {
		switch i := &f.code[at]; {
		case i.op == opJump:
			if at >= 2 && f.code[at-1].op == opLocalSet && f.code[at-2].op == opI64Const {
				i.n = f.skipKnownTest(i.n, f.code[at-1].n, f.code[at-2].imm)
			}
			i.n = f.finalTarget(i.n)
		case i.isConditionalJump() && i.imm != cold:
			i.n = f.finalTarget(i.n)
		case i.op == opBrTable:
			targets := f.tableOf(i)[1:] // resumption needs the first as it is
			for n, l := range targets {
				targets[n] = f.finalTarget(l)
			}
		}
	}
}

// finalTarget returns the last of the labels at a label's place, or the target of a jump there.
func (f *function) finalTarget(l int32) int32 {
	at := f.skipLabels(int(f.labels[l].at))
	final := f.code[at-1].n
	if f.code[at].op == opJump {
		final = f.code[at].n
	}
	if f.labels[final].height != f.labels[l].height {
		return l
	}
	return final
}

// skipKnownTest returns where the code at a label continues if it only tests a local that has a
// known value, and else the label. Go compiles the result of an inlined && or || that way.
func (f *function) skipKnownTest(l, local int32, value int64) int32 {
	at := f.skipLabels(int(f.labels[l].at))
	if !f.is(at, opLocalGet, local) || value>>1 != 0 || f.labels[l].height != 0 {
		return l
	}
	for at++; !f.code[at].isConditionalJump(); at++ {
		switch f.code[at].op {
		case opI32Eqz, opI64Eqz:
			value ^= 1
		case opI32WrapI64:
		default:
			return l
		}
	}
	jump, next := f.code[at], f.code[at+1]
	switch {
	case (jump.op == opJumpIf) == (value == 1):
		return jump.n
	case next.op == opLabel, next.op == opJump:
		return next.n
	}
	return l
}

// markWriteBarriers marks the code as cold that Go runs only during a garbage collection. It tests a
// flag at a fixed address, which the first call of gcWriteBarrier reveals. A wrong guess costs only speed.
func (f *function) markWriteBarriers() {
	callsBarrier := func(i instruction) bool {
		return i.op == opCall && f.module.functions[i.n] == signature{results: string(rune(typeI64))}
	}
	for at := range f.code {
		jump := &f.code[at]
		if jump.op != opJumpIf || int(f.labels[jump.n].at) < at {
			continue
		}
		flag := f.testedAddress(at)
		if flag == 0 {
			continue
		}
		skipped := f.code[f.skipLabels(at+1):max(f.skipLabels(at+1), int(f.labels[jump.n].at))]
		isOneBlock := !slices.ContainsFunc(skipped, func(i instruction) bool { return i.op == opLabel })
		if isOneBlock && slices.ContainsFunc(skipped, callsBarrier) {
			f.module.barrierFlag = flag
		}
		if flag == f.module.barrierFlag && !slices.ContainsFunc(skipped, func(i instruction) bool { return i.op == opJump || i.op == opReturn }) {
			jump.imm = cold
		}
	}
}

// testedAddress returns the constant address of the word that the jump at an index compares with zero, or 0.
func (f *function) testedAddress(at int) int64 {
	address, loads := int64(0), 0
	for _, i := range slices.Backward(f.code[:at]) {
		switch {
		case i.op == opI32Eqz, i.op == opI64Eqz, i.op == opI32WrapI64:
		case i.op == opI32Load, i.op == opI64Load32U:
			address = i.imm
			loads++
		case i.op == opI64Const && loads == 1:
			return address + i.imm
		default:
			return 0
		}
	}
	return 0
}
