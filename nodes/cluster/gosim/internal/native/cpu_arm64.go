//go:build linux

package native

import (
	"golang.org/x/sys/unix"
)

// This file emulates the system registers that would reveal the real machine. Before Linux 6.12 a process cannot trap
// the counter, and it can never trap the others. So lab replaces the instructions that read them; see patch_arm64.go.
// The registers that list features are left alone: programs read them only if AT_HWCAP has HWCAP_CPUID.

// The instructions that read a system register into x0. Their lowest bits select another target.
const (
	readVirtualCounter = 0xd53be040 // CNTVCT_EL0
	readOrderedCounter = 0xd53be0c0 // CNTVCTSS_EL0
	readFrequency      = 0xd53be000 // CNTFRQ_EL0
	readCacheType      = 0xd53b0020 // CTR_EL0
	readZeroingBlock   = 0xd53b00e0 // DCZID_EL0
	readModel          = 0xd5380000 // MIDR_EL1
	readRandom         = 0xd53b2400 // RNDR
	readReseeded       = 0xd53b2420 // RNDRRS

	targetBits = 0x1f
)

// trapped returns the instructions that become traps.
func trapped() [7]uint32 {
	return [...]uint32{
		readVirtualCounter, readOrderedCounter, readFrequency, readCacheType, readModel, readRandom, readReseeded,
	}
}

// trapFor returns the undefined instruction that stands for an element of [trapped].
func trapFor(index int) uint32 { return 0xab00 | uint32(index)<<5 }

// features returns AT_HWCAP: floating point and vectors, and the real processor's AES, SHA-1, SHA-2, CRC32 and atomics.
// Programs prefer those atomics to a store-exclusive, which a real interrupt can make fail.
func features() uint64 {
	const atFeatures, offered = 16, 0x1fb
	vector, _ := unix.Auxv()
	for _, entry := range vector {
		if entry[0] == atFeatures {
			return uint64(entry[1]) & offered
		}
	}
	return 0
}

// emulate executes the instruction at which the thread has faulted, if it is a revealing one.
func (t *thread) emulate(signal unix.Signal) bool {
	const (
		ticksPerSecond = 1e9
		cortexA72      = 0x410fd083 // as in /proc/cpuinfo
		smallLines     = 0x8443c003 // caches with lines of 32 bytes, so that a program flushes each real line
	)
	r, code := &t.regs, make([]byte, 4)
	if signal != unix.SIGILL && signal != unix.SIGSEGV || t.Real.Read(r.Pc, code) != nil {
		return false
	}
	instruction, target := le.Uint32(code)&^targetBits, le.Uint32(code)&targetBits
	for i, original := range trapped() {
		if instruction == trapFor(i) {
			instruction = original
		}
	}
	var value uint64
	switch instruction {
	case readVirtualCounter, readOrderedCounter:
		value = uint64(t.clock.now)
	case readFrequency:
		value = ticksPerSecond
	case readCacheType:
		value = smallLines
	case readModel:
		value = cortexA72
	case readRandom, readReseeded:
		value = t.random.Uint64()
		r.Pstate &^= conditionFlags // success
	default:
		return false
	}
	if int(target) < len(r.Regs) { // the last number discards the value
		r.Regs[target] = value
	}
	r.Pc += uint64(len(code))
	return true
}
