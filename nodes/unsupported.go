package nodes

import (
	"fmt"
	"time"
)

// An UnsupportedCall records that a node used a system call or a feature that the simulated kernel lacks.
type UnsupportedCall struct {
	Node ID            `json:"node"`
	What string        `json:"what"`
	At   time.Duration `json:"at_ns"` // of the first use; 0 during start-up

	// Failed is true if the program got an error. Otherwise the call succeeded without its full effect.
	Failed bool `json:"failed,omitempty"`
	// Critical is true if the call failed, and would have read, written or synced stored data, or taken a lock.
	Critical bool `json:"critical,omitempty"`
	// Fatal is true if the node's program ended with an error right after the call failed, and has never survived it.
	Fatal bool `json:"fatal,omitempty"`
}

// String returns a clause that names the node, the call and the time.
func (c UnsupportedCall) String() string {
	return fmt.Sprintf("%s used %s, which the simulator does not support, at %.3f s", c.Node, c.What, c.At.Seconds())
}
