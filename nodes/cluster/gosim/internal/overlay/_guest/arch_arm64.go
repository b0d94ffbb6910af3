// This file is added to package runtime by lab build. It has the numbers and registers of system calls on arm64.

package runtime

const (
	labRead, labWrite, labMmap, labPread, labPwrite, labWritev = 63, 64, 222, 67, 68, 66
	labPrctl, labFutex, labExitGroup, labLseek, labFcntlCall   = 167, 98, 94, 62, 25
	labDup2, labDup3                                           = 24, 24 // there is no dup2
)

// labForwards reports whether a call is one that package syscall or golang.org/x/sys/unix makes in assembly.
func labForwards(number uintptr) bool {
	const (
		getpid, umask, gettimeofday, getuid, getgid, geteuid, getegid = 172, 166, 169, 174, 176, 175, 177
		getppid, getresuid, getresgid, sync, gettid                   = 173, 148, 150, 81, 178
	)
	switch number {
	case getpid, umask, gettimeofday, getuid, getgid, geteuid, getegid, getppid, getresuid, getresgid, sync, gettid:
		return true
	}
	return false
}

// labTrapped returns the system call that raised SIGSYS.
func labTrapped(c *sigctxt) (number, a1, a2, a3 uintptr) {
	return uintptr(c.r8()), uintptr(c.r0()), uintptr(c.r1()), uintptr(c.r2())
}

// labSetResult completes the system call that raised SIGSYS.
func labSetResult(c *sigctxt, result int64) { c.regs().regs[0] = uint64(result) }

// labSecondResult returns the r2 of package syscall. It is the register of an argument, which Linux preserves.
//
//go:nosplit
func labSecondResult(a2, a3 uintptr) uintptr { return a2 }
