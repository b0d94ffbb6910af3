package labs_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestRaceShrinkCostlyCutsEndFirstOnAnyNumberOfProcessors(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Time: time.Minute, Rate: 50,
		Nemesis: []string{"power-loss:all", "kill", "slow", "partition"},
	})
	if err != nil || !run.Broke("R1") || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	shrink := func(ctx context.Context, processors, attempts int, each func()) (least *labs.Run, tried []string) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		least, err := labs.ShrinkCostly(ctx, lab, run, simulated, attempts, func(r *labs.Run, smaller bool) {
			tried = append(tried, fmt.Sprint(r.Options.Seed, r.Options.Time, r.Schedule, smaller))
			each()
		})
		if err != nil || len(tried) > attempts {
			t.Fatalf("%d runs of %d: %v", len(tried), attempts, err)
		}
		return least, tried
	}

	least, alone := shrink(t.Context(), 1, 40, func() {})
	if s := least.Schedule; !least.Broke("R1") || len(s) != 1 || !s[0].Is("power-loss:all") || least.Options.Time > 15*time.Second {
		t.Errorf("%v after %v of load under %v", least.Verdict, least.Options.Time, s)
	}
	if _, parallel := shrink(t.Context(), 4, 40, func() {}); !slices.Equal(alone, parallel) {
		t.Errorf("one processor tried\n%q\nand four tried\n%q", alone, parallel)
	}
	if least, _ := shrink(t.Context(), 2, 3, func() {}); least.Options.Time >= time.Minute {
		t.Errorf("3 attempts left %v of load", least.Options.Time)
	}
	ctx, stop := context.WithCancel(t.Context())
	if least, tried := shrink(ctx, 2, 40, stop); least == nil || len(tried) != 1 {
		t.Errorf("%d runs, though an interrupt followed the first", len(tried))
	}
	run.Options.Bug = ""
	if least, tried := shrink(t.Context(), 2, 40, func() {}); least != nil || len(tried) != 1 {
		t.Errorf("without the bug: %v after %d runs", least, len(tried))
	}
}
