package labs

import (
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
// omitted.
func (run *Run) Resolved() nemesis.Schedule {
	s := nemesis.Schedule{}
	named, places := run.named()
	for n, f := range named {
		i := places[n]
		if f.Role != "" && len(f.Nodes) == 0 {
			if i >= len(run.Struck) || len(run.Struck[i]) == 0 {
				continue
			}
			f.Nodes = run.Struck[i]
		}
		s = append(s, f)
	}
	return s
}
