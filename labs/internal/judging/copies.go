package judging

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// CopiesLate reports whether w is the fault duplicate:late.
func CopiesLate(w history.Window) bool { return w.Kind == "duplicate" && w.Form == "late" }

// UntilLastCopy returns a copy of h in which each window of duplicate:late lasts until its last copy may have arrived. A
// check that assumes that no message arrives twice in fault-free time judges this history.
func UntilLastCopy(h *history.History) *history.History {
	c := *h
	c.Windows = slices.Clone(h.Windows)
	for i, w := range c.Windows {
		if CopiesLate(w) {
			c.Windows[i].End = max(w.End, min(w.End+nodes.LateUsual, h.Healed))
		}
	}
	return &c
}
