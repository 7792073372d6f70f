//go:build linux && amd64

package native

// improve rewrites the instructions so that they do the same in fewer steps.
func (f *function) improve() {
	f.shareStackPointer()
	f.threadJumps()
	for f.liveness() {
	}
	f.compact()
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
		case (i.op == opCall || i.op == opCallIndirect) && !refreshes(at+1),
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
			for to = int(f.labels[from].at); f.code[to].op == opLabel; {
				to++
			}
		}
		if f.is(to, opLocalGet, set.n) && f.code[to+1].op == opBrTable {
			table := f.code[to+1]
			jump.n = f.targets[table.imm+min(int64(uint32(constant.imm)), int64(table.n-1))]
		}
	}
}

// liveness is one backward pass that finds which locals are read later. It notes them at labels and calls, and marks a set
// whose value is not read with imm 1. It reports whether another pass is needed.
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

// compact drops what does nothing, and turns an if around a jump into a conditional jump. It marks the labels that are in use.
func (f *function) compact() {
	out := f.code[:0]
	for _, i := range f.code {
		last := len(out) - 1
		switch {
		case i.op == opNop:
			continue
		case i.op == opLocalSet && i.imm == 1 && i.n != stackPointer && out[last].op == opI64Const:
			out = out[:last]
			continue
		case i.op == opLabel && last > 0 && out[last].op == opJump && out[last-1].op == opJumpUnless && out[last-1].n == i.n:
			out[last-1] = instruction{op: opJumpIf, n: out[last].n}
			out = out[:last]
		}
		out = append(out, i)
	}
	f.code = out
	for at := range f.code {
		switch i := &f.code[at]; i.op {
		case opLabel:
			f.labels[i.n].at = int32(at)
		case opJump, opJumpIf, opJumpUnless:
			f.labels[i.n].used = true
		case opBrTable:
			for _, l := range f.tableOf(i) {
				f.labels[l].used = true
			}
		}
	}
}
