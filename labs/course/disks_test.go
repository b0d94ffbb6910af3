package course_test

import (
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs/grade"
)

func TestTheDiskModelDecidesWhichMissingFsyncsCostPoints(t *testing.T) {
	for turn, c := range []struct {
		program, model, fault string
		passes                bool
	}{
		{"rewrites", "strict", "power-loss", true},
		{"renames-unsynced", "", "power-loss", false}, // a commit does not wait for the data of a rename
		{"renames-unsynced", "strict", "power-loss", false},
		{"renames-unsynced", "strict", "kill", true},
		{"renames-only", "strict", "power-loss", false},
		{"forgets-the-folder", "", "power-loss", true},
		{"forgets-the-folder", "strict", "power-loss", false},
		{"syncs-another-file", "", "power-loss", false},
		{"syncs-another-file", "strict", "power-loss", false},
	} {
		t.Run(c.program+" "+c.model+" "+c.fault, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			t.Parallel()
			g := assignment(t, "6-store")
			if g.DiskModel != "strict" {
				t.Errorf("the assignment's disk model is %q, want strict", g.DiskModel)
			}
			g.DiskModel = c.model
			g.Tasks, g.Search = g.Tasks[:1], nil
			g.Tasks[0].Nemesis = grade.List{c.fault}
			g.Tasks[0].Points = []grade.Point{{Name: "L1", Most: 1}}
			if !c.passes { // a power loss may spare a file, and grading stops at the first failure
				g.Seeds.Public = []uint64{1, 2, 3}
			}
			if got := earned(t, g, "solutions/6-store", c.program).Tasks[0]; (got.Points > 0) != c.passes {
				t.Errorf("%v of %d points: %+v", got.Points, got.Most, got.Earned)
			}
		})
	}
}
