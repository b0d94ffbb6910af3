package grade

import (
	"fmt"
	"testing"
)

func TestATrialOfProcessesFollowsTheSeedsOfTheFallback(t *testing.T) {
	for _, c := range []struct{ simulated, fallback, want string }{
		{"{public: [4], secret: 10}", "{public: [1], secret: 1}", "4m0s; 4m0s [1]; 4m0s [1001 1002 1003]"},
		{"{public: [4], secret: 10}", "{secret: 4}", "2m30s; 2m30s [1001]; 2m30s [1001 1002 1003 1004]"},
		{"{secret: 10}", "{public: [1], secret: 3}", "2m12s; 2m12s [1]; 2m12s [1001 1002 1003]"},
	} {
		a, err := Parse("a.yaml", fmt.Appendf(nil, `format: 1
name: a
lab: echo
budget: 2m
build: [{program: [x]}]
tasks: [{nemesis: adversary, seeds: %s, fallback: {nemesis: kill, seeds: %s}, points: {E1: 1}}]
`, c.simulated, c.fallback))
		if err != nil {
			t.Fatal(err)
		}
		trial := a.Trial()
		got := trial.Budget.String()
		for _, task := range trial.Tasks {
			got += fmt.Sprint("; ", task.Budget, " ", task.forProcesses().Seeds.Public)
		}
		if got != c.want {
			t.Errorf("%+v: the budgets and seeds are %s", c, got)
		}
	}
}
