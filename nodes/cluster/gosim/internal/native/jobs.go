//go:build linux && (amd64 || arm64)

package native

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has job control: process groups, sessions, and stopping and continuing a process.

// selects reports whether a pid argument names the other process: by its ID, by the negative ID of its group, or by 0
// for the group of p.
func (p *process) selects(pid int, other *process) bool {
	return pid == other.PID || -pid == other.Group || pid == 0 && other.Group == p.Group
}

// members returns the processes of a group, including zombies.
func (g *container) members(group int) (members []*process) {
	for _, p := range g.processes {
		if p.Group == group {
			members = append(members, p)
		}
	}
	return members
}

func (t *thread) getpgid(c *kernel.Call) (int64, error) {
	if p := t.findProcess(cmp.Or(c.Int(0), t.PID)); p != nil {
		return int64(p.Group), nil
	}
	return 0, unix.ESRCH
}

func (t *thread) getsid(c *kernel.Call) (int64, error) {
	if p := t.findProcess(cmp.Or(c.Int(0), t.PID)); p != nil {
		return int64(p.Session), nil
	}
	return 0, unix.ESRCH
}

func (t *thread) setpgid(c *kernel.Call) (int64, error) {
	pid := cmp.Or(c.Int(0), t.PID)
	group, p := cmp.Or(c.Int(1), pid), t.findProcess(pid)
	inSession := func(other *process) bool { return other.Session == t.Session }
	switch {
	case group < 0, p != nil && p.PID != pid:
		return 0, unix.EINVAL
	case p == nil, p != t.process && p.parent != t.process:
		return 0, unix.ESRCH
	case !inSession(p):
		return 0, unix.EPERM
	case p != t.process && p.executed:
		return 0, unix.EACCES
	case p.Session == pid, group != pid && !slices.ContainsFunc(t.members(group), inSession):
		return 0, unix.EPERM
	}
	p.Group = group
	return 0, nil
}

func (t *thread) setsid(*kernel.Call) (int64, error) {
	if len(t.members(t.PID)) > 0 {
		return 0, unix.EPERM
	}
	t.Group, t.Session = t.PID, t.PID
	return int64(t.PID), nil
}

// orphaned reports whether no member of a group has a parent, such as a shell, that could continue the group.
func (g *container) orphaned(group int) bool {
	return !slices.ContainsFunc(g.members(group), func(p *process) bool {
		return !p.Ended() && p.parent != nil && p.parent.Group != group && p.parent.Session == p.Session
	})
}

// hangUpIfOrphaned sends SIGHUP and SIGCONT to a group that has just become orphaned, if a member is stopped.
func (g *container) hangUpIfOrphaned(group int) {
	members := g.members(group)
	if g.orphaned(group) && slices.ContainsFunc(members, func(p *process) bool { return p.stopped && !p.Ended() }) {
		for _, p := range members {
			p.send(signalInfo{Signal: int32(unix.SIGHUP), Code: fromKernel})
			p.send(signalInfo{Signal: int32(unix.SIGCONT), Code: fromKernel})
		}
	}
}

// stop executes the default action of a stop signal.
func (p *process) stop(signal int) {
	if p.stopped || signal != int(unix.SIGSTOP) && p.orphaned(p.Group) {
		return
	}
	p.stopped = true
	p.HoldCalls(true)
	p.reportJobChange(p.childInfo(childStopped, signal))
}

// continueIfStopped has the effect of SIGCONT that does not depend on its action.
func (p *process) continueIfStopped() {
	if !p.stopped {
		return
	}
	p.stopped = false
	p.HoldCalls(false)
	for _, t := range p.threads {
		if t.parked {
			t.parked = false
			t.ready()
		}
	}
	p.wakeForSignals()
	p.reportJobChange(p.childInfo(childContinued, int(unix.SIGCONT)))
}

func (p *process) reportJobChange(info signalInfo) {
	p.unreported = &info
	if p.parent == nil {
		return
	}
	p.parent.childChanges.Notify(0)
	if a := p.parent.actions[unix.SIGCHLD]; a.Handler != ignoreHandler && a.Flags&noChildStop == 0 {
		p.parent.send(info)
	}
}
