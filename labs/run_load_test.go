package labs_test

import (
	"fmt"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs"
)

// A correct design does not fail at a lower or higher load than its default.
func TestSweepDesignsPassUnderOtherLoads(t *testing.T) {
	all := designs.Labs()
	if !*everyDesign {
		all = all[:3]
	}
	for i, lab := range all {
		for load, o := range []labs.Options{{Rate: 10}, {Clients: 3}, {Clients: 40, Rate: min(2*lab.Defaults.Rate, max(lab.Defaults.Most, 200))}} {
			t.Run(fmt.Sprintf("%s/rate %d, clients %d", lab.Name, o.Rate, o.Clients), func(t *testing.T) {
				rotation.SkipUnlessDue(t, i+load, 3)
				t.Parallel()
				o.Seed, o.Start = rotation.FirstSeed(len(all))+uint64(rotation.Size(0, i)), simulated
				run, err := labs.Do(t.Context(), lab, o)
				if err != nil {
					t.Fatal(err)
				}
				for _, j := range run.Judged {
					if j.Verdict == history.Fail {
						t.Errorf("%s: %s", j.ID, j.Reason)
					}
				}
				if len(run.Broken) > 0 {
					t.Error(run.Reason)
				}
				if t.Failed() {
					t.Logf("repeat with: lab run %s --seed %d --rate %d --clients %d --long=false",
						lab.Name, o.Seed, run.Options.Rate, run.Options.Clients)
				}
			})
		}
	}
}
