package designs_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Another seed for the simulator stands for another build: the faults are the same, but the replies differ.
func TestCorrectDesignPassesReplayWithOtherReplies(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			o := labs.Options{Seed: 3, On: "sim", Nemesis: []string{"kill"}, Time: 8 * time.Second, Rate: 60}
			for offset := range uint64(2) {
				o.Start = func(s nodes.Spec) (labs.Cluster, error) {
					s.Seed += offset
					return sim.Start(s)
				}
				run, err := labs.Do(t.Context(), lab, o)
				if err != nil {
					t.Fatal(err)
				}
				for _, v := range run.Violations() {
					t.Errorf("run %d violates %s: %s", offset+1, v.ID, v.Reason)
				}
				if run.Verdict == history.Fail {
					t.Fatalf("run %d fails; broken nodes: %v", offset+1, run.Broken)
				}
				o = run.Anew()
			}
		})
	}
}
