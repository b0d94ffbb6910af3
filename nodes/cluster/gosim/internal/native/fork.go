//go:build linux && (amd64 || arm64)

package native

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A cloneRequest has the arguments of clone.
type cloneRequest struct {
	flags, stack      uint64
	parentID, childID uint64 // the addresses at which the new ID is stored
	tls               uint64
}

func (r cloneRequest) has(flags uint64) bool { return r.flags&flags != 0 }

func (t *thread) fork(c *kernel.Call) (int64, error) {
	return t.spawn(c, cloneRequest{flags: uint64(unix.SIGCHLD)})
}

func (t *thread) vfork(c *kernel.Call) (int64, error) {
	return t.spawn(c, cloneRequest{flags: unix.CLONE_VM | unix.CLONE_VFORK | uint64(unix.SIGCHLD)})
}

func (t *thread) cloneCall(c *kernel.Call) (int64, error) {
	return t.spawn(c, cloneArguments(c.Args))
}

func (r cloneRequest) check(c *kernel.Call) error {
	const (
		namespaces = unix.CLONE_NEWNS | unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNET |
			unix.CLONE_NEWIPC | unix.CLONE_NEWUTS | unix.CLONE_NEWCGROUP
		sharedByThreads = unix.CLONE_THREAD | unix.CLONE_SIGHAND | unix.CLONE_FILES | unix.CLONE_FS
	)
	switch shared := r.flags & sharedByThreads; {
	case r.has(unix.CLONE_THREAD) && !r.has(unix.CLONE_SIGHAND), r.has(unix.CLONE_SIGHAND) && !r.has(unix.CLONE_VM):
		return unix.EINVAL
	case r.has(unix.CLONE_PIDFD): // programs fall back to process IDs
		return unix.EINVAL
	case r.has(unix.CLONE_SETTLS) && !validTLS(r.tls):
		return unix.EPERM
	case r.has(namespaces):
		return c.Unsupported(unix.EPERM, "namespaces")
	case shared != 0 && shared != sharedByThreads:
		return c.Unsupported(unix.EINVAL, "clone with flags %#x", r.flags)
	}
	return nil
}

// spawn makes a thread or a process, and returns its ID.
func (t *thread) spawn(c *kernel.Call, r cloneRequest) (int64, error) {
	child, started := c.State.(*thread)
	if !started {
		if err := r.check(c); err != nil {
			return 0, err
		}
		child = t.startChild(c, r)
	}
	if child.inVfork && child.process != t.process {
		c.State, c.Uninterruptible = child, true
		return 0, c.Block(kernel.NoTimeout, &t.childChanges)
	}
	return int64(child.id), nil
}

func (t *thread) startChild(c *kernel.Call, r cloneRequest) (child *thread) {
	if r.has(unix.CLONE_THREAD) {
		child = t.cloneThread()
		child.name = t.currentName()
	} else {
		child = t.forkProcess(c, r)
	}
	child.mask = t.mask
	*child.regs.sp() = cmp.Or(r.stack, *t.regs.sp())
	if r.has(unix.CLONE_SETTLS) {
		child.setTLS(r.tls)
	}
	// Linux ignores invalid addresses here.
	if r.has(unix.CLONE_PARENT_SETTID) {
		t.writeWord(r.parentID, uint32(child.id))
	}
	if r.has(unix.CLONE_CHILD_SETTID) {
		child.writeWord(r.childID, uint32(child.id))
	}
	if r.has(unix.CLONE_CHILD_CLEARTID) {
		child.clearID = r.childID
	}
	child.finish(0)
	return child
}

// forkProcess returns the only thread of a new process.
func (t *thread) forkProcess(c *kernel.Call, r cloneRequest) *thread {
	if len(t.processes) >= maxTasks+maxZombies {
		panic(failure{exhausted("it did not wait for more than %d children that had ended", maxZombies)})
	}
	p := &process{container: t.container}
	p.Process = t.Machine.Adopt(p, t.Program, t.Process)
	p.Name, p.actions = t.currentName(), t.actions
	p.parent, p.creator = t.process, t
	p.exitSignal, p.inVfork = int(r.flags&unix.CSIGNAL), r.has(unix.CLONE_VFORK)
	if p.exitSignal > lastSignal {
		p.exitSignal = 0
	}
	if r.has(unix.CLONE_PARENT) {
		p.setParent(t.parent)
	}
	t.processes = append(t.processes, p)
	child := t.cloneInto(p, r.has(unix.CLONE_VM))
	child.savedVectors = slices.Clone(t.savedVectors) // fork may be called in a signal handler
	if p.inVfork || !r.has(unix.CLONE_VM) {
		child.altStack = t.altStack
	}
	return child
}

// endVfork lets the thread continue that made the process with vfork.
func (p *process) endVfork() {
	if p.inVfork {
		p.inVfork = false
		for _, other := range p.processes {
			if other.parent == p.parent || other == p.parent { // with CLONE_PARENT, a sibling waits
				other.childChanges.Notify(0)
			}
		}
	}
}
