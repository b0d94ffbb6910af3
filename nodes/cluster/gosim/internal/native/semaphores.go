//go:build linux && (amd64 || arm64)

package native

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/system"
)

// The default limits of Linux.
const (
	semaphoresPerSetMax = 32000
	semaphoreValueMax   = 32767
	operationsMax       = 500
)

// semaphoresMax bounds the semaphores of a container, since they and their undo lists are in lab's own memory.
const semaphoresMax = semaphoresPerSetMax

// The commands of semctl.
const getLastUser, getValue, getAll, countDecrementers, countZeroWaiters, setValue, setAll = 11, 12, 13, 14, 15, 16, 17

// undoAtExit is the flag SEM_UNDO of an operation.
const undoAtExit = 0x1000

// A semaphoreSet is a set of System V semaphores.
type semaphoreSet struct {
	ipcHeader
	values    []uint16
	lastUsers []int              // process IDs
	undo      map[*process][]int // what is added to the values when a process ends
	waiters   []*semaphoreWait   // oldest first
	operated  int64              // in seconds of Unix time
}

// A semaphoreOperation is a struct sembuf. A change of 0 waits until the value is 0.
type semaphoreOperation struct {
	Index         uint16
	Change, Flags int16
}

// A semaphoreWait is a call of semop. The call that makes its operations possible also executes them.
type semaphoreWait struct {
	set        *semaphoreSet
	call       *kernel.Call
	process    *process
	operations []semaphoreOperation
	timeout    time.Duration
	obstacle   semaphoreOperation // the operation that has to wait

	ended bool
	err   error
	woken kernel.Queue
}

// A semaphoreStatus is a struct semid64_ds.
type semaphoreStatus struct {
	Permissions ipcPermissions
	Operated    int64
	_           [semaphoreTimePadding]byte
	Changed     int64
	_           [semaphoreTimePadding]byte
	Count       uint64
	_           [2]uint64
}

func (t *thread) semget(c *kernel.Call) (int64, error) {
	count := c.Int(1)
	if count < 0 || count > semaphoresPerSetMax {
		return 0, unix.EINVAL
	}
	return t.semaphores.get(c, func(s *semaphoreSet) bool { return count <= len(s.values) }, func() (*semaphoreSet, error) {
		if count == 0 {
			return nil, unix.EINVAL
		}
		total := count
		for _, s := range t.semaphores.objects {
			total += len(s.values)
		}
		if total > semaphoresMax {
			return nil, c.Unsupported(unix.ENOSPC, "more than %d System V semaphores", semaphoresMax)
		}
		return &semaphoreSet{values: make([]uint16, count), lastUsers: make([]int, count), undo: map[*process][]int{}}, nil
	})
}

// semop handles semop and semtimedop.
func (t *thread) semop(c *kernel.Call) (int64, error) {
	if t.semaphore == nil {
		w, err := t.loadSemaphoreWait(c)
		if err != nil {
			return 0, err
		}
		if w.try(); w.ended {
			w.set.serveWaiters()
			return 0, w.err
		}
		t.semaphore = w
		w.set.waiters = append(w.set.waiters, w)
	}
	w := t.semaphore
	if w.ended {
		return 0, w.err
	}
	return 0, blockUntil(c, w.timeout, c.Elapsed(), unix.EAGAIN, &w.woken)
}

func (t *thread) loadSemaphoreWait(c *kernel.Call) (w *semaphoreWait, err error) {
	count := uint32(c.Args[2])
	if count == 0 {
		return nil, unix.EINVAL
	}
	if count > operationsMax {
		return nil, unix.E2BIG
	}
	w = &semaphoreWait{call: c, process: t.process, operations: make([]semaphoreOperation, count), timeout: kernel.NoTimeout}
	c.Load(c.Args[1], w.operations)
	if c.Number == unix.SYS_SEMTIMEDOP {
		if w.timeout, err = system.LoadTimeout(c, c.Args[3]); err != nil {
			return nil, err
		}
	}
	if w.set, err = t.semaphores.find(c); err != nil {
		return nil, err
	}
	access := uint32(ipcRead)
	for _, o := range w.operations {
		if int(o.Index) >= len(w.set.values) {
			return nil, unix.EFBIG
		}
		if o.Change != 0 {
			access = ipcWrite
		}
	}
	return w, w.set.permits(c, access)
}

