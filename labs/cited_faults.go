package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

// maxLinksCited is the maximum number of network links that the description of a fault lists individually.
const maxLinksCited = 8

// CitedFaults returns one line for each of the first n faults that took effect, and a line that counts the others. The
// times count from the start of the cluster, like those of operations.
func (run *Run) CitedFaults(n int) (lines []string) {
	windows := slices.DeleteFunc(slices.Clone(run.History.Windows), func(w history.Window) bool { return !w.Took })
	slices.SortStableFunc(windows, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	links := func(verb string, all []history.Link) string {
		if len(all) > maxLinksCited {
			return fmt.Sprintf("; %s %d links", verb, len(all))
		}
		return linkList(verb, all)
	}
	for i, w := range windows {
		if i == n {
			return append(lines, fmt.Sprintf("later faults: %d", len(windows)-n))
		}
		line := fmt.Sprintf("fault from %.3f s to %.3f s: %s", w.Start.Seconds(), w.End.Seconds(), faultName(w.Kind, w.Form))
		if len(w.Nodes) > 0 {
			line += " on " + strings.Join(w.Nodes, ", ")
		}
		if w.Step != "" {
			line += " at " + w.Step
		}
		lines = append(lines, line+links("cuts", w.Cuts)+links("degrades", w.Hurts))
	}
	return lines
}

// PlanNote returns a sentence that relates the field "at" of a plan to the times of a run. It returns "" for an empty
// plan, and for a lab without a warm-up.
func (lab Lab) PlanNote(plan nemesis.Schedule) string {
	if len(plan) == 0 || lab.Job != nil || lab.warmUp() < time.Millisecond {
		return ""
	}
	return fmt.Sprintf(`A fault's "at" counts from the end of the %s warm-up: "at: %s" is %.3f s in the run.`,
		lab.warmUp(), plan[0].At, (lab.warmUp() + plan[0].At).Seconds())
}
