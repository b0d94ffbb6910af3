// This file is added to package runtime by lab build -race. It keeps the stacks of accesses, and prints races.

package runtime

import (
	"internal/abi"
	"internal/goarch"
	"internal/runtime/syscall/linux"
	"internal/stringslite"
	"unsafe"
)

// A labRaceStack has return addresses, innermost first.
type labRaceStack struct {
	calls   [15]uint32
	creator uint32
}

// labCalls counts the calls of instrumented functions. While it stays the same, an access in a loop has the same stack.
var labCalls uint64

var labRecentStacks [61]struct {
	pc, frame uintptr
	calls     uint64
	stack     uint32
}

// labRaceStackAt is labSaveRaceStack with a cache for the access at the address pc, unless that is 0.
func labRaceStackAt(gp *g, frame, pc uintptr, creator uint32) uint32 {
	r := &labRecentStacks[pc%uintptr(len(labRecentStacks))]
	if pc == 0 || r.pc != pc || r.frame != frame || r.calls != labCalls {
		r.pc, r.frame, r.calls, r.stack = pc, frame, labCalls, labSaveRaceStack(gp, frame, creator)
	}
	return r.stack
}

// labSaveRaceStack follows the frame pointers of a goroutine, and returns the index of that stack in labTables.stacks.
func labSaveRaceStack(gp *g, frame uintptr, creator uint32) uint32 {
	const multiplier, indexMask = 0x9e3779b97f4a7c15, 1<<(64-labStackBit) - 1
	stack, hash := labRaceStack{creator: creator}, uint64(creator)
	low, size := gp.stack.lo, gp.stack.hi-gp.stack.lo-goarch.PtrSize
	for i := 0; i < len(stack.calls) && frame-low < size; i++ {
		record := (*[2]uintptr)(unsafe.Pointer(frame))
		frame, stack.calls[i] = record[0], uint32(record[1])
		hash = (hash + uint64(record[1])) * multiplier
	}
	s := labShadow
	for place := hash >> 46; ; place++ {
		entry := &s.stackOf[place%uint64(len(s.stackOf))]
		if *entry == 0 {
			s.stackCount++
			*entry, s.stacks[s.stackCount] = hash&^indexMask|uint64(s.stackCount), stack
		}
		if (*entry^hash)&^indexMask == 0 {
			return uint32(*entry & indexMask)
		}
	}
}

// labAccessSites describes the accesses of the program for -race=effects, by a hash of their addresses.
var labAccessSites [1<<15 - 19]struct {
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
	return [...]string{"read", "write", "atomic read", "atomic write"}[c>>8%4]
}

// markSite marks the program's innermost call in an access as racy, and reports whether that is new.
func (c labCell) markSite() (isNew bool) {
	for _, pc := range &labShadow.stacks[c>>labStackBit].calls {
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
	stack := &labShadow.stacks[c>>labStackBit]
	for _, pc := range &stack.calls {
		f := findfunc(uintptr(pc) - 1)
		if !f.valid() {
			break
		}
		for u, at := newInlineUnwinder(f, uintptr(pc)-1); at.valid(); at = u.next(at) {
			if called := u.srcFunc(at); called.funcID != abi.FuncIDWrapper && !labHidden(called.name()) {
				file, line := u.fileLine(at)
				printFuncName(called.name())
				print("()\n\t", file, ":", line, "\n")
			}
		}
	}
	if f := findfunc(uintptr(stack.creator)); f.valid() && !labHidden(funcname(f)) {
		printcreatedby1(f, uintptr(stack.creator), 0)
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
