package labs

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

// This file turns the schedule of a finished run into a plan that can be replayed.

// Plan returns the schedule of a run as a person would write it, without the links that a fault implies.
func (run *Run) Plan(lab Lab) nemesis.Schedule {
	return run.Schedule.Unlinked(lab.ground(run.Topology, run.Options))
}

// Named returns the schedule with each step-triggered fault bound to the exact step (node action) that triggered it in
// this run. Faults that were never triggered are omitted. The result is never nil.
func (run *Run) Named() nemesis.Schedule {
	s, _ := run.named()
	return s
}

// named is like Named, and also returns the index of each remaining fault in run.Schedule.
func (run *Run) named() (s nemesis.Schedule, places []int) {
	s = nemesis.Schedule{}
	for i, f := range run.Schedule {
		if f.Step != nil && i < len(run.Taken) {
			if run.Taken[i] == "" {
				continue
			}
			f.Step = f.Step.Called(run.Taken[i])
		}
		s, places = append(s, f), append(places, i)
	}
	return s, places
}

// Resolved is like Named, but replaces each role with the nodes that had it in this run. Faults whose role no node had are
// omitted. A [nemesis.Client] fault keeps its role, because the run records the clients that it hit.
func (run *Run) Resolved() nemesis.Schedule {
	s := nemesis.Schedule{}
	named, places := run.named()
	for n, f := range named {
		i := places[n]
		if f.Role != "" && len(f.Nodes) == 0 {
			if i >= len(run.Struck) || len(run.Struck[i]) == 0 {
				continue
			}
			if !f.Is(nemesis.Client) {
				f.Nodes = run.Struck[i]
			}
		}
		s = append(s, f)
	}
	return s
}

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
	match(func(_ int, f nemesis.Fault, w history.Window) bool { // tells apart faults that start together
		return f.Step == nil && w.Start == lab.warmUp()+f.At && w.Surely().End == w.Start+f.For
	})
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
