//go:build linux && amd64

package native

// compare emits eqz, and the comparisons of two integers.
func (e *emitter) compare(op byte) {
	width := opcode(0)
	if op >= opI64Eqz {
		width, op = wide, op-opI64Eqz+opI32Eqz
	}
	if op == opI32Eqz {
		e.pushFlags(e.condition(width) ^ 1)
		return
	}
	y, x := e.pop(), e.pop()
	conditions := [...]condition{equal, notEqual, less, below, greater, above, lessEqual, belowEqual, greaterEqual, aboveEqual}
	if x.kind == constant { // only the second operand can be an immediate
		x, y = y, x
		conditions = [...]condition{equal, notEqual, greater, above, less, below, greaterEqual, aboveEqual, lessEqual, belowEqual}
	}
	if v, ok := y.immediate(width); ok {
		e.immediate(width, digitCmp, e.placeOf(width, rax, x), v)
	} else {
		e.arithmetic(width, digitCmp, e.register(width, rax, x), e.placeOf(width, rcx, y))
	}
	e.pushFlags(conditions[op-opI32Eq])
}

// integer emits one of the operations from intClz to intRotr.
func (e *emitter) integer(width opcode, operation byte) {
	switch operation {
	case intClz, intCtz, intPopcnt:
		e.unary(width|prefixF3|escape|[...]opcode{0xbd, 0xbc, 0xb8}[operation], true)
	case intDivS, intDivU, intRemS, intRemU:
		e.divide(width, operation)
	case intShl, intShrS, intShrU, intRotl, intRotr:
		e.shift(width, [...]register{digitShl, digitSar, digitShr, digitRol, digitRor}[operation-intShl])
	default:
		if e.next.op == opI32WrapI64 { // an address: the lower half of these results depends on the lower halves alone
			width = 0
		}
		e.binary(width, operation)
	}
}

// unary emits an instruction that loads a register from a place.
func (e *emitter) unary(o opcode, clean bool) {
	x := e.pop()
	r := e.anyDestination()
	e.op(o, r, e.placeOf(wide, rcx, x))
	e.result(r, clean)
}

// binary emits an addition, a subtraction, a multiplication or a bitwise operation.
func (e *emitter) binary(width opcode, operation byte) {
	y, x := e.pop(), e.pop()
	r := e.destination(y)
	v, small := y.immediate(width)
	digit := [...]register{intAdd: digitAdd, intSub: digitSub, intAnd: digitAnd, intOr: digitOr, intXor: digitXor}[operation]
	if operation == intAdd && small && x.inRegister() {
		e.op(width|lea, r, at(x.place.base, v))
		e.result(r, width == 0)
		return
	}
	if operation == intAdd && x.inRegister() && y.inRegister() && x.place != in(r) {
		e.op(width|lea, r, at(x.place.base, 0).plus(y.place.base, 0))
		e.result(r, width == 0)
		return
	}
	if operation == intAnd && small && (v == 0xff || v == 0xffff) {
		extend := movzx8
		if v == 0xffff {
			extend = movzx16
		}
		e.op(extend, r, e.placeOf(width, rcx, x))
		e.result(r, true)
		return
	}
	e.load(width, r, x)
	switch {
	case operation == intMul:
		e.op(width|imul, r, e.placeOf(width, rcx, y))
	case small:
		e.immediate(width, digit, in(r), v)
	default:
		e.arithmetic(width, digit, r, e.placeOf(width, rcx, y))
	}
	e.result(r, width == 0 || operation == intAnd && (x.clean || y.clean))
}

func (e *emitter) shiftBy(width opcode, digit, r register, count byte) {
	e.op(width|0xc1, digit, in(r))
	e.bytes(count)
}

// shift relies on the processor, which takes the count modulo the width as WebAssembly does.
func (e *emitter) shift(width opcode, digit register) {
	y, x := e.pop(), e.pop()
	if y.kind != constant {
		e.load(0, rcx, y)
	}
	r := e.anyDestination()
	if width == 0 {
		e.loadClean(r, x)
	} else {
		e.load(wide, r, x)
	}
	if y.kind == constant {
		e.shiftBy(width, digit, r, byte(y.value))
	} else {
		e.op(width|groupShift, digit, in(r))
	}
	e.result(r, width == 0)
}

// divide keeps the processor from its own exceptions, which would end the simulator.
func (e *emitter) divide(width opcode, operation byte) {
	e.load(width, rcx, e.pop())
	e.load(width, rax, e.pop())
	e.op(width|test, rcx, in(rcx))
	e.trapIf(equal, trapDivision)
	e.pushRegister(rdx)
	e.arithmetic(0, digitXor, rdx, in(rdx))
	if operation == intDivU || operation == intRemU {
		e.op(width|groupUnary, digitDiv, in(rcx))
	} else {
		e.immediate(width, digitCmp, in(rcx), -1)
		usual := e.jump(notEqual)
		if operation == intDivS {
			e.op(width|groupUnary, digitNeg, in(rax))
			e.trapIf(overflow, trapOverflow)
		}
		done := e.jump(always)
		e.patch(usual, e.here())
		if width == wide {
			e.bytes(0x48)
		}
		e.bytes(0x99) // cdq, or cqo
		e.op(width|groupUnary, digitIdiv, in(rcx))
		e.patch(done, e.here())
	}
	if operation == intRemS || operation == intRemU {
		e.op(width|movFrom, rax, in(rdx))
	}
	e.popRegister(rdx)
	e.result(rax, width == 0)
}

// convert emits the conversions that are not interpreted. A reinterpretation needs no code: all values live in general registers.
func (e *emitter) convert(op byte) {
	switch o := e.top(); op {
	case opI32WrapI64, opI64ExtendI32U:
		switch {
		case o.kind == constant:
			e.pushConstant(int64(uint32(e.pop().value)))
		case op == opI64ExtendI32U && !o.clean:
			e.unary(movFrom, true)
		}
	case opI32Extend8S:
		e.unary(movsx8, true)
	case opI32Extend16S:
		e.unary(movsx16, true)
	case opI64Extend8S:
		e.unary(wide|movsx8, false)
	case opI64Extend16S:
		e.unary(wide|movsx16, false)
	case opI64ExtendI32S, opI64Extend32S:
		e.unary(movsx32, false)
	case opF32ConvertI64S, opF64ConvertI64S:
		e.op(vectorXor, 0, in(0)) // the conversion would wait for the register's last value
		e.op(scalar(op == opF64ConvertI64S)|wide|0x2a, 0, e.placeOf(wide, rax, e.pop()))
		e.floatResult(op == opF64ConvertI64S)
	case opF32DemoteF64, opF64PromoteF32:
		e.loadFloat(0, e.pop())
		e.op(scalar(op == opF32DemoteF64)|0x5a, 0, in(0))
		e.floatResult(op == opF64PromoteF32)
	}
}
