// This file is added to package runtime by lab build -race. It defines the functions that Go's race.go expects from
// assembly code and from ThreadSanitizer. The compiler and the standard library call them at each access and at each
// synchronization, so the detector knows the same order of events as Go's own.

package runtime

import (
	"internal/abi"
	"internal/runtime/sys"
	_ "runtime/race" // the linker expects it
	"unsafe"
)

// labRaceEffects is set by the linker for -race=effects. A race then does not end the program, and goroutines are
// preempted before their accesses.
var labRaceEffects string

// racefuncenter starts each instrumented function, which returns to the address pc.
//
//go:nosplit
//go:noinline
func racefuncenter(pc uintptr) {
	if frame := labLinkAt(getfp()).parent; labShadow != nil {
		*labFrameAt(frame) = labFrame{address: frame, pc: uint32(pc)}
	}
}

//go:nosplit
func racefuncexit() {}

// The compiler calls the next four functions. It gives no size for a scalar, whose first byte stands for all.

//go:nosplit
func raceread(address uintptr) { labAccess(address, 1, labReads, sys.GetCallerPC()) }

//go:nosplit
func racewrite(address uintptr) { labAccess(address, 1, labWrites, sys.GetCallerPC()) }

//go:nosplit
func racereadrange(address, size uintptr) { labAccess(address, size, labReads, sys.GetCallerPC()) }

//go:nosplit
func racewriterange(address, size uintptr) { labAccess(address, size, labWrites, sys.GetCallerPC()) }

// The standard library calls the next functions, for maps, append, copy, channels and system calls.

//go:nosplit
func racereadpc(p unsafe.Pointer, _, _ uintptr) { labAccess(uintptr(p), 1, labReads, 0) }

//go:nosplit
func racewritepc(p unsafe.Pointer, _, _ uintptr) { labAccess(uintptr(p), 1, labWrites, 0) }

//go:nosplit
func racereadrangepc1(address, size, _ uintptr) { labAccess(address, size, labReads, 0) }

//go:nosplit
func racewriterangepc1(address, size, _ uintptr) { labAccess(address, size, labWrites, 0) }

//go:nosplit
func RaceRead(p unsafe.Pointer) { labAccess(uintptr(p), 1, labReads, 0) }

//go:nosplit
func RaceWrite(p unsafe.Pointer) { labAccess(uintptr(p), 1, labWrites, 0) }

//go:nosplit
func RaceReadRange(p unsafe.Pointer, size int) { labAccess(uintptr(p), uintptr(size), labReads, 0) }

//go:nosplit
func RaceWriteRange(p unsafe.Pointer, size int) { labAccess(uintptr(p), uintptr(size), labWrites, 0) }

// labBeforeAccess may preempt the goroutine before its access at the address pc. isNew means that the access is the first of
// its kind since the goroutine's last release.
//
//go:nosplit
func labBeforeAccess(pc uintptr, isNew bool) {
	const racyDelay = 1_000_000 // the longest delay, in nanoseconds, before an access that is known to race
	if gp := getg(); !lab.started || gp != gp.m.curg {
		return
	}
	if labRaceEffects == "" {
		labDelayAt(pc, 0)
		return
	}
	isNew = isNew && !labCodeAt(pc).isStandard // delays at its many sites would slow down correct programs
	// As at other points, the probability falls with the visits of a site.
	site := &labAccessSites[pc%uintptr(len(labAccessSites))]
	if site.racy || isNew {
		site.visits = min(site.visits+1, 1<<15)
	}
	switch {
	case site.racy && cheaprandn(2+uint32(site.visits)/64) == 0:
		labDelayAt(pc, racyDelay)
	case isNew && cheaprandn(4+uint32(site.visits)) == 0:
		labDelayAt(pc, labPointDelay)
	case lab.now >= lab.horizon:
		labDelayAt(pc, 0)
	}
}

// labDelayAt preempts the running goroutine, if Go could do so at the address pc, for at most so many nanoseconds.
//
//go:nosplit
func labDelayAt(pc uintptr, longest uint32) {
	gp := getg()
	if labCodeAt(pc).isUnsafe || !labMayPreempt(gp, pc-1) {
		return
	}
	gp.labPinned, gp.labWake = true, lab.now+int64(cheaprandn(longest))
	mcall(labDelay)
	gp.labPinned = false
}

// labIsAccessHook reports whether the compiler calls a function before accesses. The compiler expects no collection there,
// and the caller may have uninitialized pointers. So the collector treats the call like an asynchronous preemption.
func labIsAccessHook(f funcInfo) bool {
	if !f.valid() {
		return false
	}
	entry := f.entry()
	return entry == abi.FuncPCABIInternal(raceread) || entry == abi.FuncPCABIInternal(racewrite) ||
		entry == abi.FuncPCABIInternal(racereadrange) || entry == abi.FuncPCABIInternal(racewriterange)
}

// racecall executes the function of ThreadSanitizer that fn stands for.
//
//go:nosplit
//go:noinline
func racecall(fn *byte, a, b, c, _ uintptr) {
	if fn == &__tsan_malloc { // memory is forgotten when it is freed
		return
	}
	systemstack(func() {
		actor := labActorAt(a)
		switch fn {
		case &__tsan_init:
			*(*uintptr)(unsafe.Pointer(a)) = labNewActor(nil, 0)
		case &__tsan_go_start:
			*(*uintptr)(unsafe.Pointer(b)) = labNewActor(actor, c)
		case &__tsan_go_end:
			actor.forget()
			labActors.free(unsafe.Pointer(actor))
		case &__tsan_map_shadow:
			if labPageAt(a+b-1) == nil {
				labReportLimit(labHeapLimit)
			}
		case &__tsan_free:
			labForget(a, b)
		case &__tsan_finalizer_goroutine:
			actor.acquireAll()
		case &__tsan_acquire:
			actor.synchronize(b, labAcquire)
		case &__tsan_release:
			actor.synchronize(b, labReplace)
		case &__tsan_release_merge:
			actor.synchronize(b, labMerge)
		case &__tsan_release_acquire:
			actor.synchronize(b, labExchange)
		}
	})
}
