//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/system"
)

// This file has the futexes whose word names their owner: priority-inheritance (PI) futexes and robust futexes.

// The parts of such a word.
const hasWaiters, ownerDied, ownerBits = 1 << 31, 1 << 30, 1<<30 - 1

// lockFutex acquires a PI futex. Threads have no priorities, so the oldest waiter gets the futex.
func (t *thread) lockFutex(c *kernel.Call, key futexKey) (err error) {
	address, tries := c.Args[0], futexOperation(c) == futexTryLockPI
	if !c.Blocked() && !tries {
		t.futex.granted = false
		if t.futex.deadline, err = system.LoadTimeout(c, c.Args[3]); err != nil {
			return err
		}
	}
	if c.Blocked() && t.futex.granted {
		return nil
	}
	if t.futex.queued {
		return t.blockOnFutex(c)
	}
	word := loadWord(c, address)
	owner := int(word & ownerBits)
	switch p := t.findProcess(owner); {
	case owner == 0:
		word = word&ownerDied | uint32(t.id)
		if len(t.futexWaiters[key]) > 0 {
			word |= hasWaiters
		}
		c.Store(address, word)
		return nil
	case owner == t.id:
		return unix.EDEADLK
	case p == nil || p.findThread(owner) == nil:
		return unix.ESRCH
	}
	c.Store(address, word|hasWaiters)
	if tries {
		return unix.EAGAIN
	}
	t.joinFutex(key, anyBits)
	t.futex.owner = owner
	return t.blockOnFutex(c)
}

func (t *thread) unlockFutex(c *kernel.Call, key futexKey) error {
	if int(loadWord(c, c.Args[0])&ownerBits) != t.id {
		return unix.EPERM
	}
	for _, waiter := range t.futexWaiters[key] {
		if waiter.futex.owner != 0 {
			waiter.grantFutex(0)
			return nil
		}
	}
	c.Store(c.Args[0], uint32(0))
	return nil
}

// grantFutex makes the thread the owner of the PI futex for which it waits. flags are added to the word.
func (t *thread) grantFutex(flags uint32) {
	t.writeWord(t.call.Args[0], uint32(t.id)|hasWaiters|flags)
	t.futex.granted = true
	t.wakeFromFutex()
	for _, other := range t.futexWaiters[t.futex.key] {
		if other.futex.owner != 0 {
			other.futex.owner = t.id
		}
	}
}

// A robustHead is a struct robust_list_head. The lowest bit of an entry's address marks a PI futex.
type robustHead struct {
	First   uint64
	Offset  uint64 // from an entry to its futex word
	Pending uint64 // the entry that is being locked or unlocked
}

const robustHeadSize = 24

func (t *thread) setRobustList(c *kernel.Call) (int64, error) {
	if c.Args[1] != robustHeadSize {
		return 0, unix.EINVAL
	}
	t.robustList = c.Args[0]
	return 0, nil
}

func (t *thread) getRobustList(c *kernel.Call) (int64, error) {
	of := t
	if id := c.Int(0); id != 0 {
		if of = t.findThread(id); of == nil {
			return 0, unix.ESRCH
		}
	}
	c.Store(c.Args[2], uint64(robustHeadSize))
	c.Store(c.Args[1], of.robustList)
	return 0, nil
}

// releaseFutexes passes on the futexes that a thread owns when it ends. Its memory must still exist.
func (t *thread) releaseFutexes() {
	t.releaseRobustList()
	for _, p := range t.processes {
		for _, waiter := range p.threads {
			if waiter.futex.owner == t.id {
				waiter.grantFutex(ownerDied)
			}
		}
	}
}

func (t *thread) releaseRobustList() {
	const entriesMax = 2048 // the list may have a cycle
	var b [robustHeadSize]byte
	if t.robustList == 0 || t.Real.Read(t.robustList, b[:]) != nil {
		return
	}
	head := robustHead{First: le.Uint64(b[:]), Offset: le.Uint64(b[8:]), Pending: le.Uint64(b[16:])}
	entry := head.First
	for range entriesMax {
		if entry&^1 == t.robustList || t.Real.Read(entry&^1, b[:8]) != nil {
			break
		}
		if entry != head.Pending {
			t.markOwnerDied(head, entry)
		}
		entry = le.Uint64(b[:])
	}
	if head.Pending != 0 {
		t.markOwnerDied(head, head.Pending)
	}
}

func (t *thread) markOwnerDied(head robustHead, entry uint64) {
	var b [4]byte
	address, isPI := entry&^1+head.Offset, entry&1 != 0
	if t.Real.Read(address, b[:]) != nil {
		return
	}
	word := le.Uint32(b[:])
	wakes := word&ownerBits == 0 && entry == head.Pending // the thread ended between the unlock and the wake-up
	if int(word&ownerBits) == t.id {
		t.writeWord(address, word&hasWaiters|ownerDied)
		wakes = word&hasWaiters != 0
	}
	if wakes && !isPI {
		t.wakeFutex(t.futexKey(address), 1, anyBits)
	}
}
