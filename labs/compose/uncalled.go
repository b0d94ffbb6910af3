package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
)

// This file finds and names the functions of the client that nothing calls.

// withoutOtherUses returns the uncalled functions that no other run of the system calls either. One client often serves
// several workloads, and the faults of several override files.
func (s *System) withoutOtherUses(uncalled []string) []string {
	if len(uncalled) == 0 {
		return nil
	}
	used := faultFunctionsIn(filepath.Dir(s.about.Files[0]))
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

// warnOfUncalled makes every run name the functions of the client that lab never calls.
func (d description) warnOfUncalled(lab *labs.Lab) {
	var all []labs.Warning
	add := func(noun string, names []string, why string) {
		if len(names) > 1 {
			noun += "s"
		}
		var quoted []string
		for _, name := range names {
			quoted = append(quoted, strconv.Quote(name))
		}
		if len(names) > 0 {
			clause := fmt.Sprintf("lab never calls the client's %s %s%s", noun, strings.Join(quoted, ", "), why)
			all = append(all, labs.Warning{Clause: clause, IfAllRuns: true})
		}
	}
	add("function", d.Uncalled, "; a check or an operation of your own must be declared")
	var checks []string
	for _, f := range d.Config.Declared {
		if d.FaultsOnly && f.Kind != client.Operation {
			checks = append(checks, f.Name)
		}
	}
	add("check", checks, ", because the run has no workload")
	lab.Warnings = append(lab.Warnings, func(*labs.Run) []labs.Warning { return all })
}
