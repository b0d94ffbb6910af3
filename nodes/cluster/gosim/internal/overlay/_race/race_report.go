// This file is added to package runtime by lab build -race. It prints races, and the limits that the detector reaches.

package runtime

import (
	"internal/abi"
	"internal/runtime/syscall/linux"
	"internal/stringslite"
)

// The limits that can hide a race.
const (
	labSlotLimit = iota
	labMemoryLimit
	labHeapLimit
)

var labReachedLimits [3]bool

// labReportLimit prints a line when the detector first reaches a limit.
//
//go:yeswritebarrierrec
func labReportLimit(limit int) {
	if !labReachedLimits[limit] {
		labReachedLimits[limit] = true
		print(labRaceLimitMark, [...]string{
			labSlotLimit:   "it tells only 8,192 unordered goroutines apart\n",
			labMemoryLimit: "its memory was full, so it forgot the earlier accesses\n",
			labHeapLimit:   "it checks only the first 30 GiB of the heap\n",
		}[limit])
	}
}

// labAccessSites describes the accesses of the program for -race=effects, by a hash of their addresses.
var labAccessSites [1<<17 - 1]struct {
	visits uint16
	racy   bool
}

// labPrintedRaces is the number of races that -race=effects has printed.
var labPrintedRaces int

// labReportRace prints a race in the format of a crash, which package postmortem reads. It ends the program, unless that
// was built with -race=effects.
//
//go:yeswritebarrierrec
func labReportRace(access, earlier labCell, address uintptr) {
	const status, mostPrinted = 66, 10
	if !inheap(address) && (address < racedatastart || address >= racedataend) {
		return // stacks are reused without synchronization
	}
	mp := getg().m
	if labRaceEffects == "" {
		mp.dying = 1
		print("fatal error: data race\n\ngoroutine ", mp.curg.goid, " [", access.name(), "]:\n")
	} else {
		isNew := access.markSite()
		if isNew = earlier.markSite() || isNew; !isNew || labPrintedRaces == mostPrinted {
			return
		}
		labPrintedRaces++
		print("warning: data race\n\n", access.name(), " by goroutine ", mp.curg.goid, ":\n")
	}
	access.print()
	print("\nearlier ", earlier.name(), " by another goroutine:\n")
	earlier.print()
	print("\n")
	if labRaceEffects == "" {
		lab.exit = linux.ExitPanic
		exit(status)
	}
}

func (c labCell) name() string {
	return [...]string{"read", "write", "atomic read", "atomic write"}[c.kind()]
}

// markSite marks the program's innermost call in an access as racy, and reports whether that is new.
func (c labCell) markSite() (isNew bool) {
	for call := labShadow.calls[c>>labStackBit]; call.parent != 0; call = labShadow.calls[call.parent] {
		pc := call.pc
		if f := findfunc(uintptr(pc)); f.valid() && !stringslite.HasPrefix(funcname(f), "runtime.") {
			site := &labAccessSites[uintptr(pc)%uintptr(len(labAccessSites))]
			if isNew = !site.racy; isNew {
				site.racy, site.visits = true, 0
			}
			break
		}
	}
	return isNew
}

// print prints the stack of an access, without the detector's own functions.
func (c labCell) print() {
	call := labShadow.calls[c>>labStackBit]
	for ; call.parent != 0; call = labShadow.calls[call.parent] {
		f := findfunc(uintptr(call.pc) - 1)
		if !f.valid() {
			continue
		}
		for u, at := newInlineUnwinder(f, uintptr(call.pc)-1); at.valid(); at = u.next(at) {
			if called := u.srcFunc(at); called.funcID != abi.FuncIDWrapper && !labHidden(called.name()) {
				file, line := u.fileLine(at)
				printFuncName(called.name())
				print("()\n\t", file, ":", line, "\n")
			}
		}
	}
	if f := findfunc(uintptr(call.pc)); f.valid() && !labHidden(funcname(f)) {
		printcreatedby1(f, uintptr(call.pc), 0)
	}
}

func labHidden(function string) bool {
	for _, prefix := range [...]string{
		"runtime.lab", "runtime.race", "runtime.Race", "runtime.goexit", "runtime.rt0", "internal/race.", "sync/atomic.lab",
	} {
		if stringslite.HasPrefix(function, prefix) {
			return true
		}
	}
	return false
}
