package designs_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
)

// An operatedNode has its first boot as a real node does, without being told that its cluster is new.
type operatedNode struct{ nodes.Node }

func (n operatedNode) Start(env nodes.Env) { n.Node.Start(operatedEnv{env.(simulatedEnv)}) }

type simulatedEnv interface {
	nodes.Env
	Elapsed() time.Duration
}

type operatedEnv struct{ simulatedEnv }

func (e operatedEnv) Boot() nodes.Boot {
	if boot := e.simulatedEnv.Boot(); boot != nodes.New {
		return boot
	}
	return nodes.Empty
}

func TestEveryDesignStartsFromEmptyDisks(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			if !lab.System.DetectsLostDisk {
				t.Fatal("the design relies on its runtime to report a lost disk")
			}
			create := lab.System.New
			lab.System.New = func(bug string) nodes.Node { return operatedNode{create(bug)} }
			run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 1, Time: 5 * time.Second, Nemesis: []string{"none"}, Start: simulated})
			if err != nil {
				t.Fatal(err)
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
