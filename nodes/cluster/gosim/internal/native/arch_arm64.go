//go:build linux

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/host"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has the registers and the calling conventions of arm64.

const (
	largestPage          = 64 << 10
	callLength           = 4 // bytes of the instruction
	mapLow               = 0 // there is no MAP_32BIT
	semaphoreTimePadding = 0
)

// linuxTop returns the end of the addresses that Linux maps.
func linuxTop() uint64 { return 1 << host.AddressBits() }

// The stub executes the x20 values of type realCall at x19, until one fails. It uses no stack, and it preserves x7.
const (
	stubLoad = "" +
		"\x54\x01\x00\xb4" + // next: cbz x20,done
		"\x68\x02\x40\xa9" + // ldp x8,x0,[x19]
		"\x61\x0a\x41\xa9" + // ldp x1,x2,[x19,16]
		"\x63\x12\x42\xa9" + // ldp x3,x4,[x19,32]
		"\x65\x1a\x40\xf9" // ldr x5,[x19,48]
	stubCall = "" +
		"\x01\x00\x00\xd4" + // svc 0
		"\x80\x00\xf8\xb7" + // tbnz x0,63,done
		"\x73\xe2\x00\x91" + // add x19,x19,56
		"\x94\x06\x00\xd1" + // sub x20,x20,1
		"\xf7\xff\xff\x17" + // b next
		"\x00\x00\x20\xd4" // done: brk 0
)

const readCounter = "\x40\xe0\x3b\xd5\x00\x00\x20\xd4" // mrs x0,cntvct_el0; brk 0

// linkRegister has the return address of a function.
const linkRegister = 30

// conditionFlags are the bits of Pstate that a program may set.
const conditionFlags = 0xf000_0000

type registers struct {
	unix.PtraceRegs
	firstArgument uint64 // of the last call, whose result replaces it

	// While a thread is stopped at a system call, ptrace can neither read nor write x7. Linux keeps its value.
	lacksX7 bool
}

func (r *registers) pc() *uint64          { return &r.Pc }
func (r *registers) sp() *uint64          { return &r.Sp }
func (r *registers) result() *uint64      { return &r.Regs[0] }
func (r *registers) number() uint64       { return r.Regs[8] }
func (r *registers) arguments() [6]uint64 { return [6]uint64(r.Regs[:6]) }

// cleared returns the registers with which a program starts.
func (r *registers) cleared() registers {
	return registers{PtraceRegs: unix.PtraceRegs{Pstate: r.Pstate}}
}

// repeatCall makes the thread execute its last system call again.
func (r *registers) repeatCall(number int) {
	r.Pc -= callLength
	r.Regs[0], r.Regs[8] = r.firstArgument, uint64(number)
}

func (r *registers) enterStub(table uint64, count int) {
	r.Pc, r.Regs[19], r.Regs[20] = stubEntryAddress, table, uint64(count)
}

// callsLeft returns the number of calls that the stub has not completed.
func (r *registers) callsLeft() int { return int(r.Regs[20]) }

// enterCall records that the registers are those of a stop at a system call.
func (r *registers) enterCall() { r.firstArgument, r.lacksX7 = r.Regs[0], true }

// completeFrom takes a missing x7 from the registers at the end of the stub.
func (r *registers) completeFrom(stub *registers) {
	if r.lacksX7 {
		r.Regs[7], r.lacksX7 = stub.Regs[7], false
	}
}

// leaveCall moves the thread to a stop at which x7 can be read and written.
func (t *tracee) leaveCall() {
	if t.regs.lacksX7 {
		t.enterStub(nil)
		_, _, _ = t.runStub() // without calls, there is no error
	}
}

// withLink returns the words that may be return addresses, innermost first.
func (r *registers) withLink(stack []byte) []byte { return pack(r.Regs[linkRegister], stack) }

// hideSecrets turns off pointer authentication, whose keys Linux draws at random. The call fails on a processor
// without that feature.
func (t *tracee) hideSecrets() {
	const keys = unix.PR_PAC_APIAKEY | unix.PR_PAC_APIBKEY | unix.PR_PAC_APDAKEY | unix.PR_PAC_APDBKEY
	_, _ = t.try(realCall{unix.SYS_PRCTL, unix.PR_PAC_SET_ENABLED_KEYS, keys})
}

// observe adds the registers to the machine's digest.
func (r *registers) observe(m *kernel.Machine, now, thread uint64) {
	x := &r.Regs
	m.Observe(now, thread, r.Pc, r.Sp, x[8], x[0], x[1], x[2], x[19], x[29])
}

// refuseForeignCall does nothing, since a thread has only one way to enter Linux.
func (*registers) refuseForeignCall(unix.Signal) {}

func (t *tracee) getRegisters(r *registers) {
	t.registerSet(unix.PTRACE_GETREGSET, unix.NT_PRSTATUS, r.bytes())
	r.lacksX7 = false
}

func (t *tracee) setRegisters(r *registers) {
	t.registerSet(unix.PTRACE_SETREGSET, unix.NT_PRSTATUS, r.bytes())
}

func (r *registers) bytes() []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&r.PtraceRegs)), unsafe.Sizeof(r.PtraceRegs))
}

// endsWithCall reports whether six bytes end with bl or blr.
func endsWithCall(code []byte) bool {
	last := le.Uint32(code[2:])
	return last&0xfc00_0000 == 0x9400_0000 || last&0xffff_fc1f == 0xd63f_0000
}

func cloneArguments(a [6]uint64) cloneRequest {
	return cloneRequest{flags: a[0], stack: a[1], parentID: a[2], tls: a[3], childID: a[4]}
}

func validTLS(uint64) bool { return true }

func (t *tracee) setTLS(address uint64) {
	t.registerSet(unix.PTRACE_SETREGSET, unix.NT_ARM_TLS, pack(address))
}

// archPrctl is never called, since arm64 lacks the call.
func (*thread) archPrctl(*kernel.Call) (int64, error) { return 0, unix.ENOSYS }

// parkInLoop recognizes no busy wait. An exclusive store always fails in single steps, so any atomic operation would
// look like one.
func (*thread) parkInLoop([]registers) bool { return false }
