//go:build unix

package processors

import (
	"syscall"
	"time"
)

// cpuTime returns the CPU time of this process.
func cpuTime() (d time.Duration, ok bool) {
	var u syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()), err == nil
}
