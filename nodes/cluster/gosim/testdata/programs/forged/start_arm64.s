#include "textflag.h"

TEXT ·start(SB), NOSPLIT|NOFRAME, $0-0
	MOVD $·goroutine(SB), g
	MOVD RSP, R0
	SUB $32, RSP
	MOVD R0, 8(RSP)
	BL ·run(SB)
	RET

TEXT ·trap(SB), NOSPLIT, $0-56
	MOVD number+0(FP), R8
	MOVD a1+8(FP), R0
	MOVD a2+16(FP), R1
	MOVD a3+24(FP), R2
	MOVD a4+32(FP), R3
	MOVD a5+40(FP), R4
	MOVD ZR, R5
	SVC
	MOVD R0, ret+48(FP)
	RET
