package designs_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
)

// A bootRecorder counts the boots of nodes by their reason.
type bootRecorder struct {
	nodes.Node
	boots map[nodes.Boot]int
}

func (n bootRecorder) Start(env nodes.Env) {
	n.boots[env.Boot()]++
	n.Node.Start(env)
}

func TestEveryDesignStartsFromEmptyDisks(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			create, boots := lab.System.New, map[nodes.Boot]int{}
			lab.System.New = func(bug string) nodes.Node { return bootRecorder{create(bug), boots} }
			o := labs.Options{Seed: 1, Time: 5 * time.Second, Nemesis: []string{"none"}, Start: simulated,
				Settings: labs.NewSettings(map[string]string{"first-boot": "empty"})}
			run, err := labs.Do(t.Context(), lab, o)
			if err != nil {
				t.Fatal(err)
			}
			if boots[nodes.New] > 0 || boots[nodes.Empty] == 0 {
				t.Errorf("the boots are %v", boots)
			}
			for _, j := range run.Judged {
				if j.Verdict == history.Fail {
					t.Errorf("%s: %s", j.ID, j.Reason)
				}
			}
			if run.Verdict == history.Fail {
				t.Errorf("the run failed: %s", run.Reason)
			}
		})
	}
}
