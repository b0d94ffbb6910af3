package gosim

import (
	"errors"
	"fmt"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Ulimit is a resource limit of a program. -1 means unlimited.
type Ulimit struct{ Soft, Hard int }

// Check returns an error if the limit is invalid for the named resource. It also reports whether the limit has the
// effect that it has on Linux. Otherwise a program can read the limit, but can also exceed it.
func (u Ulimit) Check(name string) (enforced bool, err error) {
	switch {
	case !kernel.IsResource(name):
		return false, fmt.Errorf("%q is not the name of a limit", name)
	case u.Soft < -1 || u.Hard < -1:
		return false, errors.New("a limit is a number, or -1 for unlimited")
	case uint64(u.Soft) > uint64(u.Hard):
		return false, fmt.Errorf("the soft limit of %s exceeds its hard limit", name)
	}
	return name == "nofile" || name == "core" || u.Soft == -1 && name != "stack", nil
}

func kernelUlimits(limits map[string]Ulimit) map[string]kernel.Ulimit {
	converted := map[string]kernel.Ulimit{}
	for name, limit := range limits {
		converted[name] = kernel.Ulimit{Soft: uint64(limit.Soft), Hard: uint64(limit.Hard)}
	}
	return converted
}
