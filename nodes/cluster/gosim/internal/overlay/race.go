package overlay

import (
	"fmt"
	"regexp"
	"strings"
)

// This file connects the race detector in the folder _race. With the build tag race, the standard library reports its
// maps, channels, locks, timers and I/O to ThreadSanitizer, which needs cgo and threads. The detector takes its place.

// RaceFlags make the compiler report a package's accesses to memory.
const RaceFlags = "-race -d=checkptr=0"

// RaceEffects is the flag of the linker that lets races happen.
const RaceEffects = "-X=runtime.labRaceEffects=1"

// RacePackages returns the patterns of the standard library that need [RaceFlags]. The first group calls the functions of
// sync/atomic, which the flags keep from becoming instructions. The second has types that programs share by mistake.
func RacePackages() []string {
	return []string{
		"sync", "internal/sync", "internal/poll", "go/types",
		"bufio", "bytes", "container/...", "math/rand/...", "strings", "testing",
	}
}

// twinPrefix starts the name of a function that does the same as one of sync/atomic.
const twinPrefix = "plain"

func (e *editor) addRace() {
	e.addToRuntime("_race")
	e.link("sync/atomic", "lab_race.go", "labAtomic(address uintptr, reads, writes bool)", "labProgramCalls() bool")
	e.remove("runtime/race_amd64.s", "runtime/race_arm64.s", "sync/atomic/race.s")
	e.edit("runtime/race.go", func(text string) (string, error) {
		external := `(?m)^(//go:(cgo_import_static|linkname __tsan|linkname abigen|noescape).*|func .*[^{}\n])$`
		return regexp.MustCompile(external).ReplaceAllString(text, ""), nil
	})
	// The standard library keeps its intrinsics, so the atomic types must not call functions of those names.
	call := regexp.MustCompile(`\b(Load|Store|Swap|CompareAndSwap|Add|And|Or)(Int32|Int64|Uint32|Uint64|Uintptr|Pointer)\(`)
	for _, name := range []string{"sync/atomic/type.go", "sync/atomic/value.go"} {
		e.edit(name, func(text string) (string, error) { return call.ReplaceAllString(text, twinPrefix+"$0"), nil })
	}
	const notify = "racereleasemerge(unsafe.Pointer(l))" // Go's detector lacks this order, which Cond documents
	e.patch([]prologue{
		{"runtime/race.go", "raceinit", "labStartDetector()"},
		{"runtime/race.go", "racefini", "return"},
		{"runtime/chan.go", "racenotify", "if c.elemsize < 4 { labNotifySmall(c, idx, sg); return }"},
		{"runtime/sema.go", "notifyListNotifyOne", notify},
		{"runtime/sema.go", "notifyListNotifyAll", notify},
		{"runtime/sema.go", "notifyListWait", "defer raceacquire(unsafe.Pointer(l))"},
	}, []replacement{
		{"runtime/mgcmark.go", "isAsyncPreempt := ", "isAsyncPreempt := labIsAccessHook(frame.fn) || "},
		{"runtime/race.go", "if !iscgo && ", "if false && "},
		{"runtime/race.go", "abi.FuncPCABI0(racecallbackthunk)", "0"},
	})
}

// atomicEvent returns the statement that tells the detector of an atomic function's effect.
func atomicEvent(function string) string {
	reads, writes := !strings.HasPrefix(function, "Store"), "true"
	if strings.HasPrefix(function, "Load") {
		writes = "false"
	} else if strings.HasPrefix(function, "CompareAndSwap") {
		writes = "swapped"
	}
	return fmt.Sprintf("labAtomic(uintptr(labUnsafe.Pointer(addr)), %t, %s)", reads, writes)
}
