//go:build amd64 || arm64

package gosim

import "faultlab/nodes/cluster/gosim/internal/system"

func installSystem(m *machine) { system.Install(m.Machine) }
