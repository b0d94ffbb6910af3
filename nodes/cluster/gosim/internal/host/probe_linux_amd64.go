package host

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Probe returns an error if a sandbox, an emulator or a setting of Linux refuses a call that this package needs.
func Probe() error {
	fd, err := unix.MemfdCreate("lab-probe", unix.MFD_CLOEXEC)
	if err != nil {
		return fmt.Errorf("memfd_create: %w", err)
	}
	unix.Close(fd)
	if err := unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, 0, 0, 0); err != unix.EFAULT { // of the nil filter
		return fmt.Errorf("seccomp filters: %w", err)
	}
	into := new(byte)
	if _, err := unix.ProcessVMReadv(os.Getpid(), []unix.Iovec{{Base: into, Len: 1}},
		[]unix.RemoteIovec{{Base: uintptr(unsafe.Pointer(unsafe.StringData("lab"))), Len: 1}}, 0); err != nil {
		return fmt.Errorf("process_vm_readv: %w", err)
	}
	text, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // missing without Yama
	if scope := strings.TrimSpace(string(text)); scope == "3" || scope == "2" && os.Geteuid() != 0 {
		return errors.New("kernel.yama.ptrace_scope is " + scope + ", so lab may not read the memory of its child processes")
	}
	return nil
}
