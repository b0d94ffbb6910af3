//go:build linux

package native

// The version of the vDSO's symbols, and its ELF hash.
const vdsoVersion, vdsoVersionHash = "LINUX_2.6.39", 0x75fcb89

// sigreturnAddress is where a signal handler returns to. Unwinders recognize the two instructions there.
const sigreturnAddress = vdsoAddress + vdsoCodeOffset

// vdsoFunctions returns the code of the guest's vDSO. Each reading advances the [clockPage] by 250 ns. At the page's
// limit they make the system call instead, so that a loop which polls the clock still yields.
func vdsoFunctions() []vdsoFunction {
	const loadClockHigh = 0xd2c00002 | clockAddress>>32<<5       // movz x2,HIGH,lsl 32
	const loadClockLow = 0xf2a00002 | clockAddress>>16&0xffff<<5 // movk x2,LOW,lsl 16
	code := func(instructions ...uint32) string { return string(pack(instructions)) }
	return []vdsoFunction{
		{"__kernel_rt_sigreturn", code(
			0xd2801168, // mov x8,0x8b
			0xd4000001, // svc 0x0
		)},
		{"__kernel_clock_gettime", code(
			0x71001c1f, // cmp w0,0x7
			0x540002e8, // b.hi call
			0x52801e62, // mov w2,0xf3
			0x1ac02442, // lsr w2,w2,w0
			0x36000282, // tbz w2,0,call
			loadClockHigh,
			loadClockLow,
			0xa9401043, // ldp x3,x4,[x2]
			0xf9400845, // ldr x5,[x2,16]
			0xeb05007f, // cmp x3,x5
			0x540001ca, // b.ge call
			0x9103e863, // add x3,x3,0xfa
			0xf9000043, // str x3,[x2]
			0x7100001f, // cmp w0,0x0
			0x7a451804, // ccmp w0,0x5,0x4,ne
			0x9a9f0084, // csel x4,x4,xzr,eq
			0x8b040063, // add x3,x3,x4
			0xd2994002, // mov x2,0xca00
			0xf2a77342, // movk x2,0x3b9a,lsl 16
			0x9ac20864, // udiv x4,x3,x2
			0x9b028c83, // msub x3,x4,x2,x3
			0xa9000c24, // stp x4,x3,[x1]
			0xd2800000, // mov x0,0x0
			0xd65f03c0, // ret
			0xd2800e28, // call: mov x8,0x71
			0xd4000001, // svc 0x0
			0xd65f03c0, // ret
		)},
		{"__kernel_gettimeofday", code(
			0xb5000281, // cbnz x1,call
			0xb4000260, // cbz x0,call
			loadClockHigh,
			loadClockLow,
			0xa9401043, // ldp x3,x4,[x2]
			0xf9400845, // ldr x5,[x2,16]
			0xeb05007f, // cmp x3,x5
			0x540001aa, // b.ge call
			0x9103e863, // add x3,x3,0xfa
			0xf9000043, // str x3,[x2]
			0x8b040063, // add x3,x3,x4
			0xd2994002, // mov x2,0xca00
			0xf2a77342, // movk x2,0x3b9a,lsl 16
			0x9ac20864, // udiv x4,x3,x2
			0x9b028c83, // msub x3,x4,x2,x3
			0xd2807d02, // mov x2,0x3e8
			0x9ac20863, // udiv x3,x3,x2
			0xa9000c04, // stp x4,x3,[x0]
			0xd2800000, // mov x0,0x0
			0xd65f03c0, // ret
			0xd2801528, // call: mov x8,0xa9
			0xd4000001, // svc 0x0
			0xd65f03c0, // ret
		)},
	}
}
