package labs

import (
	"slices"

	"faultlab/internal/situations"
	"faultlab/nemesis"
)

// This file gives each run of a set its row of the table of situations, and records that choice in Options.Vary.

// unweighedRuns is the number of first runs that assume equal work for all rows, so that they wait for no other run. A later
// run knows the work of the first half of its predecessors, so a set is the same at any degree of parallelism.
const unweighedRuns = 20

// A search has the rows of a set.
type search struct {
	table
	timeBound bool     // see Activity
	leftOut   []string // see Activity

	picker  *situations.Picker // nil if the set does not choose rows
	started []int              // by run: its row
	weighed int                // the number of runs whose work the picker knows
}

// newSearch returns the search of a set whose runs share the options and the topology of shared. knobs is the set's
// own Options.Knobs.
func newSearch(lab Lab, shared *Run, knobs string) (s *search) {
	s, o := &search{}, shared.Options
	if o.Real || o.Plan != nil || o.named() || lab.Internal.Job != nil {
		return s
	}
	if preset := o.Nemesis[0]; preset != "all" && presetNeeds[preset] == "" {
		return s
	}
	defer Recover(new(error)) // the runs report why no cluster starts
	cluster, release, err := o.unstarted(lab, shared.Topology)
	if err != nil {
		return s
	}
	defer release()
	g := lab.ground(shared.Topology, o)
	s.table = lab.table(o, g, cluster)
	if o.Nemesis[0] == "all" {
		s.timeBound = lab.attacks(o, g, cluster) && g.Scale.Outage == 0 && !lab.withholdsLongFaults(o, g)
		if hasProtocolSteps(lab, g, cluster) && !o.thirdParty() {
			s.leftOut = lab.leftOut(o, g, knobs)
		}
	}
	if len(s.rows) > 1 && len(o.Vary) == 0 {
		s.picker = situations.NewPicker(s.rows, o.Seed)
	}
	return s
}

// leftOut returns Activity.LeftOut for a design.
func (lab Lab) leftOut(o Options, g nemesis.Ground, knobs string) (parts []string) {
	loaded, picksKnobs := lab.Workload != nil, knobs == "" || knobs == KnobsAuto
	for _, part := range []struct {
		missing     bool
		name, field string
	}{
		{!loaded, "the adversary", "Workload"},
		{loaded && lab.Writes == nil, "faults timed by writes", "Writes"},
		{loaded && lab.withholdsLongFaults(o, g), "long outages and large clock jumps", "Scale"},
		{loaded && len(lab.ClientForms) == 0, "client faults and conflicting requests", "ClientForms"},
		{len(g.Roles) == 0, "faults aimed at roles", "Ground"},
		{len(g.Roles) > 0 && lab.Resolve == nil && !lab.Internal.PollsLeader, "faults aimed at roles", "Resolve"},
		{len(lab.Operations) == 0, "admin operations", "Operations"},
		{picksKnobs && len(lab.System.Knobs) > 0 && !lab.RandomKnobs, "random knobs", "RandomKnobs"},
	} {
		if part.missing {
			parts = append(parts, part.name+" (set Lab."+part.field+")")
		}
	}
	return parts
}

func (t table) has(family string) bool {
	return slices.ContainsFunc(t.rows, func(row situations.Row) bool { return row.Family == family })
}

// name returns the name of a row, or "" if there is no such row or no other.
func (t table) name(row int) string {
	if len(t.rows) < 2 || row < 0 || row >= len(t.rows) {
		return ""
	}
	return t.situations[row].Name
}

// next returns run i. If plan is not nil, it may replace the run's Options.Vary with that of a timed schedule. The row that
// was due then stays due.
func (r *runner) next(i int, plan func(own []uint64) []uint64) pendingRun {
	s, j := r.search, pendingRun{vary: r.o.Vary}
	var turn situations.Turn
	if s.picker != nil {
		if i >= unweighedRuns {
			for lines, _ := r.finished.await(i / 2); s.weighed < len(lines); s.weighed++ {
				s.picker.Finish(s.started[s.weighed], lines[s.weighed].work)
			}
		}
		turn = s.picker.Next()
		own := situations.NewPicker(s.rows, r.o.Seed+uint64(i)).Next()
		if s.rows[turn.Row].Family != situations.Steps { // only drills are numbered
			turn.Number, own.Number = 0, 0
		}
		if turn != own {
			j.vary = []uint64{0, turnMark, uint64(turn.Row), turn.Number}
		}
		j.sweeps = s.rows[turn.Row].Family == situations.Sweep
	}
	if plan != nil {
		if vary := plan(j.vary); vary != nil {
			j, turn = pendingRun{vary: vary, planned: true}, situations.Turn{}
		}
	}
	if s.picker != nil {
		s.picker.Start(turn.Row)
		s.started = append(s.started, turn.Row)
	}
	return j
}

// report records in a how many of the runs each row had.
func (s *search) report(runs []Line, a *Activity) {
	a.TimeBound = s.timeBound
	a.LeftOut = s.leftOut
	for row := range s.rows {
		a.addSituation(SituationCount{Name: s.name(row)})
	}
	for i := range runs {
		a.addSituation(SituationCount{runs[i].Situation, 1})
	}
}
