// This file is added to package runtime by lab go test. It shows a test the machine that the seed has chosen.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// labProcs is the value of GOMAXPROCS that the program or its environment has set, or 0. There is one thread in any case.
var labProcs int

func labCPUs() int { return max(1, int(labShared().Test.CPUs)) }

// labInitProcs keeps the value that the runtime of a test binary has read from the variable GOMAXPROCS.
func labInitProcs(n int32) {
	if gomaxprocs == 0 && sched.customGOMAXPROCS && labShared().Test.CPUs != 0 {
		labProcs = int(n)
	}
}

func labMaxProcs(n int) (previous int) {
	if previous = labProcs; previous == 0 {
		previous = labCPUs()
	}
	if n > 0 {
		labProcs = n
	}
	return previous
}

// labPaths holds the results of labSourcePath, which may not allocate.
var labPaths struct {
	used, count int
	text        [1 << 19]byte
	table       [1 << 13]struct {
		name, start uintptr
	}
}

// labSourcePath returns the place on the simulated machine of a file name that -trimpath has shortened.
func labSourcePath(name *byte) string {
	test, file, p := &labShared().Test, gostringnocopy(name), &labPaths
	rest, own := stringslite.CutPrefix(file, gostringnocopy(&test.TrimmedRoot[0]))
	if !own || rest == file {
		return file
	}
	for i := uintptr(unsafe.Pointer(name)); ; i++ {
		e := &p.table[i%uintptr(len(p.table))]
		if e.name == 0 {
			root := gostringnocopy(&test.Root[0])
			if p.used+len(root)+len(rest) >= len(p.text) || p.count == len(p.table)/2 {
				return file
			}
			e.name, e.start = uintptr(unsafe.Pointer(name)), uintptr(p.used)
			p.used += copy(p.text[p.used:], root)
			p.used += copy(p.text[p.used:], rest) + 1
			p.count++
		}
		if e.name == uintptr(unsafe.Pointer(name)) {
			return gostringnocopy(&p.text[e.start])
		}
	}
}

// labDigest charges a test for computing the hash of some bytes, at 1 GB per second.
//
//go:linkname labDigest
func labDigest(bytes int) {
	if labTest.started {
		lab.now += int64(bytes)
		labRequestPreemption()
	}
}

// labMissing is called if package os/exec does not find a program.
//
//go:linkname labMissing
func labMissing(program string) {
	if labShared().Test.CPUs != 0 { // the program is a test binary
		print(labMissingMark, program, "\n")
	}
}
