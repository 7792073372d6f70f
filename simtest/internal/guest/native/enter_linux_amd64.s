#include "go_asm.h"
#include "textflag.h"

// FIELD is a field of the context, which ends where R15 points.
#define FIELD(offset) (offset-context__size)(R15)

// func enter(c *context)
TEXT ·enter(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ c+0(FP), R15
	ADDQ $context__size, R15
	LEAQ leave<>(SB), AX
	MOVQ AX, FIELD(context_leave)
	LEAQ copy<>(SB), AX
	MOVQ AX, FIELD(context_copy)
	LEAQ fill<>(SB), AX
	MOVQ AX, FIELD(context_fill)
	MOVQ SP, FIELD(context_goSP)
	MOVL FIELD(context_globals), BX
	SUBL $const_usualBias, BX
	ADDQ R15, BX
	MOVQ FIELD(context_args), AX
	MOVQ FIELD(context_sp), SP
	RET

// leave returns from enter. CX says why, and AX is the first argument.
TEXT leave<>(SB), NOSPLIT|NOFRAME|TOPFRAME, $0
	MOVQ CX, FIELD(context_why)
	MOVQ AX, FIELD(context_args)
	ADDL $const_usualBias, BX
	MOVQ BX, FIELD(context_globals)
	MOVQ SP, FIELD(context_sp)
	MOVQ FIELD(context_goSP), SP
	RET

// WITHIN traps unless DX bytes at r are in the linear memory, and makes r their address.
#define WITHIN(r) \
	LEAQ (r)(DX*1), AX; \
	CMPQ AX, FIELD(context_size); \
	JHI  outside; \
	ADDQ R15, r

// ENDS copies DX bytes, at least size and at most twice that, as the first and the last size of them.
#define ENDS(mov, size, a, b) \
	mov (SI), a; \
	mov -size(SI)(DX*1), b; \
	mov a, (DI); \
	mov b, -size(DI)(DX*1); \
	RET

// copy moves DX bytes from SI to DI, which may overlap. It changes these, AX, CX and XMM registers.
TEXT copy<>(SB), NOSPLIT|NOFRAME|TOPFRAME, $0
	WITHIN(SI)
	WITHIN(DI)
	CMPQ  DX, $16
	JCS   below16
	CMPQ  DX, $32
	JHI   long
	ENDS(MOVUPS, 16, X0, X1)

below16:
	CMPQ DX, $8
	JCS  below8
	ENDS(MOVQ, 8, AX, CX)

below8:
	CMPQ DX, $4
	JCS  below4
	ENDS(MOVL, 4, AX, CX)

below4:
	CMPQ DX, $2
	JCS  below2
	ENDS(MOVW, 2, AX, CX)

below2:
	TESTQ DX, DX
	JEQ   done
	MOVB  (SI), AX
	MOVB  AX, (DI)

done:
	RET

long:
	MOVQ DI, AX
	SUBQ SI, AX
	CMPQ AX, DX
	JCS  backward
	CMPQ DX, $2048
	JCC  string

	// The last 32 bytes are read first: the loop may overwrite them.
	SUBQ   $32, DX
	MOVUPS (SI)(DX*1), X2
	MOVUPS 16(SI)(DX*1), X3
	XORL   CX, CX

up:
	MOVUPS (SI)(CX*1), X0
	MOVUPS 16(SI)(CX*1), X1
	MOVUPS X0, (DI)(CX*1)
	MOVUPS X1, 16(DI)(CX*1)
	ADDQ   $32, CX
	CMPQ   CX, DX
	JCS    up
	MOVUPS X2, (DI)(DX*1)
	MOVUPS X3, 16(DI)(DX*1)
	RET

string:
	MOVQ DX, CX
	REP; MOVSB
	RET

backward:
	MOVUPS (SI), X2
	MOVUPS 16(SI), X3

down:
	MOVUPS -16(SI)(DX*1), X0
	MOVUPS -32(SI)(DX*1), X1
	MOVUPS X0, -16(DI)(DX*1)
	MOVUPS X1, -32(DI)(DX*1)
	SUBQ   $32, DX
	CMPQ   DX, $32
	JHI    down
	MOVUPS X2, (DI)
	MOVUPS X3, 16(DI)
	RET

outside:
	MOVL $const_trapMemory, CX
	JMP  leave<>(SB)

// fill sets DX bytes at DI to the lowest byte of SI. It changes the same registers as copy.
TEXT fill<>(SB), NOSPLIT|NOFRAME|TOPFRAME, $0
	WITHIN(DI)
	MOVBLZX SI, AX
	MOVQ    $0x0101010101010101, CX
	IMULQ   CX, AX
	CMPQ    DX, $16
	JCS     below16
	CMPQ    DX, $2048
	JCC     string
	MOVQ    AX, X0
	MOVLHPS X0, X0

down:
	MOVUPS X0, -16(DI)(DX*1)
	SUBQ   $16, DX
	CMPQ   DX, $16
	JHI    down
	MOVUPS X0, (DI)
	RET

below16:
	CMPQ DX, $8
	JCS  bytes
	MOVQ AX, (DI)
	MOVQ AX, -8(DI)(DX*1)
	RET

bytes:
	SUBQ $1, DX
	JCS  done
	MOVB AX, (DI)(DX*1)
	JMP  bytes

string:
	MOVQ DX, CX
	REP; STOSB

done:
	RET

outside:
	MOVL $const_trapMemory, CX
	JMP  leave<>(SB)
