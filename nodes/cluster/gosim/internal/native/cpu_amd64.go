//go:build linux

package native

import "golang.org/x/sys/unix"

// This file emulates the instructions that would reveal the real machine: cpuid, rdtsc, rdtscp, rdrand, rdseed and rdpid.
// Many machines cannot trap them, so lab replaces their first opcode byte with hlt; see patch_amd64.go.

const escape, hlt = 0x0f, 0xf4

// The second opcode bytes of the revealing instructions.
const opCounterAndCore, opCounter, opIdentify, opRandom = 0x01, 0x31, 0xa2, 0xc7

// ticksPerNanosecond is the rate of the time-stamp counter, which agrees with /proc/cpuinfo.
const ticksPerNanosecond = 2

// basicFeatures is edx of the first leaf of cpuid.
const basicFeatures = 0x078bfbff

// features returns AT_HWCAP.
func features() uint64 { return basicFeatures }

// revealing reports whether the two bytes after an escape are those of such an instruction.
func revealing(opcode, next byte) bool {
	switch opcode {
	case opCounterAndCore:
		return next == 0xf9
	case opRandom:
		return next >= 0xf0
	}
	return opcode == opCounter || opcode == opIdentify
}

// emulate executes the instruction at which the thread has faulted, if it is a revealing one.
func (t *thread) emulate(signal unix.Signal) bool {
	if signal != unix.SIGSEGV {
		return false
	}
	r, code := &t.regs, make([]byte, maxPrefixes+3)
	_ = t.Real.Read(r.Rip, code) // the bytes beyond a mapping stay zero, which matches nothing
	n := countPrefixes(code)
	if code[n] != hlt && code[n] != escape || !revealing(code[n+1], code[n+2]) {
		return false
	}
	ticks := uint64(t.clock.now) * ticksPerNanosecond
	switch code[n+1] {
	case opCounterAndCore:
		r.Rax, r.Rdx, r.Rcx = uint64(uint32(ticks)), ticks>>32, 0
	case opCounter:
		r.Rax, r.Rdx = uint64(uint32(ticks)), ticks>>32
	case opIdentify:
		r.Rax, r.Rbx, r.Rcx, r.Rdx = identify(uint32(r.Rax))
	case opRandom:
		t.emulateRandom(code[:n], code[n+2])
	}
	code[n] = escape
	r.Rip += uint64(instructionLength(code))
	return true
}

// emulateRandom executes rdrand, rdseed or rdpid.
func (t *thread) emulateRandom(prefixes []byte, modRM byte) {
	const arithmeticFlags, carry = 0x8d5, 1
	r := &t.regs
	var rex byte
	if n := len(prefixes); n > 0 && prefixes[n-1]&0xf0 == 0x40 {
		rex = prefixes[n-1]
	}
	target := [...]*uint64{
		&r.Rax, &r.Rcx, &r.Rdx, &r.Rbx, &r.Rsp, &r.Rbp, &r.Rsi, &r.Rdi,
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
	}[rex&1<<3|modRM&7]
	if len(prefixes) > 0 && prefixes[0] == 0xf3 { // rdpid
		*target = 0
		return
	}
	switch value := t.random.Uint64(); {
	case rex&8 != 0:
		*target = value
	case len(prefixes) > 0 && prefixes[0] == 0x66:
		*target = *target&^0xffff | value&0xffff
	default:
		*target = value >> 32
	}
	r.Eflags = r.Eflags&^arithmeticFlags | carry
}

// identify returns a leaf of cpuid. It describes an x86-64-v2 processor with one core, with AES and PCLMULQDQ, and
// without AVX, XSAVE and RDRAND.
func identify(leaf uint32) (eax, ebx, ecx, edx uint64) {
	switch leaf {
	case 0: // the last leaf, and "AuthenticAMD"
		return 1, 0x68747541, 0x444d4163, 0x69746e65
	case 1: // the model and the features
		return 0x00100f42, 0x00010800, 0x02982203, basicFeatures
	case 0x8000_0000: // the last extended leaf
		return 0x8000_0008, 0, 0, 0
	case 0x8000_0001: // LAHF, SYSCALL, NX and long mode
		return 0, 0, 1, 0x20100800
	case 0x8000_0005: // the first-level caches
		return 0, 0, 0x20080140, 0x20080140
	case 0x8000_0006: // the other caches
		return 0, 0, 0x02006140, 0x00808140
	case 0x8000_0008: // 48 address bits
		return 0x3030, 0, 0, 0
	}
	return 0, 0, 0, 0
}
