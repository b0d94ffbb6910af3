//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// The codes of SIGCHLD.
const childExited, childKilled, childStopped, childContinued = 1, 2, 5, 6

// anyChild is the pid argument of wait4 that selects all children.
const anyChild = -1

// commonWaitOptions are valid for both wait4 and waitid.
const commonWaitOptions = unix.WNOHANG | unix.WSTOPPED | unix.WCONTINUED | unix.WALL | unix.WCLONE | unix.WNOTHREAD

// childInfo describes a change of the process to its parent. status is an exit status or a signal.
func (p *process) childInfo(code int32, status int) signalInfo {
	info := p.signalFromSelf(int(unix.SIGCHLD), code)
	info.Value = uint64(status)
	return info
}

func (p *process) exitInfo() signalInfo {
	const signalOffset = 128 // in the status that a shell shows
	switch e := p.Ending; e.Cause {
	case kernel.Exited:
		return p.childInfo(childExited, e.Status)
	case kernel.Signaled:
		return p.childInfo(childKilled, e.Status-signalOffset)
	}
	return p.childInfo(childKilled, int(unix.SIGKILL))
}

// waitStatus returns the status of wait4.
func (i signalInfo) waitStatus() int32 {
	switch status := int32(i.Value); i.Code {
	case childExited:
		return status << 8
	case childStopped:
		return status<<8 | 0x7f
	case childContinued:
		return 0xffff
	default:
		return status
	}
}

func (t *thread) wait4(c *kernel.Call) (int64, error) {
	pid, options := c.Int(0), uint32(c.Args[2])
	if options&^commonWaitOptions != 0 {
		return 0, unix.EINVAL
	}
	info, err := t.awaitChild(c, options|unix.WEXITED, func(p *process) bool {
		return pid == anyChild || t.selects(pid, p)
	})
	if err != nil || info.PID == 0 {
		return 0, err
	}
	c.StoreOptional(c.Args[1], info.waitStatus())
	c.StoreOptional(c.Args[3], unix.Rusage{})
	return int64(info.PID), nil
}

func (t *thread) waitid(c *kernel.Call) (int64, error) {
	const changes = unix.WEXITED | unix.WSTOPPED | unix.WCONTINUED
	kind, id, options := c.Int(0), c.Int(1), uint32(c.Args[3])
	if options&^(commonWaitOptions|changes|unix.WNOWAIT) != 0 || options&changes == 0 {
		return 0, unix.EINVAL
	}
	switch {
	case kind == unix.P_ALL, kind == unix.P_PID && id > 0:
	case kind == unix.P_PGID && id >= 0:
		id = -id
	default:
		return 0, unix.EINVAL
	}
	info, err := t.awaitChild(c, options, func(p *process) bool { return kind == unix.P_ALL || t.selects(id, p) })
	if err != nil {
		return 0, err
	}
	c.StoreOptional(c.Args[2], info)
	c.StoreOptional(c.Args[4], unix.Rusage{})
	return 0, nil
}

// awaitChild returns the change of one of the selected children. The result is zero if there is none with WNOHANG.
func (t *thread) awaitChild(c *kernel.Call, options uint32, selected func(*process) bool) (signalInfo, error) {
	found := false
	for _, child := range t.children() {
		if !selected(child) || !t.mayWaitFor(child, options) {
			continue
		}
		found = true
		if info, changed := child.takeChange(options); changed {
			return info, nil
		}
	}
	switch {
	case !found:
		return signalInfo{}, unix.ECHILD
	case options&unix.WNOHANG != 0:
		return signalInfo{}, nil
	}
	return signalInfo{}, c.Block(kernel.NoTimeout, &t.childChanges)
}

func (t *thread) mayWaitFor(child *process, options uint32) bool {
	switch {
	case options&unix.WNOTHREAD != 0 && child.creator != t, options&unix.WEXITED == 0 && child.Ended():
		return false
	case options&unix.WALL != 0:
		return true
	}
	return (child.exitSignal != int(unix.SIGCHLD)) == (options&unix.WCLONE != 0)
}

// takeChange returns the change of the process that the options of wait select.
func (p *process) takeChange(options uint32) (info signalInfo, changed bool) {
	consumes := options&unix.WNOWAIT == 0
	if p.Ended() {
		if consumes {
			p.forget()
		}
		return p.exitInfo(), true
	}
	if p.unreported == nil {
		return info, false
	}
	info = *p.unreported
	changed = info.Code == childStopped && options&unix.WSTOPPED != 0 ||
		info.Code == childContinued && options&unix.WCONTINUED != 0
	if changed && consumes {
		p.unreported = nil
	}
	return info, changed
}
