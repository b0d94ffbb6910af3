//go:build amd64 || arm64

package host

import (
	"math"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// A process has two seccomp filters. lab installs the sandbox before Linux loads the program, so it holds whatever the
// program does. It also allows the few calls with which Go's runtime starts. The runtime then adds the second filter,
// which turns all other calls into SIGSYS, so that the runtime can simulate or report them.

// Offsets in struct seccomp_data. An argument's low word comes first.
const (
	numberOffset = 0
	archOffset   = 4
	argsOffset   = 16
)

// AuditArch returns the value by which a seccomp filter recognizes the system calls of this architecture.
func AuditArch() uint32 {
	if abi.Arch == "arm64" {
		return unix.AUDIT_ARCH_AARCH64
	}
	return unix.AUDIT_ARCH_X86_64
}

// A rule allows a system call if all its conditions hold.
type rule struct {
	number     uint32
	conditions []condition
}

// A condition holds if the bits of mask have a value in the word at an offset of struct seccomp_data.
type condition struct{ offset, mask, value uint32 }

func allow(number uint32, conditions ...condition) rule { return rule{number, conditions} }

// bitsAre tests some bits in the low word of an argument, and lowIs and highIs test a whole word.
func bitsAre(argument, mask, value uint32) condition {
	return condition{argsOffset + 8*argument, mask, value}
}
func lowIs(argument, value uint32) condition { return bitsAre(argument, math.MaxUint32, value) }
func highIs(argument, value uint32) condition {
	return condition{argsOffset + 8*argument + 4, math.MaxUint32, value}
}

// runningRules allow memory management, signal handling, and passing control to and from lab.
func runningRules() []rule {
	const (
		turn = uint32(abi.SharedAddress%(1<<32) + unsafe.Offsetof(abi.Shared{}.Turn))
		// RLIMIT_DATA covers no anonymous mapping that is shared or grows down.
		kind      = unix.MAP_TYPE | unix.MAP_ANONYMOUS | unix.MAP_GROWSDOWN | unix.MAP_HUGETLB | unix.MAP_LOCKED
		maxAdvice = 31 // with higher numbers, root can take pages of the real machine out of use
	)
	return []rule{
		allow(unix.SYS_FUTEX, lowIs(0, turn), bitsAre(1, ^uint32(futexWait|futexWake), 0)),
		allow(unix.SYS_MMAP, bitsAre(3, kind, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)),
		allow(unix.SYS_MMAP, bitsAre(3, kind, unix.MAP_SHARED), lowIs(4, abi.MemoryFD)),
		allow(unix.SYS_MADVISE, bitsAre(2, ^uint32(maxAdvice), 0)),
		allow(unix.SYS_MUNMAP), allow(unix.SYS_MPROTECT), allow(unix.SYS_MINCORE),
		allow(unix.SYS_RT_SIGRETURN), allow(unix.SYS_RT_SIGACTION), allow(unix.SYS_RT_SIGPROCMASK),
		allow(unix.SYS_SIGALTSTACK), allow(unix.SYS_SCHED_YIELD),
		allow(unix.SYS_EXIT_GROUP, lowIs(1, abi.ExitMark)),
		allow(unix.SYS_WRITE, lowIs(0, 2)), // a file in memory
	}
}

// sandbox returns the seccomp program that confines a process. It allows only an execve that has the password in two
// unused arguments. A program cannot read its filter, and execve clears the registers.
func sandbox(password [2]uint64) []unix.SockFilter {
	rules := append(runningRules(),
		allow(unix.SYS_EXECVE,
			lowIs(3, uint32(password[0])), highIs(3, uint32(password[0]>>32)),
			lowIs(4, uint32(password[1])), highIs(4, uint32(password[1]>>32))),
		allow(unix.SYS_PREAD64, lowIs(0, abi.MemoryFD)),
		allow(unix.SYS_FCNTL, lowIs(1, unix.F_GETFD)),
		allow(unix.SYS_GETTID),
		allow(unix.SYS_PRCTL, lowIs(0, unix.PR_SET_NO_NEW_PRIVS)),
		allow(unix.SYS_PRCTL, lowIs(0, unix.PR_SET_SECCOMP)), // a further filter can only forbid more
	)
	if abi.Arch == "amd64" {
		const archPrctl, setThreadPointer = 158, 0x1002
		rules = append(rules, allow(archPrctl, lowIs(0, setThreadPointer)))
	}
	return compile(rules, unix.SECCOMP_RET_ERRNO|uint32(unix.ENOSYS))
}

// storeFilter gives a process its second filter. The runtime installs it before it initializes any package.
func storeFilter(shared *abi.Shared) {
	for i, f := range compile(runningRules(), unix.SECCOMP_RET_TRAP) {
		shared.Filter[i] = uint64(f.Code) | uint64(f.Jt)<<16 | uint64(f.Jf)<<24 | uint64(f.K)<<32
		shared.FilterLength++
	}
}

// compile returns a seccomp program. It takes the action refusal for each call that no rule allows.
func compile(rules []rule, refusal uint32) []unix.SockFilter {
	const (
		load, and   = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_ALU | unix.BPF_AND | unix.BPF_K
		equal, exit = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	)
	refuse := unix.SockFilter{Code: exit, K: refusal}
	program := []unix.SockFilter{{Code: load, K: archOffset}, {Code: equal, K: AuditArch(), Jt: 1}, refuse}
	for _, r := range rules {
		start := len(program)
		for _, c := range append([]condition{{numberOffset, math.MaxUint32, r.number}}, r.conditions...) {
			program = append(program, unix.SockFilter{Code: load, K: c.offset})
			if c.mask != math.MaxUint32 {
				program = append(program, unix.SockFilter{Code: and, K: c.mask})
			}
			program = append(program, unix.SockFilter{Code: equal, K: c.value})
		}
		program = append(program, unix.SockFilter{Code: exit, K: unix.SECCOMP_RET_ALLOW})
		for i := start; i < len(program); i++ {
			if program[i].Code == equal { // a failed test skips the rest of its rule
				program[i].Jf = uint8(len(program) - i - 1)
			}
		}
	}
	return append(program, refuse)
}
