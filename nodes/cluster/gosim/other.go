//go:build !(linux && (amd64 || arm64))

package gosim

import (
	"faultlab/nodes/cluster/gosim/internal/host"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// Start fails on this system before it needs any of these functions.

func (*Cluster) newNetwork([]Service) network { return nil }
func newDisk(*machine) (disk, error)          { return nil, host.ErrUnsupported }
func installSystem(*machine)                  {}
func probeTracer() error                      { return host.ErrUnsupported }
func (*Cluster) startTracer() error           { return host.ErrUnsupported }

func (*machine) startNative(kernel.Program, Program) (*kernel.Process, error) {
	return nil, host.ErrUnsupported
}
