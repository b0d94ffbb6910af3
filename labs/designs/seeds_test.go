package designs_test

import (
	"os"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs"
)

// A rotation has 495 runs. If one run in 500 fails, a rotation notices that with a probability of 63%, and five
// rotations with 99%. The main designs, which have stages, cost more per seed and have other suites.
func TestSmallerDesignsPassFreshSeeds(t *testing.T) {
	if os.Getenv("LAB_FRESH_SEEDS") == "" {
		t.Skip("make test-fresh-seeds runs this test")
	}
	count := rotation.Size(500, 45)
	for _, lab := range designs.Labs() {
		if len(lab.Internal.Stages) > 0 {
			continue
		}
		t.Run(lab.Name, func(t *testing.T) {
			o := labs.Options{Seed: rotation.FirstSeed(count), On: "sim", Nemesis: []string{"all"}, Start: simulated}
			o.Set.Cover, o.Record.Brief, o.Long = true, true, lab.Internal.Job == nil // as in lab run
			discard := func(*labs.Run) (string, error) { return "", nil }
			set, err := labs.DoSet(t.Context(), lab, o, count, discard, func(labs.Line) {})
			if err != nil {
				t.Fatal(err)
			}
			for _, line := range set.Runs {
				if line.Verdict == history.Fail {
					t.Errorf("seed %d: %s\nrepeat with: lab run %s --nemesis all --seed %d --seeds %d",
						line.Seed, line.Why(), lab.Name, o.Seed, count)
				}
			}
		})
	}
}
