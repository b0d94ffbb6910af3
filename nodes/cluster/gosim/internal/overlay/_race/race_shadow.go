// This file is added to package runtime by lab build -race. It keeps the last accesses to each word of memory, and
// compares each new access with them.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// A labCell is one access to a word. From the lowest bit, it has a mask of the bytes (8 bits), the kind (2), the slot
// (6), the epoch (31), and the index of the stack (17). Zero is no access.
type labCell uint64

const (
	labReads    labCell = 0
	labWrites   labCell = 1 << 8
	labIsAtomic labCell = 1 << 9

	labBytes    labCell = 1<<8 - 1
	labMaxEpoch         = 1<<31 - 1
	labStackBit         = 47
)

func (c labCell) slot() uintptr { return uintptr(c >> 10 % labSlots) }
func (c labCell) epoch() uint32 { return uint32(c>>16) & labMaxEpoch }

// A labWord describes 8 bytes of the program's memory.
type labWord struct {
	cells  [3]labCell
	clocks [2]uint32 // for each half, the index of its clock, or 0
}

const (
	labPageWords = 1024
	labMaxRange  = 512 // of a larger access, only so many first bytes are checked
)

// A labTables holds all that the detector remembers of memory. Index 0 of each table is unused. When a table is full, the
// detector forgets everything. That invents no race: a chain of synchronizations between two accesses follows the first.
type labTables struct {
	_                                 sys.NotInHeap
	pageCount, clockCount, stackCount uint32
	freeClock                         uint32 // linked by their first slots
	pageOf                            [1 << 22]uint16
	stackOf                           [1 << 18]uint64 // a hash table; an entry has 47 bits of the hash, and the index
	stacks                            [1 << 17]labRaceStack
	clocks                            [1 << 17]labClock
	pages                             [1 << 12][labPageWords]labWord
}

var labShadow *labTables

func labStartDetector() {
	labOrder.actors.init(unsafe.Sizeof(labActor{}), nil, nil, &memstats.other_sys)
	labResetShadow()
}

func labResetShadow() {
	labCalls++
	if labShadow != nil {
		munmap(unsafe.Pointer(labShadow), unsafe.Sizeof(*labShadow))
	}
	if labShadow = (*labTables)(sysAllocOS(unsafe.Sizeof(*labShadow), "race")); labShadow == nil {
		throw("out of memory for the race detector")
	}
}

// labMakeRoom ensures that the tables have space for one more event.
func labMakeRoom() {
	const spare = 3
	s := labShadow
	if int(s.pageCount)+spare > len(s.pages) || int(s.clockCount)+spare > len(s.clocks) || int(s.stackCount)+spare > len(s.stacks) {
		labResetShadow()
	}
}

// labWordAt returns the shadow of an address. It returns nil outside the program's data and heap, and for an unused page
// unless create is set.
//
//go:nosplit
func labWordAt(address uintptr, create bool) *labWord {
	const heap, dataLimit = 0xc0 << 32, 1 << 30 // with the race detector, Go's heap has a fixed start
	if address >= dataLimit {
		address -= heap - dataLimit
	}
	s, page := labShadow, address/8/labPageWords
	if page >= uintptr(len(s.pageOf)) {
		return nil
	}
	if s.pageOf[page] == 0 {
		if !create {
			return nil
		}
		s.pageCount++
		s.pageOf[page] = uint16(s.pageCount)
	}
	return &s.pages[s.pageOf[page]%uint16(len(s.pages))][address/8%labPageWords]
}

// labClockAt returns the clock of a variable. It may return nil; see labWordAt.
func labClockAt(address uintptr, create bool) *labClock {
	labMakeRoom()
	s, w := labShadow, labWordAt(address, create)
	if w == nil {
		return nil
	}
	index := &w.clocks[address/4%2]
	switch {
	case *index != 0:
	case !create:
		return nil
	case s.freeClock != 0:
		*index, s.freeClock = s.freeClock, s.clocks[s.freeClock][0]
		s.clocks[*index] = labClock{}
	default:
		s.clockCount++
		*index = s.clockCount
	}
	return &s.clocks[*index]
}

// labForget removes the accesses and clocks of memory that was freed.
func labForget(address, size uintptr) {
	const pageBytes = 8 * labPageWords
	for end := address + size; address < end; address += 8 {
		w := labWordAt(address, false)
		switch {
		case w == nil:
			address = alignUp(address+1, pageBytes) - 8
		case *w != labWord{}:
			for _, index := range w.clocks {
				if index != 0 {
					labShadow.clocks[index][0], labShadow.freeClock = labShadow.freeClock, index
				}
			}
			*w = labWord{}
		}
	}
}

// labAccess checks and records an access of the running goroutine. It reports whether the access is the first of its kind
// since the goroutine's last release. pc is the place of an access of the program itself, and otherwise 0.
//
//go:nosplit
//go:noinline
func labAccess(address, size uintptr, kind labCell, pc uintptr) (isNew bool) {
	gp := getg()
	if gp.racectx == 0 || gp != gp.m.curg || size == 0 || address-gp.stack.lo < gp.stack.hi-gp.stack.lo {
		return false
	}
	if address >= firstmoduledata.covctrs && address < firstmoduledata.ecovctrs { // the compiler omits only a package's own
		return false
	}
	a := (*labActor)(unsafe.Pointer(gp.racectx))
	access := kind | labCell(a.slot)<<10 | labCell(labOrder.epochs[a.slot])<<16
	if w := labWordAt(address, false); w != nil && size == 1 {
		c := access | 1<<(address%8)
		mask := (1<<labStackBit-1)&^(labBytes|labWrites) | c // a write covers a read
		if w.cells[0]&mask == c || w.cells[1]&mask == c || w.cells[2]&mask == c {
			return false
		}
	}
	frame := getfp()
	systemstack(func() {
		labMakeRoom()
		access |= labCell(labRaceStackAt(gp, frame, pc, a.creator)) << labStackBit
		for end := address + min(size, labMaxRange); address < end; address = address&^7 + 8 {
			first, count := address%8, min(end-address, 8-address%8)
			if w := labWordAt(address, true); w != nil {
				w.add(a, access|(1<<count-1)<<first, address)
			}
		}
	})
	return true
}

// add compares an access with the earlier ones, and stores it. It replaces those whose every race it would also have.
func (w *labWord) add(a *labActor, access labCell, address uintptr) {
	place, merged := -1, access
	for i, old := range &w.cells {
		switch {
		case old == 0:
			place = i
		case (old^access)&^labBytes == 0: // a loop over bytes
			merged, w.cells[i], place = merged|old, 0, i
		case old&access&labBytes == 0:
		case !a.follows(old):
			if (old|access)&labWrites != 0 && old&access&labIsAtomic == 0 {
				labReportRace(access, old, address)
			}
		case old&^access&(labBytes|labWrites) == 0 && access&^old&labIsAtomic == 0:
			w.cells[i], place = 0, i
		}
	}
	if place < 0 {
		place = int(cheaprandn(uint32(len(w.cells))))
	}
	w.cells[place] = merged
}
