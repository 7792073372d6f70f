//go:build linux && amd64

package native

// A Go function takes the block at which it resumes, which is 0 for a call. It returns 1 to switch
// goroutines, and then all its callers return 1 as well. Passing and testing these numbers would take
// as much code as the call itself, so Go functions have a convention of their own:
//
//   - Each has two entries. The first implies the argument 0, and the second takes it in rax.
//   - A return means the result 0. Any other result unwinds the stack to the innermost call that does
//     more with it than to return 1. Such a call stores its stack pointer in context.handler.

// goSignature is the type of all Go functions.
var goSignature = signature{string(rune(typeI32)), string(rune(typeI32))}

// throughTable is the symbol of a call to the function whose index in the table is in rcx.
const throughTable = -1

// isGo reports whether a symbol has the convention of Go functions.
func (m *module) isGo(symbol int32) bool {
	return symbol == throughTable || m.hasBody(symbol) && m.functions[symbol] == goSignature
}

func (m *module) hasBody(symbol int32) bool {
	return int(symbol) >= len(m.imports) && int(symbol) < len(m.functions)
}

// mayRecurse reports whether a call needs a check of the stack's limit. Every cycle of calls has one
// that is indirect or does not go to an earlier function.
func (e *emitter) mayRecurse(symbol int32) bool {
	return symbol == throughTable || e.module.hasBody(symbol) && symbol >= e.symbol
}

// checksAtEntry reports whether the function checks the stack's limit once, and not before each call
// that may recurse.
func (e *emitter) checksAtEntry() bool {
	calls := 0
	for at := 0; at < len(e.code); at++ {
		switch i := &e.code[at]; {
		case i.skipsColdCode():
			at = int(e.labels[i.n].at)
		case i.op == opCallIndirect, i.op == opCall && e.mayRecurse(i.n):
			calls++
		}
	}
	return calls > 1 || e.frame > maxUncheckedFrame
}

func (e *emitter) checkStack() {
	e.arithmetic(wide, digitCmp, rsp, field(fieldStackLimit))
	e.trapIf(below, trapStack)
}

// prologue begins an entry of the function.
func (e *emitter) prologue() {
	e.stack = e.stack[:0]
	e.forgetPointer()
	e.bias = usualBias
	if e.signature == goSignature {
		e.bias = 0
	}
	if e.checked {
		e.checkStack()
	}
	if e.frame > 0 {
		e.immediate(wide, digitSub, in(rsp), e.frame)
	}
}

func (e *emitter) dropFrame() {
	if e.frame > 0 {
		e.immediate(wide, digitAdd, in(rsp), e.frame)
	}
}

// emitReturn returns from the function, or unwinds the stack.
func (e *emitter) emitReturn() {
	mayUnwind := false
	if len(e.signature.results) > 0 {
		result := e.pop()
		if e.signature != goSignature || !result.isZero() {
			e.loadForCall(result)
			mayUnwind = e.signature == goSignature
		}
	}
	e.setBias(usualBias)
	e.dropFrame()
	if mayUnwind {
		e.op(test, rax, in(rax))
		e.references = append(e.references, reference{e.jump(notEqual), e.module.unwindSymbol()})
	}
	e.bytes(0xc3)
}

// emitUnwind emits the routine that delivers the result in rax to the innermost handler.
func (e *emitter) emitUnwind() {
	const zeroingSize = 2 // of the instruction after the handler's call, which sets the result 0
	e.popRegister(rcx)
	e.op(wide|movFrom, rdx, field(fieldHandler))
	// Any function in between would have returned 1.
	e.constant(rcx, 1)
	e.arithmetic(wide, digitCmp, rsp, in(rdx))
	e.op(cmov|opcode(notEqual), rax, in(rcx))
	e.op(wide|movFrom, rcx, at(rdx, -8))
	e.op(wide|movFrom, rsp, in(rdx))
	e.immediate(wide, digitAdd, in(rcx), zeroingSize)
	e.op(groupJump, digitJump, in(rcx))
}

