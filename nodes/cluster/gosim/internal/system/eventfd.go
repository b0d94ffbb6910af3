//go:build linux && (amd64 || arm64)

package system

import (
	"encoding/binary"
	"math"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	counterSize = 8
	counterMax  = math.MaxUint64 - 1
)

// An eventCounter is the file of eventfd.
type eventCounter struct {
	count     uint64
	semaphore bool
	queue     kernel.Queue
}

func (s *system) handleEventFD() {
	s.Handle(abi.SysEventfd, func(c *kernel.Call) (int64, error) { return openEventCounter(c, 0) })
	s.Handle(unix.SYS_EVENTFD2, func(c *kernel.Call) (int64, error) { return openEventCounter(c, c.Int(1)) })
}

func openEventCounter(c *kernel.Call, flags int) (int64, error) {
	if flags&^(unix.EFD_CLOEXEC|unix.EFD_NONBLOCK|unix.EFD_SEMAPHORE) != 0 {
		return 0, unix.EINVAL
	}
	e := &eventCounter{count: uint64(uint32(c.Args[0])), semaphore: flags&unix.EFD_SEMAPHORE != 0}
	return c.Process.Open(e, flags&^unix.EFD_SEMAPHORE|kernel.ReadWrite)
}

func (e *eventCounter) Read(_ *kernel.Call, into []byte) (int, error) {
	taken := e.count
	switch {
	case len(into) < counterSize:
		return 0, unix.EINVAL
	case taken == 0:
		return 0, unix.EAGAIN
	case e.semaphore:
		taken = 1
	}
	e.count -= taken
	binary.LittleEndian.PutUint64(into, taken)
	e.queue.Notify(kernel.Out)
	return counterSize, nil
}

func (e *eventCounter) Write(_ *kernel.Call, data []byte) (int, error) {
	if len(data) != counterSize {
		return 0, unix.EINVAL
	}
	added := binary.LittleEndian.Uint64(data)
	switch {
	case added > counterMax:
		return 0, unix.EINVAL
	case added > counterMax-e.count:
		return 0, unix.EAGAIN
	}
	e.count += added
	e.queue.Notify(kernel.In)
	return counterSize, nil
}

func (e *eventCounter) Ready() (events kernel.Events) {
	if e.count > 0 {
		events |= kernel.In
	}
	if e.count < counterMax {
		events |= kernel.Out
	}
	return events
}

func (e *eventCounter) Queue() *kernel.Queue { return &e.queue }
func (*eventCounter) Close()                 {}
