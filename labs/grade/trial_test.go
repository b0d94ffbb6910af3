package grade

import (
	"fmt"
	"testing"
	"time"
)

func TestATrialOfProcessesFollowsTheSeedsOfTheFallback(t *testing.T) {
	a, err := Parse("a.yaml", []byte(`format: 1
name: a
lab: echo
budget: 2m
build: [{program: [x]}]
tasks:
  - nemesis: adversary
    seeds: {public: [4], secret: 10}
    fallback: {nemesis: kill, seeds: {public: [1], secret: 1}}
    points: {E1: 1}
`))
	if err != nil {
		t.Fatal(err)
	}
	trial := a.Trial()
	seeds := fmt.Sprint(*trial.Tasks[0].forProcesses().Seeds, *trial.Tasks[1].forProcesses().Seeds)
	if seeds != "{[1] 0} {[1001 1002 1003] 0}" || trial.Budget != 4*time.Minute {
		t.Errorf("the seeds are %s, and the budget is %s", seeds, trial.Budget)
	}
}
