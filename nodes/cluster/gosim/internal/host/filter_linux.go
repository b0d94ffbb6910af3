//go:build amd64 || arm64

package host

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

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

// filter returns the seccomp program of a process. It allows memory management, signal handling, and passing control to
// and from lab. Any other system call is not executed and raises SIGSYS.
func filter() []unix.SockFilter {
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	unless := func(test uint16, value uint32, skip uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: value, Jf: skip}
	}
	allow := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}
	refuse := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_TRAP}

	var body []unix.SockFilter
	for _, number := range []uint32{
		unix.SYS_MADVISE, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MINCORE,
		unix.SYS_RT_SIGRETURN, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK, unix.SYS_SIGALTSTACK,
		unix.SYS_SCHED_YIELD,
	} {
		body = append(body, unless(unix.BPF_JEQ, number, 1), allow)
	}
	for _, rule := range []struct {
		number, argument uint32
		test             uint16
		value            uint32
	}{
		// Allow only the futex Shared.Turn. A process that slept on another futex would use no CPU time, so the
		// watchdog would never stop it.
		{unix.SYS_FUTEX, 0, unix.BPF_JEQ, uint32(abi.SharedAddress%(1<<32) + unsafe.Offsetof(abi.Shared{}.Turn))},
		{unix.SYS_EXIT_GROUP, 1, unix.BPF_JEQ, abi.ExitMark},
		{unix.SYS_MMAP, 3, unix.BPF_JSET, unix.MAP_ANONYMOUS},
		{unix.SYS_MMAP, 4, unix.BPF_JEQ, abi.MemoryFD},
		{unix.SYS_WRITE, 0, unix.BPF_JEQ, 2}, // a file in memory
	} {
		body = append(body, load(numberOffset), unless(unix.BPF_JEQ, rule.number, 3),
			load(argsOffset+8*rule.argument), unless(rule.test, rule.value, 1), allow)
	}
	program := []unix.SockFilter{
		load(archOffset), unless(unix.BPF_JEQ, AuditArch(), uint8(1+len(body))), load(numberOffset),
	}
	return append(append(program, body...), refuse)
}

// storeFilter gives a process its seccomp program. The process installs it before it initializes any package.
func storeFilter(shared *abi.Shared) {
	for i, f := range filter() {
		shared.Filter[i] = uint64(f.Code) | uint64(f.Jt)<<16 | uint64(f.Jf)<<24 | uint64(f.K)<<32
		shared.FilterLength++
	}
}
