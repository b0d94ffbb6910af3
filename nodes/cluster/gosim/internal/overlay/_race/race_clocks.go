// This file is added to package runtime by lab build -race. It tracks which events happen before which, with vector clocks.
//
// A clock has a fixed number of slots. Goroutines that share a slot count as ordered, so sharing can hide a race, but
// cannot invent one.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

const labSlots = 64

// A labClock has, for each slot, the last epoch that happens before its owner's next event.
type labClock [labSlots]uint32

// A labActor is a goroutine, or the runner of timers. g.racectx points to it.
type labActor struct {
	_       sys.NotInHeap
	slot    uintptr
	creator uint32 // the address of the go statement
	clock   labClock
}

var labOrder struct {
	epochs labClock // the current epoch of each slot, which ends with a release
	owners [labSlots]int32
	last   uintptr // the slot that was assigned last
	used   uintptr // slots
	actors fixalloc
}

// labNewActor returns an actor whose events happen after those of parent so far. parent may be nil.
func labNewActor(parent *labActor, creator uintptr) uintptr {
	o := &labOrder
	slot := (o.last + 1) % labSlots
	if o.used < labSlots {
		slot, o.epochs[o.used] = o.used, 1
		o.used++
	}
	for i := range uintptr(labSlots) { // of the slots with the fewest owners, take the next in turn
		if other := (o.last + 1 + i) % labSlots; o.owners[other] < o.owners[slot] {
			slot = other
		}
	}
	o.last = slot
	o.owners[slot]++
	a := (*labActor)(o.actors.alloc())
	a.slot, a.creator = slot, uint32(creator)
	if parent != nil {
		parent.release()
		a.clock = parent.clock
	}
	return uintptr(unsafe.Pointer(a))
}

func (a *labActor) end() {
	labOrder.owners[a.slot]--
	labOrder.actors.free(unsafe.Pointer(a))
}

// release adds the actor's current epoch to its clock, and starts the next epoch.
func (a *labActor) release() {
	epoch := &labOrder.epochs[a.slot]
	a.clock[a.slot], *epoch = *epoch, min(*epoch+1, labMaxEpoch)
}

// acquireAll orders all events so far before the actor's next event.
func (a *labActor) acquireAll() {
	for slot := range labOrder.used {
		epoch := &labOrder.epochs[slot]
		a.clock[slot], *epoch = *epoch, min(*epoch+1, labMaxEpoch)
	}
}

// follows reports whether an access happens before the actor's next event.
func (a *labActor) follows(c labCell) bool {
	return c.slot() == a.slot || c.epoch() <= a.clock[c.slot()]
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
	variable := labClockAt(address, effect != labAcquire)
	if variable == nil {
		return
	}
	if effect != labAcquire {
		a.release()
	}
	own, other := a.clock[:labOrder.used], variable[:labOrder.used]
	switch effect {
	case labAcquire:
		for i, epoch := range other {
			own[i] = max(own[i], epoch)
		}
	case labReplace:
		copy(other, own)
	case labMerge:
		for i, epoch := range own {
			other[i] = max(other[i], epoch)
		}
	case labExchange:
		for i, epoch := range other {
			own[i], other[i] = max(own[i], epoch), own[i]
		}
	}
}
