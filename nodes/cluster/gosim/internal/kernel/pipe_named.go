package kernel

import "syscall"

// A PipeEnd is an end of a pipe that was opened by a name. It may both read and write.
type PipeEnd struct {
	*Pipe
	reads, writes bool
	// writersBefore is the number of writers that had come and gone before a reader of a named pipe opened it. The
	// reader sees a hang-up only after a later writer. It is -1 for all other ends.
	writersBefore int
}

// Reopen opens another end of a pipe, with the access mode in the flags of open(2). It does not wait for the other side.
func (p *Pipe) Reopen(flags int) *PipeEnd {
	e := &PipeEnd{Pipe: p, reads: flags&accessMode != WriteOnly, writes: flags&accessMode != ReadOnly, writersBefore: -1}
	if e.reads {
		p.readers.add()
		p.notify(&p.writers, 0)
	}
	if e.writes {
		p.writers.add()
		p.notify(&p.readers, 0)
	}
	return e
}

// A PendingOpen is the Call.State of an open call that waits for the other side of a named pipe.
type PendingOpen struct {
	end         *PipeEnd
	other       *pipeSide // nil if the call need not wait
	opened      int       // the value of other.opened at the start
	closeOnExec bool
}

// pendingFile is the element of Call.files that keeps the file of a PendingOpen open. open(2) has fewer arguments.
const pendingFile = 5

// OpenNamed executes an open call on a named pipe. wrap returns the file for the new end. If the call blocks, its
// handler must continue with [PendingOpen.Finish].
func (p *Pipe) OpenNamed(c *Call, flags int, wrap func(*PipeEnd) File) (fd int64, err error) {
	mode, blocking := flags&accessMode, flags&Nonblock == 0
	switch {
	case mode == accessMode:
		return 0, syscall.EINVAL
	case mode == WriteOnly && !blocking && p.readers.open == 0:
		return 0, syscall.ENXIO
	}
	pending := &PendingOpen{end: p.Reopen(flags), closeOnExec: flags&CloseOnExec != 0}
	switch {
	case mode == WriteOnly && p.readers.open == 0:
		pending.other, pending.opened = &p.readers, p.readers.opened
	case mode == ReadOnly && p.writers.open == 0 && blocking:
		pending.other, pending.opened = &p.writers, p.writers.opened
	case mode == ReadOnly && p.writers.open == 0:
		pending.end.writersBefore = p.writers.opened
	}
	c.files[pendingFile] = &Description{File: wrap(pending.end), Flags: flags &^ CloseOnExec, references: 1}
	return pending.Finish(c)
}

// Finish returns the new descriptor once the other side has been opened, and blocks the call until then.
func (o *PendingOpen) Finish(c *Call) (fd int64, err error) {
	if o.other != nil && o.other.opened == o.opened {
		c.State = o
		return 0, c.Block(NoTimeout, o.end.Queue())
	}
	return c.Process.Duplicate(c.files[pendingFile], 0, o.closeOnExec)
}

// Queue implements Pollable.
func (e *PipeEnd) Queue() *Queue {
	switch {
	case !e.writes:
		return &e.readers.queue
	case !e.reads:
		return &e.writers.queue
	}
	return &e.both
}

// Ready implements Pollable.
func (e *PipeEnd) Ready() (events Events) {
	if e.reads {
		events |= readEnd{e.Pipe}.Ready()
	}
	if e.writes {
		events |= writeEnd{e.Pipe}.Ready()
	}
	if e.writersBefore == e.writers.opened {
		events &^= HangUp
	}
	return events
}

// Read implements Reader.
func (e *PipeEnd) Read(c *Call, into []byte) (int, error) {
	if e.Number != 0 {
		c.Process.Machine.Refresh() // the original end may have been offered the same bytes
	}
	return readEnd{e.Pipe}.Read(c, into)
}

// Write implements Writer.
func (e *PipeEnd) Write(c *Call, data []byte) (int, error) { return writeEnd{e.Pipe}.Write(c, data) }

// Close implements File.
func (e *PipeEnd) Close() {
	if e.reads {
		readEnd{e.Pipe}.Close()
	}
	if e.writes {
		writeEnd{e.Pipe}.Close()
	}
}
