//go:build linux

package native

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// minSignalStack is MINSIGSTKSZ.
const minSignalStack = 2048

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

// nestedHandlersMax limits the savedVectors of a thread, since a handler that calls siglongjmp never returns.
const nestedHandlersMax = 256

// contextRegisters returns the registers in the order of struct sigcontext.
func (t *thread) contextRegisters() [18]*uint64 {
	r := &t.regs
	return [...]*uint64{
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
		&r.Rdi, &r.Rsi, &r.Rbp, &r.Rbx, &r.Rdx, &r.Rax, &r.Rcx, &r.Rsp, &r.Rip, &r.Eflags,
	}
}

// callHandler saves the state of the thread and a mask for sigreturn, and continues at the handler. It returns false if
// the stack has no room.
func (t *thread) callHandler(info signalInfo, a action, mask signalSet) bool {
	const redZone, trapFlag, directionFlag = 128, 0x100, 0x400
	f := signalFrame{Return: a.Restorer, Stack: t.describeAltStack(), Segments: t.regs.Cs, Mask: mask, Info: info}
	for i, register := range t.contextRegisters() {
		f.Registers[i] = *register
	}
	top := f.Stack.topFor(a, t.regs.Rsp-redZone)
	address := (top-uint64(unsafe.Sizeof(f)))&^15 - 8 // aligned as after a call instruction
	f.Floats = address + uint64(unsafe.Offsetof(f.FloatState))
	if t.Real.Write(address, f.bytes()) != nil {
		return false
	}
	t.saveVectors(address)
	r := &t.regs
	r.Rip, r.Rsp, r.Rax = a.Handler, address, 0
	r.Eflags &^= trapFlag | directionFlag
	r.Rdi = uint64(info.Signal)
	r.Rsi = address + uint64(unsafe.Offsetof(signalFrame{}.Info))
	r.Rdx = address + uint64(unsafe.Offsetof(signalFrame{}.Flags)) // the start of the ucontext_t
	return true
}

// vectors returns the floating-point and vector registers.
func (t *tracee) vectors() []byte {
	const stateSizeMax = 12 << 10
	return t.registerSet(unix.PTRACE_GETREGSET, unix.NT_X86_XSTATE, make([]byte, stateSizeMax))
}

// saveVectors saves the vector registers with a frame. As on Linux, the handler starts with the default rounding modes.
func (t *thread) saveVectors(frame uint64) {
	const (
		controlAt, defaultControl         = 0, 0x37f // of x87
		mxcsrAt, defaultMXCSR, modeBits   = 24, 0x1f80, 0xffc0
		componentsAt, x87AndSSEComponents = 512, 3
	)
	state := t.vectors()
	if le.Uint16(state[controlAt:]) != defaultControl || le.Uint16(state[mxcsrAt:])&modeBits != defaultMXCSR {
		initial := slices.Clone(state)
		le.PutUint16(initial[controlAt:], defaultControl)
		le.PutUint16(initial[mxcsrAt:], defaultMXCSR)
		initial[componentsAt] |= x87AndSSEComponents
		t.registerSet(unix.PTRACE_SETREGSET, unix.NT_X86_XSTATE, initial)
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
		t.registerSet(unix.PTRACE_SETREGSET, unix.NT_X86_XSTATE, state)
	}
	return int64(t.regs.Rax), nil
}
