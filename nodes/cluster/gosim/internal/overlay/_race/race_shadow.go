// This file is added to package runtime by lab build -race. It compares each access with the earlier accesses to the same
// bytes. It drops an access only when a later one would have all its races.

package runtime

import "unsafe"

// A labCell is one access to a word. From the lowest bit, it has a mask of the bytes, the kind, the slot, the epoch, and
// the stack. Zero is no access.
type labCell uint64

const (
	labBytes    labCell = 1<<8 - 1
	labReads    labCell = 0
	labWrites   labCell = 1 << 8
	labIsAtomic labCell = 1 << 9

	labSlotBit, labEpochBit, labStackBit = 10, 23, 43

	labMaxEpoch = 1<<(labStackBit-labEpochBit) - 1
)

func (c labCell) kind() uintptr { return uintptr(c >> 8 % 4) }
func (c labCell) slot() uintptr { return uintptr(c >> labSlotBit % labSlots) }
func (c labCell) epoch() uint32 { return uint32(c>>labEpochBit) & labMaxEpoch }

// footprint has a byte for each kind of access. The byte of the cell's kind is its mask.
func (c labCell) footprint() uint32 { return uint32(c&labBytes) << (8 * c.kind()) }

// conflicts returns the footprints of the accesses that race with c unless they are ordered.
func (c labCell) conflicts() uint32 {
	const read, write, atomicRead, atomicWrite = 1, 1 << 8, 1 << 16, 1 << 24
	kinds := [...]uint32{write | atomicWrite, read | write | atomicRead | atomicWrite, write, read | write}
	return uint32(c&labBytes) * kinds[c.kind()]
}

// A labWord describes 8 bytes of the program's memory.
type labWord struct {
	cells               [3]labCell
	overflow, variables labBlock
}

// A labOverflow has the accesses that do not fit into their labWord, oldest first. It takes 128<<class bytes.
type labOverflow struct {
	count, class, footprints uint32
	cells                    [1 << 24]labCell
}

// A labVariable is the clock of an address. The variables of one word form a list.
type labVariable struct {
	next   labBlock
	offset uint32
	clock  labClock
}

func (b labBlock) overflow() *labOverflow { return (*labOverflow)(b.pointer()) }
func (b labBlock) variable() *labVariable { return (*labVariable)(b.pointer()) }

// labPageAt returns the entry of an address in pageOf, or nil outside the program's data and heap.
//
//go:nosplit
func labPageAt(address uintptr) *labBlock {
	const heap, dataLimit = 0xc0 << 32, 2 << 30 // with the race detector, Go's heap has a fixed start
	if address >= dataLimit {
		address -= heap - dataLimit
	}
	if address/pageSize >= uintptr(len(labShadow.pageOf)) {
		return nil
	}
	return &labShadow.pageOf[address/pageSize]
}

type labPage [pageSize / 8]labWord

// labWordsAt returns the shadow of the addresses before end, as far as their first page extends. It returns nil if
// labPageAt does, and for an unused page unless create is set.
func labWordsAt(address, end uintptr, create bool) []labWord {
	page := labPageAt(address)
	if page == nil || *page == 0 && !create {
		return nil
	}
	if *page == 0 {
		*page = labAllocate(page, unsafe.Sizeof(labPage{}))
	}
	return (*labPage)(page.pointer())[address%pageSize/8 : min(end+7-alignDown(address, pageSize), pageSize)/8]
}

// labClockAt returns the clock of a variable. It may return nil; see labWordsAt.
func labClockAt(address uintptr, create bool) *labClock {
	words, offset := labWordsAt(address, address+1, create), uint32(address%8)
	if words == nil {
		return nil
	}
	link := &words[0].variables
	for *link != 0 && link.variable().offset != offset {
		link = &link.variable().next
	}
	if *link == 0 {
		if !create {
			return nil
		}
		*link = labAllocate(&labShadow.freeClocks, unsafe.Sizeof(labVariable{}))
		link.variable().offset = offset
	}
	return &link.variable().clock
}

// labForget removes the accesses and clocks of memory that was freed.
func labForget(address, size uintptr) {
	for end := address + size; address < end; address = alignUp(address+1, pageSize) {
		words := labWordsAt(address, end, false)
		for i := range words {
			w := &words[i]
			w.freeOverflow()
			for b := w.variables; b != 0; b = w.variables {
				w.variables = b.variable().next
				b.variable().clock.clear()
				b.free(&labShadow.freeClocks)
			}
		}
		clear(words)
	}
}

// labAccess checks and records an access of the running goroutine. pc is the place of an access that the compiler has
// reported, and otherwise 0. Another goroutine may run before such an access.
//
//go:nosplit
//go:noinline
func labAccess(address, size uintptr, kind labCell, pc uintptr) {
	gp := getg()
	isNew := address-gp.stack.lo >= gp.stack.hi-gp.stack.lo && address >= racedatastart && gp.racectx != 0
	if isNew && address%8+size <= 8 {
		if page := labPageAt(address); page != nil && *page != 0 {
			w := &(*labPage)(page.pointer())[address%pageSize/8]
			c := kind | labActorAt(gp.racectx).now | (1<<(size%16)-1)<<(address%8)
			mask := (1<<labStackBit-1)&^(labBytes|labWrites) | c // a write covers a read
			isNew = w.cells[0]&mask != c && w.cells[1]&mask != c && w.cells[2]&mask != c
		}
	}
	printed := labPrintedRaces
	// The compiler omits only a package's own coverage counters.
	if isNew && gp == gp.m.curg && (address >= firstmoduledata.ecovctrs || address < firstmoduledata.covctrs) {
		frame := labLinkAt(getfp()).parent
		systemstack(func() { labRecordAccess(gp, address, address+size, kind, frame, pc) })
	}
	if pc == 0 {
		return
	}
	lab.now++ // so that a loop that spins on a plain variable ends its turn
	// After a report, the other access may be waiting for this one.
	if (labRaceEffects != "" || lab.now >= lab.horizon) && printed == labPrintedRaces {
		labBeforeAccess(pc, isNew)
	}
}

