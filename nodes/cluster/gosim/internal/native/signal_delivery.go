//go:build linux && (amd64 || arm64)

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file enters and leaves signal handlers. A handler starts only after a system call, a fault or a busy wait.

// A restartRule says when an interrupted call is executed again instead of failing with EINTR.
type restartRule uint8

const (
	notInterrupted restartRule = iota
	restartIfNoHandler
	restartIfRequested // also after a handler with SA_RESTART
	restartAlways
)

// restartRuleOf follows signal(7).
func restartRuleOf(c *kernel.Call) restartRule {
	switch c.Number {
	case abi.SysPoll, unix.SYS_PPOLL, abi.SysSelect, unix.SYS_PSELECT6, abi.SysEpollWait, unix.SYS_EPOLL_PWAIT,
		unix.SYS_EPOLL_PWAIT2, abi.SysPause, unix.SYS_RT_SIGSUSPEND, unix.SYS_RT_SIGTIMEDWAIT, unix.SYS_SEMOP,
		unix.SYS_SEMTIMEDOP:
		return restartIfNoHandler
	case unix.SYS_FUTEX:
		if operation := futexOperation(c); operation == futexLockPI || operation == futexLockPI2 {
			return restartAlways
		}
	}
	if c.HadTimeout() {
		return restartIfNoHandler
	}
	return restartIfRequested
}

// A signalStack is a stack_t.
type signalStack struct {
	Base     uint64
	Flags, _ uint32
	Size     uint64
}

// The flags of a signalStack.
const stackInUse, stackDisabled = 1, 2

// topFor returns the address below which a handler's frame goes: the top of the alternate stack if the action selects
// that stack and it is free, and otherwise current.
func (s signalStack) topFor(a action, current uint64) uint64 {
	if a.Flags&onStack != 0 && s.Flags == 0 {
		return s.Base + s.Size
	}
	return current
}

func (f *signalFrame) bytes() []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(f)), unsafe.Sizeof(*f))
}

// savedVectors are the floating-point and vector registers of the code that a handler has interrupted. Only amd64 keeps
// them outside the guest's memory, because their layout depends on the real CPU there.
type savedVectors struct {
	frame uint64 // the address
	state []byte
}

// deliverSignals prepares the thread to run. It returns false if the thread has ended or is stopped.
func (t *thread) deliverSignals() bool {
	for !t.gone && !t.stopped {
		if info, found := t.takeSignal(t.deliverable()); found {
			t.deliver(info)
			continue
		}
		t.resolveInterruption(restartIfNoHandler)
		if !t.hasSavedMask {
			return true
		}
		t.endTemporaryMask()
	}
	t.parked = true
	return false
}

func (t *thread) deliver(info signalInfo) {
	switch a := t.actions[info.Signal]; {
	case t.ignores(info.Signal):
	case a.Handler != defaultHandler:
		t.enterHandler(info, a)
	case stopSignals.has(info.Signal):
		t.stop(int(info.Signal))
	default:
		t.endBySignal(info.Signal)
	}
}

// resolveInterruption makes the thread repeat its interrupted call, if the call's rule is at least the given one.
func (t *thread) resolveInterruption(least restartRule) {
	if t.restart >= least {
		t.regs.repeatCall(t.number)
	}
	t.restart = notInterrupted
}

// fault emulates a trapped instruction, or passes the fault to the program.
func (t *thread) fault(signal unix.Signal) {
	if t.emulate(signal) {
		return
	}
	var info signalInfo
	t.ptrace(unix.PTRACE_GETSIGINFO, 0, unsafe.Pointer(&info))
	t.force(info)
}

// force delivers a signal that the thread can neither block nor ignore.
func (t *thread) force(info signalInfo) {
	if a := t.actions[info.Signal]; a.Handler > ignoreHandler && !t.mask.has(info.Signal) {
		t.enterHandler(info, a)
	} else {
		t.endBySignal(info.Signal)
	}
}

// describeAltStack returns the alternate stack with the flags that apply now.
func (t *thread) describeAltStack() signalStack {
	stack := t.altStack
	if stack.Size == 0 {
		stack.Flags = stackDisabled
	} else if *t.regs.sp()-1-stack.Base < stack.Size {
		stack.Flags = stackInUse
	}
	return stack
}

func (t *thread) enterHandler(info signalInfo, a action) {
	if a.Flags&restartCalls != 0 {
		t.resolveInterruption(restartIfRequested)
	} else {
		t.resolveInterruption(restartAlways)
	}
	mask := t.mask
	if t.hasSavedMask {
		mask, t.hasSavedMask = t.savedMask, false
	}
	if !t.callHandler(info, a, mask) {
		t.endBySignal(int32(unix.SIGSEGV))
		return
	}
	if a.Flags&noDefer == 0 {
		a.Mask |= setOf(info.Signal)
	}
	t.setMask(t.mask | a.Mask)
	if a.Flags&resetHandler != 0 {
		t.actions[info.Signal].Handler = defaultHandler
	}
}
