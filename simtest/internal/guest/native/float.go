//go:build linux && amd64

package native

// scalar is the beginning of an SSE instruction on one number of 64 bits, or of 32.
func scalar(double bool) opcode {
	if double {
		return prefixF2 | escape
	}
	return prefixF3 | escape
}

func widthOf(double bool) opcode {
	if double {
		return wide
	}
	return 0
}

func (e *emitter) loadFloat(xmm register, o operand) { e.op(xmmFrom, xmm, e.placeOf(wide, rax, o)) }

// floatResult pushes what is in xmm0.
func (e *emitter) floatResult(double bool) {
	r := e.anyDestination()
	e.op(widthOf(double)|xmmTo, 0, in(r))
	e.result(r, !double)
}

// float emits those of the operations from floatAbs to floatCopysign that are not interpreted.
func (e *emitter) float(double bool, operation byte) {
	switch operation {
	case floatAbs, floatNeg:
		x, sign := e.pop(), byte(31)
		if double {
			sign = 63
		}
		r := e.anyDestination()
		e.load(wide, r, x)
		e.op(widthOf(double)|groupBit, [...]register{floatAbs: digitBitReset, floatNeg: digitBitFlip}[operation], in(r))
		e.bytes(sign)
		e.result(r, !double)
	case floatSqrt:
		e.loadFloat(0, e.pop())
		e.op(scalar(double)|0x51, 0, in(0))
		e.floatResult(double)
	default:
		e.loadFloat(1, e.pop())
		e.loadFloat(0, e.pop())
		e.op(scalar(double)|[...]opcode{0x58, 0x5c, 0x59, 0x5e}[operation-floatAdd], 0, in(1))
		e.floatResult(double)
	}
}

// compareFloats emits eq, ne, lt, gt, le and ge, of which only ne holds for a NaN.
func (e *emitter) compareFloats(op byte) {
	const eq, lt, le, ne = 0, 1, 2, 4 // predicates of cmpsd
	which := (op - opF32Eq) % 6
	y, x := e.pop(), e.pop()
	if which == 3 || which == 5 { // gt and ge
		x, y = y, x
	}
	e.loadFloat(0, x)
	e.loadFloat(1, y)
	e.op(scalar(op >= opF64Eq)|0xc2, 0, in(1))
	e.bytes([...]byte{eq, ne, lt, lt, le, le}[which])
	e.op(xmmTo, 0, in(rax))
	e.op(test, rax, in(rax))
	e.pushFlags(notEqual)
}
