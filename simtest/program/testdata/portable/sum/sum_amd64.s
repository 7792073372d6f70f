#include "textflag.h"

TEXT ·zero(SB), NOSPLIT, $0-1
	MOVB $0, ret+0(FP)
	RET
