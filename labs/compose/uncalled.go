package compose

import (
	"fmt"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
)

// warnOfUncalled makes every run name the functions of the client that lab never calls.
func (d description) warnOfUncalled(lab *labs.Lab) {
	var all []labs.Warning
	add := func(format, name string) {
		all = append(all, labs.Warning{Clause: fmt.Sprintf(format, name), IfAllRuns: true})
	}
	for _, name := range d.Uncalled {
		add("lab never calls the client's function %q: it is not an operation of this run, and not declared as a check", name)
	}
	for _, f := range d.Config.Declared {
		if d.FaultsOnly && f.Kind != client.Operation {
			add("lab never calls the client's check %q, because the run has no workload", f.Name)
		}
	}
	lab.Warnings = append(lab.Warnings, func(*labs.Run) []labs.Warning { return all })
}
