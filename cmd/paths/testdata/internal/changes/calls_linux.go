package changes

import (
	"syscall"
	"unsafe"
)

// makeHarmlessCalls makes system calls that change nothing outside the process, and ignores their results.
func makeHarmlessCalls() {
	const (
		threadCPUClock = 3
		notifyNone     = 1
		ipcStat        = 2
		invalid        = ^uintptr(0) // as a descriptor or the id of a queue
	)
	// Erlang, HAProxy and many daemons make these calls.
	if socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0); err == nil {
		syscall.GetsockoptInt(socket, syscall.IPPROTO_IP, syscall.IP_RECVTTL)
		syscall.Close(socket)
	}
	event, timer := [16]int32{3: notifyNone}, int32(0)
	syscall.Syscall(syscall.SYS_TIMER_CREATE, threadCPUClock, uintptr(unsafe.Pointer(&event)),
		uintptr(unsafe.Pointer(&timer)))
	syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 1 << 30, Max: 1 << 30})

	// The simulator does not support these calls.
	syscall.Syscall(syscall.SYS_MSGCTL, invalid, ipcStat, 0)
	syscall.Syscall(syscall.SYS_MQ_GETSETATTR, invalid, 0, 0)
	syscall.Syscall(syscall.SYS_UNSHARE, 0, 0, 0)
}
