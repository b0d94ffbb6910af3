//go:build linux && (amd64 || arm64)

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// exitThread ends a thread that is not the last one of its process.
func (t *thread) exitThread() {
	t.releaseFutexes()
	t.remove()
	t.endRealThread()
	if t.clearID != 0 && t.writeWord(t.clearID, 0) {
		t.wakeFutex(t.futexKey(t.clearID), 1, anyBits)
	}
	for _, child := range t.children() {
		if child.creator == t {
			child.creator = t.threads[0]
			child.send(t.signalFromSelf(child.ParentDeathSignal, fromKill))
		}
	}
	t.wakeForSignals() // another thread must take the signals that were meant for this one
}

// Release implements kernel.Guest. The end of the first process ends all others.
func (p *process) Release() {
	p.releaseLocks()
	p.killReal(nil)
	p.closeTimers()
	p.undoSemaphores()
	p.collectSegments()
	p.endVfork()
	if p == p.first {
		for _, other := range slices.Clone(p.processes) {
			other.Kill()
		}
		for _, s := range p.segments.objects {
			s.memory.Free()
		}
	}
	p.abandonChildren()
	if parent := p.parent; parent != nil && parent.Group != p.Group && parent.Session == p.Session {
		p.hangUpIfOrphaned(p.Group)
	}
	p.reportExit()
}

// releaseLocks passes on the futexes of all threads to other processes, before the memory of the process disappears.
func (p *process) releaseLocks() {
	for _, t := range p.threads {
		t.leaveQueues()
	}
	for _, t := range p.threads {
		t.releaseFutexes()
	}
}

// children returns the children of the process, including zombies, oldest first.
func (p *process) children() (children []*process) {
	for _, other := range p.processes {
		if other.parent == p {
			children = append(children, other)
		}
	}
	return children
}

// abandonChildren passes the children of a process that has ended to the nearest subreaper, or to init.
func (p *process) abandonChildren() {
	reaper := p.parent
	for reaper != nil && (!reaper.Subreaper || reaper.Ended()) {
		reaper = reaper.parent
	}
	for _, child := range p.children() {
		child.setParent(reaper)
		if child.Ended() {
			child.reportExit()
			continue
		}
		child.send(p.signalFromSelf(child.ParentDeathSignal, fromKill))
		if child.Group != p.Group && child.Session == p.Session {
			p.hangUpIfOrphaned(child.Group)
		}
	}
}

// setParent makes the process a child of another process, or of init if parent is nil.
func (p *process) setParent(parent *process) {
	p.parent, p.creator = parent, nil
	p.Parent, p.exitSignal = kernel.ParentPID, int(unix.SIGCHLD)
	if parent != nil {
		p.Parent = parent.PID
	}
	if parent != nil && len(parent.threads) > 0 {
		p.creator = parent.threads[0]
	}
}

// reportExit notifies the parent of a zombie. The zombie disappears if the parent does not want its status.
func (p *process) reportExit() {
	parent := p.parent
	if parent == nil {
		p.forget()
		return
	}
	info := p.exitInfo()
	info.Signal = int32(p.exitSignal)
	if a := parent.actions[unix.SIGCHLD]; p.exitSignal == int(unix.SIGCHLD) {
		if a.Handler == ignoreHandler || a.Flags&noChildWait != 0 {
			p.forget()
		}
		if a.Handler == ignoreHandler {
			info.Signal = 0
		}
	}
	parent.childChanges.Notify(0)
	parent.send(info)
}

// forget removes a zombie.
func (p *process) forget() {
	p.processes = slices.DeleteFunc(p.processes, func(other *process) bool { return other == p })
}
