//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// A sandbox has the real processes and the shared memory of one machine. Machines share only read-only memory.
type sandbox struct {
	tracer    *Tracer
	store     *store
	control   *controlPage
	clock     *clockPage
	zygote    *tracee   // a confined process with only the stub, from which each program is forked
	cleanRegs registers // of a new process

	containers []*container // that are running
	residents  []*realProcess
	tasks      int                 // real threads, without the zygote
	copies     map[any]*mappedFile // by Snapshot.Key
	copiedSize uint64              // bytes of those files

	turns     int           // since the last sample
	unwatched time.Duration // real time that its guests have used since the last patrol
}

// A controlPage has the calls that the stub executes next. A guest can only read it.
type controlPage struct{ calls [maxRealCalls]realCall }

// A clockPage is what the guest's vDSO reads and advances, in nanoseconds. A guest can overwrite it.
type clockPage struct{ now, wallOffset, limit int64 }

// open starts the zygote, unless that has been done.
func (s *sandbox) open() {
	if s.clock != nil {
		return
	}
	s.close() // an earlier attempt may have failed halfway
	files, err := sharedCopies()
	check("prepare the copies of files", err)
	s.store, err = newStore()
	check("create shared memory", err)
	first, err := s.store.allocate() // at offset 0, where the stub maps it
	check("allocate the control page", err)
	pages, err := first.View(int64(2 * pageSize))
	check("map the control page", err)
	s.control = (*controlPage)(unsafe.Pointer(&pages[0]))
	s.copies = map[any]*mappedFile{}
	s.tracer.Do(func() { s.startZygote(files) })
	s.clock = (*clockPage)(unsafe.Pointer(&pages[pageSize]))
}

func (s *sandbox) startZygote(files *copyCache) {
	stub, err := stubFile()
	check("write the stub", err)
	pid, err := syscall.ForkExec(fmt.Sprint("/proc/self/fd/", stubFD), []string{guestName}, &syscall.ProcAttr{
		Files: []uintptr{stubFD: uintptr(stub), copiesFD: uintptr(files.readOnly), storeFD: uintptr(s.store.fd)},
		Sys:   &syscall.SysProcAttr{Ptrace: true, Setpgid: true, Pdeathsig: unix.SIGKILL},
	})
	check("start a process under ptrace", err)
	z := &tracee{box: s, real: s.tracer.core.Adopt(pid), tid: pid, cpu: -1}
	s.zygote = z
	wait(pid, 0)
	check("set the options of ptrace", unix.PtraceSetOptions(pid, unix.PTRACE_O_EXITKILL|unix.PTRACE_O_TRACESYSGOOD))
	check("turn off core dumps", unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil))
	z.getRegisters(&z.regs)
	s.cleanRegs = z.regs.cleared()

	boot := bootCalls()
	z.enterStubAt(bootAddress, len(boot))
	if _, left, err := z.runStub(); err != nil {
		check(abi.CallName(int(boot[len(boot)-left][0])), err)
	}
	z.trapCounter()
	z.hideSecrets()
	z.inject(realCall{unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, filterAddress})
	z.regs = s.cleanRegs
}

// trapCounter makes a reading of the processor's counter fault if the machine can, which covers code that lab has not patched.
func (t *tracee) trapCounter() {
	if _, err := t.try(realCall{unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV}); err != nil {
		return
	}
	t.regs = t.box.cleanRegs
	*t.regs.pc() = counterAddress
	if t.run() != unix.SIGSEGV { // some hypervisors ignore the setting, which still slows each context switch
		t.inject(realCall{unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_ENABLE})
	}
}

// newProcess returns a real process that has no memory but the stub's.
func (s *sandbox) newProcess() *tracee { return s.zygote.cloneReal(0) }

func (s *sandbox) close() {
	if s.zygote != nil {
		s.zygote.real.Kill()
	}
	if s.store != nil {
		s.store.close()
	}
	s.zygote, s.store, s.control, s.clock = nil, nil, nil, nil
}
