package host

import "os"

// Lock locks a folder for this process, until the process ends or the returned file is closed.
func Lock(dir string) (*os.File, error) { return lock(dir) }
