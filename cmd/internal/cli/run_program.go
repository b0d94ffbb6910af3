package cli

import (
	"os"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
)

// This file has the defaults of lab run for a --bin program. They become explicit flags, so saved runs and regression files do
// not depend on them.

// defaultsOfProgram selects the simulator if only that can inject the faults, and then the lab's own disk model.
func (f *runFlags) defaultsOfProgram(lab labs.Lab) {
	if f.Bin == "" || f.compose != nil || f.test != nil {
		return
	}
	f.chooseRuntime(lab)
	if !f.Given("on") && f.On == onProcess && f.needsSimulator(lab) && gosim.OrdinaryAvailable() == nil {
		_ = f.Parse("on", onSim) // the value is valid
	}
	if f.On == onSim && !f.Given("disk-model") && lab.Defaults.DiskModel != "" {
		_ = f.Parse("disk-model", lab.Defaults.DiskModel)
	}
}

// needsSimulator reports whether the flags ask for a fault that a process cannot have. Of the faults that a preset chooses,
// only a power loss is required.
func (f *runFlags) needsSimulator(lab labs.Lab) bool {
	preset, specs, _ := nemesis.SplitPreset(f.Nemesis) // [runFlags.options] reports the errors
	switch {
	case f.Plan != "":
		var plan nemesis.Plan
		if info, err := os.Stat(f.Plan); err == nil && info.Mode().IsRegular() { // a pipe can be read only once
			plan, _ = readPlan(f.Plan)
		}
		specs = nil
		for _, fault := range plan.Faults {
			specs = append(specs, fault.Kind)
		}
	case preset != "" && preset != "none" && len(specs) == 0:
		specs = slices.DeleteFunc(slices.Clone(lab.Faults), func(spec string) bool { return !strings.HasPrefix(spec, "power-loss") })
	}
	return f.Given("disk-model") || slices.ContainsFunc(specs, func(spec string) bool {
		name, _, _ := strings.Cut(strings.TrimSpace(spec), ":")
		kind, known := nemesis.Find(name)
		return known && kind.Works != nil && !kind.Works((*process.Cluster)(nil))
	})
}
