package launch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"syscall"
	"unsafe"
)

// This file redirects the connections of commands. A seccomp filter reports each connect call to this process, which
// connects the caller's socket to another address or lets the call continue. That needs no privileges and no namespace.

// Constants of Linux that package syscall lacks.
const (
	sysPidfdOpen    = 434
	sysPidfdGetfd   = 438
	prSetNoNewPrivs = 38

	seccompSetFilter    = 1
	seccompNewListener  = 1 << 3
	seccompWaitKillable = 1 << 5 // a signal does not restart a call that is being served; since Linux 5.19
	seccompAllow        = 0x7fff0000
	seccompNotify       = 0x7fc00000
	seccompReceive      = 0xc0502100
	seccompSend         = 0xc0182101
	seccompContinue     = 1

	pollIn = 1
)

// A heldCall is a struct seccomp_notif.
type heldCall struct {
	id        uint64
	thread, _ uint32
	_         [2]uint64
	args      [6]uint64
}

// A callResult is a struct seccomp_notif_resp.
type callResult struct {
	id    uint64
	_     int64
	errno int32 // negative
	flags uint32
}

// Redirect applies a route to the connections of the commands that are started from now on, and of their children.
// The error says why this machine does not permit that.
func (g *Guard) Redirect(route Route) error {
	file, err := copyDescriptor(g.process.Process.Pid, 0)
	if err != nil {
		return fmt.Errorf("access the files of a child process: %w", err)
	}
	syscall.Close(file)
	starts, installed := make(chan func()), make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so only this goroutine and the commands that it starts have the filter
		listener, err := filterConnect()
		if installed <- err; err != nil {
			return
		}
		go serveConnects(listener, route)
		for start := range starts {
			start()
		}
	}()
	if err := <-installed; err != nil {
		return fmt.Errorf("install a seccomp filter: %w", err)
	}
	g.starts = starts
	return nil
}

// filterConnect installs the filter on this thread, and returns the descriptor that reports the calls.
func filterConnect() (listener uintptr, err error) {
	abi, known := map[string]struct{ arch, seccomp, connect uint32 }{
		"amd64": {0xc000003e, 317, 42}, "arm64": {0xc00000b7, 277, 203},
	}[runtime.GOARCH]
	if !known {
		return 0, errors.ErrUnsupported
	}
	const load, equals = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS, syscall.BPF_JMP | syscall.BPF_JEQ
	filter := []syscall.SockFilter{
		{Code: load, K: 4}, {Code: equals, K: abi.arch, Jf: 3},
		{Code: load, K: 0}, {Code: equals, K: abi.connect, Jf: 1},
		{Code: syscall.BPF_RET, K: seccompNotify},
		{Code: syscall.BPF_RET, K: seccompAllow},
	}
	program := &syscall.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if os.Geteuid() != 0 { // the kernel requires it
		_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, prSetNoNewPrivs, 1, 0, 0, 0, 0)
	}
	for _, flags := range []uintptr{seccompNewListener | seccompWaitKillable, seccompNewListener} {
		fd, _, errno := syscall.Syscall(uintptr(abi.seccomp), seccompSetFilter, flags, uintptr(unsafe.Pointer(program)))
		if errno == 0 {
			return fd, nil
		}
		err = errno
	}
	return 0, err
}

// serveConnects answers the reported calls until no thread has the filter.
func serveConnects(listener uintptr, route Route) {
	file := os.NewFile(listener, "seccomp")
	defer file.Close()
	raw, _ := file.SyscallConn() // a late answer cannot reach a reused descriptor through it
	for {
		poll := struct {
			fd           int32
			wanted, seen int16
		}{fd: int32(listener), wanted: pollIn}
		_, _, errno := syscall.Syscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1, 0, 0, 0, 0)
		if errno == syscall.EINTR {
			continue
		}
		if poll.seen&pollIn == 0 {
			return
		}
		var call heldCall
		_, _, errno = syscall.Syscall(syscall.SYS_IOCTL, listener, seccompReceive, uintptr(unsafe.Pointer(&call)))
		if errno != 0 { // the caller was interrupted
			continue
		}
		go func() {
			result := callResult{id: call.id}
			if redirected, err := call.redirect(route); err != nil {
				errno := syscall.EPERM
				errors.As(err, &errno)
				result.errno = -int32(errno)
			} else if !redirected {
				result.flags = seccompContinue
			}
			_ = raw.Control(func(fd uintptr) {
				for errno := syscall.EINTR; errno == syscall.EINTR; {
					_, _, errno = syscall.Syscall(syscall.SYS_IOCTL, fd, seccompSend, uintptr(unsafe.Pointer(&result)))
				}
			})
		}()
	}
}

// redirect performs the call if the route changes its destination. A call that cannot be inspected fails.
func (call heldCall) redirect(route Route) (redirected bool, err error) {
	destination, err := call.destination()
	if err != nil || !destination.IsValid() {
		return false, err
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", call.thread))
	if err != nil {
		return false, err
	}
	var pid int
	_, field, _ := strings.Cut(string(status), "\nTgid:")
	_, _ = fmt.Sscan(field, &pid)
	socket, err := copyDescriptor(pid, int(call.args[0]))
	if err != nil {
		return false, err
	}
	defer syscall.Close(socket)
	protocol := "tcp"
	if kind, _ := syscall.GetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_TYPE); kind == syscall.SOCK_DGRAM {
		protocol = "udp"
	}
	to, redirected := route(protocol, netip.AddrPortFrom(destination.Addr().Unmap(), destination.Port()))
	switch {
	case !redirected:
		return false, nil
	case !to.IsValid():
		return true, syscall.ECONNREFUSED
	case destination.Addr().Is4() && to.Addr().Is4():
		return true, syscall.Connect(socket, &syscall.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())})
	}
	_ = syscall.SetsockoptInt(socket, syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, 0) // the target may have only IPv4
	return true, syscall.Connect(socket, &syscall.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())})
}

// destination returns the address argument of the call. The result is invalid if that is not an IP address.
func (call heldCall) destination() (netip.AddrPort, error) {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", call.thread))
	if err != nil {
		return netip.AddrPort{}, err
	}
	defer memory.Close()
	var raw [24]byte // a struct sockaddr_in6 up to the end of its address
	if _, err := memory.ReadAt(raw[:min(uint32(call.args[2]), uint32(len(raw)))], int64(call.args[1])); err != nil {
		return netip.AddrPort{}, syscall.EFAULT
	}
	var address netip.Addr
	switch binary.NativeEndian.Uint16(raw[:]) {
	case syscall.AF_INET:
		address = netip.AddrFrom4([4]byte(raw[4:8]))
	case syscall.AF_INET6:
		address = netip.AddrFrom16([16]byte(raw[8:]))
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(raw[2:])), nil
}

// copyDescriptor returns a duplicate of a file descriptor of another process.
func copyDescriptor(pid, fd int) (int, error) {
	process, _, errno := syscall.Syscall(sysPidfdOpen, uintptr(pid), 0, 0)
	if errno != 0 {
		return 0, errno
	}
	defer syscall.Close(int(process))
	duplicate, _, errno := syscall.Syscall(sysPidfdGetfd, process, uintptr(fd), 0)
	if errno != 0 {
		return 0, errno
	}
	return int(duplicate), nil
}
