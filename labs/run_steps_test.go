package labs_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
)

func TestRunWithoutItsRequestedFaultsIsUnknown(t *testing.T) {
	o := labs.Options{Seed: 2, Start: simulated, Nemesis: []string{"steps"}, Time: 500 * time.Millisecond}
	for _, name := range []string{"run", "replay"} {
		run, err := labs.Do(t.Context(), register.Lab(), o)
		if err != nil {
			t.Fatal(err)
		}
		if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "none of the requested faults") {
			t.Errorf("%s: %s (%s) with %v", name, run.Verdict, run.Reason, run.Schedule)
		}
		o = run.Again()
		o.Start = simulated
	}
	o.Plan, o.Nemesis = nil, []string{"all"}
	if s, _, err := labs.Plan(register.Lab(), o); len(s) == 0 {
		t.Errorf("the preset all does not fall back to timed faults: %v", err)
	}
}

func TestFaultAtFsyncNeedsAnFsync(t *testing.T) {
	// With this bug, the register never syncs.
	for bug, want := range map[string]history.Verdict{"": history.Pass, "ack-before-sync": history.Undetermined} {
		o := labs.Options{Seed: 1, Start: simulated, Bug: bug, Nemesis: []string{"power-loss:at=fsync"}, Time: time.Minute}
		run, err := labs.Do(t.Context(), register.Lab(), o)
		if err != nil {
			t.Fatal(err)
		}
		if w := run.History.Windows[0]; run.Verdict != want || w.Took && w.Step != "fsync at "+strings.Join(w.Down, "") {
			t.Errorf("bug %q: %s (%s), %+v", bug, run.Verdict, run.Reason, w)
		}
	}
}

func TestStepFaultReplaysAndShrinksToRelevantStep(t *testing.T) {
	lab := register.Lab()
	plan := nemesis.Schedule{
		{Kind: "pause", Form: "one", At: time.Second, For: time.Second, Step: &nemesis.Step{Name: "Get", Nth: 3, On: nemesis.Receiver}},
		{Kind: "power-loss", Form: "one", At: 4 * time.Second, For: time.Second, Step: &nemesis.Step{Name: nemesis.AnyStep, Nth: 4}},
	}
	run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 1, Start: simulated, Bug: "ack-before-sync", Plan: plan, Time: 10 * time.Second})
	if err != nil || run.Verdict != history.Fail {
		t.Fatal(run.Verdict, run.Reason, err)
	}
	for i, w := range run.History.Windows {
		if !w.Took || w.Step == "" || !strings.HasPrefix(w.Step, run.Taken[i]+" ") {
			t.Errorf("fault %d, at %q: %+v", i, run.Taken[i], w)
		}
	}
	if got := run.Schedule[0].Step.Name; got != "get" {
		t.Errorf("the step is called %q", got)
	}
	o := run.Again()
	o.Start = simulated
	again, err := labs.Do(t.Context(), lab, o)
	if err != nil || !reflect.DeepEqual(again.History, run.History) {
		t.Errorf("done again it differs: %v", err)
	}
	least, err := labs.Shrink(t.Context(), lab, run, simulated, nil)
	if err != nil || least == nil {
		t.Fatal(least, err)
	}
	if s := least.Schedule; len(s) != 1 || !s[0].Is("power-loss:one") || !slices.Contains([]string{"put", "get", "stored", "number", "raised", "append"}, s[0].Step.Name) {
		t.Errorf("left is %v", s)
	}
}
