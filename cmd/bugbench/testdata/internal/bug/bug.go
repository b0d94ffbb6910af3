// Package bug selects the bug that a server runs with. The bugs.yaml of each program describes its bugs.
package bug

import "os"

// On reports whether the environment variable BUG names this bug.
func On(name string) bool { return os.Getenv("BUG") == name }
