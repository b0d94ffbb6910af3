package compose

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
)

// calledFunctions calls visit for each client function that a user-defined fault in x-lab.faults calls. It passes the
// YAML field of the fault's step and the function's name.
func (d description) calledFunctions(visit func(field, function string)) {
	for _, name := range slices.Sorted(maps.Keys(d.Settings.Faults)) {
		for i, step := range d.Settings.Faults[name] {
			field := fmt.Sprintf("x-lab.faults.%s.%d.", name, i)
			if step.Call != "" {
				visit(field+"call", step.Call)
			}
			if step.UndoCall != "" {
				visit(field+"undo", step.UndoCall)
			}
		}
	}
}

// checkCalledNames returns an error if a fault calls a function that lab calls for another purpose.
func (s *System) checkCalledNames() (err error) {
	s.about.calledFunctions(func(field, function string) {
		same := func(f workload.Function) bool { return f.Name == function }
		reserved := slices.Contains([]string{"hello", client.Setup, client.Leader}, function)
		if err == nil && (reserved || slices.ContainsFunc(s.workload.Functions, same)) {
			err = s.file.Errorf(field, "lab calls %s for another purpose: give the fault a function of its own", function)
		}
	})
	return err
}

// checkCalledFunctions returns an error if a fault calls a function that the client lacks. Without a workload the
// client is optional, so such a fault is rejected only in runs that use the fault.
func (s *System) checkCalledFunctions() (err error) {
	s.about.calledFunctions(func(field, function string) {
		if err == nil && !s.about.FaultsOnly && !slices.Contains(s.about.Config.Defined, function) {
			err = s.file.Errorf(field, "the client does not define %s(node)", function)
		}
	})
	return err
}
