#include "go_asm.h"
#include "textflag.h"

// func vfork(calls *childCall) int
TEXT ·vfork(SB), NOSPLIT|NOFRAME, $0-16
	MOVQ calls+0(FP), R12
	MOVQ $const_vforkFlags, DI
	XORL SI, SI
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVL $const_sysClone, AX
	SYSCALL
	TESTQ AX, AX
	JEQ child
	MOVQ AX, ret+8(FP)
	RET

child: // it must not change the stack
	MOVQ childCall_number(R12), AX
	MOVQ (childCall_args+0)(R12), DI
	MOVQ (childCall_args+8)(R12), SI
	MOVQ (childCall_args+16)(R12), DX
	MOVQ (childCall_args+24)(R12), R10
	MOVQ (childCall_args+32)(R12), R8
	MOVQ (childCall_args+40)(R12), R9
	SYSCALL
	MOVQ AX, childCall_result(R12)
	ADDQ $childCall__size, R12
	TESTQ AX, AX
	JGE child

failed:
	MOVL $const_failureStatus, DI
	MOVL $const_exitMark, SI
	MOVL $const_sysExitGroup, AX
	SYSCALL
	JMP failed
