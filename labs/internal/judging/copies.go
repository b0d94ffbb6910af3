package judging

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// CopiesLate reports whether w is the fault duplicate:late.
func CopiesLate(w history.Window) bool { return w.Kind == "duplicate" && w.Form == "late" }

// UntilLastCopy returns a copy of h in which the window of each duplicate:late fault is extended until the last
// duplicated message may have arrived. Use the result for checks that assume that no message arrives twice in
// fault-free periods.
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
