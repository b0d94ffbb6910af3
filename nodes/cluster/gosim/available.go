package gosim

import (
	"fmt"

	"faultlab/nodes/cluster/gosim/internal/host"
)

// ErrUnsupported is the error of Start on a system other than Linux on amd64.
var ErrUnsupported = host.ErrUnsupported

// Available returns nil if this machine offers what the simulator needs to run Go programs. It starts no program.
func Available() error {
	if !host.Supported {
		return ErrUnsupported
	}
	if err := host.Probe(); err != nil {
		return fmt.Errorf("the simulator cannot run Go programs here: %w", err)
	}
	return nil
}
