//go:build linux

package native

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has the registers and the calling conventions of amd64.

const (
	largestPage          = 4096
	callLength           = 2 // bytes of the instruction
	mapLow               = unix.MAP_32BIT
	semaphoreTimePadding = 8
)

// linuxTop returns the end of the addresses that Linux maps.
func linuxTop() uint64 { return addressEnd }

// The stub executes the rbp values of type realCall at rbx, until one fails. It uses no stack.
const (
	stubLoad = "" +
		"\x48\x8b\x03" + // next: mov rax,[rbx]
		"\x48\x8b\x7b\x08" + // mov rdi,[rbx+8]
		"\x48\x8b\x73\x10" + // mov rsi,[rbx+16]
		"\x48\x8b\x53\x18" + // mov rdx,[rbx+24]
		"\x4c\x8b\x53\x20" + // mov r10,[rbx+32]
		"\x4c\x8b\x43\x28" + // mov r8,[rbx+40]
		"\x4c\x8b\x4b\x30" // mov r9,[rbx+48]
	stubCall = "" +
		"\x0f\x05" + // syscall
		"\x48\x85\xc0" + // test rax,rax
		"\x78\x09" + // js done
		"\x48\x83\xc3\x38" + // add rbx,56
		"\x48\xff\xcd" + // dec rbp
		"\x75\xd5" + // jnz next
		"\xcc" // done: int3
)

const readCounter = "\x0f\x31\xcc" // rdtsc; int3

type registers unix.PtraceRegs

func (r *registers) pc() *uint64          { return &r.Rip }
func (r *registers) sp() *uint64          { return &r.Rsp }
func (r *registers) result() *uint64      { return &r.Rax }
func (r *registers) number() uint64       { return r.Orig_rax }
func (r *registers) arguments() [6]uint64 { return [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9} }

// cleared returns the registers with which a program starts.
func (r *registers) cleared() registers { return registers{Cs: r.Cs, Ss: r.Ss, Eflags: r.Eflags} }

// repeatCall makes the thread execute its last system call again.
func (r *registers) repeatCall(number int) {
	r.Rip -= callLength
	r.Rax = uint64(number)
}

func (r *registers) enterStub(table uint64, count int) {
	r.Rip, r.Rbx, r.Rbp = stubEntryAddress, table, uint64(count)
}

// callsLeft returns the number of calls that the stub has not completed.
func (r *registers) callsLeft() int { return int(r.Rbp) }

// Only arm64 needs these functions.

func (*registers) enterCall()                   {}
func (*registers) completeFrom(*registers)      {}
func (*registers) withLink(stack []byte) []byte { return stack }
func (*tracee) hideSecrets()                    {}

// observe adds the registers to the machine's digest.
func (r *registers) observe(m *kernel.Machine, now, thread uint64) {
	m.Observe(now, thread, r.Rip, r.Rsp, r.Orig_rax, r.Rdi, r.Rsi, r.Rdx, r.Rbx, r.Rbp)
}

// refuseForeignCall ends the container if a thread has entered Linux in another way than by the syscall instruction.
// signal is the result of [tracee.run].
func (r *registers) refuseForeignCall(signal unix.Signal) {
	const vsyscallPage = 0xffff_ffff_ff60_0000
	switch {
	case signal == unix.SIGSYS, r.Rip&^(largestPage-1) == vsyscallPage:
		panic(failure{exhausted("it called the vsyscall page, which the simulator does not support")})
	case signal == 0 && r.Rcx != r.Rip: // the syscall instruction makes them equal
		panic(failure{exhausted("it made a 32-bit system call, which the simulator does not support")})
	}
}

func (t *tracee) getRegisters(r *registers) { t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(r)) }

func (t *tracee) setRegisters(r *registers) {
	r.Orig_rax = ^uint64(0) // keeps Linux from executing or restarting the call at which the thread has stopped
	t.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(r))
}

// endsWithCall reports whether six bytes can end with an instruction that calls a function.
func endsWithCall(code []byte) bool {
	const indirect = 0xff
	return code[1] == opCall || code[0] == indirect || code[3] == indirect || code[4] == indirect
}

func cloneArguments(a [6]uint64) cloneRequest {
	return cloneRequest{flags: a[0], stack: a[1], parentID: a[2], childID: a[3], tls: a[4]}
}

// validTLS reports whether Linux accepts an address as the base of a segment.
func validTLS(address uint64) bool { return address < addressEnd }

func (t *tracee) setTLS(address uint64) { t.regs.Fs_base = address }

func (t *thread) archPrctl(c *kernel.Call) (int64, error) {
	const setGS, setFS, getFS, getGS = 0x1001, 0x1002, 0x1003, 0x1004
	base := &t.regs.Fs_base
	if c.Int(0) == setGS || c.Int(0) == getGS {
		base = &t.regs.Gs_base
	}
	switch c.Int(0) {
	case setFS, setGS:
		if !validTLS(c.Args[1]) {
			return 0, unix.EPERM
		}
		*base = c.Args[1]
	case getFS, getGS:
		c.Store(c.Args[1], *base)
	default:
		return 0, unix.EINVAL // programs probe for shadow stacks and AMX
	}
	return 0, nil
}
