//go:build !linux

package rootfs

import "os"

func mapFile(name string) ([]byte, error) { return os.ReadFile(name) }
