//go:build linux && amd64

package native

// Most instructions of a Go function access its frame, or move the stack pointer around a call. So
// frameBase holds an address of the host, and the emitter tracks how far the stack pointer is above it:
//
//	stack pointer = lower half of frameBase + emitter.bias
//
// The linear memory starts at a multiple of 4 GiB, which makes that lower half an address of the program.

const (
	frameBase = rbx
	// usualBias leaves room for a return address, so that a call does not move frameBase. All functions
	// return with it. Go functions are entered with a bias of 0, and the others with usualBias.
	usualBias = 8
	// maxBias limits the bias and the offset of an opStackAddress, which keeps their sum a displacement.
	maxBias = 1 << 20
)

// pushStackAddress pushes the stack pointer plus an offset.
func (e *emitter) pushStackAddress(offset int64) {
	offset += int64(e.bias)
	if len(e.stack) >= homeRegisters {
		e.op(lea, rax, at(frameBase, int32(offset)))
		e.result(rax, true)
		return
	}
	e.push(operand{kind: frameAddress, clean: offset != 0, value: offset})
}

// resolve turns a frameAddress at a depth into a stored operand. It changes only the operand's home.
func (e *emitter) resolve(depth int) {
	o := &e.stack[depth]
	switch {
	case o.kind != frameAddress:
	case o.value == 0:
		*o = operand{place: in(frameBase)}
	default:
		e.op(lea, e.home(depth).base, at(frameBase, int32(o.value)))
		*o = operand{place: e.home(depth), clean: true}
	}
}

// setStackPointer pops the new stack pointer.
func (e *emitter) setStackPointer() {
	if e.top().kind != frameAddress {
		e.moveFrameBase(at(e.register(0, rax, e.pop()), -usualBias))
		e.bias = usualBias
		return
	}
	e.bias = int32(e.popAddress().value)
	if e.bias < 0 || e.bias > maxBias {
		e.setBias(usualBias)
	}
}

// setBias moves frameBase so that the bias has a value. It keeps rax, rcx and the flags.
func (e *emitter) setBias(bias int32) {
	if bias != e.bias {
		e.moveFrameBase(at(frameBase, e.bias-bias))
		e.bias = bias
	}
}

// moveFrameBase sets frameBase from the lower half of an address, so it never leaves the linear memory.
func (e *emitter) moveFrameBase(to place) {
	for depth := range e.stack {
		if e.stack[depth].kind == frameAddress {
			e.settle(depth)
		}
	}
	e.op(lea, frameBase, to)
	e.op(wide|lea, frameBase, at(r15, 0).plus(frameBase, 0))
}

// biasAt returns the bias at a label. The first path that reaches the label determines it.
func (e *emitter) biasAt(l int32) int32 {
	if target := &e.labels[l]; !target.hasBias {
		target.bias, target.hasBias = e.bias, true
	}
	return e.labels[l].bias
}
