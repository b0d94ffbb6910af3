package compose

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
)

// This file refuses the checks and the functions of a client that nothing calls.

// checkClaimsHaveWorkload returns an error if x-lab has a claim that only a workload can check, but names no workload.
func (s *System) checkClaimsHaveWorkload() error {
	if name := s.file.Settings.Workload; s.isDriven() || name != "" && !isHarness(name) {
		return nil
	}
	for _, claim := range []string{"consistency", "every_node", "failover_within"} {
		if field := "x-lab." + claim; s.file.Declares(field) {
			return s.file.CannotApply(field, "checks", "only a workload can check this claim;\nset x-lab.workload")
		}
	}
	return nil
}

// checkUncalled returns an error if lab would never call a check or an operation of the client, or one of these
// undeclared functions.
func (s *System) checkUncalled(undeclared []string) error {
	if s.isDriven() {
		return nil
	}
	const field = "x-lab.client"
	var problems []error
	for _, name := range s.withoutOtherUses(undeclared) {
		problems = append(problems, s.file.CannotApply(field, "client."+name, "lab would never call the client's function %q;\n"+
			"correct its name, declare it as a check or an operation, remove it", name))
	}
	var checks []string
	for _, f := range s.about.Config.Declared {
		switch operation := f.Kind == client.Operation; {
		case s.about.FaultsOnly && !operation:
			checks = append(checks, f.Name)
		case !s.about.FaultsOnly && operation && s.workload.Name != workload.Custom:
			problems = append(problems, s.file.CannotApply(field, "client."+f.Name, "only workload custom calls the "+
				"client's operation %q;\nrun that workload, remove the operation", f.Name))
		}
	}
	if len(checks) > 0 {
		problems = append(problems, s.file.CannotApply(field, "checks", "lab calls the client's checks (%s) only in a run "+
			"with a workload;\nrun the workload", strings.Join(checks, ", ")))
	}
	if err := errors.Join(problems...); err != nil {
		return &labs.Invalid{Err: err}
	}
	return nil
}

// withoutOtherUses returns the uncalled functions that no other run of the system calls either. One client often serves
// several workloads, and the faults of several override files.
func (s *System) withoutOtherUses(uncalled []string) []string {
	if len(uncalled) == 0 {
		return nil
	}
	used := append(faultFunctionsIn(filepath.Dir(s.about.Files[0])), client.Setup)
	if s.workload.Name != workload.Custom { // there, such a function probably lacks its declaration
		for _, w := range workload.All() {
			for _, f := range w.OnEveryNode().Functions {
				used = append(used, f.Name)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(uncalled), func(name string) bool {
		return slices.Contains(used, name) || slices.Contains(used, strings.ReplaceAll(name, "_", "-"))
	})
}

// faultFunctionsIn returns the client functions that x-lab.faults calls in the YAML files of a folder. It skips what it
// cannot read.
func faultFunctionsIn(dir string) (names []string) {
	const maxBytes = 1 << 20
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		info, err := entry.Info()
		isYAML := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(entry.Name()))
		if err != nil || !isYAML || !info.Mode().IsRegular() || info.Size() > maxBytes {
			continue
		}
		var document struct {
			Lab struct {
				Faults map[string][]struct{ Call, Undo string }
			} `yaml:"x-lab"`
		}
		text, _ := os.ReadFile(filepath.Join(dir, entry.Name()))
		_ = yaml.Unmarshal(text, &document) // after a value of another type, it still decodes the rest
		for _, steps := range document.Lab.Faults {
			for _, step := range steps {
				if step.Call != "" {
					names = append(names, step.Call, step.Undo)
				}
			}
		}
	}
	return names
}
