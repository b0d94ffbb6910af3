package compose

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim"
)

// This file handles the settings that the runtime does not apply. A setting that could hide a violation refuses the run,
// unless x-lab.ignore names it. The others are reported only with a plan, or if the services fail to start.

// sharedFolders is the name in x-lab.ignore for the bind mounts that simulated services cannot share.
const sharedFolders = "shared-folders"

// checkSimulable returns an error for each setting of the services that the simulator must not drop.
func (s *System) checkSimulable() error {
	var problems []error
	refuse := func(err error) {
		repeats := func(other error) bool { return other.Error() == err.Error() } // replicas share their fields
		if err != nil && !slices.ContainsFunc(problems, repeats) {
			problems = append(problems, err)
		}
	}
	refuse(s.file.CheckNetworks())
	for _, machine := range s.simulation.services {
		name := string(machine.ID)
		harmless, limits := s.file.Unsimulated(name, s.simulation.plans[machine.ID].runsImage)
		for _, entry := range s.file.Project.Services[name].Tmpfs {
			_, ignored, _ := tmpfsMount(entry) // planService has reported any error
			limits = append(limits, ignored...)
		}
		for _, resource := range slices.Sorted(maps.Keys(machine.Program.Ulimits)) {
			limit := machine.Program.Ulimits[resource]
			if enforced, _ := limit.Check(resource); !enforced && restricts(resource, limit) {
				limits = append(limits, "ulimits."+resource)
			} else if !enforced {
				harmless = append(harmless, "ulimits."+resource)
			}
		}
		for _, key := range limits {
			refuse(s.file.CannotApply(s.file.Field(name, key), key, "the simulator cannot apply this setting;\nuse --on docker"))
		}
		if outer, inner := nestedMount(machine.Mounts); outer != "" {
			refuse(s.file.CannotApply(s.file.Field(name, "volumes"), "nested-mounts",
				"the simulator would show the mount %s at each path of the volume at %s;\nuse --on docker", inner, outer))
		}
		s.file.Ignored = append(s.file.Ignored, harmless...)
	}
	return errors.Join(problems...)
}

// restricts reports whether a limit that the simulator does not enforce could make a call of a server fail. Files set the
// other limits to raise them above Docker's defaults.
func restricts(resource string, limit gosim.Ulimit) bool {
	const manyProcesses = 1024
	return slices.Contains([]string{"as", "cpu", "data", "fsize"}, resource) || resource == "nproc" && limit.Soft < manyProcesses
}

// nestedMount returns the paths of a volume that has several paths, and of a mount inside that volume. Containers show
// such a mount at only one of the paths. The results are "" if there is none.
func nestedMount(mounts []gosim.Mount) (outer, inner string) {
	for _, o := range mounts {
		for _, i := range mounts {
			if o.Volume != "" && i.Volume != o.Volume && !i.Plain && strings.HasPrefix(i.Target, o.Target+"/") {
				return o.Target, i.Target
			}
		}
	}
	return "", ""
}

// noteIgnored names the harmless settings that the runtime does not apply.
func (s *System) noteIgnored() {
	if keys := slices.Compact(slices.Sorted(slices.Values(s.file.Ignored))); len(keys) > 0 {
		s.noteOnce("this runtime ignores " + strings.Join(keys, ", "))
	}
}
