package kernel

import (
	"encoding/binary"
	"errors"
	"slices"

	"faultlab/internal/sites"
	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file reports the system calls that have a lasting effect, and stalls them.

// An Effect describes a call that is about to change a disk, or to reach another machine.
type Effect struct {
	Process *Process
	Call    string    // one of sites.Calls
	Target  string    // a path, or to-PORT or from-PORT
	Stack   abi.Stack // zero for an ordinary executable, and for a program from an earlier lab build

	file   File   // of a write or a send; otherwise nil
	posted []byte // the data of a write that the program has already completed in its own view
	call   *Call  // nil for such a write
}

// A Messenger is a file that sends messages to other machines.
type Messenger interface {
	// MessageType returns the type of a message that starts with these bytes, or "" if the message has no type.
	MessageType(start []byte) string
}

// MessageStart is the number of bytes from which the type of a message is derived.
const MessageStart = 64

// MessageType returns the type of the message that the call is about to send, or "". It takes no simulated time.
func (e Effect) MessageType() string {
	messenger, ok := e.file.(Messenger)
	if !ok {
		return ""
	}
	if e.call == nil {
		return messenger.MessageType(e.posted[:min(len(e.posted), MessageStart)])
	}
	c, memory := e.call, e.Process.Real
	first := Buffer{c.Args[1], c.Args[2]}
	if len(c.sending) > 0 {
		first = c.sending[0]
	} else if c.Number == abi.SysWritev {
		vector := make([]byte, binary.Size(first))
		if memory.Read(c.Args[1], vector) != nil {
			return ""
		}
		first = Buffer{binary.LittleEndian.Uint64(vector), binary.LittleEndian.Uint64(vector[8:])}
	}
	start := make([]byte, min(first.Length, MessageStart))
	if memory.Read(first.Address, start) != nil {
		return ""
	}
	return messenger.MessageType(start)
}

// An EffectObserver is told of each [Effect]. The rules of Machine.OnStep apply to its methods.
type EffectObserver interface {
	// BeforeEffect returns the argument of AfterEffect, or nil if the call is of no interest. If postpone is true, the
	// functions that it has scheduled without a delay run before the call.
	BeforeEffect(e Effect) (site *sites.Site, postpone bool)
	// AfterEffect is called if the call succeeds.
	AfterEffect(site *sites.Site)
}

// A Lasting file is one whose writes may have a lasting effect.
type Lasting interface {
	// Destination returns the Call and the Target of a write's [Effect]. The target is "" if the write has none.
	Destination() (call, target string)
}

// errPostponed makes the kernel start a call again later, as if its thread had been preempted just before the call.
var errPostponed = errors.New("the call is postponed")

// A stall holds one call.
type stall struct{ resume func() }

// Announce reports the effect that the call is about to have. A handler calls it before it changes anything, and
// returns the error if there is one. Only the first effect of a call counts.
func (c *Call) Announce(call, target string) error { return c.announceAt(nil, call, target) }

func (c *Call) announceAt(f File, call, target string) error {
	if c.announced || target == "" {
		return nil
	}
	c.announced = true
	var postpone bool
	c.site, postpone = c.Process.Machine.announce(Effect{
		Process: c.Process, Call: call, Target: target, Stack: c.stack, file: f, call: c,
	})
	if postpone {
		return errPostponed
	}
	return nil
}

// AnnounceOn is like [Call.Announce] for a call on an open file. The call "" stands for a write.
func (c *Call) AnnounceOn(f File, call string) error {
	l, lasting := f.(Lasting)
	if !lasting || c.announced || c.Process.Machine.Effects == nil {
		return nil
	}
	write, target := l.Destination()
	if call == "" {
		call = write
	} else if write != sites.Write {
		return nil
	}
	return c.announceAt(f, call, target)
}

// AnnounceSend is like [Call.AnnounceOn] for a call that sends the buffers.
func (c *Call) AnnounceSend(f File, buffers []Buffer) error {
	c.sending = buffers
	return c.AnnounceOn(f, "")
}

// announceTransfer announces the writes and syncs, whose handlers serve all kinds of file.
func (c *Call) announceTransfer() error {
	call := ""
	switch c.Number {
	case abi.SysFsync, abi.SysFdatasync:
		call = sites.Sync
	case abi.SysWrite, abi.SysPwrite, abi.SysWritev, abi.SysPwritev:
	default:
		return nil
	}
	if d := c.Process.File(c.Int(0)); d != nil {
		return c.AnnounceOn(d.File, call)
	}
	return nil
}

// announcePut announces a write that the program has already completed in its own view. It reports whether the record
// is postponed, and with it all that the program has done since.
func (p *Process) announcePut() (postponed bool) {
	t, m := &p.turn, p.Machine
	d := p.descriptor(int(int32(t.record.Args[0])))
	if t.announced || d == nil || m.Effects == nil {
		return false
	}
	t.announced = true
	if f, lasting := d.File.(Lasting); lasting {
		if call, target := f.Destination(); target != "" {
			t.site, postponed = m.announce(Effect{
				Process: p, Call: call, Target: target, Stack: t.stack, file: d.File, posted: p.outbox(t.record),
			})
		}
	}
	if postponed {
		m.postpone(t.execute)
	}
	return postponed
}

func (m *Machine) announce(e Effect) (site *sites.Site, postpone bool) {
	if m.Effects == nil {
		return nil, false
	}
	site, postpone = m.Effects.BeforeEffect(e)
	return site, postpone || len(m.stalls) > 0
}

func (m *Machine) completed(site *sites.Site) {
	if site != nil {
		m.Effects.AfterEffect(site)
	}
}

// postpone resumes a call after the events that are due now, or at the end of a stall that waits for a call.
func (m *Machine) postpone(resume func()) {
	m.Loop.After(0, func() {
		if len(m.stalls) == 0 {
			resume()
			return
		}
		m.stalls[0].resume = resume
		m.stalls = m.stalls[1:]
	})
}

// Stall holds the machine's next call with a lasting effect until release is called. release reports whether there was
// such a call.
func (m *Machine) Stall() (release func() bool) {
	s, held := &stall{}, false
	m.stalls = append(m.stalls, s)
	return func() bool {
		m.stalls = slices.DeleteFunc(m.stalls, func(other *stall) bool { return other == s })
		if s.resume != nil {
			m.Loop.After(0, s.resume)
			s.resume, held = nil, true
		}
		return held
	}
}
