//go:build linux && (amd64 || arm64)

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has the system calls that send signals.

func validSignal(signal int32) bool { return signal >= 0 && signal <= lastSignal }

// maySignal returns the error with which Linux refuses to send a signal to another process, or nil.
func (p *process) maySignal(to *process, signal int32) error {
	senders := []uint32{p.RealUID, p.UID}
	switch {
	case !validSignal(signal):
		return unix.EINVAL
	case slices.Contains(senders, to.RealUID), slices.Contains(senders, to.SavedUID), p.Capable(unix.CAP_KILL):
		return nil
	case to == p, signal == int32(unix.SIGCONT) && to.Session == p.Session:
		return nil
	}
	return unix.EPERM
}

func (t *thread) kill(c *kernel.Call) (int64, error) {
	const everyProcess = -1
	pid, info := c.Int(0), t.signalFromSelf(c.Int(1), fromKill)
	if pid == kernel.ParentPID {
		return 0, t.signalInit(info)
	}
	var result error = unix.ESRCH
	for _, p := range t.processes {
		selected := t.selects(pid, p) || p.findThread(pid) != nil
		if pid == everyProcess {
			selected = p != t.process
		}
		if !selected {
			continue
		}
		err := t.maySignal(p, info.Signal)
		if err == nil {
			p.send(info)
		}
		if result != nil { // one success is enough
			result = err
		}
	}
	return 0, result
}

// signalInit sends a signal to process 1. Like the init of docker run --init, it passes signals to the first process.
func (t *thread) signalInit(info signalInfo) error {
	switch {
	case !validSignal(info.Signal):
		return unix.EINVAL
	case t.UID != 0 && t.RealUID != t.first.RealUID:
		return unix.EPERM
	case info.Signal != 0 && !unblockable.has(info.Signal):
		info.PID = kernel.ParentPID
		t.first.send(info)
	}
	return nil
}

func (t *thread) tkill(c *kernel.Call) (int64, error) {
	return 0, t.signalThread(t.findProcess(c.Int(0)), c.Int(0), t.signalFromSelf(c.Int(1), fromTkill))
}

func (t *thread) tgkill(c *kernel.Call) (int64, error) {
	return 0, t.signalThreadOf(c.Int(0), c.Int(1), t.signalFromSelf(c.Int(2), fromTkill))
}

func (t *thread) signalThreadOf(pid, id int, info signalInfo) error {
	if pid <= 0 {
		return unix.EINVAL
	}
	p := t.findProcess(id)
	if p != nil && p.PID != pid {
		p = nil
	}
	return t.signalThread(p, id, info)
}

// signalThread sends a signal to a thread of p, which is nil if the thread does not exist.
func (t *thread) signalThread(p *process, id int, info signalInfo) error {
	if id <= 0 {
		return unix.EINVAL
	}
	if p == nil {
		return unix.ESRCH
	}
	if err := t.maySignal(p, info.Signal); err != nil {
		return err
	}
	if to := p.findThread(id); to != nil && !to.sendToThread(info) { // the first thread may be a zombie
		return unix.EAGAIN
	}
	return nil
}

// loadSignalInfo reads the siginfo_t of a signal for the thread or process with the given ID. Only a signal to the
// caller may claim to come from kill or from the kernel.
func (t *thread) loadSignalInfo(c *kernel.Call, address uint64, signal, id int) (info signalInfo, err error) {
	c.Load(address, &info)
	info.Signal = int32(signal)
	if (info.Code >= 0 || info.Code == fromTkill) && id != t.id {
		return info, unix.EPERM
	}
	return info, nil
}

func (t *thread) sigqueueinfo(c *kernel.Call) (int64, error) {
	info, err := t.loadSignalInfo(c, c.Args[2], c.Int(1), c.Int(0))
	if err != nil {
		return 0, err
	}
	p := t.findProcess(c.Int(0))
	if p == nil {
		return 0, unix.ESRCH
	}
	if err = t.maySignal(p, info.Signal); err == nil && !p.send(info) {
		err = unix.EAGAIN
	}
	return 0, err
}

func (t *thread) tgsigqueueinfo(c *kernel.Call) (int64, error) {
	info, err := t.loadSignalInfo(c, c.Args[3], c.Int(2), c.Int(1))
	if err != nil {
		return 0, err
	}
	return 0, t.signalThreadOf(c.Int(0), c.Int(1), info)
}
