//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file implements pseudo-terminals. A background process may use its terminal, so there is no SIGTTIN or SIGTTOU.

const maxTerminals = 256

// A terminal is a pseudo-terminal with its two sides.
type terminal struct {
	discipline
	node   *inode // in /dev/pts
	number int
	locked bool
	size   unix.Winsize

	hungUp  bool // the master is closed
	slaves  int  // open files
	visited bool // a slave has been opened

	session, foreground int // 0 unless it is a controlling terminal
	queue               kernel.Queue
}

// A terminalFile is an open master or slave.
type terminalFile struct {
	handle
	terminal *terminal
	master   bool
}

// addTerminals adds ptmx, tty and pts to the directory /dev.
func (fs *FS) addTerminals(dev *inode) {
	slaves := dev.put("pts", unix.S_IFDIR|0o755)
	multiplexer := dev.put("ptmx", unix.S_IFCHR|0o666)
	multiplexer.rdev = unix.Mkdev(5, 2)
	multiplexer.open = func(c call) (kernel.File, error) { return c.newTerminal(multiplexer, slaves) }
	controlling := dev.put("tty", unix.S_IFCHR|0o666)
	controlling.rdev = unix.Mkdev(5, 0)
	controlling.open = func(c call) (kernel.File, error) {
		if t := fs.terminalOf(c.Process); t != nil {
			return t.openSlave(c, unix.O_NOCTTY)
		}
		return nil, unix.ENXIO
	}
}

// terminalOf returns the controlling terminal of a process, or nil.
func (fs *FS) terminalOf(p *kernel.Process) *terminal {
	for _, t := range fs.terminals {
		if t != nil && t.session == p.Session {
			return t
		}
	}
	return nil
}

func (c call) newTerminal(multiplexer, slaves *inode) (kernel.File, error) {
	const slaveMajor = 136
	fs := c.fs
	t := &terminal{discipline: newDiscipline(), number: slices.Index(fs.terminals, nil), locked: true}
	if t.number < 0 {
		if len(fs.terminals) >= maxTerminals {
			return nil, unix.ENOSPC
		}
		t.number = len(fs.terminals)
		fs.terminals = append(fs.terminals, nil)
	}
	fs.terminals[t.number] = t
	t.node = c.newOwnedInode(slaves, unix.S_IFCHR|0o620)
	t.node.rdev = unix.Mkdev(slaveMajor, uint32(t.number))
	t.node.open = func(c call) (kernel.File, error) { return t.openSlave(c, c.openFlags()) }
	slaves.set(strconv.Itoa(t.number), t.node)
	return &terminalFile{multiplexer.hold(), t, true}, nil
}

// openFlags returns the flags of a call of open, openat or creat.
func (c call) openFlags() int {
	switch c.Number {
	case abi.SysOpen:
		return c.Int(1)
	case unix.SYS_OPENAT:
		return c.Int(2)
	}
	return unix.O_WRONLY
}

func (t *terminal) openSlave(c call, flags int) (kernel.File, error) {
	if t.locked || t.hungUp {
		return nil, unix.EIO
	}
	t.slaves++
	t.visited = true
	if flags&unix.O_NOCTTY == 0 && flags&unix.O_ACCMODE != unix.O_WRONLY {
		_ = t.control(c.Process) // most processes do not qualify
	}
	return &terminalFile{t.node.hold(), t, false}, nil
}

// control makes the terminal the controlling one of a session leader.
func (t *terminal) control(p *kernel.Process) error {
	switch {
	case p.Session != p.PID:
		return unix.EPERM
	case t.session == p.Session:
		return nil
	case t.session != 0 || t.node.fs.terminalOf(p) != nil:
		return unix.EPERM
	}
	t.session, t.foreground = p.Session, p.Group
	return nil
}

// leaveTerminal frees the controlling terminal of a session leader that exits.
func (fs *FS) leaveTerminal(p *kernel.Process) {
	if t := fs.terminalOf(p); t != nil && p.Session == p.PID {
		t.signalForeground(unix.SIGHUP)
		t.session, t.foreground = 0, 0
	}
}

func (t *terminal) signalForeground(signal unix.Signal) {
	t.signal(signal, func(p *kernel.Process) bool { return p.Group == t.foreground })
}

// signal sends a signal to the selected processes, after the current call.
func (t *terminal) signal(signal unix.Signal, selected func(*kernel.Process) bool) {
	for _, p := range t.node.fs.machine.Processes() {
		if selected(p) {
			p.Raise(int(signal))
		}
	}
}

func (f *terminalFile) Close() {
	t := f.terminal
	if f.master {
		t.hungUp = true
		t.signal(unix.SIGHUP, func(p *kernel.Process) bool { return p.PID == t.session })
		t.node.fs.terminals[t.number] = nil
		t.node.parent.set(strconv.Itoa(t.number), nil)
		t.node.freeIfUnused()
	} else {
		t.slaves--
	}
	t.queue.Notify(kernel.In | kernel.HangUp)
	f.handle.Close()
}

// alone reports whether the other side has been closed.
func (f *terminalFile) alone() bool {
	if t := f.terminal; f.master {
		return t.visited && t.slaves == 0
	}
	return f.terminal.hungUp
}

func (f *terminalFile) Queue() *kernel.Queue { return &f.terminal.queue }

