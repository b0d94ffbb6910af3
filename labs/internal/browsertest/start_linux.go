package browsertest

import (
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// start starts the browser so that it cannot watch the network interfaces. Chromium aborts its requests with
// ERR_NETWORK_CHANGED when an interface changes, and concurrent tests create Docker networks.
func start(browser *exec.Cmd) error {
	if !slices.Contains(browser.Args, "--no-sandbox") {
		return browser.Start() // the sandbox may need a setuid program, which a seccomp filter rules out
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so no other goroutine runs under the filter
		if err := denyRouteSockets(); err != nil {
			done <- fmt.Errorf("hide the network interfaces from Chromium: %w", err)
			return
		}
		done <- browser.Start()
	}()
	return <-done
}

// denyRouteSockets prevents the calling thread and its children from opening NETLINK_ROUTE sockets.
func denyRouteSockets() error {
	const (
		load  = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equal = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K

		call, family, protocol = 0, 16, 32 // offsets in struct seccomp_data
	)
	code := []unix.SockFilter{
		{Code: load, K: call}, {Code: equal, K: unix.SYS_SOCKET, Jf: 5},
		{Code: load, K: family}, {Code: equal, K: unix.AF_NETLINK, Jf: 3},
		{Code: load, K: protocol}, {Code: equal, K: unix.NETLINK_ROUTE, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	_, _, errno := unix.RawSyscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	return nil
}
