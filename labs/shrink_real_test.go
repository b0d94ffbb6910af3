package labs_test

import (
	"context"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

// The simulator stands in for real time: ShrinkReal only decides which runs to do.
func TestShrinkingOnRealTimeStaysWithinItsAttempts(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Time: time.Minute,
		Nemesis: []string{"power-loss:all", "kill", "slow", "partition"},
	})
	if err != nil || !run.Broke("R1") || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	shrink := func(ctx context.Context, attempts int, tried func()) (least *labs.Run, runs int) {
		least, err := labs.ShrinkReal(ctx, lab, run, simulated, attempts, func(*labs.Run, bool) {
			runs++
			tried()
		})
		if err != nil || runs > attempts {
			t.Fatalf("%d runs of %d: %v", runs, attempts, err)
		}
		return least, runs
	}

	least, _ := shrink(t.Context(), 20, func() {})
	if least == nil || !least.Broke("R1") {
		t.Fatalf("the violation was lost: %v", least)
	}
	if s := least.Schedule; len(s) != 1 || !s[0].Is("power-loss:all") || least.Options.Time > 15*time.Second {
		t.Errorf("%v of load under %v", least.Options.Time, s)
	}
	for attempts := 1; attempts < 5; attempts++ {
		shrink(t.Context(), attempts, func() {})
	}

	ctx, stop := context.WithCancel(t.Context())
	if _, runs := shrink(ctx, 20, stop); runs != 1 {
		t.Errorf("%d runs, though the first was followed by an interrupt", runs)
	}

	run.Options.Bug = ""
	if least, runs := shrink(t.Context(), 20, func() {}); least != nil || runs > 7 {
		t.Errorf("without the bug: %v after %d runs", least, runs)
	}
}
