//go:build linux && (amd64 || arm64)

package vfs

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file implements Linux's asynchronous I/O for regular files. Each request runs as the equivalent system call, so
// faults and traces treat it as that call. Only requests that wait for the disk complete after io_submit has returned.

// Limits of a process's contexts, and of the requests in one context.
const maxContexts, maxRequests = 256, 65536

// An aioContext is the result of io_setup.
type aioContext struct {
	capacity int
	running  int
	events   []aioEvent
	queue    kernel.Queue
}

// An aioRequest has the layout of struct iocb.
type aioRequest struct {
	Data                      uint64
	Key, TransferFlags        uint32
	Operation, Priority       uint16
	FD                        uint32
	Buffer, Length, Offset, _ uint64
	Flags, ResultFD           uint32
}

// An aioEvent has the layout of struct io_event.
type aioEvent struct {
	Data, Request uint64
	Result, _     int64
}

// A constantPager is a guest with a page that is always readable. libaio takes the ID of a context for the address of a
// ring of events, and calls io_getevents if it finds no ring there.
type constantPager interface{ ConstantPage() uint64 }

func (fs *FS) handleAIO() {
	fs.handleVoid(unix.SYS_IO_SETUP, call.setUpAIO)
	fs.handle(unix.SYS_IO_SUBMIT, inContext(call.submit))
	fs.handle(unix.SYS_IO_GETEVENTS, inContext(call.getEvents))
	fs.handle(unix.SYS_IO_DESTROY, inContext(func(c call, context *aioContext) (int64, error) {
		if context.running > 0 {
			c.Uninterruptible = true
			return 0, c.Block(kernel.NoTimeout, &context.queue)
		}
		delete(c.contexts, c.Args[0])
		context.queue.Notify(0)
		return 0, nil
	}))
	// Linux cannot cancel a request on a regular file either.
	fs.handleVoid(unix.SYS_IO_CANCEL, func(call) error { return unix.EINVAL })
}

// inContext returns the handler of a call whose first argument is a context.
func inContext(h func(call, *aioContext) (int64, error)) func(call) (int64, error) {
	return func(c call) (int64, error) {
		context := c.contexts[c.Args[0]]
		if context == nil {
			return 0, unix.EINVAL
		}
		return h(c, context)
	}
}

func (c call) setUpAIO() error {
	var id uint64
	c.Load(c.Args[1], &id)
	capacity := int(uint32(c.Args[0]))
	switch {
	case id != 0 || capacity == 0:
		return unix.EINVAL
	case capacity > maxRequests || len(c.contexts) >= maxContexts:
		return unix.EAGAIN
	}
	id = pageSize
	if guest, ok := c.Process.Guest.(constantPager); ok {
		id = guest.ConstantPage()
	}
	for c.contexts[id] != nil {
		id += 8
	}
	c.Store(c.Args[1], id)
	if c.contexts == nil {
		c.contexts = map[uint64]*aioContext{}
	}
	c.contexts[id] = &aioContext{capacity: capacity}
	return nil
}

// submit returns the number of requests that it has started, or the error of the first request.
func (c call) submit(context *aioContext) (started int64, err error) {
	count := int64(c.Args[1])
	if count < 0 {
		return 0, unix.EINVAL
	}
	addresses := make([]uint64, min(count, maxRequests))
	c.Load(c.Args[2], addresses)
	requests := make([]aioRequest, len(addresses))
	for i, address := range addresses {
		c.Load(address, &requests[i])
	}
	for i, r := range requests {
		if err := c.startRequest(context, r, addresses[i]); err != nil && i == 0 {
			return 0, err
		} else if err != nil {
			return int64(i), nil
		}
	}
	return int64(len(requests)), nil
}

func (c call) startRequest(context *aioContext, r aioRequest, address uint64) error {
	const signalsEventFD = 1
	if context.running+len(context.events) >= context.capacity {
		return unix.EAGAIN
	}
	number, err := c.callOfRequest(r)
	if err != nil {
		return err
	}
	var counter kernel.Writer
	if r.Flags&signalsEventFD != 0 {
		d := c.Process.File(int(r.ResultFD))
		if d == nil {
			return unix.EBADF
		}
		// Of the files with an anonymous inode, only an eventfd can be written.
		if counter, _ = d.File.(kernel.Writer); counter == nil || c.inodeOf(d.File).magic != unix.ANON_INODE_FS_MAGIC {
			return unix.EINVAL
		}
	}
	context.running++
	c.Process.Execute(number, [6]uint64{uint64(r.FD), r.Buffer, r.Length, r.Offset}, nil, func(result int64) {
		context.running--
		context.events = append(context.events, aioEvent{Data: r.Data, Request: address, Result: result})
		context.queue.Notify(0)
		if counter != nil {
			_, _ = counter.Write(c.Call, binary.LittleEndian.AppendUint64(nil, 1)) // it fails only if the counter is full
		}
	})
	return nil
}

// callOfRequest checks a request, and returns the number of the equivalent system call.
func (c call) callOfRequest(r aioRequest) (number int, err error) {
	const read, write, fsync, fdatasync, poll, readv, writev = 0, 1, 2, 3, 5, 7, 8
	d := c.Process.File(int(r.FD))
	if d == nil || d.Flags&unix.O_PATH != 0 {
		return 0, unix.EBADF
	}
	f, _ := d.File.(*file)
	if f == nil || r.Operation == poll || r.TransferFlags&^unix.RWF_NOWAIT != 0 {
		return 0, c.Unsupported(unix.EINVAL, "io_submit with flags, for polling, or on a pipe or a socket")
	}
	allowed := true
	switch r.Operation {
	case read:
		number, allowed = unix.SYS_PREAD64, f.readable()
	case readv:
		number, allowed = unix.SYS_PREADV, f.readable()
	case write:
		number, allowed = unix.SYS_PWRITE64, f.writable()
	case writev:
		number, allowed = unix.SYS_PWRITEV, f.writable()
	case fsync:
		number = unix.SYS_FSYNC
	case fdatasync:
		number = unix.SYS_FDATASYNC
	default:
		return 0, unix.EINVAL
	}
	if !allowed {
		return 0, unix.EBADF
	}
	return number, nil
}

func (c call) getEvents(context *aioContext) (int64, error) {
	least, most := int64(c.Args[1]), int64(c.Args[2])
	if least < 0 || least > most {
		return 0, unix.EINVAL
	}
	if int64(len(context.events)) < least && !(c.Interrupted() && len(context.events) > 0) {
		// Linux never restarts the call after a signal handler, so it waits with a timeout in any case.
		timeout := unix.Timespec{Sec: 1 << 30}
		if c.Args[4] != 0 {
			c.Load(c.Args[4], &timeout)
		}
		timeout.Sec = min(timeout.Sec, 1<<30)
		if left := time.Duration(timeout.Nano()) - c.Elapsed(); left > 0 {
			return 0, c.Block(left, &context.queue)
		}
	}
	count := min(most, int64(len(context.events)))
	c.Store(c.Args[3], context.events[:count])
	context.events = context.events[count:]
	return count, nil
}
