//go:build !(linux && (amd64 || arm64))

package gosim

import "faultlab/nodes/cluster/gosim/internal/host"

// Start fails on this system before it needs any of these functions.

func (*Cluster) newNetwork([]Service) network { return nil }
func newDisk(*machine) (disk, error)          { return nil, host.ErrUnsupported }
func installSystem(*machine)                  {}
