package kernel

import (
	"bytes"
	"syscall"
)

const (
	pipeCapacity = 64 << 10
	pipeAtomic   = 4096 // PIPE_BUF
	pipeMode     = 0o010600
)

// A pipe is the buffer between a readEnd and a writeEnd.
type pipe struct {
	data                       bytes.Buffer
	readerClosed, writerClosed bool
	readers, writers           Queue
}

type (
	readEnd  struct{ *pipe }
	writeEnd struct{ *pipe }
)

func (m *Machine) handlePipes() {
	m.Handle(sysPipe, func(c *Call) (int64, error) { return 0, openPipe(c, 0) })
	m.Handle(sysPipe2, func(c *Call) (int64, error) { return 0, openPipe(c, c.Int(1)) })
}

func openPipe(c *Call, flags int) error {
	if flags&^(Nonblock|CloseOnExec) != 0 {
		return syscall.EINVAL
	}
	c.Store(c.Args[0], [2]int32{}) // an invalid address must not leak the descriptors
	p := &pipe{}
	r, err := c.Process.Open(readEnd{p}, flags|ReadOnly)
	if err != nil {
		return err
	}
	w, err := c.Process.Open(writeEnd{p}, flags|WriteOnly)
	if err != nil {
		_ = c.Process.Close(int(r))
		return err
	}
	c.Store(c.Args[0], [2]int32{int32(r), int32(w)})
	return nil
}

func (*pipe) Mode() uint32 { return pipeMode }

// Fcntl reports the pipe's capacity. It refuses to increase the capacity, as Linux does for a user who has reached
// pipe-user-pages-soft. It also reports that the pipe has no locks, since libraries probe their standard input for lock
// support.
func (*pipe) Fcntl(c *Call) (int64, error) {
	const setSize, getSize = 1031, 1032
	const getLock, getDescriptionLock, unlocked = 5, 36, 2
	switch command, size := c.Int(1), c.Int(2); {
	case command == getSize, command == setSize && size > pipeCapacity/2 && size <= pipeCapacity:
		return pipeCapacity, nil
	case command == setSize && size > pipeCapacity:
		return 0, syscall.EPERM
	case command == getLock, command == getDescriptionLock:
		c.Store(c.Args[2], int16(unlocked))
		return 0, nil
	default:
		return 0, c.Unsupported(syscall.EINVAL, "fcntl command %d on a pipe", command)
	}
}

// Ioctl handles FIONREAD.
func (p *pipe) Ioctl(c *Call) (int64, error) {
	const bytesToRead = 0x541b
	if c.Int(1) != bytesToRead {
		return 0, syscall.ENOTTY
	}
	c.Store(c.Args[2], int32(p.data.Len()))
	return 0, nil
}

func (e readEnd) Queue() *Queue { return &e.readers }

func (e readEnd) Ready() (events Events) {
	if e.data.Len() > 0 {
		events |= In
	}
	if e.writerClosed {
		events |= HangUp
	}
	return events
}

func (e readEnd) Read(_ *Call, into []byte) (int, error) {
	n, drained := e.Peek(into)
	if n == 0 && drained && len(into) > 0 {
		return 0, syscall.EAGAIN
	}
	e.Skip(n)
	return n, nil
}

func (e readEnd) Peek(into []byte) (n int, drained bool) {
	n = copy(into, e.data.Bytes())
	return n, n == e.data.Len() && !e.writerClosed
}

func (e readEnd) Skip(n int) {
	wasFull := e.data.Len() > pipeCapacity-pipeAtomic
	if e.data.Next(n); wasFull {
		e.writers.Notify(writeEnd(e).Ready())
	}
}

func (e readEnd) Close() {
	e.readerClosed = true
	e.writers.Notify(Error)
}

func (e writeEnd) Queue() *Queue { return &e.writers }

func (e writeEnd) Ready() (events Events) {
	if e.data.Len() <= pipeCapacity-pipeAtomic {
		events |= Out
	}
	if e.readerClosed {
		events |= Error
	}
	return events
}

func (e writeEnd) Write(_ *Call, data []byte) (int, error) {
	room := pipeCapacity - e.data.Len()
	switch {
	case len(data) == 0:
		return 0, nil
	case e.readerClosed:
		return 0, syscall.EPIPE
	case room <= 0 || len(data) <= pipeAtomic && len(data) > room:
		return 0, syscall.EAGAIN
	}
	e.data.Write(data[:min(len(data), room)])
	e.readers.Notify(In)
	return min(len(data), room), nil
}

func (e writeEnd) Close() {
	e.writerClosed = true
	e.readers.Notify(HangUp)
}
