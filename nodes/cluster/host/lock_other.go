//go:build !unix

package host

import (
	"fmt"
	"os"
	"path/filepath"
)

// lock only opens the lock file. Locking is not implemented on this operating system.
func lock(dir string) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return nil, fmt.Errorf("host: %w", err)
	}
	return file, nil
}
