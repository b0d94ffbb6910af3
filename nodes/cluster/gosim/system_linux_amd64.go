package gosim

import "faultlab/nodes/cluster/gosim/internal/system"

func installSystem(m *machine) { system.Install(m.Machine) }
