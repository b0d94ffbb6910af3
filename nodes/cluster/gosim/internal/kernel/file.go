package kernel

import (
	"slices"
	"time"
)

// A File is what a descriptor refers to. It may also implement the other interfaces of this file.
//
// The files of package vfs also have the method opened, which returns their inode.
type File interface {
	// Close is called when no descriptor and no call refers to the file any more.
	Close()
}

// A Reader is a file that can be read. A read returns EAGAIN if there is no data yet, and 0 at the end of the file.
type Reader interface {
	Read(c *Call, into []byte) (int, error)
}

// A Writer is a file that can be written. A write may accept only part of the data, and returns EAGAIN if it can accept
// none. It must copy the data.
type Writer interface {
	Write(c *Call, data []byte) (int, error)
}

// A Pollable is a file for which a program can wait.
type Pollable interface {
	Ready() Events
	// Queue is notified with the events that have just occurred, as for edge-triggered epoll.
	Queue() *Queue
}

// A Timed file is a Pollable on which a blocking read or write fails with EAGAIN after a timeout. 0 means no timeout.
type Timed interface {
	Timeouts() (read, write time.Duration)
}

// A Buffered file lets the program write without waiting for a result. The file must accept as many bytes as Room
// reported until the program is next resumed, even if the file fails meanwhile. If Room shrinks for any reason other
// than a call on the descriptor, the file must notify its Queue or call [Machine.Refresh].
type Buffered interface {
	// Room returns how many bytes can be written without blocking, and whether that also applies to pwrite.
	Room() (bytes int, seekable bool)
	// Put is a write that cannot fail. The offset is that of pwrite, or -1. It must copy the data.
	Put(data []byte, offset int64)
}

// A Bounded file is a Writer that takes no more than a known number of bytes at once. A large write then copies only
// that much from the program.
type Bounded interface {
	WriteLimit() int
}

// A Connection is a Writer that can break during a blocked write. That write then returns the number of bytes that it
// has transferred, and leaves the error and SIGPIPE to the next call.
type Connection interface{ Broken() bool }

// A Positioned file is a Buffered file whose offset the program can read without a context switch to lab.
type Positioned interface{ Offset() int64 }

// A Peekable file lets the program read data without a context switch to lab. The file must notify its Queue of each
// change.
type Peekable interface {
	Pollable
	// Peek copies the data that reads would return. drained says that a further read would fail with EAGAIN.
	Peek(into []byte) (n int, drained bool)
	// Skip consumes bytes that Peek returned. The file may have discarded them since.
	Skip(n int)
}

// A Named file has a path, which is reported in the [Step] of each system call on the file.
type Named interface{ Path() string }

// A Typed file has a type other than that of an anonymous inode. Mode returns st_mode.
type Typed interface{ Mode() uint32 }

// A Numbered file is a socket. Inode returns the number under which /proc lists it.
type Numbered interface{ Inode() uint64 }

// A Controller handles the commands of fcntl that do not concern descriptors or status flags, such as locks.
type Controller interface {
	Fcntl(c *Call) (int64, error)
}

// A Flusher is notified each time that a process closes one of its descriptors for the file.
type Flusher interface{ Flush(p *Process) }

// An Ioctler handles ioctl.
type Ioctler interface {
	Ioctl(c *Call) (int64, error)
}

// Flags of open on Linux.
const (
	ReadOnly, WriteOnly, ReadWrite = 0, 1, 2

	Append      = 0x400
	Nonblock    = 0x800
	CloseOnExec = 0x80000
)

// A Description is an open file, which duplicated descriptors share.
type Description struct {
	File  File
	Flags int // the access mode and the status flags

	// Closed is notified after File.Close.
	Closed Queue

	references int
	synced     bool // see FirstSync

	owner       int    // of F_SETOWN: a process, or the negative ID of a group
	stopSignals func() // see setAsync
}

// Nonblocking reports whether O_NONBLOCK is set.
func (d *Description) Nonblocking() bool { return d.Flags&Nonblock != 0 }

func (d *Description) path() string {
	if f, ok := d.File.(Named); ok {
		return f.Path()
	}
	return ""
}

// Release gives up a reference, such as that of [Process.Hold]. The last one closes the file.
func (d *Description) Release() {
	if d.references--; d.references == 0 {
		d.stopAsync()
		d.File.Close()
		d.Closed.Notify(0)
	}
}

// Events are the bits of poll and epoll.
type Events uint32

const (
	In         Events = 0x1
	Out        Events = 0x4
	Error      Events = 0x8
	HangUp     Events = 0x10
	ReadHangUp Events = 0x2000
)

// A Queue is a wait queue, as in Linux: it notifies its watchers of changes. The zero value is ready for use.
type Queue struct{ watchers []*watcher }

type watcher struct{ notify func(Events) }

// Watch calls f for each notification until cancel is called. f must not change the file.
func (q *Queue) Watch(f func(Events)) (cancel func()) {
	w := &watcher{f}
	q.watchers = append(q.watchers, w)
	return func() {
		w.notify = nil
		if i := slices.Index(q.watchers, w); i >= 0 {
			q.watchers = slices.Concat(q.watchers[:i], q.watchers[i+1:]) // Notify may be ranging over the old slice
		}
	}
}

// Notify calls the watchers. Without events it wakes blocked calls, but not pollers.
func (q *Queue) Notify(events Events) {
	for _, w := range q.watchers {
		if w.notify != nil {
			w.notify(events)
		}
	}
}
