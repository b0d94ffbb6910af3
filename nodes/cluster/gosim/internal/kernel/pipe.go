package kernel

import (
	"bytes"
	"syscall"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

const (
	pipeCapacity = 64 << 10
	pipeAtomic   = 4096 // PIPE_BUF
	pipeMode     = 0o010600
)

// A Pipe is the buffer between the ends of a pipe. The zero value is a named pipe that is not open.
type Pipe struct {
	Number uint64 // the inode number of a pipe without a name

	data             bytes.Buffer
	readers, writers pipeSide
	both             Queue // for the ends that read and write
}

// A pipeSide stands for all ends of a pipe that read, or for all that write.
type pipeSide struct {
	open   int
	opened int // also counts the ends that have been closed
	queue  Queue
}

func (s *pipeSide) add() {
	s.open++
	s.opened++
}

// These are the ends that pipe(2) returns.
type (
	readEnd  struct{ *Pipe }
	writeEnd struct{ *Pipe }
)

// Underlying returns the pipe of an end.
func (p *Pipe) Underlying() *Pipe { return p }

// connect opens the two ends of a pipe without a name.
func (m *Machine) connect(p *Pipe) {
	m.pipes++
	p.Number = 1 + m.pipes // standard output and standard error have the number 1
	p.readers.add()
	p.writers.add()
}

func (p *Pipe) notify(side *pipeSide, events Events) {
	side.queue.Notify(events)
	p.both.Notify(events)
}

// closeEnd closes an end on one side. If it was the last, the other side gets the events.
func (p *Pipe) closeEnd(side, other *pipeSide, events Events) {
	if side.open--; side.open > 0 {
		return
	}
	if other.open == 0 {
		p.data = bytes.Buffer{}
	}
	p.notify(other, events)
}

func (m *Machine) handlePipes() {
	m.Handle(abi.SysPipe, func(c *Call) (int64, error) { return 0, openPipe(c, 0) })
	m.Handle(abi.SysPipe2, func(c *Call) (int64, error) { return 0, openPipe(c, c.Int(1)) })
}

func openPipe(c *Call, flags int) error {
	if flags&^(Nonblock|CloseOnExec) != 0 {
		return syscall.EINVAL
	}
	c.Store(c.Args[0], [2]int32{}) // an invalid address must not leak the descriptors
	p := &Pipe{}
	c.Process.Machine.connect(p)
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

// Mode implements Typed.
func (*Pipe) Mode() uint32 { return pipeMode }

// Fcntl reports the pipe's capacity. It refuses to increase the capacity, as Linux does for a user who has reached
// pipe-user-pages-soft. It also reports that the pipe has no locks, since libraries probe their standard input for lock
// support.
func (*Pipe) Fcntl(c *Call) (int64, error) {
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
func (p *Pipe) Ioctl(c *Call) (int64, error) {
	const bytesToRead = 0x541b
	if c.Int(1) != bytesToRead {
		return 0, syscall.ENOTTY
	}
	c.Store(c.Args[2], int32(p.data.Len()))
	return 0, nil
}

func (e readEnd) Queue() *Queue { return &e.readers.queue }

func (e readEnd) Ready() (events Events) {
	if e.data.Len() > 0 {
		events |= In
	}
	if e.writers.open == 0 {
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
	return n, n == e.data.Len() && e.writers.open > 0
}

func (e readEnd) Skip(n int) {
	wasFull := e.data.Len() > pipeCapacity-pipeAtomic
	if e.data.Next(n); wasFull {
		e.notify(&e.writers, writeEnd(e).Ready())
	}
}

func (e readEnd) Close() { e.closeEnd(&e.readers, &e.writers, Error) }

func (e writeEnd) Queue() *Queue { return &e.writers.queue }

func (e writeEnd) Ready() (events Events) {
	if e.data.Len() <= pipeCapacity-pipeAtomic {
		events |= Out
	}
	if e.readers.open == 0 {
		events |= Error
	}
	return events
}

func (e writeEnd) Write(_ *Call, data []byte) (int, error) {
	room := pipeCapacity - e.data.Len()
	switch {
	case len(data) == 0:
		return 0, nil
	case e.readers.open == 0:
		return 0, syscall.EPIPE
	case room <= 0 || len(data) <= pipeAtomic && len(data) > room:
		return 0, syscall.EAGAIN
	}
	e.data.Write(data[:min(len(data), room)])
	e.notify(&e.readers, In)
	return min(len(data), room), nil
}

func (e writeEnd) Close() { e.closeEnd(&e.writers, &e.readers, HangUp) }
