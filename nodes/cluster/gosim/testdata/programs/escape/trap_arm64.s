#include "textflag.h"

TEXT ·trap(SB), NOSPLIT, $0-40
	MOVD number+0(FP), R8
	MOVD a1+8(FP), R0
	MOVD a2+16(FP), R1
	MOVD a3+24(FP), R2
	SVC
	MOVD R0, ret+32(FP)
	RET
