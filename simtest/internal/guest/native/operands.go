//go:build linux && amd64

package native

type operandKind byte

const (
	stored       operandKind = iota // in place: its home, or a variable that has not changed since it was read
	constant                        // in value
	flags                           // 1 if the condition in value holds; only ever the top operand
	frameAddress                    // the lower half of frameBase plus value; only at a depth whose home is a register
)

// operand is a value on the operand stack. No code moves it until an instruction needs it.
type operand struct {
	kind operandKind
	// clean: the upper 32 bits are zero. Only a clean register serves as an address, which keeps accesses inside the instance.
	clean bool
	place place
	value int64
}

func (o *operand) inRegister() bool { return o.kind == stored && !o.place.inMemory }

func (o *operand) isZero() bool { return o.kind == constant && o.value == 0 }

// immediate is the operand as the constant of an instruction of a width, if it fits.
func (o *operand) immediate(width opcode) (int32, bool) {
	return int32(o.value), o.kind == constant && (width == 0 || o.value == int64(int32(o.value)))
}

// homeRegisters is how many operands, from the bottom of the stack, have a register for their home.
const homeRegisters = 3

// home is where the operand at a depth lives when it is computed, and whenever code jumps.
func (e *emitter) home(depth int) place {
	if depth < homeRegisters {
		return in([...]register{rdi, rsi, rdx}[depth])
	}
	return at(rsp, int32(8*(depth-homeRegisters)))
}

func (e *emitter) push(o operand) { e.stack = append(e.stack, o) }

func (e *emitter) pushConstant(v int64) {
	e.push(operand{kind: constant, clean: v>>32 == 0, value: v})
}

func (e *emitter) pushFlags(c condition) { e.push(operand{kind: flags, clean: true, value: int64(c)}) }

// pop removes the top operand. The result is no frameAddress.
func (e *emitter) pop() operand {
	e.resolve(len(e.stack) - 1)
	return e.popAddress()
}

// popAddress removes the top operand, which may be a frameAddress.
func (e *emitter) popAddress() operand {
	o := e.stack[len(e.stack)-1]
	e.stack = e.stack[:len(e.stack)-1]
	return o
}

func (e *emitter) top() *operand { return &e.stack[len(e.stack)-1] }

// load brings an operand into a register, whose upper half an instruction of 32 bits then ignores. The flags stay.
func (e *emitter) load(width opcode, r register, o operand) {
	switch {
	case o.kind == constant && width == 0:
		e.constant(r, int64(uint32(o.value)))
	case o.kind == constant:
		e.constant(r, o.value)
	case o.place != in(r):
		e.op(width|movFrom, r, o.place)
	}
}

// loadClean brings the lower half of an operand into a register, and clears the upper half.
func (e *emitter) loadClean(r register, o operand) {
	if o.kind == stored && !o.clean {
		e.op(movFrom, r, o.place)
	} else {
		e.load(0, r, o)
	}
}

// register is one that holds the operand: its own, or else scratch.
func (e *emitter) register(width opcode, scratch register, o operand) register {
	if o.inRegister() {
		return o.place.base
	}
	e.load(width, scratch, o)
	return scratch
}

// placeOf is a place that holds the operand: its own, or for a constant scratch.
func (e *emitter) placeOf(width opcode, scratch register, o operand) place {
	if o.kind == stored {
		return o.place
	}
	return in(e.register(width, scratch, o))
}

// move writes all 64 bits of an operand to a place. It may change rax, and leaves the flags.
func (e *emitter) move(to place, o operand) {
	v, small := o.immediate(wide)
	switch {
	case o.kind == stored && o.place == to:
	case !to.inMemory:
		e.load(wide, to.base, o)
	case small:
		e.op(wide|movImm, 0, to)
		e.int32(v)
	default:
		e.op(wide|movTo, e.register(wide, rax, o), to)
	}
}

// settle moves the operand at a depth to its home.
func (e *emitter) settle(depth int) {
	e.resolve(depth)
	o := &e.stack[depth]
	e.move(e.home(depth), *o)
	o.kind, o.place = stored, e.home(depth)
}

// settleBelow moves the lowest operands to their homes.
func (e *emitter) settleBelow(height int) {
	for depth := range height {
		e.settle(depth)
	}
}

// release saves the operands that stand for a variable, which is about to change.
func (e *emitter) release(variable place) {
	for depth := range e.stack {
		if o := &e.stack[depth]; o.kind == stored && o.place == variable {
			e.settle(depth)
		}
	}
}

// destination is the register in which to compute the next operand: that of the local which the next instruction sets,
// unless the computation still needs it as spare; or the operand's home; or rax. It may change rax.
func (e *emitter) destination(spare operand) register {
	if i := e.next; i.op == opLocalSet || i.op == opLocalTee {
		if p := e.places[i.n]; !p.inMemory && (spare.kind != stored || spare.place != p) {
			e.release(p)
			return p.base
		}
	}
	if p := e.home(len(e.stack)); !p.inMemory {
		return p.base
	}
	return rax
}

// anyDestination is destination for a computation that reads its operands before it writes.
func (e *emitter) anyDestination() register { return e.destination(operand{kind: constant}) }

// result pushes what an instruction has left in its destination, or in a scratch register.
func (e *emitter) result(r register, clean bool) {
	e.push(operand{place: in(r), clean: clean})
	if r == rax || r == rcx {
		e.settle(len(e.stack) - 1)
	}
}

// materialize turns the flags at the top into a number, before an instruction.
func (e *emitter) materialize(before instruction) {
	c, next := e.pop().value, e.next
	e.next = before
	r := e.anyDestination()
	e.next = next
	e.op(setcc|opcode(c), 0, in(rcx))
	e.op(movzx8&^byteRegs, r, in(rcx))
	e.result(r, true)
}

// condition takes an operand, and returns the condition code that holds if it is not zero.
func (e *emitter) condition(width opcode) condition {
	o := e.pop()
	switch {
	case o.kind == flags:
		return condition(o.value)
	case o.kind == stored && o.place.inMemory:
		e.immediate(width, digitCmp, o.place, 0)
	default:
		if o.clean {
			width = 0
		}
		r := e.register(width, rax, o)
		e.op(width|test, r, in(r))
	}
	return notEqual
}

// set takes an operand and stores it in a variable. One of 32 bits is always clean. It may change the flags.
func (e *emitter) set(variable place, narrow bool) {
	o := e.pop()
	e.release(variable)
	if variable == in(e.pointer) {
		e.forgetPointer()
	}
	switch {
	case o.isZero() && !variable.inMemory:
		e.arithmetic(0, digitXor, variable.base, variable)
	case !narrow || o.clean:
		e.move(variable, o)
	case variable.inMemory:
		e.loadClean(rax, o)
		e.op(wide|movTo, rax, variable)
	default:
		e.loadClean(variable.base, o)
	}
}

// choose is select.
func (e *emitter) choose() {
	c := e.condition(0)
	y, x := e.pop(), e.pop()
	r := e.destination(y)
	e.load(wide, r, x)
	e.op(wide|cmov|opcode(c^1), r, e.placeOf(wide, rcx, y))
	e.result(r, x.clean && y.clean)
}
