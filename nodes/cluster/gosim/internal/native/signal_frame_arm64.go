//go:build linux

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// minSignalStack is MINSIGSTKSZ.
const minSignalStack = 5120

// A signalFrame is a struct rt_sigframe, followed by a record for the chain of frame pointers.
type signalFrame struct {
	Info        signalInfo
	Flags, Link uint64
	Stack       signalStack
	Mask        signalSet
	_           [128]byte
	Address     uint64 // of a fault
	Registers   unix.PtraceRegs
	_           uint64

	// These fields are a struct fpsimd_context. The zeros after it end the list of such extensions.
	Magic, Size uint32
	FloatModes  [8]byte // FPSR and FPCR
	Vectors     [vectorsSize]byte
	_           [4096 - floatContextSize]byte

	Record [2]uint64
}

const (
	vectorsSize      = 32 * 16
	floatContextSize = 16 + vectorsSize
)

// callHandler saves the state of the thread and a mask for sigreturn, and continues at the handler. It returns false if
// the stack has no room.
func (t *thread) callHandler(info signalInfo, a action, mask signalSet) bool {
	const framePointer, floatMagic, hasRestorer = 29, 0x4650_8001, 0x0400_0000
	t.leaveCall()
	r := &t.regs
	f := signalFrame{
		Info: info, Stack: t.describeAltStack(), Mask: mask, Registers: r.PtraceRegs,
		Magic: floatMagic, Size: floatContextSize, Record: [2]uint64{r.Regs[framePointer], r.Regs[linkRegister]},
	}
	if info.Code > 0 && isFault(unix.Signal(info.Signal)) {
		f.Address = uint64(uint32(info.PID)) | uint64(info.UID)<<32 // si_addr
	}
	floats := t.registerSet(unix.PTRACE_GETREGSET, unix.NT_PRFPREG, make([]byte, floatContextSize))
	copy(f.Vectors[:], floats)
	copy(f.FloatModes[:], floats[vectorsSize:])

	top := f.Stack.topFor(a, r.Sp)
	address := (top - uint64(unsafe.Sizeof(f))) &^ 15
	if t.Real.Write(address, f.bytes()) != nil {
		return false
	}
	r.Pc, r.Sp = a.Handler, address
	r.Regs[0] = uint64(info.Signal)
	r.Regs[1] = address
	r.Regs[2] = address + uint64(unsafe.Offsetof(f.Flags)) // the start of the ucontext_t
	r.Regs[framePointer] = address + uint64(unsafe.Offsetof(f.Record))
	r.Regs[linkRegister] = sigreturnAddress
	if a.Flags&hasRestorer != 0 {
		r.Regs[linkRegister] = a.Restorer
	}
	return true
}

func (t *thread) sigreturn(c *kernel.Call) (int64, error) {
	var f signalFrame
	r := &t.regs
	c.CopyIn(r.Sp, f.bytes())
	t.leaveCall()
	f.Registers.Pstate = r.Pstate&^conditionFlags | f.Registers.Pstate&conditionFlags
	r.PtraceRegs = f.Registers
	t.setMask(f.Mask)
	t.registerSet(unix.PTRACE_SETREGSET, unix.NT_PRFPREG, pack(f.Vectors[:], f.FloatModes[:], uint64(0)))
	return int64(r.Regs[0]), nil
}
