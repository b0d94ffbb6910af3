package compose

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// This file handles the items of --set that fix the knobs of the workload.

// splitProfile separates the knobs of the workload from the variables. Neither the compose file nor the client sees
// those knobs, so a run is the same whether it drew their values or got them from --set.
func splitProfile(set map[string]string) (variables, profile map[string]string) {
	variables, profile = maps.Clone(set), map[string]string{}
	for name, value := range set {
		if workload.IsKnob(name) {
			profile[name] = value
			delete(variables, name)
		}
	}
	return variables, profile
}

// checkProfile returns an error unless the workload has each of the knobs, and each value is within its range.
func (s *System) checkProfile(profile map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(profile)) {
		knobs := s.Lab().System.Knobs
		i := slices.IndexFunc(knobs, func(k nodes.Knob) bool { return k.Name == name })
		if i < 0 {
			return fmt.Errorf("--set %s: this knob does not apply to the workload, or x-lab.options or the client's "+
				"functions and consent exclude it", name)
		}
		if _, err := knobs[i].Parse(profile[name]); err != nil {
			return fmt.Errorf("--set: %w", err)
		}
	}
	return nil
}
