// Package monotonic reads the clock of a node that never jumps, and that also advances while the node is paused.
package monotonic

import (
	"time"

	"faultlab/nodes"
)

// Now returns the node's monotonic time. Every runtime has such a clock. For the Env of a test that has none, Now returns
// the wall clock's time.
func Now(env nodes.Env) time.Duration {
	if clock, ok := env.(interface{ Elapsed() time.Duration }); ok {
		return clock.Elapsed()
	}
	return time.Duration(env.Now().UnixNano())
}
