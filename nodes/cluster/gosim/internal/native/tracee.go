//go:build linux && (amd64 || arm64)

package native

import (
	"fmt"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/host"
)

const (
	// tick is the CPU time after which Linux interrupts a real process, so that lab can check its limits.
	tick = 20 * time.Millisecond
	// callStop is the stop signal of a thread at a system call.
	callStop = unix.SIGTRAP | 0x80
)

// A tracee is a real thread. It is stopped except during its methods.
type tracee struct {
	box      *sandbox
	real     *host.Process // to which it belongs
	tid, cpu int
	leads    bool      // it is the first thread of a process that has had others
	regs     registers // with which it continues
}

// A realCall is the number and the arguments of a system call that Linux executes for lab, inside a guest.
type realCall [7]uint64

// ptrace makes a request that has no address or no data, or whose data is a pointer.
func (t *tracee) ptrace(request int, address uintptr, data unsafe.Pointer) {
	if !t.box.tracer.direct {
		t.box.tracer.Do(func() { t.ptrace(request, address, data) })
		return
	}
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.tid), address, uintptr(data), 0, 0)
	if errno != 0 {
		check(fmt.Sprint("ptrace request ", request), errno)
	}
}

// wait returns the next stop of a thread, or an exit if the thread is gone. A raw system call avoids a handoff in
// Go's scheduler. It delays a garbage collection by at most one tick.
func wait(id, options int) (status unix.WaitStatus) {
	for {
		_, _, errno := unix.RawSyscall6(unix.SYS_WAIT4, uintptr(id), uintptr(unsafe.Pointer(&status)),
			uintptr(options|unix.WALL), 0, 0, 0)
		if errno != unix.EINTR {
			return status
		}
	}
}

// reap waits for the end of a thread that has been killed, or that is about to exit.
func (t *tracee) reap() {
	for wait(t.tid, 0).Stopped() {
		t.ptrace(unix.PTRACE_CONT, 0, nil)
	}
	t.box.tasks--
}

// killProcess ends the real process whose first thread is t. others are its other threads.
func (t *tracee) killProcess(others ...*tracee) {
	if len(others) > 0 {
		_ = unix.Kill(t.tid, unix.SIGKILL) // it is not reaped, so the id is valid
	}
	for _, other := range others { // Linux reports the first thread last
		other.reap()
	}
	t.real.Kill()
	t.box.tasks--
}

// exit ends a thread that is not the first of its real process.
func (t *tracee) exit() {
	t.enterStub([]realCall{{unix.SYS_EXIT}})
	t.ptrace(unix.PTRACE_CONT, 0, nil)
	t.reap()
}

// proceed resumes the thread with a ptrace request, and returns the signal of its next stop. It discards the signal of
// the last stop, so a guest never receives a real signal.
func (t *tracee) proceed(request int) syscall.Signal {
	t.ptrace(request, 0, nil)
	// If the real machine kills a process, Linux reports its first thread only after the others have been reaped.
	// All other threads of the machine are stopped, so they report nothing else, unless the stub clones one.
	awaited, options := t.tid, 0
	if t.leads && request != unix.PTRACE_CONT {
		awaited = -t.box.zygote.tid // the process group
	}
	if t.box.tracer.direct {
		options = unix.WNOTHREAD // only shortens the search
	}
	status := wait(awaited, options)
	switch {
	case status.Signaled():
		panic(failure{fmt.Errorf("the real process ended by the signal %s", unix.SignalName(status.Signal()))})
	case !status.Stopped():
		panic(failure{fmt.Errorf("the real process ended with status %d", status.ExitStatus())})
	}
	return status.StopSignal()
}

func isFault(signal syscall.Signal) bool {
	switch signal {
	case unix.SIGTRAP, unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGSYS:
		return true
	}
	return false
}

