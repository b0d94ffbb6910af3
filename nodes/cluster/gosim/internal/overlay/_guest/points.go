// This file is added to package runtime by lab build. It preempts goroutines at synchronization points, which are just
// before and after an atomic operation, an Unlock or a close.

package runtime

import (
	"internal/abi"
	"internal/goarch"
	"unsafe"
)

const (
	labPointCost  = 25      // virtual nanoseconds, so that a loop that spins on an atomic variable reaches its timer
	labPointDelay = 200_000 // the longest delay in nanoseconds, as when Linux runs another thread
	labSiteBits   = 13
)

// labVisits counts the visits of each site, which is a hash of the three innermost return addresses at a point.
var labVisits [1 << labSiteBits]uint16

// labPoint is a synchronization point. Another goroutine may run first.
//
// The window of a check-then-act race is often a single point in code that rarely runs, and a uniform rate would spend
// nearly all preemptions in hot code. So the probability starts high at each site, and falls with the site's visits.
// Points use no fuel, so they do not change the rate of the preemptions and delays at steps.
//
// The caller may be pinned, or unable to grow its stack.
//
//go:linkname labPoint
//go:nosplit
//go:noinline
func labPoint() {
	gp := getg()
	if !lab.started || gp != gp.m.curg {
		return
	}
	lab.now += labPointCost
	site, caller := labSite(gp, getfp())
	yield, delay := lab.now >= lab.horizon, false
	if every := labShared().PreemptEvery; every > 0 {
		const yieldsPerDelay, maxVisits = 4, 1 << 14
		visits := min(labVisits[site]+1, maxVisits)
		labVisits[site] = visits
		oneIn, random := 2+every/64+uint32(visits/2), uint64(cheaprand())
		yield = yield || random*uint64(min(oneIn, 2*every)) < 1<<32 // an operation has two points
		delay = random*uint64(oneIn)*yieldsPerDelay < 1<<32
	}
	if !yield || !labMayPreempt(gp, caller) {
		return
	}
	if delay {
		gp.labWake = lab.now + int64(cheaprandn(labPointDelay))
		mcall(labDelay)
		return
	}
	mcall(goyield_m)
}

// labSite follows the frame pointers from the frame of labPoint. It returns the index of the site in labVisits, and an
// address in the function that has called the operation.
//
//go:nosplit
func labSite(gp *g, frame uintptr) (site, caller uintptr) {
	const multiplier = 0x9e3779b97f4a7c15 // for Fibonacci hashing
	for depth := 0; depth < 3 && frame >= gp.stack.lo && frame < gp.stack.hi-goarch.PtrSize; depth++ {
		record := (*[2]uintptr)(unsafe.Pointer(frame)) // the next frame, and the return address
		if depth == 1 {
			caller = record[1] - 1
		}
		site = (site + record[1]) * multiplier
		frame = record[0]
	}
	return site >> (64 - labSiteBits), caller
}

// labMayPreempt reports whether Go could preempt the running goroutine at the address pc. The compiler marks all of a
// nosplit function, and all of the runtime, as unsafe for preemption.
//
//go:nosplit
func labMayPreempt(gp *g, pc uintptr) (may bool) {
	if gp.throwsplit || gp.m.dying > 0 || !canPreemptM(gp.m) {
		return false
	}
	systemstack(func() {
		f := findfunc(pc)
		may = f.valid() && pcdatavalue(f, abi.PCDATA_UnsafePoint, pc) != abi.UnsafePointUnsafe && !isSystemGoroutine(gp, false)
	})
	return may
}
