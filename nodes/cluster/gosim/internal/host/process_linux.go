//go:build amd64 || arm64

package host

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

const futexWait, futexWake = 0, 1

var errEnded = errors.New("the process has ended")

// A Process is a real process. It runs only during calls of its methods.
type Process struct {
	// Shared is valid until Kill.
	Shared *abi.Shared

	core           *Core
	pid            int // 0 once the process has been reaped
	memory, stderr int // files in memory
	mapped         []byte
	size           int64 // of memory
	windows        []*Window
	turns          int
	printed        int64 // bytes of stderr that have been read

	dataLimit int64         // RLIMIT_DATA
	measured  time.Duration // the CPU time at the last measurement of its memory
	failure   error         // why it must not run any more
}

// NoProcess returns a process that has ended.
func NoProcess() *Process { return &Process{memory: -1, stderr: -1} }

// Adopt returns the process for a child of lab that another package drives. Only Read, Write and Kill may be used.
func (c *Core) Adopt(pid int) *Process {
	p := &Process{core: c, pid: pid, memory: -1, stderr: -1}
	c.processes = append(c.processes, p)
	return p
}

// Continue resumes the process and waits until it returns control to lab. After an error the caller must call Kill.
func (p *Process) Continue() error { return p.order(abi.OrderContinue) }

func (p *Process) order(order uint32) error {
	if p.pid == 0 || p.Shared == nil {
		return cmp.Or(p.failure, errEnded)
	}
	p.turns++
	if p.failure == nil && p.turns%checkWindowsEvery == 0 {
		p.failure = p.checkWindows()
	}
	if err := p.patrol(); err != nil {
		return err
	}
	p.Shared.Order = order
	atomic.StoreUint32(&p.Shared.Turn, abi.ProgramsTurn)
	unix.RawSyscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&p.Shared.Turn)), futexWake, 1)
	return p.Await()
}

// Await waits until the process returns control to lab. The error is a *Spinning if the process ran for too long, and a
// [Limit] if the program caused it in another way.
func (p *Process) Await() error {
	var turn longTurn
	timeout := unix.NsecToTimespec(int64(checkEvery))
	for wakeUps := 1; p.failure == nil && atomic.LoadUint32(&p.Shared.Turn) == abi.ProgramsTurn; wakeUps++ {
		// A raw system call avoids a handoff in Go's scheduler. Go's preemption signal still interrupts the call.
		_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&p.Shared.Turn)), futexWait,
			abi.ProgramsTurn, uintptr(unsafe.Pointer(&timeout)), 0, 0)
		if errno == unix.ETIMEDOUT || wakeUps >= 4 {
			p.failure = turn.check(p)
		}
	}
	return p.failure
}

// output returns up to limit bytes that the process has written to its real standard error since the last call.
func (p *Process) output(limit int) string {
	var text strings.Builder
	for chunk := make([]byte, 64<<10); ; {
		n, _ := unix.Pread(p.stderr, chunk[:min(len(chunk), limit-text.Len())], p.printed)
		if n <= 0 {
			return text.String()
		}
		text.Write(chunk[:n])
		p.printed += int64(n)
	}
}

// Goroutines returns the stacks of all goroutines. It does not change what the program does next.
func (p *Process) Goroutines() (string, error) {
	err := p.order(abi.OrderDump)
	return strings.TrimLeft(p.output(stderrLimit), "\n"), err
}

// Describe returns the functions of a stack of the process, or nil if the process has failed. It does not change what the
// program does next.
func (p *Process) Describe(stack abi.Stack) []abi.Frame {
	if p.pid == 0 || p.Shared == nil {
		return nil
	}
	p.Shared.Described = stack
	if p.order(abi.OrderDescribe) != nil {
		return nil // the next order returns the error too
	}
	return slices.Clone(p.Shared.Frames[:min(max(p.Shared.Result, 0), abi.MaxFrames)])
}

// Syscall makes the process execute a real system call that its filter allows. The error may be a syscall.Errno.
func (p *Process) Syscall(number uint64, args ...uint64) (int64, error) {
	if p.pid == 0 {
		return 0, cmp.Or(p.failure, errEnded)
	}
	p.Shared.Real = [7]uint64{number}
	copy(p.Shared.Real[1:], args)
	if err := p.order(abi.OrderSyscall); err != nil {
		return 0, err
	}
	if result := p.Shared.Result; result < 0 {
		return 0, unix.Errno(-result)
	}
	return p.Shared.Result, nil
}

func (p *Process) cpuTime() time.Duration {
	const schedulerClock = 2
	if p.pid == 0 {
		return 0
	}
	return cpuTime(int32(^p.pid<<3 | schedulerClock)) // as clock_getcpuclockid computes it
}

func (p *Process) reap(options int) (status unix.WaitStatus, exited bool) {
	var usage unix.Rusage
	pid, err := unix.Wait4(p.pid, &status, options, &usage)
	for err == unix.EINTR {
		pid, err = unix.Wait4(p.pid, &status, options, &usage)
	}
	if pid == 0 {
		return status, false
	}
	p.pid = 0
	p.core.spent += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	p.core.processes = slices.DeleteFunc(p.core.processes, func(other *Process) bool { return other == p })
	return status, true
}

// Kill ends the process and frees its memory, including its shared mappings. It is idempotent.
func (p *Process) Kill() {
	if p.pid != 0 {
		_ = unix.Kill(p.pid, unix.SIGKILL)
		p.reap(0)
	}
	p.release()
}

func (p *Process) release() {
	for _, w := range p.windows {
		_ = unix.Munmap(w.Data)
		w.Data = nil
	}
	if p.mapped != nil {
		_ = unix.Munmap(p.mapped)
	}
	for _, fd := range []int{p.memory, p.stderr} {
		if fd >= 0 {
			_ = unix.Close(fd)
		}
	}
	p.Shared, p.mapped, p.windows, p.memory, p.stderr = nil, nil, nil, -1, -1
}
