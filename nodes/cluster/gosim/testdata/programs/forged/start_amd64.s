#include "textflag.h"

TEXT ·start(SB), NOSPLIT|NOFRAME, $0-0
	LEAQ ·goroutine(SB), R14
	MOVQ R14, 1000(R14) // thread-local storage has the goroutine just before its address
	LEAQ 1008(R14), SI
	MOVL $0x1002, DI // ARCH_SET_FS
	MOVL $158, AX    // arch_prctl
	SYSCALL
	MOVQ SP, AX
	ADJSP $16
	MOVQ AX, 0(SP)
	CALL ·run(SB)
	ADJSP $-16
	RET

TEXT ·trap(SB), NOSPLIT, $0-56
	MOVQ number+0(FP), AX
	MOVQ a1+8(FP), DI
	MOVQ a2+16(FP), SI
	MOVQ a3+24(FP), DX
	MOVQ a4+32(FP), R10
	MOVQ a5+40(FP), R8
	XORL R9, R9
	SYSCALL
	MOVQ AX, ret+48(FP)
	RET
