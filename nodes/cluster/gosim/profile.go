package gosim

import (
	"fmt"
	"slices"

	"golang.org/x/sys/cpu"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Profile names the processor of the simulated machines and the revision of their kernel, as in "x86-64-v3/2". The zero
// value is the machine of the versions that saved no profile.
type Profile = kernel.Profile

// ChooseProfile returns the profile of a saved run if this host can simulate it. Otherwise, or if saved is nil, it returns
// the best profile of this host.
func ChooseProfile(saved *Profile) (Profile, error) {
	// Programs run on the real processor. Each one that has these features also has the rest of x86-64-v3.
	return chooseProfile(saved, Arch, cpu.X86.HasAVX2 && cpu.X86.HasBMI2 && cpu.X86.HasFMA)
}

func chooseProfile(saved *Profile, arch string, hasV3 bool) (Profile, error) {
	best := kernel.X86V2
	if arch == "arm64" {
		best = kernel.ArmV8
	} else if hasV3 {
		best = kernel.X86V3
	}
	known := []Profile{kernel.X86V3, kernel.X86V2, kernel.ArmV8}
	switch {
	case saved == nil:
	case *saved == kernel.Original, *saved == kernel.X86V2 && hasV3:
		return *saved, nil
	case !slices.Contains(known, *saved):
		return "", fmt.Errorf("unknown machine %q: this version of lab has %s", *saved, known)
	}
	return best, nil
}
