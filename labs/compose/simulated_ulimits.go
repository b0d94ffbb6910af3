package compose

import (
	"cmp"
	"maps"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes/cluster/gosim"
)

// ulimitsOf returns the resource limits of a simulated service.
func ulimitsOf(service types.ServiceConfig) (map[string]gosim.Ulimit, error) {
	limits := map[string]gosim.Ulimit{}
	for _, name := range slices.Sorted(maps.Keys(service.Ulimits)) {
		from := service.Ulimits[name]
		limits[name] = gosim.Ulimit{Soft: cmp.Or(from.Single, from.Soft), Hard: cmp.Or(from.Single, from.Hard)}
		if _, err := limits[name].Check(name); err != nil {
			return nil, err
		}
	}
	return limits, nil
}
