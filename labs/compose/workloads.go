package compose

import (
	"iter"
	"strings"

	"faultlab/labs/compose/internal/workload"
)

// Workloads yields the name of each built-in workload, and a description that lists the functions of its client.
func Workloads() iter.Seq2[string, string] {
	return func(yield func(name, about string) bool) {
		for _, w := range workload.All() {
			var functions []string
			for _, f := range w.Functions {
				if f.Optional {
					functions = append(functions, "optionally "+f.Signature())
				} else {
					functions = append(functions, f.Signature())
				}
			}
			if !yield(w.Name, w.About+" The client defines "+strings.Join(functions, ", ")+".") {
				return
			}
		}
	}
}