// try executes all operations, or none of them.
func (w *semaphoreWait) try() {
	s := w.set
	values := slices.Clone(s.values)
	for _, o := range w.operations {
		value := int(values[o.Index]) + int(o.Change)
		waits := value < 0 || o.Change == 0 && value != 0
		switch {
		case waits && o.Flags&unix.IPC_NOWAIT != 0:
			w.end(unix.EAGAIN)
			return
		case waits:
			w.obstacle = o
			return
		case value > semaphoreValueMax:
			w.end(unix.ERANGE)
			return
		}
		values[o.Index] = uint16(value)
	}
	s.values, s.operated = values, unixSeconds(w.call)
	for _, o := range w.operations {
		s.lastUsers[o.Index] = w.process.PID
		if o.Flags&undoAtExit == 0 {
			continue
		}
		if s.undo[w.process] == nil {
			s.undo[w.process] = make([]int, len(values))
		}
		s.undo[w.process][o.Index] -= int(o.Change)
	}
	w.end(nil)
}

func (w *semaphoreWait) end(err error) {
	w.ended, w.err = true, err
	w.set.waiters = slices.DeleteFunc(w.set.waiters, func(other *semaphoreWait) bool { return other == w })
	w.woken.Notify(0)
}

// serveWaiters executes the waiting calls that have become possible.
func (s *semaphoreSet) serveWaiters() {
	for i := 0; i < len(s.waiters); i++ {
		w := s.waiters[i]
		if w.try(); w.ended {
			i = -1 // the call may have made an older one possible
		}
	}
}

func (t *thread) leaveSemaphore() {
	if t.semaphore != nil {
		t.semaphore.end(nil)
		t.semaphore = nil
	}
}

// undoSemaphores reverts the operations with SEM_UNDO of a process that has ended.
func (p *process) undoSemaphores() {
	for _, s := range p.semaphores.objects {
		for i, change := range s.undo[p] {
			if change != 0 {
				s.values[i] = uint16(min(max(int(s.values[i])+change, 0), semaphoreValueMax))
				s.lastUsers[i] = p.PID
			}
		}
		delete(s.undo, p)
		s.serveWaiters()
	}
}

func (t *thread) semctl(c *kernel.Call) (int64, error) {
	command := c.Int(2)
	if command > setAll || command > unix.IPC_STAT && command < getLastUser {
		return 0, c.Unsupported(unix.EINVAL, "semctl command %d", command)
	}
	s, err := t.semaphores.find(c)
	if err != nil {
		return 0, err
	}
	switch command {
	case unix.IPC_SET:
		return 0, s.setPermissions(c, c.Args[3])
	case unix.IPC_RMID:
		if err = s.checkOwner(c); err == nil {
			t.semaphores.remove(s)
			for len(s.waiters) > 0 {
				s.waiters[0].end(unix.EIDRM)
			}
		}
		return 0, err
	case setValue:
		if uint(c.Int(3)) > semaphoreValueMax {
			return 0, unix.ERANGE
		}
		return 0, s.assign(c, c.Int(1), []uint16{uint16(c.Int(3))})
	case setAll:
		values := make([]uint16, len(s.values))
		c.Load(c.Args[3], values)
		return 0, s.assign(c, 0, values)
	}
	return s.query(c, command)
}

// assign sets the values of consecutive semaphores.
func (s *semaphoreSet) assign(c *kernel.Call, first int, values []uint16) error {
	if first < 0 || first >= len(s.values) {
		return unix.EINVAL
	}
	if err := s.permits(c, ipcWrite); err != nil {
		return err
	}
	if slices.Max(values) > semaphoreValueMax {
		return unix.ERANGE
	}
	for i, value := range values {
		s.values[first+i], s.lastUsers[first+i] = value, c.Process.PID
	}
	for _, changes := range s.undo { // the order has no effect
		clear(changes[first:][:len(values)])
	}
	s.changed = unixSeconds(c)
	s.serveWaiters()
	return nil
}

// query handles the commands of semctl that change nothing.
func (s *semaphoreSet) query(c *kernel.Call, command int) (result int64, err error) {
	if err := s.permits(c, ipcRead); err != nil {
		return 0, err
	}
	switch index := c.Int(1); {
	case command == unix.IPC_STAT:
		c.Store(c.Args[3], semaphoreStatus{
			Permissions: s.ipcPermissions, Operated: s.operated, Changed: s.changed, Count: uint64(len(s.values)),
		})
	case command == getAll:
		c.Store(c.Args[3], s.values)
	case command < 0, index < 0, index >= len(s.values):
		return 0, unix.EINVAL
	case command == getValue:
		return int64(s.values[index]), nil
	case command == getLastUser:
		return int64(s.lastUsers[index]), nil
	default:
		for _, w := range s.waiters {
			if int(w.obstacle.Index) == index && (w.obstacle.Change == 0) == (command == countZeroWaiters) {
				result++
			}
		}
	}
	return result, nil
}
