//go:build amd64 || arm64

package host

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// This file starts a real process that is confined from its first instruction. syscall.ForkExec cannot install a
// seccomp filter, and ptrace is not available everywhere.

// A childCall is a system call that a new process makes before it executes the program.
type childCall struct {
	number uintptr
	args   [6]uintptr
	result int // an error is a negative errno
}

//lint:file-ignore U1000 only the assembly code reads these constants

const (
	vforkFlags              = unix.CLONE_VM | unix.CLONE_VFORK | int(unix.SIGCHLD)
	sysClone, sysExitGroup  = unix.SYS_CLONE, unix.SYS_EXIT_GROUP
	failureStatus, exitMark = 127, abi.ExitMark
)

// vfork starts a child that shares lab's memory, and returns when the child has executed a program or has ended. The
// child makes the calls of an array, whose last must be execve, and exits at the first error. The result is the child's
// pid or a negative errno. The calling thread must have blocked all signals, because the child has its stack and handlers.
func vfork(calls *childCall) int

// spawner runs functions on a thread that never ends. Linux kills a process when the thread that started it ends.
var spawner = sync.OnceValue(func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		const noRandomAddresses = 0x40000
		unix.RawSyscall(unix.SYS_PERSONALITY, noRandomAddresses, 0, 0) // inherited; a container may refuse it
		for f := range work {
			f()
		}
	}()
	return work
})

// spawn starts the real process, and sets p.pid.
func (p *Process) spawn(o Options) (err error) {
	done := make(chan struct{})
	spawner() <- func() {
		defer close(done)
		pin(0, p.core.cpu)
		err = p.forkExec(o)
		_ = unix.SchedSetaffinity(0, &pool().allowed)
	}
	<-done
	return err
}

func (p *Process) forkExec(o Options) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	calls, err := p.childCalls(o, &pinner)
	if err != nil {
		return err
	}
	// The program starts with all signals blocked. Go's runtime unblocks SIGQUIT and those of faults.
	var all, before unix.Sigset_t
	all.Val[0] = ^all.Val[0]
	if err := unix.PthreadSigmask(unix.SIG_SETMASK, &all, &before); err != nil {
		return err
	}
	pid := vfork(&calls[0])
	_ = unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil) // the same call has just succeeded
	if pid < 0 {
		return fmt.Errorf("clone: %w", unix.Errno(-pid))
	}
	p.pid = pid
	for _, c := range calls {
		if c.result < 0 {
			return fmt.Errorf("%s: %w", abi.CallName(int(c.number)), unix.Errno(-c.result))
		}
	}
	return nil
}

// childCalls returns the calls that confine a new process and execute its program. They refer to memory that the pinner
// keeps.
func (p *Process) childCalls(o Options, pinner *runtime.Pinner) (calls []childCall, err error) {
	call := func(number uintptr, args ...uintptr) {
		calls = append(calls, childCall{number: number})
		copy(calls[len(calls)-1].args[:], args)
	}
	address := func(pointer unsafe.Pointer) uintptr {
		pinner.Pin(pointer)
		return uintptr(pointer)
	}
	call(unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL))
	call(unix.SYS_TGKILL, uintptr(unix.Getpid()), uintptr(unix.Gettid()), 0) // fails if lab has ended already
	call(unix.SYS_SETPGID, 0, 0)
	for fd, file := range []int{p.stderr, p.stderr, p.stderr, abi.MemoryFD: p.memory} {
		call(unix.SYS_DUP3, uintptr(file), uintptr(fd), 0)
	}
	limits := map[int]uint64{unix.RLIMIT_DATA: uint64(p.dataLimit), unix.RLIMIT_FSIZE: stderrLimit, unix.RLIMIT_CORE: 0}
	for resource, most := range limits {
		limit := new(unix.Rlimit)
		if err := unix.Getrlimit(resource, limit); err != nil {
			return nil, err
		}
		limit.Max = min(limit.Max, most)
		limit.Cur = limit.Max
		call(unix.SYS_PRLIMIT64, 0, uintptr(resource), address(unsafe.Pointer(limit)), 0)
	}

	var random [16]byte
	rand.Read(random[:])
	password := [2]uint64{binary.LittleEndian.Uint64(random[:]), binary.LittleEndian.Uint64(random[8:])}
	code := sandbox(password)
	filter := &unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	call(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
	call(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, address(unsafe.Pointer(filter)))

	var lists [3][]*byte
	for i, texts := range [][]string{{o.Path}, o.Args, withoutCPUFeatures(o.Env)} {
		lists[i], err = syscall.SlicePtrFromStrings(texts)
		if err != nil {
			return nil, err
		}
	}
	path, args, env := unsafe.Pointer(lists[0][0]), unsafe.Pointer(&lists[1][0]), unsafe.Pointer(&lists[2][0])
	call(unix.SYS_EXECVE, address(path), address(args), address(env), uintptr(password[0]), uintptr(password[1]))
	return calls, nil
}
