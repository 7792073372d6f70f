//go:build linux && amd64

package native

import "encoding/binary"

// register is a general register by its number in the encoding, or in an instruction on vectors the XMM register of that number.
type register byte

const (
	rax register = iota // scratch; the first argument and the result of a call
	rcx                 // scratch
	rdx                 // operand 2
	rbx                 // frameBase
	rsp
	rbp // unused: it stays the goroutine's frame pointer
	rsi // operand 1
	rdi // operand 0
	r8
	r9
	r10
	r11
	r12
	r13
	r14
	r15 // the address of the linear memory; the instance's context lies just below it
)

// place is a register, or the memory at base + index<<scale + offset.
type place struct {
	base     register
	inMemory bool
	index    register // rax is a register like any other here: indexed says whether there is one
	indexed  bool
	scale    byte
	offset   int32
}

func in(r register) place { return place{base: r} }

func at(base register, offset int32) place { return place{base: base, inMemory: true, offset: offset} }

func (p place) plus(index register, scale byte) place {
	p.index, p.indexed, p.scale = index, true, scale
	return p
}

// opcode is that of an amd64 instruction with a ModRM byte: the last byte, and flags for what stands before it.
type opcode uint32

const (
	wide     opcode = 1 << (8 + iota) // REX.W: 64 bits
	escape                            // 0F
	byteRegs                          // a REX prefix even without a bit, so that registers 4 to 7 are their own low bytes
	prefix66 opcode = 0x66 << 16
	prefixF2 opcode = 0xf2 << 16
	prefixF3 opcode = 0xf3 << 16
)

// Instructions. Those that end in From load a register, those that end in To write their place; the others with a group
// take a digit in place of the register.
const (
	movTo      opcode = 0x89
	movFrom    opcode = 0x8b
	movImm     opcode = 0xc7
	lea        opcode = 0x8d
	test       opcode = 0x85
	testByte   opcode = 0xf6 // with an immediate
	popTo      opcode = 0x8f
	imul              = escape | 0xaf
	cmov              = escape | 0x40
	setcc             = escape | 0x90
	movzx8            = escape | byteRegs | 0xb6
	movzx16           = escape | 0xb7
	movsx8            = escape | byteRegs | 0xbe
	movsx16           = escape | 0xbf
	movsx32           = wide | 0x63
	groupShift opcode = 0xd3 // by CL
	groupUnary opcode = 0xf7
	groupJump  opcode = 0xff
	groupBit          = escape | 0xba
	vectorFrom        = escape | 0x10 // movups
	vectorTo          = escape | 0x11
	vectorXor         = escape | 0x57
	xmmFrom           = prefix66 | escape | wide | 0x6e // movq
	xmmTo             = prefix66 | escape | 0x7e        // movd, or movq if wide
)

// Digits of the arithmetic instructions, and of the groups.
const (
	digitAdd, digitOr, digitAnd, digitSub, digitXor, digitCmp register = 0, 1, 4, 5, 6, 7
	digitRol, digitRor, digitShl, digitShr, digitSar          register = 0, 1, 4, 5, 7
	digitNeg, digitDiv, digitIdiv                             register = 3, 6, 7
	digitCall, digitJump, digitPush                           register = 2, 4, 6
	digitBitReset, digitBitFlip                               register = 6, 7
)

// condition is a condition code; its lowest bit negates it.
type condition byte

const (
	overflow     condition = 0x0
	below        condition = 0x2
	aboveEqual   condition = 0x3
	equal        condition = 0x4
	notEqual     condition = 0x5
	belowEqual   condition = 0x6
	above        condition = 0x7
	less         condition = 0xc
	greaterEqual condition = 0xd
	lessEqual    condition = 0xe
	greater      condition = 0xf
	always       condition = 0x10
)

// assembler appends instructions to machine code.
type assembler struct {
	out []byte
	// pointer is the register of a local whose lower half is still in rax from the last access to
	// memory, or rax itself if there is none.
	pointer register
}

