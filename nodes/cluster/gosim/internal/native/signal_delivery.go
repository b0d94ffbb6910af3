//go:build linux && amd64

package native

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file enters and leaves signal handlers. A handler starts only after a system call or a fault.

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

// A signalFrame is a struct rt_sigframe, followed by room for the floating-point state.
type signalFrame struct {
	Return, Flags, Link                             uint64
	Stack                                           signalStack
	Registers                                       [18]uint64
	Segments, Error, Trap, OldMask, Address, Floats uint64
	Reserved                                        [8]uint64
	Mask                                            signalSet
	Info                                            signalInfo
	Padding                                         [2]uint64
	FloatState                                      [512]byte
}

func (f *signalFrame) bytes() []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(f)), unsafe.Sizeof(*f))
}

// savedVectors are the floating-point and vector registers of the code that a handler has interrupted. They stay
// outside the guest's memory, because their layout depends on the real CPU.
type savedVectors struct {
	frame uint64 // the address
	state []byte
}

// nestedHandlersMax limits the savedVectors of a thread, since a handler that calls siglongjmp never returns.
const nestedHandlersMax = 256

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
	const syscallLength = 2
	if t.restart >= least {
		t.regs.Rip -= syscallLength
		t.regs.Rax = uint64(t.number)
	}
	t.restart = notInterrupted
}

// fault emulates a trapped instruction, or passes the fault to the program.
func (t *thread) fault(signal int) {
	if signal == int(unix.SIGSEGV) && t.emulate() {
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

// contextRegisters returns the registers in the order of struct sigcontext.
func (t *thread) contextRegisters() [18]*uint64 {
	r := &t.regs
	return [...]*uint64{
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
		&r.Rdi, &r.Rsi, &r.Rbp, &r.Rbx, &r.Rdx, &r.Rax, &r.Rcx, &r.Rsp, &r.Rip, &r.Eflags,
	}
}

// describeAltStack returns the alternate stack with the flags that apply now.
func (t *thread) describeAltStack() signalStack {
	stack := t.altStack
	if stack.Size == 0 {
		stack.Flags = stackDisabled
	} else if t.regs.Rsp-1-stack.Base < stack.Size {
		stack.Flags = stackInUse
	}
	return stack
}

func (t *thread) enterHandler(info signalInfo, a action) {
	const trapFlag, directionFlag = 0x100, 0x400
	if a.Flags&restartCalls != 0 {
		t.resolveInterruption(restartIfRequested)
	} else {
		t.resolveInterruption(restartAlways)
	}
	frame, pushed := t.pushFrame(info, a)
	if !pushed {
		t.endBySignal(int32(unix.SIGSEGV))
		return
	}
	r := &t.regs
	r.Rip, r.Rsp, r.Rax = a.Handler, frame, 0
	r.Eflags &^= trapFlag | directionFlag
	r.Rdi = uint64(info.Signal)
	r.Rsi = frame + uint64(unsafe.Offsetof(signalFrame{}.Info))
	r.Rdx = frame + uint64(unsafe.Offsetof(signalFrame{}.Flags)) // the start of the ucontext_t
	if a.Flags&noDefer == 0 {
		a.Mask |= setOf(info.Signal)
	}
	t.setMask(t.mask | a.Mask)
	if a.Flags&resetHandler != 0 {
		t.actions[info.Signal].Handler = defaultHandler
	}
}

// pushFrame saves the state of the thread for sigreturn, and returns the address of the frame.
func (t *thread) pushFrame(info signalInfo, a action) (address uint64, pushed bool) {
	const redZone = 128
	f := signalFrame{Return: a.Restorer, Stack: t.describeAltStack(), Segments: t.regs.Cs, Mask: t.mask, Info: info}
	if t.hasSavedMask {
		f.Mask, t.hasSavedMask = t.savedMask, false
	}
	for i, register := range t.contextRegisters() {
		f.Registers[i] = *register
	}
	top := t.regs.Rsp - redZone
	if a.Flags&onStack != 0 && f.Stack.Flags == 0 {
		top = f.Stack.Base + f.Stack.Size
	}
	address = (top-uint64(unsafe.Sizeof(f)))&^15 - 8 // aligned as after a call instruction
	f.Floats = address + uint64(unsafe.Offsetof(f.FloatState))
	if t.Real.Write(address, f.bytes()) != nil {
		return 0, false
	}
	t.saveVectors(address)
	return address, true
}

// saveVectors saves the vector registers with a frame. As on Linux, the handler starts with the default rounding modes.
func (t *thread) saveVectors(frame uint64) {
	const (
		stateSizeMax                      = 12 << 10
		controlAt, defaultControl         = 0, 0x37f // of x87
		mxcsrAt, defaultMXCSR, modeBits   = 24, 0x1f80, 0xffc0
		componentsAt, x87AndSSEComponents = 512, 3
	)
	state := t.vectorState(unix.PTRACE_GETREGSET, make([]byte, stateSizeMax))
	if le.Uint16(state[controlAt:]) != defaultControl || le.Uint16(state[mxcsrAt:])&modeBits != defaultMXCSR {
		initial := slices.Clone(state)
		le.PutUint16(initial[controlAt:], defaultControl)
		le.PutUint16(initial[mxcsrAt:], defaultMXCSR)
		initial[componentsAt] |= x87AndSSEComponents
		t.vectorState(unix.PTRACE_SETREGSET, initial)
	}
	t.takeVectors(frame)
	if len(t.savedVectors) == nestedHandlersMax {
		t.savedVectors = slices.Delete(t.savedVectors, 0, 1)
	}
	t.savedVectors = append(t.savedVectors, savedVectors{frame, state})
}

// takeVectors removes and returns the registers that were saved with a frame, or nil.
func (t *thread) takeVectors(frame uint64) []byte {
	i := slices.IndexFunc(t.savedVectors, func(s savedVectors) bool { return s.frame == frame })
	if i < 0 {
		return nil
	}
	state := t.savedVectors[i].state
	t.savedVectors = slices.Delete(t.savedVectors, i, i+1)
	return state
}

func (t *thread) sigreturn(c *kernel.Call) (int64, error) {
	var f signalFrame
	address := t.regs.Rsp - 8 // the handler has popped the return address
	c.CopyIn(address, f.bytes())
	for i, register := range t.contextRegisters() {
		*register = f.Registers[i]
	}
	t.setMask(f.Mask)
	if state := t.takeVectors(address); state != nil {
		t.vectorState(unix.PTRACE_SETREGSET, state)
	}
	return int64(t.regs.Rax), nil
}
