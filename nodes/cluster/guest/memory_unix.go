//go:build unix

package guest

import "golang.org/x/sys/unix"

// reserve maps size bytes of anonymous memory. It returns nil if that fails.
func reserve(size int) []byte {
	all, _ := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	return all
}

func release(all []byte) { unix.Munmap(all) }
