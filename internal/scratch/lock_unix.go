//go:build unix

package scratch

import (
	"os"
	"syscall"
)

const hasLocks = true

func lock(f *os.File) bool { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil }
