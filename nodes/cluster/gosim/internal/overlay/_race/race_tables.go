// This file is added to package runtime by lab build -race. It manages the detector's memory.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// A labTables holds all that the detector remembers. When it is full, the detector forgets everything. That invents no
// race: a chain of synchronizations between two accesses follows the first.
type labTables struct {
	_                      sys.NotInHeap
	used, limit            labBlock
	freeClocks, freeChunks labBlock
	freeOverflows          [20]labBlock // by size class
	slotCount, nextSlot    uintptr
	callCount              uint32
	frames                 [1 << 10]labFrame
	slots                  [labSlots]labSlot
	callOf                 [1 << (64 - labStackBit - 16)][1 << 16]uint32 // hash tables, by the parent's index
	pageOf                 [1 << 22]labBlock
	calls                  [1 << (64 - labStackBit)]labCall
}

// A labBlock is an offset in the memory after the tables, in units of labUnit bytes. Block 0 has only zeros.
type labBlock uint32

const labUnit, labFirstBlock = 32, (unsafe.Sizeof(labTables{})>>21 + 1) << 21

var (
	labShadow *labTables
	labResets uint32
)

//go:nosplit
func (b labBlock) pointer() unsafe.Pointer {
	return add(unsafe.Pointer(labShadow), labFirstBlock+uintptr(b)*labUnit)
}

// labAllocate returns size bytes of zeros. It prefers a block from a free list.
func labAllocate(list *labBlock, size uintptr) labBlock {
	if b := *list; b != 0 {
		*list = *(*labBlock)(b.pointer())
		memclrNoHeapPointers(b.pointer(), size)
		return b
	}
	b := labShadow.used
	labShadow.used += labBlock(divRoundUp(size, labUnit))
	return b
}

func (b labBlock) free(list *labBlock) { *(*labBlock)(b.pointer()), *list = *list, b }

func labStartDetector() {
	labActors.init(unsafe.Sizeof(labActor{}), nil, nil, &memstats.other_sys)
	labResetShadow()
}

func labResetShadow() {
	const noReserve, spare = 0x4000, 16 << 20 // one event allocates less than spare
	size := 200<<20 + uintptr(min(labShared().MemoryLimit/2, 64<<30))
	if s := labShadow; s != nil {
		labReportLimit(labMemoryLimit)
		for _, slot := range s.slots[:s.slotCount] {
			if slot.owner != nil {
				slot.owner.now = 0
			}
		}
		munmap(unsafe.Pointer(s), size)
		labResets++
	}
	p, errno := mmap(nil, size, _PROT_READ|_PROT_WRITE, _MAP_ANON|_MAP_PRIVATE|noReserve, -1, 0)
	if errno != 0 {
		throw("out of memory for the race detector")
	}
	labShadow = (*labTables)(p)
	labShadow.used, labShadow.limit = pageSize/labUnit, labBlock((size-labFirstBlock-spare)/labUnit)
	labMapped(add(p, labFirstBlock), size-labFirstBlock)
}

// makeRoom ensures that the tables have space for one more event of the actor. It must precede each use of its clock.
func (a *labActor) makeRoom() {
	if s := labShadow; s.used > s.limit || int(s.callCount) > len(s.calls)-3*labMaxFrames {
		labResetShadow()
	}
	if a.resets != labResets {
		*a = labActor{creator: a.creator, resets: labResets}
	}
}
