//go:build amd64 || arm64

package host

import (
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

const (
	heapMinimum = 32 << 20 // Go collects from 4 MiB, which costs more time than the memory is worth here
	stderrLimit = 64 << 20
	dataSlack   = 256 << 20 // for the runtime's own tables, beyond twice the limit of the heap
)

// Start starts a confined process, which runs immediately. The caller must then call Await.
func (c *Core) Start(o Options) (_ *Process, err error) {
	sharedSize := wholePages(int64(unsafe.Sizeof(abi.Shared{})))
	p := &Process{core: c, memory: -1, stderr: -1, size: sharedSize}
	// The runtime enforces the limit of the heap. This limit also covers memory that the program maps itself.
	p.dataLimit = 2*o.Memory + dataSlack
	defer func() {
		if err != nil {
			p.Kill()
			err = fmt.Errorf("start %s: %w", o.Path, err)
		}
	}()
	if p.memory, err = memoryFile("lab-shared"); err != nil {
		return nil, err
	}
	if p.stderr, err = memoryFile("lab-stderr"); err != nil {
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
	p.Shared.HasStacks = true
	o.Prepare(p.Shared)
	if err := p.spawn(o); err != nil {
		return nil, err
	}
	c.processes = append(c.processes, p)
	return p, nil
}

// memoryFile returns the descriptor of a new file in memory, or -1. It differs from all descriptors of a new process.
func memoryFile(name string) (int, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil || fd > abi.MemoryFD {
		return fd, err
	}
	defer unix.Close(fd)
	return unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, abi.MemoryFD+1)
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
