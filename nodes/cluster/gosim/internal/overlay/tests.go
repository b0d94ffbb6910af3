package overlay

import (
	"path"
	"strconv"
)

// This file has the changes that only test binaries need. The folder _tests has their functions.

// FailureMark starts the line that a test binary prints whenever a test fails. The test's name follows.
const FailureMark = "\x16=== ERROR "

// MissingMark starts the line that a test binary prints if package os/exec does not find a program. Its name follows.
const MissingMark = "\x16=== MISSING "

func (e *editor) addTests() {
	e.addToRuntime("_tests")
	e.link("testing", "lab.go", "labTestsStart()", "labTestFails()")
	e.link("os/exec", "lab.go", "labMissing(program string)")
	e.files["runtime/lab_marks.go"] = "package runtime\n\nconst labMissingMark = " + strconv.Quote(MissingMark) + "\n"
	const notFound = `return "", &Error{file, ErrNotFound}`
	e.patch([]prologue{
		{"testing/testing.go", "M.Run", "labTestsStart()"},
		{"testing/testing.go", "common.Fail", "labTestFails(); print(" + strconv.Quote(FailureMark) + `, c.name, "\n")`},
		{"testing/newcover.go", "coverReport", "return"}, // lab reads the counters from memory
		{"runtime/proc.go", "runExitHooks", "labFindLeaks(code)"},
		{"runtime/proc.go", "schedule", "labLeave()"},
		{"runtime/debug.go", "NumCPU", "return labCPUs()"},
		{"runtime/debug.go", "GOMAXPROCS", "return labMaxProcs(n)"},
		{"runtime/debug.go", "SetDefaultGOMAXPROCS", "labProcs = 0; return"},
	}, []replacement{
		{"runtime/proc.go", "\n\n\tgogo(&gp.sched)\n", "\n\n\tlabSwitch(gp); gogo(&gp.sched)\n"},
		{"runtime/proc.go", "\n\texecute(gp, inheritTime)\n", "\n\tif labStops(gp) { goto top }; execute(gp, inheritTime)\n"},
		{"runtime/runtime2.go", "labPinned bool", "labPinned, labOfTest bool"},
		{"runtime/proc.go", "newg.parentGoid = callergp.goid", "newg.parentGoid = callergp.goid; labInherit(newg, callergp)"},
		{"runtime/symtab.go", "return gostringnocopy(&datap.filetab[fileoff])", "return labSourcePath(&datap.filetab[fileoff])"},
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
