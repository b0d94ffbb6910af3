package overlay

import (
	"fmt"
	"path"
)

// This file has the changes that only test binaries need. The folder _tests has their functions.

// FailureMark starts the line that a test binary prints whenever a test fails. The test's name follows, and then the
// calls that made it fail, the innermost first. Each call is a tab and FILE:LINE. The standard library is left out.
const FailureMark = "\x16=== ERROR "

// MissingMark starts the line that a test binary prints if package os/exec does not find a program. Its name follows.
const MissingMark = "\x16=== MISSING "

func (e *editor) addTests() {
	e.addToRuntime("_tests")
	e.link("testing", "lab.go", "labTestsStart()", "labTestFails(name string)")
	e.link("os/exec", "lab.go", "labMissing(program string)")
	e.files["runtime/lab_marks.go"] = fmt.Sprintf("package runtime\n\nconst labMissingMark, labFailureMark = %q, %q\n",
		MissingMark, FailureMark)
	const notFound = `return "", &Error{file, ErrNotFound}`
	e.patch([]prologue{
		{"testing/testing.go", "M.Run", "labTestsStart()"},
		{"testing/testing.go", "common.Fail", "labTestFails(c.name)"},
		{"testing/newcover.go", "coverReport", "return"}, // lab reads the counters from memory
		{"runtime/proc.go", "runExitHooks", "labFindLeaks(code)"},
		{"runtime/proc.go", "schedule", "labLeave()"},
		{"runtime/debug.go", "NumCPU", "return labCPUs()"},
		{"runtime/debug.go", "GOMAXPROCS", "return labMaxProcs(n)"},
		{"runtime/debug.go", "SetDefaultGOMAXPROCS", "labProcs = 0; return"},
		{"runtime/proc.go", "procresize", "labInitProcs(nprocs)"},
	}, []replacement{
		{"runtime/proc.go", "\n\n\tgogo(&gp.sched)\n", "\n\n\tlabSwitch(gp); gogo(&gp.sched)\n"},
		{"runtime/proc.go", "\n\texecute(gp, inheritTime)\n", "\n\tif labStops(gp) { goto top }; execute(gp, inheritTime)\n"},
		{"runtime/runtime2.go", "labPinned bool", "labPinned, labOfTest bool"},
		{"runtime/proc.go", "newg.parentGoid = callergp.goid", "newg.parentGoid = callergp.goid; labInherit(newg, callergp)"},
		{"runtime/symtab.go", "return gostringnocopy(&datap.filetab[fileoff])", "return labSourcePath(&datap.filetab[fileoff])"},
		{"runtime/metrics.go", "uint64(gomaxprocs)", "uint64(labMaxProcs(0))"},
		{"os/exec/lp_unix.go", notFound, "labMissing(file); " + notFound},
	})
	for _, p := range []prologue{
		{file: "crypto/md5/md5.go", function: "digest.Write"},
		{file: "crypto/sha1/sha1.go", function: "digest.Write"},
		{file: "crypto/internal/fips140/sha256/sha256.go", function: "Digest.Write"},
		{file: "crypto/internal/fips140/sha512/sha512.go", function: "Digest.Write"},
		{file: "crypto/internal/fips140/sha3/sha3.go", function: "Digest.Write"},
	} {
		p.code = "labDigest(len(p))"
		e.edit(p.file, p.apply)
		e.link(path.Dir(p.file), "lab.go", "labDigest(bytes int)")
	}
}

// addPolicies connects _tests/tests_policies.go. The calls are not in _guest, because any change to that code would
// change the schedules of all servers.
func (e *editor) addPolicies(race bool) {
	const point = "labPolicyPoint()"
	if race { // a server with -race=effects has its own switches, at accesses to memory
		const disable = `if t := &labShared().Test; labRaceEffects != "" && t.CPUs == 0 { t.SwitchPercent, t.ByPriority = 0, false }`
		e.patch([]prologue{{"runtime/lab_process.go", "labStart", disable}}, nil)
	}
	e.link("sync", "lab_policies.go", point)
	e.link("internal/sync", "lab_policies.go", point)
	e.patch([]prologue{
		{"runtime/chan.go", "chansend", point},
		{"runtime/chan.go", "chanrecv", point},
		{"runtime/select.go", "selectgo", point},
		{"internal/sync/mutex.go", "Mutex.Lock", point},
		{"sync/rwmutex.go", "RWMutex.RLock", point},
		{"sync/waitgroup.go", "WaitGroup.Wait", point},
		{"sync/cond.go", "Cond.Wait", point},
		{"sync/cond.go", "Cond.Signal", point},
		{"sync/cond.go", "Cond.Broadcast", point},
		{"sync/waitgroup.go", "WaitGroup.Done", point}, // not Add: a worker would finish before its peers have started
		{"runtime/proc.go", "goyield_m", "labPolicy.yielded.set(gp); gp.labPolicy.yieldedAt = lab.now"},
		{"runtime/proc.go", "runqput", "labReadied(gp)"},
	}, []replacement{
		{"runtime/proc.go", "labShuffle(pp)", "labShuffle(pp); labChoose(pp)"},
		{"runtime/runtime2.go", "labWake int64", "labWake int64; labPolicy labPolicyState"},
		{"runtime/lab_points.go", "if !yield ||", "if !yield && !(labContested() && labPolicyYields(site)) ||"},
	})
}
