//go:build amd64 || arm64

package host

import (
	"math/bits"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// The shared mappings ([Window]) of a process are at fixed addresses, so that the program sees the same addresses in
// each run.
const (
	windowBase = 0x5000_0000_0000
	windowsMax = 1 << 44 // bytes of all windows that a process ever maps
)

// No Linux resource limit covers the pages of shared mappings, so lab checks their usage itself: after the process has
// been resumed a few times, and while it runs for long without returning control.
const (
	windowMemoryMax   = 2 << 30
	checkWindowsEvery = 16
)

// wholePages rounds a size up to pages of the real machine.
func wholePages(size int64) int64 {
	page := int64(os.Getpagesize())
	return (size + page - 1) &^ (page - 1)
}

// minAddressBits covers the fixed addresses of all programs.
const minAddressBits = 47

// AddressBits returns the size of a process's addresses. On arm64 it depends on how the kernel was configured.
func AddressBits() int {
	const atRandom = 25 // an address on the first stack, which is at the top
	vector, _ := unix.Auxv()
	for _, entry := range vector {
		if entry[0] == atRandom && abi.Arch == "arm64" {
			return bits.Len64(uint64(entry[1]))
		}
	}
	return minAddressBits
}

// checkWindows returns an error if the process's shared mappings use more pages than their limit allows.
func (p *Process) checkWindows() error {
	const blockSize = 512
	var stat unix.Stat_t
	if p.size > windowMemoryMax && unix.Fstat(p.memory, &stat) == nil && stat.Blocks*blockSize > windowMemoryMax {
		return Limit("it accessed more than 2 GiB of mapped files; use smaller files")
	}
	return nil
}

// Read copies memory of the process. The error is EFAULT if a part of it is not mapped.
func (p *Process) Read(address uint64, into []byte) error {
	return p.transfer(unix.SYS_PROCESS_VM_READV, address, into)
}

// Write copies data into the process. The error is EFAULT if a part of the range is not writable.
func (p *Process) Write(address uint64, data []byte) error {
	return p.transfer(unix.SYS_PROCESS_VM_WRITEV, address, data)
}

func (p *Process) transfer(number uintptr, address uint64, b []byte) error {
	switch {
	case len(b) == 0:
		return nil
	case p.pid == 0:
		return errEnded
	}
	// A raw system call does not wake the monitor thread of Go's scheduler.
	local, remote := unix.Iovec{Base: &b[0], Len: uint64(len(b))}, unix.RemoteIovec{Base: uintptr(address), Len: len(b)}
	n, _, errno := unix.RawSyscall6(number, uintptr(p.pid),
		uintptr(unsafe.Pointer(&local)), 1, uintptr(unsafe.Pointer(&remote)), 1, 0)
	switch {
	case errno != 0:
		return errno
	case int(n) < len(b):
		return unix.EFAULT
	}
	return nil
}

// Map maps zeroed memory in lab and, with the protection prot, in the process. Pages take memory only once they are used.
func (p *Process) Map(size int64, prot uint64) (*Window, error) {
	if size <= 0 || size > windowsMax-p.size {
		return nil, unix.ENOMEM
	}
	size = wholePages(size)
	w := &Window{Address: windowBase + uint64(p.size), offset: p.size}
	err := unix.Ftruncate(p.memory, p.size+size)
	if err != nil {
		return nil, err
	}
	if w.Data, err = unix.Mmap(p.memory, w.offset, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return nil, err
	}
	p.size += size
	const flags = unix.MAP_SHARED | unix.MAP_FIXED_NOREPLACE
	if _, err := p.Syscall(unix.SYS_MMAP, w.Address, uint64(size), prot, flags, abi.MemoryFD, uint64(w.offset)); err != nil {
		_ = unix.Munmap(w.Data)
		return nil, err
	}
	p.windows = append(p.windows, w)
	return w, nil
}

// Unmap removes a shared mapping from both lab and the process.
func (p *Process) Unmap(w *Window) error {
	size := int64(len(w.Data))
	if size == 0 {
		return nil
	}
	_, err := p.Syscall(unix.SYS_MUNMAP, w.Address, uint64(size))
	_ = unix.Munmap(w.Data)
	_ = unix.Fallocate(p.memory, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, w.offset, size) // only frees memory
	w.Data = nil
	p.windows = slices.DeleteFunc(p.windows, func(other *Window) bool { return other == w })
	return err
}

// Used returns the first range of a window, at or after an offset, whose pages lab or the process has accessed. The other
// pages hold zeros. If there is no such range, start and end are the size of the window.
func (p *Process) Used(w *Window, offset int64) (start, end int64) {
	size := int64(len(w.Data))
	start, err := unix.Seek(p.memory, w.offset+offset, unix.SEEK_DATA)
	if err != nil || start >= w.offset+size { // ENXIO
		return size, size
	}
	if end, err = unix.Seek(p.memory, start, unix.SEEK_HOLE); err != nil {
		return start - w.offset, size
	}
	return start - w.offset, min(end-w.offset, size)
}
