package overlay

import (
	"cmp"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
)

// This file connects the race detector in the folder _race. With the build tag race, the standard library reports its
// maps, channels, locks, timers and I/O to ThreadSanitizer, which needs cgo and threads. The detector takes its place.

// RaceFlags make the compiler report a package's accesses to memory.
const RaceFlags = "-race -d=checkptr=0"

// RaceEffects is the flag of the linker that lets races happen.
const RaceEffects = "-X=runtime.labRaceEffects=1"

// RaceLimitMark starts the line that a program prints when its detector reaches a limit.
const RaceLimitMark = "the race detector may have missed races: "

// RacePackages returns the patterns of the standard library that get [RaceFlags] even if -racepkg omits them. The first
// group calls the functions of sync/atomic, which the flags keep from becoming instructions. The second has types that
// programs share by mistake.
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
	e.link("sync/atomic", "lab_race.go", "labAtomic(address, size uintptr, reads, writes bool)", "labProgramCalls() bool")
	e.remove("runtime/race_amd64.s", "runtime/race_arm64.s", "sync/atomic/race.s",
		"runtime/race/race_v1_amd64.go", "runtime/race/race_linux_arm64.syso")
	e.addRaceNames()
	e.edit("runtime/race.go", func(text string) (string, error) {
		external := `(?m)^(//go:(cgo_import_static|linkname __tsan|linkname abigen|noescape).*|func .*[^{}\n])$`
		return regexp.MustCompile(external).ReplaceAllString(text, ""), nil
	})
	// The standard library keeps its intrinsics, so the atomic types must not call functions of those names.
	call := regexp.MustCompile(`\b(Load|Store|Swap|CompareAndSwap|Add|And|Or)(Int32|Int64|Uint32|Uint64|Uintptr|Pointer)\(`)
	for _, name := range []string{"sync/atomic/type.go", "sync/atomic/value.go"} {
		e.edit(name, func(text string) (string, error) { return call.ReplaceAllString(text, twinPrefix+"$0"), nil })
	}
	// Cond documents that a signal precedes the Wait that it ends. Go's detector lacks this order.
	const notify, notified = "racereleasemerge(unsafe.Pointer(l))", "if less(t, l.notify) {"
	const wake = "if p := unsafe.Pointer(s); s.g.waitreason == waitReasonSyncCondWait { racerelease(p); raceacquireg(s.g, p) }"
	// Go's detector orders the timers of each processor. With one processor, that would order all timers.
	const runTimer = "raceacquirectx(tsLocal.raceCtx, "
	e.patch([]prologue{
		{"runtime/race.go", "raceinit", "labStartDetector()"},
		{"runtime/race.go", "racefini", "return"},
		{"runtime/stack.go", "copystack", "clear(labShadow.frames[:])"},
		{"runtime/sema.go", "notifyListNotifyOne", notify},
		{"runtime/sema.go", "notifyListNotifyAll", notify},
		{"runtime/sema.go", "readyWithTime", wake},
	}, []replacement{
		{"runtime/sema.go", notified, notified + " raceacquire(unsafe.Pointer(l))"},
		{"runtime/time.go", runTimer, "if bubble == nil { labActorAt(tsLocal.raceCtx).forget() }; " + runTimer},
		{"sync/pool.go", "poolRaceHash [128]", "poolRaceHash [8191]"}, // objects with one hash share a clock
		{"runtime/mgcmark.go", "isAsyncPreempt := ", "isAsyncPreempt := labIsAccessHook(frame.fn) || "},
		{"runtime/race.go", "if !iscgo && ", "if false && "},
		{"runtime/race.go", "abi.FuncPCABI0(racecallbackthunk)", "0"},
	})
}

// addRaceNames gives the detector RaceLimitMark, and the first elements of the standard library's import paths.
func (e *editor) addRaceNames() {
	entries, err := fs.ReadDir(e.src, ".")
	e.err = cmp.Or(e.err, err)
	var roots []string
	for _, entry := range entries {
		if entry.IsDir() {
			roots = append(roots, strconv.Quote(entry.Name()))
		}
	}
	e.files["runtime/lab_race_names.go"] = fmt.Sprintf("package runtime\n\nconst labRaceLimitMark = %q\n\n"+
		"func labIsStandardRoot(name string) bool { switch name { case %s: return true }; return false }\n",
		RaceLimitMark, strings.Join(roots, ", "))
}

// atomicEvent returns the statement that tells the detector of an atomic function's effect.
func atomicEvent(function string) string {
	reads, writes := !strings.HasPrefix(function, "Store"), "true"
	if strings.HasPrefix(function, "Load") {
		writes = "false"
	} else if strings.HasPrefix(function, "CompareAndSwap") {
		writes = "swapped"
	}
	return fmt.Sprintf("labAtomic(uintptr(labUnsafe.Pointer(addr)), labUnsafe.Sizeof(*addr), %t, %s)", reads, writes)
}
