// This file is added to package runtime by lab build. It has the numbers and registers of system calls on amd64.

package runtime

const (
	labRead, labWrite, labMmap, labPread, labPwrite, labWritev = 0, 1, 9, 17, 18, 20
	labPrctl, labFutex, labExitGroup, labLseek, labFcntlCall   = 157, 202, 231, 8, 72
	labDup2, labDup3                                           = 33, 292
)

// labForwards reports whether a call is one that package syscall or golang.org/x/sys/unix makes in assembly.
func labForwards(number uintptr) bool {
	const (
		getpid, umask, gettimeofday, getuid, getgid, geteuid, getegid = 39, 95, 96, 102, 104, 107, 108
		getppid, getresuid, getresgid, sync, gettid, time             = 110, 118, 120, 162, 186, 201
	)
	switch number {
	case getpid, umask, gettimeofday, getuid, getgid, geteuid, getegid, getppid, getresuid, getresgid, sync, gettid, time:
		return true
	}
	return false
}

// labTrapped returns the system call that raised SIGSYS.
func labTrapped(c *sigctxt) (number, a1, a2, a3 uintptr) {
	return uintptr(c.rax()), uintptr(c.rdi()), uintptr(c.rsi()), uintptr(c.rdx())
}

// labSetResult completes the system call that raised SIGSYS.
func labSetResult(c *sigctxt, result int64) { c.regs().rax = uint64(result) }

// labSecondResult returns the r2 of package syscall. It is the register of an argument, which Linux preserves.
//
//go:nosplit
func labSecondResult(a2, a3 uintptr) uintptr { return a3 }
