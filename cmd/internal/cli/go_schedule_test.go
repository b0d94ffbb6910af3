//go:build linux && (amd64 || arm64)

package cli

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd/internal/gotest"
)

func TestBuildGoTestsWithEachSchedulingPolicy(t *testing.T) {
	inGoModule(t)
	const schedules = "go test ./_more/schedules -timeout 5s "
	failures := func(line string) int {
		var r gotest.Results
		_, out, errs := lab(t, strings.Fields(schedules+"--format json --seeds 200 "+line)...)
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			t.Fatal(err, errs)
		}
		return r.Packages[0].Tests[0].Failed
	}
	if n := failures("-run SecondWorker"); n < 50 {
		t.Errorf("two workers share the jobs with %d of 200 seeds", n)
	}
	rare := failures("-run CheckThenSend --schedule rare")
	for _, policy := range []string{"frequent", "priority"} {
		if n := failures("-run CheckThenSend --schedule " + policy); n <= 2*rare {
			t.Errorf("the bug shows with %d seeds of %s, and with %d of rare", n, policy, rare)
		}
	}
	goLab(t, schedules+"-run Fair --seeds 40", Held)
	goLab(t, schedules+"--schedule often", Usage, "expected mixed, rare, frequent or priority")

	const search = schedules + "-run LockOrder --seeds 40 --switches"
	if first, second := goLab(t, search, Failed), goLab(t, search, Failed); first != second {
		t.Error("the same seeds gave different switches")
	}
	goLab(t, search+" --save regress --store runs", Failed)
	goLab(t, "regress regress", Failed)
	folders, _ := filepath.Glob("runs/go-test/*-1-to-40")
	goLab(t, "replay "+folders[0], Failed)

	goLab(t, "go test ./bad -run Flaky --seeds 60 --save old", Failed)
	const saved = "old/bad-TestFlaky.yaml" // earlier versions wrote no --schedule
	put(t, saved, strings.Replace(contents(t, saved), ", --schedule, mixed", "", 1))
	goLab(t, "regress old", Failed, "--schedule rare")
}

func TestBuildGoTestsThatLeakOrDeadlock(t *testing.T) {
	inGoModule(t)
	const machine = "go test ./_more/machine --leaks -run "
	goLab(t, machine+"LeakInTheStandardLibrary", Failed, "blocked for good, at machine_test.go:")
	goLab(t, machine+"LateLeak", Unknown, "the search for leaks gave up on 2 goroutines")
	goLab(t, machine+"Deadlock --seeds 40", Failed, "40 of 40 seeds")
	if out := goLab(t, machine+"OneCPU --seeds 10 --env GOMAXPROCS=1", Held); strings.Contains(out, "gave up") {
		t.Errorf("a test without goroutines has a note:\n%s", out)
	}
}