// run lets the thread run until its next system call, for which it returns 0, or until a fault. It returns SIGPROF at
// the watchdog's limit.
func (t *tracee) run() syscall.Signal {
	t.cpu = t.box.tracer.core.Follow(t.tid, t.cpu)
	t.setRegisters(&t.regs)
	for spent := time.Duration(0); ; {
		signal := t.proceed(unix.PTRACE_SYSEMU)
		t.getRegisters(&t.regs)
		switch {
		case signal == callStop:
			t.regs.enterCall()
			return 0
		case isFault(signal):
			return signal
		case signal == unix.SIGPROF:
			t.box.patrol(tick)
			spent += tick
			if spent > t.spinLimit() {
				return signal
			}
		}
	}
}

// enterStub prepares the thread to execute real calls. It uses none of the guest's registers.
func (t *tracee) enterStub(calls []realCall) {
	copy(t.box.control.calls[:], calls)
	t.enterStubAt(controlAddress, len(calls))
}

func (t *tracee) enterStubAt(table uint64, count int) {
	t.cpu = t.box.tracer.core.Follow(t.tid, t.cpu)
	r := t.box.cleanRegs
	r.enterStub(table, count)
	t.setRegisters(&r)
}

// runStub runs the stub until it has made its calls. It returns the result of the last call, or the error of the first
// call that fails, and the number of calls that have not succeeded.
func (t *tracee) runStub() (result int64, left int, err error) {
	signal := t.proceed(unix.PTRACE_CONT)
	for !isFault(signal) {
		signal = t.proceed(unix.PTRACE_CONT)
	}
	var r registers
	t.getRegisters(&r)
	t.regs.completeFrom(&r)
	if signal != unix.SIGTRAP {
		panic(failure{fmt.Errorf("the stub received %s", unix.SignalName(signal))})
	}
	if result = int64(*r.result()); result < 0 {
		return 0, r.callsLeft(), unix.Errno(-result)
	}
	return result, 0, nil
}

// try makes the thread execute one real call.
func (t *tracee) try(call realCall) (int64, error) {
	t.enterStub([]realCall{call})
	result, _, err := t.runStub()
	return result, err
}

// inject makes the thread execute real calls that lab has checked, and returns the last result. An error therefore
// comes from a limit of the real machine, and ends the container.
func (t *tracee) inject(calls ...realCall) (result int64) {
	for batch := range slices.Chunk(calls, maxRealCalls) {
		t.enterStub(batch)
		last, left, err := t.runStub()
		if err != nil {
			check("the real "+abi.CallName(int(batch[len(batch)-left][0])), err)
		}
		result = last
	}
	return result
}

// startTicks is the call with which a new real process starts its timer.
func startTicks() realCall { return realCall{unix.SYS_SETITIMER, unix.ITIMER_PROF, tickAddress} }

// cloneReal makes a real thread or process with the same registers. flags may have CLONE_VM and CLONE_THREAD. Each real
// process is a child of lab, and must execute startTicks.
func (t *tracee) cloneReal(flags uint64) *tracee {
	box := t.box
	if box.tasks >= maxTasks {
		panic(failure{exhausted("it started more than %d processes and threads", maxTasks)})
	}
	if flags&unix.CLONE_THREAD != 0 {
		flags |= unix.CLONE_SIGHAND
	}
	tid := t.inject(realCall{unix.SYS_CLONE, flags | unix.CLONE_PARENT | unix.CLONE_FILES | unix.CLONE_PTRACE})
	child := &tracee{box: box, real: t.real, tid: int(tid), cpu: t.cpu, regs: t.regs}
	box.tasks++
	if flags&unix.CLONE_THREAD == 0 {
		child.real = box.tracer.core.Adopt(child.tid)
	}
	wait(child.tid, 0)
	return child
}

// registerSet reads or writes a further set of registers.
func (t *tracee) registerSet(request int, set uintptr, state []byte) []byte {
	v := unix.Iovec{Base: &state[0], Len: uint64(len(state))}
	t.ptrace(request, set, unsafe.Pointer(&v))
	return state[:v.Len]
}
