package designs_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/labstest"
)

// A fault that was never injected, such as one whose trigger did not occur, leaves a window without nodes.
func TestCheckersAcceptWindowsWithoutNodes(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			o := labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: 8 * time.Second, Calm: time.Second, Rate: 20}
			run := labstest.Trial{Lab: lab, Start: simulated}.Do(t, o)
			for _, windows := range missedFaults(lab, run) {
				h := *run.History
				h.Windows, h.Brief = windows, true
				for _, g := range lab.Guarantees(run.Topology) {
					if what := panicOf(g, &h); what != nil {
						t.Errorf("%s panics on the windows %+v: %v", g.ID, windows, what)
					}
				}
			}
		})
	}
}

// missedFaults returns lists of windows. The first has all faults of the lab without nodes. Each further list has
// an admin operation that took effect, between two overlapping windows of that operation without nodes.
func missedFaults(lab labs.Lab, run *labs.Run) [][]history.Window {
	start, end := run.History.Healed-7*time.Second, run.History.Healed
	all := [][]history.Window{nil}
	for _, spec := range lab.Faults {
		parts := append(strings.Split(spec, ":"), "")
		all[0] = append(all[0], history.Window{Kind: parts[0], Form: parts[1], Start: start, End: end})
	}
	for _, op := range lab.Operations {
		early := history.Window{Kind: op.Kind, Form: op.Name, Start: start, End: end - time.Second}
		all[0] = append(all[0], early)
		aims := op.Aims(run.Topology)
		if len(aims) == 0 {
			continue
		}
		took, late := early, early
		took.Took, took.End = true, end
		for _, id := range aims[0].Nodes {
			took.Nodes = append(took.Nodes, string(id))
		}
		late.Start, late.End = start+time.Second, end
		all = append(all, []history.Window{early, took, late})
	}
	return all
}

// panicOf returns the value with which a checker panics, or nil.
func panicOf(g labs.Guarantee, h *history.History) (what any) {
	defer func() { what = recover() }()
	g.Checker.Check(h)
	return nil
}
