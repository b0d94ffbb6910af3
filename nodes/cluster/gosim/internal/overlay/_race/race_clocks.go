// This file is added to package runtime by lab build -race. It tracks which events happen before which, with vector clocks.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

const labSlots, labChunkSlots = 1 << (labEpochBit - labSlotBit), 64

// A labSlot is a position in all clocks. Its accesses count as ordered.
type labSlot struct {
	owner *labActor
	epoch uint32 // the last one that has ended
}

// A labClock has, for each slot, the last epoch that happens before its owner's next event. Clocks share their chunks
// until they change them, so idle goroutines cost little.
type labClock [labSlots / labChunkSlots]labBlock

type labChunk struct {
	users  uint32
	epochs [labChunkSlots]uint32
}

func (b labBlock) chunk() *labChunk { return (*labChunk)(b.pointer()) }

// share replaces a reference to a chunk.
func (b *labBlock) share(other labBlock) {
	if other != 0 {
		other.chunk().users++
	}
	if *b != 0 {
		b.chunk().users--
		if b.chunk().users == 0 {
			b.free(&labShadow.freeChunks)
		}
	}
	*b = other
}

// writable returns the epochs of a chunk. It copies a shared chunk first.
func (b *labBlock) writable() *[labChunkSlots]uint32 {
	if b.chunk().users != 1 {
		own := labAllocate(&labShadow.freeChunks, unsafe.Sizeof(labChunk{}))
		own.chunk().epochs = b.chunk().epochs
		b.share(own)
	}
	return &b.chunk().epochs
}

func (c *labClock) at(slot uintptr) uint32 {
	return c[slot/labChunkSlots].chunk().epochs[slot%labChunkSlots]
}

// advance adds all epochs of a slot that have ended.
func (c *labClock) advance(slot uintptr) {
	c[slot/labChunkSlots].writable()[slot%labChunkSlots] = labShadow.slots[slot].epoch
}

func (c *labClock) used() []labBlock { return c[:divRoundUp(labShadow.slotCount, labChunkSlots)] }

func (c *labClock) assign(other *labClock) {
	for i, b := range other.used() {
		if c[i] != b {
			c[i].share(b)
		}
	}
}

func (c *labClock) clear() { c.assign((*labClock)(labBlock(0).pointer())) }

// join raises each epoch to that of the other clock.
func (c *labClock) join(other *labClock) {
	for i, b := range other.used() {
		if b == c[i] || b == 0 {
			continue
		}
		own, theirs := &c[i].chunk().epochs, b.chunk().epochs[:min(labChunkSlots, labShadow.slotCount)]
		var behind, ahead int32 // only their signs count
		for j, epoch := range theirs {
			behind |= int32(own[j] - epoch)
			ahead |= int32(epoch - own[j])
		}
		if ahead >= 0 {
			c[i].share(b)
		} else if behind < 0 {
			own = c[i].writable()
			for j, epoch := range theirs {
				own[j] = max(own[j], epoch)
			}
		}
	}
}

// A labActor is a goroutine, or the runner of timers. g.racectx points to it.
type labActor struct {
	_        sys.NotInHeap
	now      labCell // its slot and current epoch; 0 until an access needs them
	accessed bool    // in the current epoch
	creator  uint32  // the address of the go statement
	resets   uint32  // the value of labResets to which the clock belongs
	clock    labClock
}

var labActors fixalloc

//go:nosplit
func labActorAt(context uintptr) *labActor { return (*labActor)(unsafe.Pointer(context)) }

// labNewActor returns an actor whose events happen after those of parent so far. parent may be nil.
func labNewActor(parent *labActor, creator uintptr) uintptr {
	a := (*labActor)(labActors.alloc())
	if parent != nil {
		parent.makeRoom()
		parent.release()
		a.clock.assign(&parent.clock)
	}
	a.creator, a.resets = uint32(creator), labResets
	return uintptr(unsafe.Pointer(a))
}

// findSlot prefers a free slot whose accesses all happen before the actor's, and then a new slot. Any other slot can hide
// a race, but cannot invent one.
func (a *labActor) findSlot() uintptr {
	const mostTries = 257 // odd, so that every slot gets its turn
	s := labShadow
	for range min(s.slotCount, mostTries) {
		s.nextSlot = (s.nextSlot + 1) % s.slotCount
		if slot := s.slots[s.nextSlot]; slot.owner == nil && slot.epoch <= min(a.clock.at(s.nextSlot), labMaxEpoch/2) {
			return s.nextSlot
		}
	}
	if s.slotCount < labSlots {
		s.slotCount++
		return s.slotCount - 1
	}
	labReportLimit(labSlotLimit)
	return s.nextSlot
}

func (a *labActor) takeSlot() {
	index := a.findSlot()
	slot := &labShadow.slots[index]
	if slot.owner != nil {
		slot.owner.leaveSlot()
	}
	if slot.epoch == labMaxEpoch {
		labResetShadow()
		a.makeRoom()
		a.takeSlot()
		return
	}
	slot.owner = a
	a.now = labCell(index)<<labSlotBit | labCell(slot.epoch+1)<<labEpochBit
}

func (a *labActor) leaveSlot() {
	a.release()
	if a.now != 0 {
		labShadow.slots[a.now.slot()].owner = nil
		a.now = 0
	}
}

// forget makes the actor's next event independent of all earlier events.
func (a *labActor) forget() {
	a.makeRoom()
	a.leaveSlot()
	a.clock.clear()
}

// release adds the actor's accesses to its clock, and starts the next epoch.
func (a *labActor) release() {
	if !a.accessed {
		return
	}
	a.accessed = false
	labShadow.slots[a.now.slot()].epoch++
	a.clock.advance(a.now.slot())
	if a.now.epoch() == labMaxEpoch {
		a.leaveSlot()
	} else {
		a.now += 1 << labEpochBit
	}
}

// acquireAll orders all events so far before the actor's next event.
func (a *labActor) acquireAll() {
	a.makeRoom()
	for slot := range labShadow.slotCount {
		if owner := labShadow.slots[slot].owner; owner != nil {
			owner.release()
		}
		a.clock.advance(slot)
	}
}

// The effects of a synchronization on the clock of its variable.
const (
	labAcquire  = iota // none; the actor learns the clock
	labReplace         // it becomes the actor's
	labMerge           // it learns the actor's
	labExchange        // it becomes the actor's, and the actor learns the earlier clock
)

// synchronize records an operation on a lock, a channel or another variable that orders events. a may be nil.
func (a *labActor) synchronize(address uintptr, effect int) {
	if a == nil {
		return
	}
	a.makeRoom()
	variable := labClockAt(address, effect != labAcquire)
	if variable == nil {
		return
	}
	if effect != labAcquire {
		a.release()
	}
	switch effect {
	case labAcquire:
		a.clock.join(variable)
	case labReplace:
		variable.assign(&a.clock)
	case labMerge:
		variable.join(&a.clock)
	case labExchange:
		for i := range variable.used() {
			a.clock[i], variable[i] = variable[i], a.clock[i]
		}
		a.clock.join(variable)
	}
}