// labRecordAccess is the slow path of labAccess. frame belongs to the hook.
func labRecordAccess(gp *g, address, end uintptr, kind labCell, frame, pc uintptr) {
	a, hook := labActorAt(gp.racectx), labLinkAt(frame)
	for address < end {
		a.makeRoom()
		if a.now == 0 {
			a.takeSlot()
		}
		a.accessed = true
		stack := labPush(labCallersOf(gp, hook.parent, pc != 0, labMaxFrames), uint32(hook.pc))
		access, words := kind|a.now|labCell(stack)<<labStackBit, labWordsAt(address, end, true)
		if words == nil {
			return
		}
		if size := end - address; address%8+size <= 8 {
			words[0].add(a, access|(1<<size-1)<<(address%8), address)
			return
		}
		for i := 0; i < len(words); {
			w, count := &words[i], min(end-address, 8-address%8)
			before := *w
			w.add(a, access|(1<<count-1)<<(address%8), address)
			i, address = i+1, address+count
			// Most words of a buffer have the same history, and so the same result.
			for count == 8 && w.overflow|before.overflow == 0 && i < len(words)-1 && words[i].sameAs(&before) {
				words[i].cells = w.cells
				i, address = i+1, address+8
			}
		}
	}
}

func (w *labWord) sameAs(v *labWord) bool {
	return (w.cells[0]^v.cells[0])|(w.cells[1]^v.cells[1])|(w.cells[2]^v.cells[2]) == 0 && w.overflow == v.overflow
}

// compare reports a race between an access and an old one. It returns the part of the old access that is still needed.
func (a *labActor) compare(access, old labCell, address uintptr) labCell {
	if old.slot() != access.slot() && old.epoch() > a.clock.at(old.slot()) {
		if old.footprint()&access.conflicts() == 0 {
			return old
		}
		labReportRace(access, old, address)
	}
	if old&^access&labWrites != 0 || access&^old&labIsAtomic != 0 {
		return old
	}
	if old&^access&labBytes == 0 {
		return 0
	}
	return old &^ (access & labBytes)
}

// add compares an access with the earlier ones, and stores it.
func (w *labWord) add(a *labActor, access labCell, address uintptr) {
	if o := w.overflow.overflow(); w.overflow != 0 && o.footprints&access.conflicts() != 0 {
		cells := o.cells[:o.count]
		o.count, o.footprints = 0, 0
		for _, old := range cells {
			o.push(a.compare(access, old, address))
		}
		if o.count == 0 {
			w.freeOverflow()
		}
	}
	place, merged := -1, access
	for i := len(w.cells) - 1; i >= 0; i-- {
		old := w.cells[i]
		if (old^access)&^labBytes == 0 { // a loop over bytes
			merged, old = merged|old, 0
		} else if old&access&labBytes != 0 {
			old = a.compare(access, old, address)
		}
		w.cells[i] = old
		if old == 0 {
			place = i
		}
	}
	if place < 0 {
		place = w.spill()
	}
	w.cells[place] = merged
}

// spill moves a cell to the overflow, and returns its index. It prefers a read, which other reads need not visit.
func (w *labWord) spill() int {
	o := w.overflow.overflow()
	place := int(o.count) % len(w.cells)
	for i := 0; i < len(w.cells) && w.cells[place]&labWrites != 0; i++ {
		place = (place + 1) % len(w.cells)
	}
	if w.overflow == 0 || o.count == 16<<o.class-2 {
		if labShadow.used > labShadow.limit { // the next event resets the tables
			return place
		}
		class := uint32(0)
		for needed := o.prune(); 8<<class < needed; {
			class++
		}
		b := labAllocate(&labShadow.freeOverflows[class], 128<<class)
		b.overflow().class = class
		for _, c := range o.cells[:o.count] {
			b.overflow().push(c)
		}
		w.freeOverflow()
		w.overflow = b
	}
	w.overflow.overflow().push(w.cells[place])
	return place
}

func (w *labWord) freeOverflow() {
	if w.overflow != 0 {
		w.overflow.free(&labShadow.freeOverflows[w.overflow.overflow().class])
		w.overflow = 0
	}
}

func (o *labOverflow) push(c labCell) {
	if c != 0 {
		o.cells[o.count] = c
		o.count++
		o.footprints |= c.footprint()
	}
}

// labLaterFootprints is zero outside prune.
var labLaterFootprints [labSlots]uint32

// prune clears the accesses that their slots have repeated since. It returns the number of the others.
func (o *labOverflow) prune() (needed uint32) {
	for i := int(o.count) - 1; i >= 0; i-- {
		c := o.cells[i]
		if later := &labLaterFootprints[c.slot()]; c.footprint()&^*later == 0 {
			o.cells[i] = 0
		} else {
			*later |= c.footprint()
			needed++
		}
	}
	for _, c := range o.cells[:o.count] {
		labLaterFootprints[c.slot()] = 0
	}
	return needed
}
