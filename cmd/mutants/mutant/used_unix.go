//go:build unix

package mutant

import (
	"syscall"
	"time"
)

// used returns the CPU time that this process has consumed.
func used() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
