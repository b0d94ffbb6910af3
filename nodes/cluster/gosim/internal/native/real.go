//go:build linux && amd64

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/host"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

type futexKey struct {
	object any // a process, or that of a sharing
	offset uint64
}

func (p *process) futexKey(address uint64) futexKey {
	for _, s := range slices.Backward(p.sharings) {
		if address-s.start < s.length {
			return futexKey{s.object, address - s.start + s.offset}
		}
	}
	return futexKey{p, address}
}

func (t *thread) mayClone(c *kernel.Call) error {
	const most = 500
	if len(t.processes) >= most || len(t.threads) >= most {
		return c.Unsupported(unix.EAGAIN, "more than %d processes or threads", most)
	}
	return nil
}

// cloneThread returns a new thread of the same process, with the registers of t.
func (t *thread) cloneThread() *thread {
	return t.newThread(t.clone(unix.CLONE_VM|unix.CLONE_THREAD), t.Machine.NewID())
}

// cloneInto gives a new process the memory of t or a copy, and returns its only thread.
func (t *thread) cloneInto(p *process, sharesMemory bool) *thread {
	flags := uint64(0)
	if sharesMemory {
		flags = unix.CLONE_VM
	}
	p.leader, p.sharings = t.clone(flags), slices.Clone(t.sharings)
	p.Real = host.MemoryOf(p.leader.tid)
	return p.newThread(p.leader, p.PID)
}

// remove takes a thread out of the simulation.
func (t *thread) remove() {
	same := func(other *thread) bool { return other == t }
	t.abandonCall()
	t.gone = true
	t.runnable, t.threads = slices.DeleteFunc(t.runnable, same), slices.DeleteFunc(t.threads, same)
}

// endReal ends the real thread.
func (t *thread) endReal() {
	if t.tracee != t.leader {
		t.prepare(unix.SYS_EXIT)
		t.ptrace(unix.PTRACE_CONT, 0, nil)
		t.reap()
	}
}

// killReal ends the real process, and removes all threads but keep.
func (p *process) killReal(keep *thread) {
	if p.leader == nil {
		return
	}
	_ = unix.Kill(p.leader.tid, unix.SIGKILL)
	for _, t := range slices.Clone(p.threads) {
		if t.tracee != p.leader {
			t.reap()
		}
		if t != keep {
			t.remove()
		}
	}
	p.leader.reap() // Linux reports the leader last
	p.leader, p.Real, p.sharings = nil, host.MemoryOf(0), nil
}
