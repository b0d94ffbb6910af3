// This file is added to package runtime by lab build -race. It has the hooks of package sync/atomic.

package runtime

import (
	"internal/stringslite"
	_ "unsafe"
)

// labAtomic records an operation of sync/atomic. A store has only writes set, and a load only reads.
//
//go:linkname labAtomic
//go:nosplit
func labAtomic(address, size uintptr, reads, writes bool) {
	gp, kind := getg(), labReads|labIsAtomic
	if writes {
		kind = labWrites | labIsAtomic
	}
	orders := gp.raceignore == 0
	if reads && orders {
		racecall(&__tsan_acquire, gp.racectx, address, 0, 0)
	}
	if orders { // the others belong to the primitives of package sync
		labAccess(address, size, kind, 0)
	}
	if writes && orders {
		racecall(&__tsan_release, gp.racectx, address, 0, 0) // an operation that also reads has the earlier clock
	}
}

// A labCode describes the package of the code at an address.
type labCode struct {
	pc                   uint32
	isAtomic, isStandard bool
	isUnsafe             bool // it must not be preempted between two calls
}

var labRecentCode [1 << 14]labCode

//go:nosplit
func labCodeAt(pc uintptr) *labCode {
	c := &labRecentCode[pc/8%uintptr(len(labRecentCode))]
	if c.pc != uint32(pc) {
		systemstack(func() {
			function, _, _ := stringslite.Cut(funcname(findfunc(pc)), "[")
			root, _, nested := stringslite.Cut(function, "/")
			if !nested {
				root, _, _ = stringslite.Cut(root, ".")
			}
			isAtomic := stringslite.HasPrefix(function, "sync/atomic.")
			*c = labCode{uint32(pc), isAtomic, labIsStandardRoot(root), root == "reflect" || root == "internal"}
		})
	}
	return c
}

// labProgramCalls reports whether the atomic function that calls it was called from outside the standard library. Only
// those calls are synchronization points, as in a build without -race.
//
//go:linkname labProgramCalls
//go:nosplit
//go:noinline
func labProgramCalls() bool {
	for link := labLinkAt(getfp()); link.parent != 0; {
		link = labLinkAt(link.parent)
		if c := labCodeAt(link.pc); !c.isAtomic {
			return !c.isStandard
		}
	}
	return false
}
