//go:build linux && amd64

package native

// Opcodes of WebAssembly, by https://webassembly.github.io/spec/core/appendix/index-instructions.html. Of a family only the
// members that the code names are here.
const (
	opUnreachable  = 0x00
	opNop          = 0x01
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opElse         = 0x05
	opEnd          = 0x0b
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	opLocalGet     = 0x20
	opLocalSet     = 0x21
	opLocalTee     = 0x22
	opGlobalGet    = 0x23
	opGlobalSet    = 0x24
	opI32Load      = 0x28
	opI64Load      = 0x29
	opI64Load32S   = 0x34
	opI64Load32U   = 0x35
	opI32Store     = 0x36
	opI64Store32   = 0x3e
	opMemorySize   = 0x3f
	opMemoryGrow   = 0x40
	opI32Const     = 0x41
	opI64Const     = 0x42
	opF32Const     = 0x43
	opF64Const     = 0x44

	opI32Eqz = 0x45
	opI32Eq  = 0x46
	opI64Eqz = 0x50
	opI64Eq  = 0x51
	opF32Eq  = 0x5b
	opF64Eq  = 0x61
	opI32Clz = 0x67 // the first of the integer operations below
	opI64Clz = 0x79
	opF32Abs = 0x8b // the first of the floating-point operations below
	opF64Abs = 0x99

	opI32WrapI64        = 0xa7
	opI32TruncF32S      = 0xa8
	opI64ExtendI32S     = 0xac
	opI64ExtendI32U     = 0xad
	opI64TruncF32S      = 0xae
	opF32ConvertI32S    = 0xb2
	opF32ConvertI64S    = 0xb4
	opF32DemoteF64      = 0xb6
	opF64ConvertI32S    = 0xb7
	opF64ConvertI64S    = 0xb9
	opF64PromoteF32     = 0xbb
	opI32ReinterpretF32 = 0xbc
	opI32Extend8S       = 0xc0
	opI32Extend16S      = 0xc1
	opI64Extend8S       = 0xc2
	opI64Extend16S      = 0xc3
	opI64Extend32S      = 0xc4

	opPrefix = 0xfc // what follows it counts from opTruncSat

	opTruncSat   = 0xd0
	opMemoryCopy = opTruncSat + 10
	opMemoryFill = opTruncSat + 11
)

// Instructions that decode makes of structured control. The field n of each is a label.
const (
	opLabel      = 0xe0 + iota
	opJump       // br
	opJumpIf     // br_if
	opJumpUnless // if
	opKeep       // the top operand moves down, so that the stack has height n
)

// Instructions that simplify makes.
const (
	opStackAddress = opKeep + 1 + iota // the stack pointer plus imm, in 32 bits
	opIsMuted                          // whether the notification imm is muted
)

// Marks in the field imm.
const (
	cold      = 1 // of a conditional jump: the code up to its label seldom runs
	deadAfter = 1 // of an access to a local: its value is not read afterwards
)

// Integer operations, counted from opI32Clz or opI64Clz.
const (
	intClz = iota
	intCtz
	intPopcnt
	intAdd
	intSub
	intMul
	intDivS
	intDivU
	intRemS
	intRemU
	intAnd
	intOr
	intXor
	intShl
	intShrS
	intShrU
	intRotl
	intRotr
)

// Floating-point operations, counted from opF32Abs or opF64Abs.
const (
	floatAbs = iota
	floatNeg
	floatCeil
	floatFloor
	floatTrunc
	floatNearest
	floatSqrt
	floatAdd
	floatSub
	floatMul
	floatDiv
	floatMin
	floatMax
	floatCopysign
)

// operands is how many operands a numeric instruction takes; 0: it is none. Each has one result.
func operands(op byte) int {
	switch {
	case op < opI32Eqz, op > opI64Extend32S && op < opTruncSat, op >= opTruncSat+8:
		return 0
	case op == opI32Eqz, op == opI64Eqz, op >= opI32WrapI64,
		op >= opI32Clz && op <= opI32Clz+intPopcnt, op >= opI64Clz && op <= opI64Clz+intPopcnt,
		op >= opF32Abs && op <= opF32Abs+floatSqrt, op >= opF64Abs && op <= opF64Abs+floatSqrt:
		return 1
	}
	return 2
}
