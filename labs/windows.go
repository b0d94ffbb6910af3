package labs

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

// Windows returns the time window of each scheduled fault. If the run ended before the fault phase, each fault gets a
// window at its planned time that is marked as having had no effect.
func (run *Run) Windows(lab Lab) []history.Window {
	windows, found := make([]history.Window, len(run.Schedule)), make([]bool, len(run.Schedule))
	left := slices.Clone(run.History.Windows)
	match := func(fits func(i int, f nemesis.Fault, w history.Window) bool) {
		for i, f := range run.Schedule {
			n := slices.IndexFunc(left, func(w history.Window) bool {
				return !found[i] && w.Kind == f.Kind && w.Form == f.Form && w.Role == f.Role && fits(i, f, w)
			})
			if n >= 0 {
				windows[i], found[i] = left[n], true
				left = slices.Delete(left, n, n+1)
			}
		}
	}
	match(func(_ int, f nemesis.Fault, w history.Window) bool {
		return f.Step == nil && w.Start == lab.warmUp()+f.At
	})
	match(func(i int, f nemesis.Fault, w history.Window) bool { // faults that waited for a step or a role
		taken := ""
		if i < len(run.Taken) {
			taken = run.Taken[i]
		}
		return w.Start >= lab.warmUp()+f.At && nemesis.TakenName(w.Step) == taken
	})
	match(func(int, nemesis.Fault, history.Window) bool { return true })
	for i, f := range run.Schedule {
		if at := lab.warmUp() + f.At; !found[i] {
			windows[i] = history.Window{Kind: f.Kind, Form: f.Form, Role: f.Role, Start: at, End: at, Why: "the run ended first"}
		}
	}
	return windows
}
