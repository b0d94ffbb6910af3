package judging

import (
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
)

// NodeDown reports whether an active fault keeps a node down, frozen or cut off. It serves as [checker.Availability.During].
func NodeDown(f checker.Faults) bool {
	return slices.ContainsFunc(f.Active, func(w history.Window) bool { return len(w.Down) > 0 || len(w.Cuts) > 0 })
}
