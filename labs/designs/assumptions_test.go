package designs_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// exemptRequests runs a lab, and returns the number of all requests and of those that each guarantee exempted. It fails
// the test if a guarantee counts an assumption that it does not list exactly once.
func exemptRequests(t *testing.T, lab labs.Lab, faults ...string) (requests int, exempt map[string]int) {
	exempt = map[string]int{}
	for i, fault := range faults {
		run, err := labs.Do(t.Context(), lab, labs.Options{
			Seed: uint64(i + 1), On: "sim", Nemesis: []string{fault}, Time: 20 * time.Second,
			Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		})
		if err != nil {
			t.Fatal(err)
		}
		requests += len(run.History.Ops)
		for _, g := range run.Results().Guarantees {
			if g.Verdict == history.Fail {
				t.Errorf("%s fails under %s: %s", g.ID, fault, g.Reason)
			}
			for name, n := range g.Exempt {
				listed := slices.DeleteFunc(slices.Clone(g.Assumptions), func(a history.Assumption) bool { return a.Name != name })
				if len(listed) != 1 || listed[0].Text == "" {
					t.Errorf("%s counts %q, and lists it as %v", g.ID, name, listed)
				} else if listed[0].Unit == "" {
					exempt[g.ID] += n
				}
			}
		}
	}
	return requests, exempt
}

func TestCountedExemptionsAreListedAssumptions(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			if _, exempt := exemptRequests(t, lab, "partition", "kill"); len(exempt) == 0 {
				t.Error("no exemption was counted")
			}
		})
	}
}

// The limits are percentages of all requests, a little above the measured shares, so that a wider exemption shows here.
func TestExemptShareIsLimited(t *testing.T) {
	const usualLimit = 3
	limits := map[string]map[string]int{
		"multi-master": {"A7": 8, "O11": 13},
		"queue":        {"A7": 23, "R1": 7, "Q12": 5, "Q41": 6},
		"settlement":   {"A8": 16, "R1": 19},
	}
	for _, lab := range designs.Labs() {
		if limits[lab.Name] == nil {
			continue
		}
		t.Run(lab.Name, func(t *testing.T) {
			requests, exempt := exemptRequests(t, lab, "none", "kill", "partition", "loss", "reorder", "ops")
			for id, n := range exempt {
				if limit := cmp.Or(limits[lab.Name][id], usualLimit); 100*n > limit*requests {
					t.Errorf("%s exempts %.1f%% of %d requests; the limit is %d%%", id, 100*float64(n)/float64(requests), requests, limit)
				}
			}
		})
	}
}
