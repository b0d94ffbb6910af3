package nodes

import "time"

// A Starvation describes a machine that has run out of CPU or memory. Its goroutines are preempted often, and some of
// them are held back while the others run on. A step is an allocation, a lock or a channel operation.
type Starvation struct {
	Steps int           `json:"steps"`          // the mean number of steps between two delays
	Delay time.Duration `json:"delay_ns"`       // the longest time for which a goroutine is held back
	Kill  bool          `json:"kill,omitempty"` // the fault also kills the process, as the OOM killer does
}
