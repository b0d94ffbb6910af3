#include "go_asm.h"
#include "textflag.h"

// func vfork(calls *childCall) int
TEXT ·vfork(SB), NOSPLIT|NOFRAME, $0-16
	MOVD calls+0(FP), R19
	MOVD $const_vforkFlags, R0
	MOVD ZR, R1
	MOVD ZR, R2
	MOVD ZR, R3
	MOVD ZR, R4
	MOVD $const_sysClone, R8
	SVC
	CBZ R0, child
	MOVD R0, ret+8(FP)
	RET

child: // it must not change the stack
	MOVD childCall_number(R19), R8
	MOVD (childCall_args+0)(R19), R0
	MOVD (childCall_args+8)(R19), R1
	MOVD (childCall_args+16)(R19), R2
	MOVD (childCall_args+24)(R19), R3
	MOVD (childCall_args+32)(R19), R4
	MOVD (childCall_args+40)(R19), R5
	SVC
	MOVD R0, childCall_result(R19)
	ADD $childCall__size, R19
	CMP $0, R0
	BGE child

failed:
	MOVD $const_failureStatus, R0
	MOVD $const_exitMark, R1
	MOVD $const_sysExitGroup, R8
	SVC
	B failed
