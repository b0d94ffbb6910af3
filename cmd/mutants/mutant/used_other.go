//go:build !unix

package mutant

import "time"

var began = time.Now()

// used returns the wall-clock time since this process started. On a busy machine, that overestimates the process's CPU
// time.
func used() time.Duration { return time.Since(began) }
