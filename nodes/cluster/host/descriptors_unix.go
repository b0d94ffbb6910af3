//go:build unix

package host

import "syscall"

// openFilesMax returns the number of files that this process may open.
func openFilesMax() uint64 {
	limit := syscall.Rlimit{Cur: 1024}
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) // after an error, the usual limit remains
	return uint64(limit.Cur)
}
