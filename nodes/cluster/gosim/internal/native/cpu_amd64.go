//go:build linux

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file emulates the instructions that would reveal the real machine: cpuid, rdtsc, rdtscp, rdrand, rdseed, rdpid,
// xgetbv and xsave. Many machines cannot trap them, so lab replaces their first opcode byte with hlt; see patch_amd64.go.

const escape, hlt = 0x0f, 0xf4

// The second opcode bytes of the revealing instructions.
const opSystem, opCounter, opIdentify, opSave, opRandom = 0x01, 0x31, 0xa2, 0xae, 0xc7

// The bytes after opSystem.
const xgetbv, rdtscp = 0xd0, 0xf9

// ticksPerNanosecond is the rate of the time-stamp counter, which agrees with /proc/cpuinfo.
const ticksPerNanosecond = 2

// basicFeatures is edx of the first leaf of cpuid.
const basicFeatures = 0x078bfbff

// features returns AT_HWCAP.
func features() uint64 { return basicFeatures }

// revealing reports whether the two bytes after an escape are those of such an instruction.
func revealing(opcode, next byte) bool {
	switch opcode {
	case opSystem:
		return next == rdtscp || next == xgetbv
	case opSave:
		return next < 0xc0 && next>>3&7 == 4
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
	r, code := &t.regs, make([]byte, maxPrefixes+8)
	_ = t.Real.Read(r.Rip, code) // the bytes beyond a mapping stay zero, which matches nothing
	n := countPrefixes(code)
	if code[n] != hlt && code[n] != escape || !revealing(code[n+1], code[n+2]) {
		return false
	}
	code[n] = escape
	end := r.Rip + uint64(instructionLength(code))
	ticks := uint64(t.clock.now) * ticksPerNanosecond
	switch code[n+1] {
	case opSystem:
		if code[n+2] == xgetbv {
			r.Rax, r.Rdx = x87State|sseState|avxState, 0
		} else {
			r.Rax, r.Rdx, r.Rcx = uint64(uint32(ticks)), ticks>>32, 0
		}
	case opSave:
		if !t.emulateSave(r.operandAddress(rexOf(code[:n]), code[n+2:], end)) {
			return false
		}
	case opCounter:
		r.Rax, r.Rdx = uint64(uint32(ticks)), ticks>>32
	case opIdentify:
		r.Rax, r.Rbx, r.Rcx, r.Rdx = identify(uint32(r.Rax), uint32(r.Rcx), t.Machine.Profile)
	case opRandom:
		t.emulateRandom(code[:n], code[n+2])
	}
	r.Rip = end
	return true
}

// emulateRandom executes rdrand, rdseed or rdpid.
func (t *thread) emulateRandom(prefixes []byte, modRM byte) {
	const arithmeticFlags, carry = 0x8d5, 1
	r := &t.regs
	rex := rexOf(prefixes)
	target := r.numbered(rex&1<<3 | modRM&7)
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

// The state components of xsave, as bits of a mask, and the place of the upper halves of the AVX registers.
const (
	x87State, sseState, avxState = 1, 2, 4
	avxOffset, avxSize           = 576, 256
)

// emulateSave executes xsave, and reports whether the address is valid. The real instruction also stores which registers
// are in use, and a real context switch can change that. Here, all requested registers count as used.
func (t *thread) emulateSave(address uint64) bool {
	const alignment, lastInstructionAt, mxcsrAt, mxcsrMaskAt, x87At, sseAt, sseEnd, usedAt = 64, 6, 24, 28, 32, 160, 416, 512
	requested := byte(t.regs.Rax) & (x87State | sseState | avxState)
	area := make([]byte, avxOffset+avxSize)
	if address%alignment != 0 || t.Real.Read(address, area) != nil {
		return false
	}
	state := make([]byte, len(area))
	t.registerSet(unix.PTRACE_GETREGSET, unix.NT_X86_XSTATE, state)
	clear(state[lastInstructionAt:mxcsrAt]) // processors differ in these two fields
	le.PutUint32(state[mxcsrMaskAt:], 0xffff)
	for _, part := range []struct{ components, from, to int }{
		{x87State, 0, mxcsrAt}, {sseState | avxState, mxcsrAt, x87At}, {x87State, x87At, sseAt},
		{sseState, sseAt, sseEnd}, {avxState, avxOffset, len(area)},
	} {
		if int(requested)&part.components != 0 {
			copy(area[part.from:], state[part.from:part.to])
		}
	}
	area[usedAt] |= requested
	return t.Real.Write(address, area) == nil
}

// identify returns a leaf of cpuid for the processor of a profile.
func identify(leaf, subleaf uint32, profile kernel.Profile) (eax, ebx, ecx, edx uint64) {
	const (
		fma, movbe, xsave, osxsave, avx, f16c = 1 << 12, 1 << 22, 1 << 26, 1 << 27, 1 << 28, 1 << 29
		bmi1, avx2, bmi2, lzcnt               = 1 << 3, 1 << 5, 1 << 8, 1 << 5
		saveLeaf                              = 0xd
		saveSize                              = 2696 // with room for AVX-512, which the real xrstor may read
	)
	eax, ebx, ecx, edx = identifyV2(leaf)
	switch {
	case profile != kernel.X86V3:
	case leaf == 0:
		eax = saveLeaf
	case leaf == 1:
		ecx |= fma | movbe | xsave | osxsave | avx | f16c
	case leaf == 7 && subleaf == 0:
		ebx = bmi1 | avx2 | bmi2
	case leaf == saveLeaf && subleaf == 0:
		return x87State | sseState | avxState, saveSize, saveSize, 0
	case leaf == saveLeaf && subleaf == 2:
		return avxSize, avxOffset, 0, 0
	case leaf == 0x8000_0001:
		ecx |= lzcnt
	}
	return eax, ebx, ecx, edx
}

// identifyV2 returns a leaf of cpuid. It describes an x86-64-v2 processor with one core, with AES and PCLMULQDQ, and
// without AVX, XSAVE and RDRAND.
func identifyV2(leaf uint32) (eax, ebx, ecx, edx uint64) {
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
