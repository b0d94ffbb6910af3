//go:build amd64 || arm64

package host

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Probe tries the system calls that this package needs. If Linux, a sandbox or an emulator refuses a call, Probe
// returns the reason and a remedy. Otherwise the reason is "".
func Probe() (why, fix string) {
	const native = "use Linux on amd64 or arm64 without an emulator; see docs/reference/go-build.md"
	if n := AddressBits(); n < minAddressBits {
		return fmt.Sprintf("the kernel gives processes addresses of %d bits", n), "boot one with CONFIG_ARM64_VA_BITS=48"
	}
	fd, err := unix.MemfdCreate("lab-probe", unix.MFD_CLOEXEC)
	if err != nil {
		return fmt.Sprint("memfd_create: ", err), native
	}
	unix.Close(fd)
	if err := unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, 0, 0, 0); err != unix.EFAULT { // of the nil filter
		return fmt.Sprint("seccomp filters: ", err), native
	}
	into := new(byte)
	if _, err := unix.ProcessVMReadv(os.Getpid(), []unix.Iovec{{Base: into, Len: 1}},
		[]unix.RemoteIovec{{Base: uintptr(unsafe.Pointer(unsafe.StringData("lab"))), Len: 1}}, 0); err != nil {
		return fmt.Sprint("process_vm_readv: ", err), "in a container, add --cap-add SYS_PTRACE to docker run"
	}
	text, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // missing without Yama
	if scope := strings.TrimSpace(string(text)); scope == "3" || scope == "2" && os.Geteuid() != 0 {
		return "lab may not read the memory of its child processes", "it needs kernel.yama.ptrace_scope 0 or 1, not " + scope
	}
	return "", ""
}