func (a *assembler) forgetPointer() { a.pointer = rax }

func (a *assembler) bytes(b ...byte) { a.out = append(a.out, b...) }

func (a *assembler) int32(v int32) { a.out = binary.LittleEndian.AppendUint32(a.out, uint32(v)) }

func (a *assembler) here() int32 { return int32(len(a.out)) }

// patch makes the four bytes at an offset the distance from their end to a target.
func (a *assembler) patch(offset, target int32) {
	binary.LittleEndian.PutUint32(a.out[offset:], uint32(target-offset-4))
}

// op appends an instruction on a register and a place.
func (a *assembler) op(o opcode, r register, p place) {
	storesImmediate := o&^wide|1 == movImm // its r is a digit
	if r == rax && !storesImmediate || p == in(rax) {
		a.forgetPointer()
	}
	out := a.out
	if o>>16 != 0 {
		out = append(out, byte(o>>16))
	}
	rex := byte(r>>3<<2 | p.index>>3<<1 | p.base>>3)
	if o&wide != 0 {
		rex |= 8
	}
	if rex != 0 || o&byteRegs != 0 {
		out = append(out, 0x40|rex)
	}
	if o&escape != 0 {
		out = append(out, 0x0f)
	}
	reg, base, mod := byte(r&7<<3), byte(p.base&7), byte(0x80)
	switch {
	case !p.inMemory:
		mod = 0xc0
	case p.offset == 0 && base != byte(rbp):
		mod = 0
	case p.offset == int32(int8(p.offset)):
		mod = 0x40
	}
	switch {
	case p.indexed:
		out = append(out, byte(o), mod|reg|4, p.scale<<6|byte(p.index&7<<3)|base)
	case p.inMemory && base == byte(rsp):
		out = append(out, byte(o), mod|reg|4, 0x24)
	default:
		out = append(out, byte(o), mod|reg|base)
	}
	switch mod {
	case 0x40:
		out = append(out, byte(p.offset))
	case 0x80:
		out = binary.LittleEndian.AppendUint32(out, uint32(p.offset))
	}
	a.out = out
}

// arithmetic appends r = r digit p; width is wide or 0.
func (a *assembler) arithmetic(width opcode, digit, r register, p place) {
	a.op(width|opcode(digit<<3|3), r, p)
}

// immediate appends p = p digit v.
func (a *assembler) immediate(width opcode, digit register, p place, v int32) {
	if v == int32(int8(v)) {
		a.op(width|0x83, digit, p)
		a.bytes(byte(v))
	} else {
		a.op(width|0x81, digit, p)
		a.int32(v)
	}
}

// short appends an instruction whose last byte holds the register.
func (a *assembler) short(first byte, r register) {
	if r >= r8 {
		a.bytes(0x41)
	}
	a.bytes(first | byte(r&7))
}

func (a *assembler) pushRegister(r register) { a.short(0x50, r) }
func (a *assembler) popRegister(r register)  { a.short(0x58, r) }

// constant sets a register, and leaves the flags as they are.
func (a *assembler) constant(r register, v int64) {
	if r == rax {
		a.forgetPointer()
	}
	switch {
	case v == int64(uint32(v)):
		a.short(0xb8, r)
		a.int32(int32(v))
	case v == int64(int32(v)):
		a.op(wide|movImm, 0, in(r))
		a.int32(int32(v))
	default:
		a.bytes(0x48|byte(r>>3), 0xb8|byte(r&7))
		a.out = binary.LittleEndian.AppendUint64(a.out, uint64(v))
	}
}

// jump appends a jump, and returns the offset that patch needs.
func (a *assembler) jump(c condition) int32 {
	if c == always {
		a.bytes(0xe9, 0, 0, 0, 0)
	} else {
		a.bytes(0x0f, 0x80|byte(c), 0, 0, 0, 0)
	}
	return a.here() - 4
}
