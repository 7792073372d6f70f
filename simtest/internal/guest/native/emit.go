//go:build linux && amd64

package native

// emitter appends the machine code of functions.
//
// The most used locals of a function have registers, the others are in its frame on the instance's own stack. A call
// passes its first argument in rax and the others in the context, returns its result in rax, and may change every register
// but r15 and rbp: the caller pushes those that it still needs. calls.go has the convention of Go functions.
type emitter struct {
	assembler
	function
	references []reference // to symbols, of all functions so far

	places   [maxLocals + 1]place // of locals
	frame    int32                // bytes
	stack    []operand
	next     instruction // after the one being emitted
	branches []branch
	entries  []reference // of branch tables, to labels
	saved    []register  // around the call being emitted
	aside    []stretch   // pending cold code, which follows the code that usually runs

	symbol       int32 // of the function
	checked      bool  // see checksAtEntry
	bias         int32 // see frameBase
	lastJumpBias int32 // the best guess for a label that only later code jumps to
}

// reference is a distance in the machine code that is filled in when its target is known.
type reference struct{ offset, target int32 }

// stretch is instructions that are emitted out of line: entered at a label, and ended by a jump to the label at their end.
type stretch struct {
	entry    int32
	from, to int
}

// emit translates the body of a function, and returns the offset of its second entry: see goSignature.
func (e *emitter) emit(symbol int32, body []byte) (second int32) {
	e.symbol = symbol
	e.decode(e.module.functions[symbol], body)
	e.improve()
	table, live, resumes := e.resumption()
	e.assign(e.code[table:])
	e.checked = e.checksAtEntry()
	e.branches, e.entries, e.aside = e.branches[:0], e.entries[:0], e.aside[:0]
	e.lastJumpBias = usualBias
	start, references := e.here(), len(e.references)
	if resumes {
		second = e.resumable(table, live)
	} else {
		if e.signature == goSignature && e.liveAtEntry&1 != 0 {
			e.loadForCall(operand{kind: constant})
		}
		second = e.here()
		e.prologue()
		e.initialize(e.liveAtEntry)
		e.runAll(0)
	}
	e.linkBranches(start, e.references[references:])
	return e.finalOffset(second)
}

// assign chooses a place for each local that the code uses.
func (e *emitter) assign(code []instruction) {
	var uses [maxLocals + 1]int
	for _, i := range code {
		if i.op >= opLocalGet && i.op <= opLocalTee {
			uses[i.n]++
		}
	}
	e.places = [maxLocals + 1]place{}
	free := []register{r8, r9, r10, r11, r12, r13, r14}
	e.frame = 8 * max(0, e.maxHeight-homeRegisters)
	for range e.locals {
		most := 0
		for n := range e.locals {
			if uses[n] > uses[most] {
				most = n
			}
		}
		switch {
		case uses[most] == 0:
			return
		case len(free) > 0:
			e.places[most], free = in(free[0]), free[1:]
		default:
			e.places[most] = at(rsp, e.frame)
			e.frame += 8
		}
		uses[most] = 0
	}
}

func (e *emitter) hasPlace(local int32) bool { return e.places[local] != place{} }

func (e *emitter) narrow(local int32) bool { return e.locals[local] == typeI32 }

// initialize gives the live locals their arguments, or zero.
func (e *emitter) initialize(live uint64) {
	for n := range int32(len(e.locals)) {
		switch {
		case live>>n&1 == 0 || !e.hasPlace(n):
			continue
		case int(n) >= len(e.signature.params):
			e.pushConstant(0)
		case n == 0:
			e.push(operand{place: in(rax)})
		default:
			e.push(operand{place: argument(int(n))})
		}
		e.set(e.places[n], e.narrow(n))
	}
}

// resumption finds the branch table with which a Go function begins. Its argument is 0 for a call, and else says where a
// goroutine resumes. The result is the table's index in the code, and the locals that a call needs.
func (e *emitter) resumption() (table int, live uint64, ok bool) {
	for e.code[table].op == opLabel && !e.labels[e.code[table].n].used {
		table++
	}
	if e.signature != goSignature || !e.is(table, opLocalGet, 0) || e.code[table+1].op != opBrTable {
		return 0, 0, false
	}
	table++
	first := e.tableOf(&e.code[table])[0]
	for at := table + 1; e.code[at].op == opLabel; at++ {
		if e.code[at].n == first {
			return table, e.labels[first].live, true
		}
	}
	return 0, 0, false
}

// resumable emits such a function, and returns the offset of its second entry. A call passes by the table.
func (e *emitter) resumable(table int, live uint64) (second int32) {
	if live&1 != 0 {
		e.loadForCall(operand{kind: constant})
	}
	e.prologue()
	e.initialize(live)
	e.runAll(table + 1)
	second = e.here()
	e.prologue()
	e.op(movFrom, rcx, in(rax))
	e.initialize(e.liveAtEntry)
	e.jumpThroughTable(e.tableOf(&e.code[table]))
	return second
}

// runAll emits the instructions from an index on, with the cold ones last.
func (e *emitter) runAll(from int) {
	e.run(from, len(e.code))
	for n := 0; n < len(e.aside); n++ {
		s := e.aside[n]
		e.arrive(s.entry)
		if e.run(s.from, s.to) {
			e.jumpTo(always, e.code[s.to].n)
		}
	}
}

// arrive places a label.
func (e *emitter) arrive(l int32) {
	e.labels[l].offset = e.here()
	e.labels[l].branches = int32(len(e.branches))
	e.bias = e.biasAt(l)
	e.forgetPointer()
	e.stack = e.stack[:0]
	for depth := range int(e.labels[l].height) {
		e.push(operand{place: e.home(depth)})
	}
}

