//go:build unix

package cli

import "syscall"

// setUmask sets the umask of this process, and returns the previous umask.
func setUmask(mask int) int { return syscall.Umask(mask) }
