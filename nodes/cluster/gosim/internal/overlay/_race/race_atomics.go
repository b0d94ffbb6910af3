// This file is added to package runtime by lab build -race. It has the hooks of package sync/atomic.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// labAtomic records an operation of sync/atomic. A store has only writes set, and a load only reads.
//
//go:linkname labAtomic
//go:nosplit
func labAtomic(address uintptr, reads, writes bool) {
	gp, kind := getg(), labReads|labIsAtomic
	if writes {
		kind = labWrites | labIsAtomic
	}
	orders := gp.raceignore == 0
	if reads && orders {
		racecall(&__tsan_acquire, gp.racectx, address, 0, 0)
	}
	if orders { // the others belong to the primitives of package sync
		labAccess(address, 1, kind, 0)
	}
	if writes && orders {
		racecall(&__tsan_release, gp.racectx, address, 0, 0) // an operation that also reads has the earlier clock
	}
}

// labStandardRoots has the first elements of the paths of the standard packages that use sync/atomic most.
var labStandardRoots = [...]string{
	"context", "crypto", "database", "encoding", "internal", "log", "math", "net", "os", "reflect", "sync", "testing",
}

// labCallers caches the package of each recent caller of an atomic function.
var labCallers [1021]struct {
	pc                   uintptr
	isAtomic, isStandard bool
}

// labProgramCalls reports whether the atomic function that calls it was called from outside the standard library. Only
// those calls are synchronization points, as in a build without -race.
//
//go:linkname labProgramCalls
//go:nosplit
//go:noinline
func labProgramCalls() bool {
	for record := (*[2]uintptr)(unsafe.Pointer(getfp())); record[0] != 0; {
		record = (*[2]uintptr)(unsafe.Pointer(record[0]))
		pc := record[1]
		c := &labCallers[pc%uintptr(len(labCallers))]
		if c.pc != pc {
			systemstack(func() {
				function := funcname(findfunc(pc))
				root, _, _ := stringslite.Cut(function, "/")
				root, _, _ = stringslite.Cut(root, ".")
				c.pc, c.isAtomic, c.isStandard = pc, stringslite.HasPrefix(function, "sync/atomic."), false
				for _, name := range &labStandardRoots {
					c.isStandard = c.isStandard || name == root
				}
			})
		}
		if !c.isAtomic {
			return !c.isStandard
		}
	}
	return false
}