// run emits the instructions from one index up to another, and reports whether control reaches their end.
func (e *emitter) run(from, to int) (reached bool) {
	reached = true
	for at := from; at < to; at++ {
		i := &e.code[at]
		if !reached && i.op != opLabel {
			continue
		}
		if e.next = (instruction{}); at+1 < to {
			e.next = e.code[at+1]
		}
		if reached && len(e.stack) > 0 && e.top().kind == flags && !takesFlags(i.op) {
			e.materialize(*i)
		}
		switch i.op {
		case opLabel:
			if e.labels[i.n].used {
				if reached {
					e.settleBelow(len(e.stack))
					e.setBias(e.biasAt(i.n))
				} else {
					e.bias = e.lastJumpBias
				}
				e.arrive(i.n)
				reached = true
			}
		case opJumpIf, opJumpUnless:
			at = e.jumpConditionally(at, to)
		case opJump, opBrTable, opReturn, opUnreachable:
			e.leave(i)
			reached = false
		default:
			e.instruction(i)
		}
	}
	return reached
}

func takesFlags(op byte) bool {
	switch op {
	case opJumpIf, opJumpUnless, opSelect, opI32Eqz, opI64Eqz, opI32WrapI64, opI64ExtendI32U:
		return true
	}
	return false
}

// jumpConditionally emits the conditional jump at an index of a stretch that ends at limit. It sets
// cold code aside, and returns the index of the last instruction that it has dealt with.
func (e *emitter) jumpConditionally(at, limit int) int {
	i := &e.code[at]
	if i.op == opJumpIf && e.top().isZero() { // as after most calls
		e.pop()
		return at
	}
	taken := e.condition(0)
	if i.op == opJumpUnless {
		taken ^= 1
	}
	end := int(e.labels[i.n].at)
	if i.imm != cold || end > limit {
		e.jumpTo(taken, i.n)
		return at
	}
	s := stretch{e.newLabel(int32(len(e.stack))), at + 1, end}
	e.jumpTo(taken^1, s.entry)
	e.aside = append(e.aside, s)
	return end - 1
}

func (e *emitter) trapIf(c condition, t trap) {
	e.references = append(e.references, reference{e.jump(c), e.module.exitSymbol(int(t))})
}

// leave emits an instruction after which control does not go on.
func (e *emitter) leave(i *instruction) {
	switch i.op {
	case opJump:
		e.jumpTo(always, i.n)
	case opUnreachable:
		e.trapIf(always, trapUnreachable)
	case opReturn:
		e.emitReturn()
	case opBrTable:
		e.loadClean(rcx, e.pop())
		e.jumpThroughTable(e.tableOf(i))
	}
}

// instruction emits an instruction that falls through to the next.
func (e *emitter) instruction(i *instruction) {
	switch i.op {
	case opI64Const:
		e.pushConstant(i.imm)
	case opLocalGet, opLocalSet, opLocalTee:
		if i.n == stackPointer { // only sets remain
			e.setStackPointer()
			return
		}
		if i.op != opLocalGet {
			e.set(e.places[i.n], e.narrow(i.n))
		}
		if i.op != opLocalSet {
			e.push(operand{place: e.places[i.n], clean: e.narrow(i.n)})
		}
	case opGlobalGet:
		e.push(operand{place: global(i.n), clean: e.module.narrow[i.n]})
	case opGlobalSet:
		e.set(global(i.n), e.module.narrow[i.n])
	case opStackAddress:
		e.pushStackAddress(i.imm)
	case opIsMuted:
		e.op(testByte, 0, field(fieldMuted+int(i.imm/8)))
		e.bytes(1 << (i.imm % 8))
		e.pushFlags(notEqual)
	case opKeep:
		o := e.pop()
		e.stack = e.stack[:i.n-1]
		e.push(o)
		e.settle(len(e.stack) - 1)
	case opDrop:
		e.pop()
	case opSelect:
		e.choose()
	case opCall:
		s := &e.module.functions[i.n]
		e.call(i.n, len(s.params), len(s.results), uint64(i.imm))
	case opCallIndirect:
		e.loadClean(rcx, e.pop())
		e.immediate(0, digitCmp, in(rcx), int32(len(e.module.table)))
		e.trapIf(aboveEqual, trapTable)
		s := &e.module.types[0]
		e.call(throughTable, len(s.params), len(s.results), uint64(i.imm))
	default:
		e.compute(i)
	}
}

// compute emits an instruction on numbers or on memory.
func (e *emitter) compute(i *instruction) {
	switch op := i.op; {
	case op <= opI64Load32U:
		e.loadMemory(op, i.imm)
	case op <= opI64Store32:
		e.storeMemory(op, i.imm)
	case op == opMemorySize:
		e.op(wide|movFrom, rax, field(fieldSize))
		e.shiftBy(wide, digitShr, rax, 16)
		e.result(rax, true)
	case op == opMemoryCopy, op == opMemoryFill:
		e.bulk(op)
	case interpreted(op):
		e.call(e.module.exitSymbol(int(op)), max(1, operands(op)), 1, uint64(i.imm))
	case op < opF32Eq:
		e.compare(op)
	case op < opI32Clz:
		e.compareFloats(op)
	case op < opI64Clz:
		e.integer(0, op-opI32Clz)
	case op < opF32Abs:
		e.integer(wide, op-opI64Clz)
	case op < opF64Abs:
		e.float(false, op-opF32Abs)
	case op < opI32WrapI64:
		e.float(true, op-opF64Abs)
	default:
		e.convert(op)
	}
}