// loadForCall brings an argument or a result into rax, and may change the flags.
func (e *emitter) loadForCall(o operand) {
	if o.isZero() {
		e.arithmetic(0, digitXor, rax, in(rax))
	} else {
		e.load(wide, rax, o)
	}
}

// call emits a call of a symbol, after which the locals in live are still needed.
func (e *emitter) call(symbol int32, params, results int, live uint64) {
	e.settleBelow(len(e.stack) - params)
	if !e.checked && e.mayRecurse(symbol) {
		e.checkStack()
	}
	if e.module.isGo(symbol) {
		e.callGo(symbol, live)
		return
	}
	for n := params - 1; n > 0; n-- {
		e.move(argument(n), e.pop())
	}
	if params > 0 {
		e.loadForCall(e.pop())
	}
	e.setBias(usualBias)
	e.saveRegisters(live)
	e.transfer(digitCall, symbol, false)
	e.restoreRegisters()
	if results > 0 {
		e.result(rax, false)
	}
}

// callGo emits the call of a Go function.
func (e *emitter) callGo(symbol int32, live uint64) {
	block := e.pop()
	resumes := !block.isZero()
	if resumes {
		e.load(0, rax, block)
	}
	e.setBias(0)
	e.bias = usualBias
	switch fromGo := e.signature == goSignature; {
	case fromGo && e.next.op == opReturn:
		e.dropFrame()
		e.transfer(digitJump, symbol, resumes)
		e.pushConstant(0) // for the return, which is never reached
	case fromGo && e.next.op == opJumpIf && e.returnsOne(e.next.n):
		e.saveRegisters(live)
		e.transfer(digitCall, symbol, resumes)
		e.restoreRegisters()
		e.pushConstant(0)
	default:
		e.saveRegisters(live)
		e.op(groupJump, digitPush, field(fieldHandler))
		e.op(wide|movTo, rsp, field(fieldHandler))
		e.transfer(digitCall, symbol, resumes)
		e.arithmetic(0, digitXor, rax, in(rax))
		e.op(popTo, 0, field(fieldHandler))
		e.restoreRegisters()
		e.result(rax, false)
	}
}

// returnsOne reports whether the code at a label only returns 1.
func (e *emitter) returnsOne(l int32) bool {
	at := e.skipLabels(int(e.labels[l].at))
	return e.code[at] == instruction{op: opI64Const, imm: 1} && e.code[e.skipLabels(at+1)].op == opReturn
}

// transfer emits a call or a jump to a symbol, or if resumes is set to its second entry.
func (e *emitter) transfer(digit register, symbol int32, resumes bool) {
	e.forgetPointer()
	if symbol == throughTable {
		entries := at(rdi, 0)
		if resumes {
			entries.offset = int32(8 * len(e.module.table))
		}
		e.op(wide|movFrom, rdi, field(fieldTable))
		e.op(groupJump, digit, entries.plus(rcx, 3))
		return
	}
	if resumes {
		symbol = e.module.resumeSymbol(symbol)
	}
	if digit == digitCall {
		e.bytes(0xe8, 0, 0, 0, 0)
	} else {
		e.jump(always)
	}
	e.references = append(e.references, reference{e.here() - 4, symbol})
}

// saveRegisters pushes the registers of the settled operands and of the live locals.
func (e *emitter) saveRegisters(live uint64) {
	e.saved = e.saved[:0]
	for depth := range min(len(e.stack), homeRegisters) {
		e.saved = append(e.saved, e.home(depth).base)
	}
	for n := range e.locals {
		if live>>n&1 != 0 && e.hasPlace(int32(n)) && !e.places[n].inMemory {
			e.saved = append(e.saved, e.places[n].base)
		}
	}
	for _, r := range e.saved {
		e.pushRegister(r)
	}
}

func (e *emitter) restoreRegisters() {
	for n := len(e.saved) - 1; n >= 0; n-- {
		e.popRegister(e.saved[n])
	}
}
