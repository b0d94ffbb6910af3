package compose

import (
	"cmp"
	"maps"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes/cluster/gosim"
)

// ulimitsOf returns the resource limits of a simulated service, and notes those that the simulator does not enforce.
func (s *System) ulimitsOf(service types.ServiceConfig) (map[string]gosim.Ulimit, error) {
	limits := map[string]gosim.Ulimit{}
	for _, name := range slices.Sorted(maps.Keys(service.Ulimits)) {
		from := service.Ulimits[name]
		limits[name] = gosim.Ulimit{Soft: cmp.Or(from.Single, from.Soft), Hard: cmp.Or(from.Single, from.Hard)}
		enforced, err := limits[name].Check(name)
		if err != nil {
			return nil, err
		}
		if !enforced {
			s.noteIgnored("programs can read ulimits." + name + ", but the simulator does not enforce it")
		}
	}
	return limits, nil
}
