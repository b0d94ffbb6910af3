//go:build linux && (amd64 || arm64)

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/host"
)

// A realProcess is the process of Linux behind a simulated process. It is zero before the first execve, and at the end.
type realProcess struct {
	leader *tracee // it stays until the process ends, since its id names the address space
	others []*tracee
	space  *space
}

// attach gives the process a real process.
func (p *process) attach(leader *tracee, s *space) {
	p.leader, p.space, p.Real = leader, s, leader.real
	p.residents = append(p.residents, &p.realProcess)
	s.pending = append(s.pending, startTicks())
}

// A futexKey identifies a word of memory in all processes that share it.
type futexKey struct {
	object any
	offset uint64
}

func (p *process) futexKey(address uint64) futexKey {
	if r, mapped := p.space.at(address); mapped && r.shared {
		return futexKey{r.source.object, r.offset + address - r.start}
	}
	return futexKey{p.space, address}
}

// cloneThread returns another thread of t's process, with the same registers.
func (t *thread) cloneThread() *thread {
	child := t.cloneReal(unix.CLONE_VM | unix.CLONE_THREAD)
	t.others = append(t.others, child)
	t.leader.leads = true
	return t.newThread(child, t.Machine.NewID())
}

// cloneInto gives a new process a copy of t's memory, or the same memory, and returns its thread.
func (t *thread) cloneInto(p *process, sameMemory bool) *thread {
	p.Real = host.NoProcess() // in case the clone fails
	if sameMemory {
		p.attach(t.cloneReal(unix.CLONE_VM), t.space)
		p.space.users++
	} else {
		p.attach(t.cloneReal(0), t.space.fork())
	}
	p.space.apply(p.leader)
	return p.newThread(p.leader, p.PID)
}

// remove takes a thread out of the simulation.
func (t *thread) remove() {
	same := func(other *thread) bool { return other == t }
	t.abandonCall()
	t.gone = true
	t.runnable = slices.DeleteFunc(t.runnable, same)
	t.threads = slices.DeleteFunc(t.threads, same)
}

// replaceReal ends the real process and all other threads, and gives the thread a new process without memory.
func (t *thread) replaceReal() {
	t.killReal(t)
	t.tracee = nil
	t.open()
	t.tracee = t.newProcess()
	t.attach(t.tracee, &space{users: 1})
}

// endRealThread ends the real thread of a thread that has exited while its process continues.
func (t *thread) endRealThread() {
	if i := slices.Index(t.others, t.tracee); i >= 0 {
		t.tracee.exit()
		t.others = slices.Delete(t.others, i, i+1)
	}
}

// killReal removes all threads but keep, ends the real process and frees its memory. It works on any thread of lab.
func (p *process) killReal(keep *thread) {
	for _, t := range slices.Clone(p.threads) {
		if t != keep {
			t.remove()
		}
	}
	if p.leader == nil {
		return
	}
	p.leader.killProcess(p.others...)
	p.space.leave()
	p.residents = slices.DeleteFunc(p.residents, func(other *realProcess) bool { return other == &p.realProcess })
	p.realProcess, p.Real = realProcess{}, host.NoProcess()
}
