//go:build linux && amd64

package native

// emitter appends the machine code of functions.
//
// The most used locals of a function have registers, the others are in its frame on the instance's own stack. A call
// passes its first argument in rax and the others in the context, returns its result in rax, and may change every register
// but r15 and rbp: the caller pushes those that it still needs.
type emitter struct {
	assembler
	function
	references []reference // to symbols, of all functions so far

	places [maxLocals + 1]place // of locals
	frame  int32                // bytes
	stack  []operand
	next   instruction // after the one being emitted
	jumps  []reference // to labels of this function
	aside  []stretch   // what is still to be emitted, after the code that usually runs
}

// reference is a distance in the machine code that is filled in when its target is known.
type reference struct{ offset, target int32 }

// stretch is instructions that are emitted out of line: entered at a label, and ended by a jump to the label at their end.
type stretch struct {
	entry    int32
	from, to int
}

// emit translates a body.
func (e *emitter) emit(s signature, body []byte) {
	e.decode(s, body)
	e.improve()
	e.assign()
	e.stack, e.jumps, e.aside = e.stack[:0], e.jumps[:0], e.aside[:0]
	if e.calls > 0 {
		e.arithmetic(wide, digitCmp, rsp, field(fieldStackLimit))
		e.trapIf(below, trapStack)
	}
	if e.frame > 0 {
		e.immediate(wide, digitSub, in(rsp), e.frame)
	}
	if table, live, ok := e.resumption(); ok {
		e.resumable(table, live)
	} else {
		e.initialize(e.liveAtEntry)
		e.run(0, len(e.code))
	}
	for n := 0; n < len(e.aside); n++ {
		s := e.aside[n]
		e.arrive(s.entry)
		if e.run(s.from, s.to) {
			e.jumpTo(always, e.code[s.to].n)
		}
	}
	for _, j := range e.jumps {
		e.patch(j.offset, e.labels[j.target].offset)
	}
}

// assign gives each local its place.
func (e *emitter) assign() {
	var uses [maxLocals + 1]int
	for _, i := range e.code {
		if i.op >= opLocalGet && i.op <= opLocalTee {
			uses[i.n]++
		}
	}
	e.places = [maxLocals + 1]place{stackPointer: in(r14)}
	free := []register{rbx, r8, r9, r10, r11, r12, r13}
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

func (e *emitter) narrow(local int32) bool {
	return local == stackPointer || e.locals[local] == typeI32
}

// initialize gives the live locals their arguments, or zero.
func (e *emitter) initialize(live uint64) {
	for n := range int32(len(e.locals)) {
		switch {
		case live>>n&1 == 0:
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
	if len(e.signature.params) == 0 || !e.is(table, opLocalGet, 0) || e.code[table+1].op != opBrTable {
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

// resumable emits such a function, so that a call passes by the table.
func (e *emitter) resumable(table int, live uint64) {
	e.op(test, rax, in(rax))
	resume := e.jump(notEqual)
	e.initialize(live)
	e.run(table+1, len(e.code))
	e.patch(resume, e.here())
	e.stack = e.stack[:0]
	e.initialize(e.liveAtEntry)
	e.run(table-1, table+1)
}

// arrive places a label.
func (e *emitter) arrive(l int32) {
	e.labels[l].offset = e.here()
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
			e.materialize()
		}
		switch i.op {
		case opLabel:
			if e.labels[i.n].used {
				if reached {
					e.settleBelow(len(e.stack))
				}
				e.arrive(i.n)
				reached = true
			}
		case opJumpUnless:
			c := e.condition(0)
			if i.imm == 0 {
				e.jumpTo(c^1, i.n)
				break
			}
			s := stretch{e.newLabel(int32(len(e.stack))), at + 1, int(e.labels[i.n].at)}
			e.jumpTo(c, s.entry)
			e.aside, at = append(e.aside, s), s.to-1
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

func (e *emitter) jumpTo(c condition, l int32) {
	e.settleBelow(int(e.labels[l].height))
	e.jumps = append(e.jumps, reference{e.jump(c), l})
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
		if len(e.signature.results) > 0 {
			e.loadForCall(e.pop())
		}
		if e.frame > 0 {
			e.immediate(wide, digitAdd, in(rsp), e.frame)
		}
		e.bytes(0xc3)
	case opBrTable:
		e.loadClean(rcx, e.pop())
		e.settleBelow(len(e.stack))
		e.constant(rax, int64(i.n-1))
		e.arithmetic(0, digitCmp, rcx, in(rax))
		e.op(cmov|opcode(above), rcx, in(rax))
		e.bytes(0x48, 0x8d, 0x05, 0, 0, 0, 0) // lea rax, [rip+distance]
		table := e.here() - 4
		e.op(wide|lea, rax, at(rax, 4).plus(rcx, 2)) // each entry is a distance from its own end
		e.op(movsx32, rcx, at(rax, -4))
		e.arithmetic(wide, digitAdd, rax, in(rcx))
		e.op(groupJump, digitJump, in(rax))
		e.patch(table, e.here())
		for _, l := range e.tableOf(i) {
			e.jumps = append(e.jumps, reference{e.here(), l})
			e.int32(0)
		}
	}
}

// loadForCall brings an argument or a result into rax, and may change the flags.
func (e *emitter) loadForCall(o operand) {
	if o.kind == constant && o.value == 0 {
		e.arithmetic(0, digitXor, rax, in(rax))
	} else {
		e.load(wide, rax, o)
	}
}

func (e *emitter) instruction(i *instruction) {
	switch i.op {
	case opI64Const:
		e.pushConstant(i.imm)
	case opLocalGet, opLocalSet, opLocalTee:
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
	case opJumpIf:
		e.jumpTo(e.condition(0), i.n)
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

// throughTable is the symbol of a call to the function whose index in the table is in rcx.
const throughTable = -1

// call emits a call of a symbol, after which the locals in live are still needed.
func (e *emitter) call(symbol int32, params, results int, live uint64) {
	first := len(e.stack) - params
	e.settleBelow(first)
	for n := params - 1; n > 0; n-- {
		e.move(argument(n), e.pop())
	}
	if params > 0 {
		e.loadForCall(e.pop())
	}
	saved := make([]register, 0, 16)
	for depth := range min(first, homeRegisters) {
		saved = append(saved, e.home(depth).base)
	}
	for n := range e.locals {
		if live>>n&1 != 0 && !e.places[n].inMemory {
			saved = append(saved, e.places[n].base)
		}
	}
	for _, r := range saved {
		e.pushRegister(r)
	}
	if symbol == throughTable {
		e.op(groupJump, digitCall, field(-8*len(e.module.table)).plus(rcx, 3))
	} else {
		e.bytes(0xe8, 0, 0, 0, 0)
		e.references = append(e.references, reference{e.here() - 4, symbol})
	}
	for n := len(saved) - 1; n >= 0; n-- {
		e.popRegister(saved[n])
	}
	switch {
	case results == 0:
	case e.next.op == opJumpIf || e.next.op == opJumpUnless: // Go asks each callee whether the stack unwinds
		e.op(test, rax, in(rax))
		e.pushFlags(notEqual)
	default:
		e.result(rax, false)
	}
}
