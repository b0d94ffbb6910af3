package grade

import (
	"fmt"
	"testing"
)

func TestATrialReplacesSecretSeedsAndScalesTheBudget(t *testing.T) {
	for seeds, want := range map[string]string{
		"{public: [1], secret: 1}": "4m0s; 4m0s [1]; 4m0s [1001 1002 1003]",
		"{secret: 4}":              "2m0s; 2m0s [1001 1002 1003 1004]",
	} {
		a, err := Parse("a.yaml", fmt.Appendf(nil, `format: 1
name: a
lab: echo
budget: 2m
build: [{program: [x]}]
tasks: [{nemesis: adversary, seeds: %s, points: {E1: 1}}]
`, seeds))
		if err != nil {
			t.Fatal(err)
		}
		trial := a.Trial()
		got := trial.Budget.String()
		for _, task := range trial.Tasks {
			got += fmt.Sprint("; ", task.Budget, " ", task.Seeds.Public)
		}
		if got != want {
			t.Errorf("%s: the budgets and seeds are %s", seeds, got)
		}
	}
}
