//go:build linux && (amd64 || arm64)

package system

import (
	"math/bits"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// alwaysReported are the events that a program gets without requesting them.
const alwaysReported = kernel.Error | kernel.HangUp

// A poller checks a set of files once. It returns the number of ready files, and the wait queues of all the files. If
// last is true or a file is ready, it writes its results to the program's memory.
type poller func(c *kernel.Call, last bool) (ready int, queues []*kernel.Queue, err error)

func (s *system) handlePoll() {
	s.Handle(abi.SysPoll, func(c *kernel.Call) (int64, error) { return await(c, milliseconds(c.Int(2)), pollFiles) })
	s.Handle(unix.SYS_PPOLL, func(c *kernel.Call) (int64, error) { return awaitTimespec(c, c.Args[2], pollFiles) })
	s.Handle(unix.SYS_PSELECT6, func(c *kernel.Call) (int64, error) { return awaitTimespec(c, c.Args[4], selectFiles) })
	s.Handle(abi.SysSelect, func(c *kernel.Call) (int64, error) { return awaitTimeval(c, c.Args[4], selectFiles) })
}

// await polls until a file is ready or the timeout of the call has passed. A negative timeout never passes.
func await(c *kernel.Call, timeout time.Duration, poll poller) (int64, error) {
	left := kernel.NoTimeout
	if timeout >= 0 {
		left = remaining(c, timeout)
	}
	last := left == 0 && (c.Blocked() || !c.Interrupted()) // a signal that was already pending precedes the timeout
	ready, queues, err := poll(c, last)
	if err != nil || ready > 0 || last {
		return int64(ready), err
	}
	return 0, c.Block(left, queues...)
}

// awaitTimespec is await with an optional timespec, which it replaces with the remaining time.
func awaitTimespec(c *kernel.Call, address uint64, poll poller) (int64, error) {
	timeout, err := LoadTimeout(c, address)
	if err != nil {
		return 0, err
	}
	ready, err := await(c, timeout, poll)
	if (err == nil || c.Interrupted()) && timeout > 0 {
		c.Store(address, timespec(remaining(c, timeout)))
	}
	return ready, err
}

// awaitTimeval is await with an optional timeval, which it replaces with the remaining time.
func awaitTimeval(c *kernel.Call, address uint64, poll poller) (int64, error) {
	if address == 0 {
		return await(c, kernel.NoTimeout, poll)
	}
	var t unix.Timeval
	c.Load(address, &t)
	timeout, err := Duration(unix.Timespec{Sec: t.Sec + t.Usec/1e6, Nsec: t.Usec % 1e6 * 1e3})
	if err != nil {
		return 0, err
	}
	ready, err := await(c, timeout, poll)
	if (err == nil || c.Interrupted()) && timeout > 0 {
		c.Store(address, timeval(remaining(c, timeout)))
	}
	return ready, err
}

// LoadTimeout reads an optional timespec. It returns kernel.NoTimeout for NULL.
func LoadTimeout(c *kernel.Call, address uint64) (time.Duration, error) {
	if address == 0 {
		return kernel.NoTimeout, nil
	}
	return loadTimespec(c, address)
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func remaining(c *kernel.Call, timeout time.Duration) time.Duration {
	return max(timeout-c.Elapsed(), 0)
}

// withSynonyms adds the bits that Linux reports together with In and Out.
func withSynonyms(events kernel.Events) kernel.Events {
	if events&kernel.In != 0 {
		events |= unix.EPOLLRDNORM
	}
	if events&kernel.Out != 0 {
		events |= unix.EPOLLWRNORM
	}
	return events
}

// readiness returns the events of a file, and appends its queue. A file that is not Pollable never blocks.
func readiness(d *kernel.Description, queues []*kernel.Queue) (kernel.Events, []*kernel.Queue) {
	if f, ok := d.File.(kernel.Pollable); ok {
		return withSynonyms(f.Ready()), append(queues, f.Queue())
	}
	return withSynonyms(kernel.In | kernel.Out), queues
}

// pollFiles is the poller of poll and ppoll.
func pollFiles(c *kernel.Call, last bool) (ready int, queues []*kernel.Queue, err error) {
	count := uint32(c.Args[1])
	if count > uint32(c.Process.FileLimit()) {
		return 0, nil, unix.EINVAL
	}
	entries := make([]unix.PollFd, count)
	c.Load(c.Args[0], entries)
	for i, entry := range entries {
		var events kernel.Events
		if d := c.Process.File(int(entry.Fd)); d != nil {
			events, queues = readiness(d, queues)
			events &= kernel.Events(uint16(entry.Events)) | alwaysReported
		} else if entry.Fd >= 0 {
			events = unix.POLLNVAL
		}
		if entries[i].Revents = int16(events); events != 0 {
			ready++
		}
	}
	if ready > 0 || last {
		c.Store(c.Args[0], entries)
	}
	return ready, queues, nil
}

// selectFiles is the poller of select and pselect6.
func selectFiles(c *kernel.Call, last bool) (ready int, queues []*kernel.Queue, err error) {
	if c.Int(0) < 0 {
		return 0, nil, unix.EINVAL
	}
	count := min(c.Int(0), tableSize(c.Process))
	var results [3][]uint64
	for i, wanted := range []kernel.Events{kernel.In | alwaysReported, kernel.Out | kernel.Error, unix.EPOLLPRI} {
		if c.Args[1+i] == 0 {
			continue
		}
		set := make([]uint64, (count+63)/64)
		c.Load(c.Args[1+i], set)
		results[i] = make([]uint64, len(set))
		for fd := range count {
			bit := uint64(1) << (fd % 64)
			if set[fd/64]&bit == 0 {
				continue
			}
			d := c.Process.File(fd)
			if d == nil {
				return 0, nil, unix.EBADF
			}
			var events kernel.Events
			if events, queues = readiness(d, queues); events&wanted != 0 {
				results[i][fd/64] |= bit
				ready++
			}
		}
	}
	if ready > 0 || last {
		for i, set := range results {
			c.StoreOptional(c.Args[1+i], set)
		}
	}
	return ready, queues, nil
}

// tableSize returns the size that the descriptor table would have on Linux. select ignores higher descriptors.
func tableSize(p *kernel.Process) int {
	highest := 63
	if fds := p.Descriptors(); len(fds) > 0 {
		highest = max(highest, fds[len(fds)-1])
	}
	return 1 << bits.Len(uint(highest))
}