func (f *terminalFile) Ready() (events kernel.Events) {
	t := f.terminal
	switch {
	case f.alone() && !f.master:
		return kernel.In | kernel.Out | kernel.Error | kernel.HangUp
	case f.alone():
		events |= kernel.HangUp
	}
	readable, writable := len(t.input) > 0, len(t.output) < terminalCapacity
	if f.master {
		readable, writable = len(t.output) > 0, t.unread() < terminalCapacity
	}
	if readable {
		events |= kernel.In
	}
	if writable {
		events |= kernel.Out
	}
	return events
}

func (f *terminalFile) Read(_ *kernel.Call, into []byte) (n int, err error) {
	switch t := f.terminal; {
	case len(into) == 0, !f.master && f.alone():
		return 0, nil
	case !f.master:
		n, err = t.readInput(into)
	case len(t.output) > 0:
		n = copy(into, t.output)
		t.output = t.output[n:]
	case f.alone():
		return 0, unix.EIO
	default:
		return 0, unix.EAGAIN
	}
	if err == nil {
		f.terminal.queue.Notify(kernel.Out)
	}
	return n, err
}

func (f *terminalFile) Write(_ *kernel.Call, data []byte) (int, error) {
	t := f.terminal
	switch {
	case !f.master && f.alone():
		return 0, unix.EIO
	case f.Ready()&kernel.Out == 0:
		return 0, unix.EAGAIN
	}
	data = data[:min(len(data), terminalCapacity)]
	for _, b := range data {
		if !f.master {
			t.print(b)
		} else if signal := t.receive(b); signal != 0 {
			t.signalForeground(signal)
		}
	}
	t.queue.Notify(kernel.In)
	return len(data), nil
}

func (f *terminalFile) Fcntl(c *kernel.Call) (int64, error) {
	return 0, c.Unsupported(unix.EINVAL, "fcntl command %d on a terminal", c.Int(1))
}

func (f *terminalFile) Ioctl(c *kernel.Call) (int64, error) {
	t, request, address := f.terminal, uint32(c.Args[1]), c.Args[2]
	if f.alone() && !f.master {
		return 0, unix.EIO
	}
	switch request {
	case unix.TCGETS:
		c.Store(address, t.settings)
	case unix.TCSETS, unix.TCSETSW, unix.TCSETSF:
		var next terminalSettings
		c.Load(address, &next)
		if next.Local&unix.ICANON == 0 && (next.Keys[unix.VMIN] > 1 || next.Keys[unix.VTIME] > 0) {
			return 0, c.Unsupported(unix.EINVAL, "terminals with VTIME, or with VMIN above 1")
		}
		if request == unix.TCSETSF {
			t.discardInput()
		}
		t.configure(next)
		t.queue.Notify(kernel.In | kernel.Out)
	case unix.TCSBRK, unix.TCSBRKP: // the output has arrived, and a pseudo-terminal has no break
	case unix.TCXONC:
		return 0, c.Unsupported(unix.EINVAL, "flow control of terminals")
	case unix.TCFLSH:
		if uint(c.Int(2)) > unix.TCIOFLUSH {
			return 0, unix.EINVAL
		}
		if c.Int(2) != unix.TCOFLUSH && f.master {
			t.output = nil
		} else if c.Int(2) != unix.TCOFLUSH {
			t.discardInput()
		}
		t.queue.Notify(kernel.Out)
	case unix.TIOCINQ:
		count := t.unread()
		if f.master {
			count = len(t.output)
		}
		c.Store(address, int32(count))
	case unix.TIOCGWINSZ:
		c.Store(address, t.size)
	case unix.TIOCSWINSZ:
		before := t.size
		if c.Load(address, &t.size); t.size != before {
			t.signalForeground(unix.SIGWINCH)
		}
	case unix.TIOCSCTTY:
		return 0, t.control(c.Process)
	case unix.TIOCGPGRP, unix.TIOCSPGRP, unix.TIOCGSID:
		return 0, f.ioctlOfSession(c, request)
	case unix.TIOCGPTN, unix.TIOCSPTLCK, unix.TIOCGPTPEER:
		return f.ioctlOfMaster(c, request)
	default:
		return 0, unix.ENOTTY
	}
	return 0, nil
}

func (f *terminalFile) ioctlOfSession(c *kernel.Call, request uint32) error {
	t, own := f.terminal, f.terminal.session == c.Process.Session
	switch {
	case !own && (!f.master || request == unix.TIOCSPGRP):
		return unix.ENOTTY
	case request == unix.TIOCGPGRP:
		c.Store(c.Args[2], int32(t.foreground))
	case request == unix.TIOCGSID:
		c.Store(c.Args[2], int32(t.session))
	default:
		var group int32
		c.Load(c.Args[2], &group)
		member := func(p *kernel.Process) bool { return p.Group == int(group) && p.Session == t.session }
		if !slices.ContainsFunc(c.Process.Machine.Processes(), member) {
			return unix.EPERM
		}
		t.foreground = int(group)
	}
	return nil
}

func (f *terminalFile) ioctlOfMaster(c *kernel.Call, request uint32) (int64, error) {
	switch t := f.terminal; {
	case !f.master:
		return 0, unix.ENOTTY
	case request == unix.TIOCGPTN:
		c.Store(c.Args[2], int32(t.number))
	case request == unix.TIOCSPTLCK:
		var locked int32
		c.Load(c.Args[2], &locked)
		t.locked = locked != 0
	default:
		flags := c.Int(2)
		slave, err := t.openSlave(t.node.fs.enter(c), flags)
		if err != nil {
			return 0, err
		}
		return c.Process.Open(slave, flags&(unix.O_ACCMODE|unix.O_NONBLOCK|unix.O_CLOEXEC))
	}
	return 0, nil
}
