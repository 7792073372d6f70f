//go:build linux && amd64

package native

// maxOffset bounds the constant that an access adds to its address of 32 bits. An instance reserves that much beyond 4 GiB,
// and a page for the width of the access, so that no access needs a check.
const maxOffset = 1 << 32

// nearOffset is what the displacement of an amd64 instruction holds twice.
const nearOffset = 1 << 29

// address returns the place in linear memory at an operand plus an offset. It may use scratch.
func (e *emitter) address(scratch register, o operand, offset int64) place {
	switch {
	case offset > nearOffset:
	case o.kind == frameAddress && o.value >= 0:
		return at(frameBase, int32(o.value+offset))
	case o.kind == constant && uint32(o.value) < nearOffset:
		return at(r15, int32(o.value)+int32(offset))
	case o.inRegister() && o.clean:
		return at(r15, int32(offset)).plus(o.place.base, 0)
	case o.inRegister() && o.place.base >= r8 && scratch == rax: // a local, whose next field often follows
		if e.pointer != o.place.base {
			e.loadClean(rax, o)
			e.pointer = o.place.base
		}
		return at(r15, int32(offset)).plus(rax, 0)
	}
	if o.kind == frameAddress {
		e.op(lea, scratch, at(frameBase, int32(o.value)))
	} else {
		e.loadClean(scratch, o)
	}
	for ; offset > nearOffset; offset -= nearOffset {
		e.immediate(wide, digitAdd, in(scratch), nearOffset)
	}
	return at(r15, int32(offset)).plus(scratch, 0)
}

// comparesInPlace reports whether the next instruction can read the memory of a load itself, without
// changing rax first.
func (e *emitter) comparesInPlace(load byte) bool {
	eqz := byte(opI32Eqz)
	if load == opI64Load {
		eqz = opI64Eqz
	} else if load != opI32Load {
		return false
	}
	if e.next.op > eqz && e.next.op < eqz+(opI64Eqz-opI32Eqz) {
		return e.top().inRegister() || e.top().kind == frameAddress
	}
	return e.next.op == eqz
}

// loadMemory emits a load.
func (e *emitter) loadMemory(op byte, offset int64) {
	const movzx8, movsx8 = movzx8 &^ byteRegs, movsx8 &^ byteRegs
	o := [...]opcode{
		movFrom, wide | movFrom, movFrom, wide | movFrom, // i32, i64, f32, f64
		movsx8, movzx8, movsx16, movzx16, // i32 from 8 and 16 bits
		wide | movsx8, movzx8, wide | movsx16, movzx16, movsx32, movFrom, // i64 from 8, 16 and 32 bits
	}[op-opI32Load]
	x := e.popAddress()
	if e.comparesInPlace(op) {
		e.push(operand{place: e.address(rax, x, offset)})
		return
	}
	r := e.anyDestination()
	e.op(o, r, e.address(rax, x, offset))
	e.result(r, o&wide == 0)
}

func (e *emitter) storeMemory(op byte, offset int64) {
	size := [...]int{4, 8, 4, 8, 1, 2, 1, 2, 4}[op-opI32Store]
	value := e.pop()
	to, width := e.address(rax, e.popAddress(), offset), widthOf(size == 8)
	v, small := value.immediate(width)
	switch {
	case size == 1 && small:
		e.op(movImm-1, 0, to)
		e.bytes(byte(v))
	case size == 1:
		e.op(byteRegs|(movTo-1), e.register(0, rcx, value), to)
	case size == 2:
		e.op(prefix66|movTo, e.register(0, rcx, value), to)
	case small:
		e.op(width|movImm, 0, to)
		e.int32(v)
	default:
		e.op(width|movTo, e.register(width, rcx, value), to)
	}
}

// inlineBytes is the most that a copy or fill of constant size moves without a call: an XMM register for each 16 bytes.
const inlineBytes = 128

// bulk emits memory.copy and memory.fill, whose three operands are all that the stack holds.
func (e *emitter) bulk(op byte) {
	second, size := e.stack[1], e.stack[2]
	zeroes := op == opMemoryFill && second.kind == constant && second.value == 0
	if size.kind == constant && size.value >= 16 && size.value <= inlineBytes && (zeroes || op == opMemoryCopy) {
		e.inlineBulk(zeroes, int32(size.value))
	} else {
		for depth := range e.stack {
			e.resolve(depth)
			e.loadClean(e.home(depth).base, e.stack[depth])
		}
		e.forgetPointer()
		routine := fieldCopy
		if op == opMemoryFill {
			routine = fieldFill
		}
		e.op(groupJump, digitCall, field(routine))
	}
	e.stack = e.stack[:0]
}

// inlineBulk reads all before it writes, for the two ranges may overlap. The last 16 bytes may overlap those before them.
func (e *emitter) inlineBulk(zeroes bool, size int32) {
	part := func(p place, n int32) place {
		p.offset += min(16*n, size-16)
		return p
	}
	parts, to := (size+15)/16, e.address(rax, e.stack[0], 0)
	if zeroes {
		e.op(vectorXor, 0, in(0))
		for n := range parts {
			e.op(vectorTo, 0, part(to, n))
		}
		return
	}
	from := e.address(rcx, e.stack[1], 0)
	for n := range parts {
		e.op(vectorFrom, register(n), part(from, n))
	}
	for n := range parts {
		e.op(vectorTo, register(n), part(to, n))
	}
}
