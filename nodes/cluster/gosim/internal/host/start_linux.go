//go:build amd64 || arm64

package host

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

const (
	heapMinimum = 32 << 20 // Go collects from 4 MiB, which costs more time than the memory is worth here
	stderrLimit = 64 << 20
	dataSlack   = 256 << 20 // for the runtime's own tables, beyond twice the limit of the heap
)

// Start starts a process, which runs immediately. The caller must then call Await.
func (c *Core) Start(o Options) (_ *Process, err error) {
	sharedSize := wholePages(int64(unsafe.Sizeof(abi.Shared{})))
	p := &Process{core: c, memory: -1, stderr: -1, size: sharedSize}
	defer func() {
		if err != nil {
			p.release()
			err = fmt.Errorf("start %s: %w", o.Path, err)
		}
	}()
	if p.memory, err = unix.MemfdCreate("lab-shared", unix.MFD_CLOEXEC); err != nil {
		return nil, err
	}
	if p.stderr, err = unix.MemfdCreate("lab-stderr", unix.MFD_CLOEXEC); err != nil {
		return nil, err
	}
	if err := unix.Ftruncate(p.memory, sharedSize); err != nil {
		return nil, err
	}
	if p.mapped, err = unix.Mmap(p.memory, 0, int(sharedSize), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return nil, err
	}
	p.Shared = (*abi.Shared)(unsafe.Pointer(&p.mapped[0]))
	p.Shared.Magic, p.Shared.MemoryLimit = abi.Magic, uint64(o.Memory)
	storeFilter(p.Shared)
	p.Shared.HeapMinimum, p.Shared.HugePages = min(heapMinimum, uint64(o.Memory)/4), true
	o.Prepare(p.Shared)
	if p.pid, err = p.spawn(o); err != nil {
		return nil, err
	}
	c.processes = append(c.processes, p)
	return p, nil
}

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

func (p *Process) spawn(o Options) (pid int, err error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return 0, err
	}
	defer null.Close()
	done := make(chan struct{})
	spawner() <- func() {
		defer close(done)
		pin(0, p.core.cpu)
		pid, err = syscall.ForkExec(o.Path, o.Args, &syscall.ProcAttr{
			Env:   withoutCPUFeatures(o.Env),
			Files: []uintptr{null.Fd(), null.Fd(), uintptr(p.stderr), abi.MemoryFD: uintptr(p.memory)},
			Sys:   &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true},
		})
		_ = unix.SchedSetaffinity(0, &pool().allowed)
	}
	<-done
	if err != nil {
		return 0, err
	}
	// The runtime enforces the limit of the heap. This limit also covers memory that the program maps itself.
	data := uint64(2*o.Memory + dataSlack)
	for resource, limit := range map[int]uint64{unix.RLIMIT_DATA: data, unix.RLIMIT_FSIZE: stderrLimit, unix.RLIMIT_CORE: 0} {
		_ = unix.Prlimit(pid, resource, &unix.Rlimit{Cur: limit, Max: limit}, nil) // fails if the limit is lower already
	}
	return pid, nil
}

// withoutCPUFeatures adds GODEBUG=cpu.all=off to an environment. Otherwise the CPU's features would select the hash
// function of maps, and so affect their iteration order.
func withoutCPUFeatures(env []string) []string {
	const name = "GODEBUG="
	settings := ""
	env = slices.DeleteFunc(slices.Clone(env), func(variable string) bool {
		value, is := strings.CutPrefix(variable, name)
		if is && value != "" {
			settings = value + ","
		}
		return is
	})
	return append(env, name+settings+"cpu.all=off")
}
