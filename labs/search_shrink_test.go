package labs_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func simulated(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

func TestShrinkingKeepsOnlyNecessaryFault(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all", "kill", "slow", "partition"}, Time: time.Minute,
	})
	if err != nil || run.Verdict != history.Fail || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	least, err := labs.Shrink(t.Context(), lab, run, simulated, nil)
	if err != nil || least == nil {
		t.Fatal(least, err)
	}
	if s := least.Schedule; least.Verdict != history.Fail || len(s) != 1 || !s[0].Is("power-loss:all") || least.Options.Time > 15*time.Second {
		t.Errorf("%v after %v under %v", least.Verdict, least.Options.Time, s)
	}
	if len(run.Schedule) < 5 || run.Schedule[0].At != 2*time.Second {
		t.Errorf("the run itself became %v", run.Schedule)
	}

	run.Options.Bug = "" // as on a build with the fix
	if least, err := labs.Shrink(t.Context(), lab, run, simulated, nil); least != nil || err != nil {
		t.Errorf("%v, %v, though the mistake is gone", least, err)
	}

	run.Options.Bug = "ack-before-sync"
	ctx, stop := context.WithCancel(t.Context())
	least, err = labs.Shrink(ctx, lab, run, simulated, func(*labs.Run, bool) { stop() })
	if err != nil || least == nil || len(least.Schedule) != len(run.Schedule) {
		t.Errorf("stopped after one run: %v, %v", least, err)
	}
}

func TestShrinkingKeepsFailureAndTerminates(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all", "slow"}, Time: time.Minute})
	if err != nil || run.Verdict != history.Fail {
		t.Fatalf("%v: %v", run.Verdict, err)
	}

	starts, gone := 0, errors.New("the machine has no more room")
	least, err := labs.Shrink(t.Context(), lab, run, func(s nodes.Spec) (labs.Cluster, error) {
		if starts++; starts > 4 {
			return nil, gone
		}
		return sim.Start(s)
	}, nil)
	if !errors.Is(err, gone) || least == nil || least.Verdict != history.Fail {
		t.Errorf("%v, %v", least, err)
	}

	// Every further run passes, and there are more faults to remove than attempts.
	slow := run.Schedule[slices.IndexFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Is("slow") })]
	run = least // which is shorter
	for i := range 100 {
		slow.At, slow.For = time.Duration(i)*30*time.Millisecond, 20*time.Millisecond
		run.Schedule = append(run.Schedule, slow)
	}
	slices.SortStableFunc(run.Schedule, func(a, b nemesis.Fault) int { return cmp.Compare(a.At, b.At) })
	starts = 0
	least, err = labs.Shrink(t.Context(), lab, run, func(s nodes.Spec) (labs.Cluster, error) {
		if starts++; starts > 1 {
			s.Bug = ""
		}
		return sim.Start(s)
	}, nil)
	if err != nil || least == nil || starts != labs.ShrinkRuns {
		t.Errorf("%d runs, %v, %v", starts, least != nil, err)
	}
}

func TestRaceShrinkCostlyCutsEndFirstOnAnyNumberOfProcessors(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Time: time.Minute, Rate: 50,
		Nemesis: []string{"power-loss:all", "kill", "slow", "partition"},
	})
	if err != nil || !run.Broke("R1") || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	start := simulated
	shrink := func(ctx context.Context, processors, attempts int, each func()) (least *labs.Run, tried []string) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		least, err := labs.ShrinkCostly(ctx, lab, run, start, attempts, func(r *labs.Run, smaller bool) {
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
	throttled, note := context.WithCancel(t.Context())
	defer note()
	start = func(s nodes.Spec) (labs.Cluster, error) { // attempts last until the pool has checked the memory
		select {
		case <-throttled.Done():
		case <-time.After(300 * time.Millisecond):
		}
		return simulated(s)
	}
	full := &pool.Pool{Fits: func(float64) error { return errFull }, Throttled: func(int) { note() }}
	if _, short := shrink(pool.With(t.Context(), full), 4, 40, func() {}); !slices.Equal(alone, short) || throttled.Err() == nil {
		t.Errorf("with little memory (noticed: %t) it tried\n%q\nand not\n%q", throttled.Err() != nil, short, alone)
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

// The simulator stands in for real time: ShrinkCostly only decides which runs to do.
func TestShrinkingOnRealTimeStaysWithinItsAttempts(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Time: time.Minute,
		Nemesis: []string{"power-loss:all", "kill", "slow", "partition"},
	})
	if err != nil || !run.Broke("R1") || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	run.Options.Real = true
	shrink := func(ctx context.Context, attempts int, tried func()) (least *labs.Run, runs int) {
		least, err := labs.ShrinkCostly(ctx, lab, run, simulated, attempts, func(*labs.Run, bool) {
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

// shrunkWith shrinks a run with kills, whose only guarantee C1 has the given checker.
func shrunkWith(t *testing.T, check checker.Func) *labs.Run {
	t.Helper()
	lab := register.Lab()
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "C1", Under: lab.Faults, Checker: check}}
	}
	run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 1, Start: simulated, Nemesis: []string{"kill"}, Rate: 10})
	if err != nil {
		t.Fatal(err)
	}
	least, err := labs.Shrink(t.Context(), lab, run, simulated, nil)
	if err != nil {
		t.Fatal(err)
	}
	return least
}

func TestShrinkKeepsSignature(t *testing.T) {
	for _, withoutFaults := range []string{"mild", "mild,grave"} {
		least := shrunkWith(t, func(h *history.History) history.Result {
			return history.Refuted(nil, "planted").As([]string{withoutFaults, "grave"}[min(len(h.Windows), 1)])
		})
		if !slices.Equal(least.Signatures(), []string{"C1/grave"}) || len(least.Schedule) != 1 {
			t.Errorf("%v under %v", least.Signatures(), least.Schedule)
		}
	}
}

func TestShrinkKeepsConfirmedCounterexample(t *testing.T) {
	least := shrunkWith(t, func(h *history.History) history.Result {
		if h.Confirm != nil && len(h.Windows) > 0 {
			h.Confirm.Counterexamples, h.Confirm.ConfirmedCounterexamples = 1, 1
		}
		return history.Refuted(nil, "planted")
	})
	if least.Violations()[0].Confirmed() == nil || len(least.Schedule) != 1 {
		t.Errorf("%v under %v", least.Porcupine(), least.Schedule)
	}
}

func TestShrinkPresetsAgreeAndAddNoClients(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all"}, Clients: 1, Rate: 20,
	})
	if err != nil || !run.Broke("R1") || len(run.Topology.Regions()) < 2 {
		t.Fatalf("%v in the regions %v: %v", run.Verdict, run.Topology.Regions(), err)
	}
	describe := func(least *labs.Run, err error) string {
		if err != nil || least.Options.Clients != 1 {
			t.Fatalf("%d clients: %v", least.Options.Clients, err)
		}
		return fmt.Sprint(least.Options.Seed, least.Options.Time, least.Schedule)
	}
	shrunk := describe(labs.ShrinkTo(t.Context(), lab, run, "R1", simulated, nil))
	explained := describe(labs.ShrinkWithin(t.Context(), lab, run, "R1", simulated, time.Hour, nil))
	if shrunk != explained {
		t.Errorf("ShrinkTo left %s, and ShrinkWithin left %s", shrunk, explained)
	}
}

func TestShrinkWithinDoesNotRepeatATracedRun(t *testing.T) {
	lab := register.Lab()
	shrink := func(trace *labs.TraceOptions, budget time.Duration) (run, least *labs.Run, attempts int) {
		run, err := labs.Do(t.Context(), lab, labs.Options{
			Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all"}, Clients: 1, Rate: 20,
			Record: labs.RecordOptions{Trace: trace},
		})
		if err == nil {
			least, err = labs.ShrinkWithin(t.Context(), lab, run, "R1", simulated, budget, func(*labs.Run, bool) { attempts++ })
		}
		if err != nil || least == nil {
			t.Fatalf("no shrunk run: %v", err)
		}
		return run, least, attempts
	}
	_, want, all := shrink(nil, time.Hour)
	_, got, attempts := shrink(&labs.TraceOptions{}, time.Hour)
	if attempts != all-1 || fmt.Sprint(got.Options.Time, got.Schedule) != fmt.Sprint(want.Options.Time, want.Schedule) {
		t.Errorf("%d attempts left %v; without a trace, %d left %v", attempts, got.Schedule, all, want.Schedule)
	}
	if run, least, attempts := shrink(&labs.TraceOptions{}, 1); least != run || attempts > 0 {
		t.Errorf("%d attempts without a budget; the result is the run itself: %t", attempts, least == run)
	}
}

type kernelSubject struct{ simSubject }

func (kernelSubject) Traits() labs.Traits { return labs.Traits{Deterministic: true, Kernel: true} }

func TestNativeNodeCostsLessWorkThanWebAssembly(t *testing.T) {
	run := do(t, options("none"))
	run.Options.Program = []string{"node"}
	wasm := run.Work()
	run.Options.Subject = kernelSubject{}
	if native := run.Work(); native >= wasm {
		t.Errorf("estimated %s, and %s for WebAssembly", native, wasm)
	}
}

func TestShrinkingKeepsTheTimeToRebuildWithoutQuorums(t *testing.T) {
	lab := register.Lab()
	lab.Ground = func(t nodes.Topology) nemesis.Ground {
		return nemesis.Ground{Topology: t, Services: &nemesis.Services{}}
	}
	lab.Faults = []string{"disk", "pause"}
	twoCorruptions := checker.Func(func(h *history.History) history.Result {
		if len(slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool { return w.Kind != "disk" })) < 2 {
			return history.Passed("at most one corruption")
		}
		return history.Refuted(nil, "planted")
	})
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "C1", Under: lab.Faults, Checker: twoCorruptions}}
	}
	torn := &nodes.Damage{Form: nodes.Torn}
	for wait, faults := range map[string]int{"10s": 3, "1s": 2} {
		run, err := labs.Do(t.Context(), lab, labs.Options{
			Seed: 1, Start: simulated, Rate: 10, Time: 20 * time.Second, Plan: nemesis.Schedule{
				{Kind: "disk", Nodes: []nodes.ID{"n1"}, Damage: torn, For: time.Second},
				{Kind: "pause", Nodes: []nodes.ID{"n3"}, At: 12 * time.Second, For: time.Millisecond,
					When: []string{wait}},
				{Kind: "disk", Nodes: []nodes.ID{"n2"}, Damage: torn, At: 13 * time.Second, For: time.Second,
					When: []string{"1s"}},
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		least, err := labs.ShrinkTo(t.Context(), lab, run, "C1", simulated, nil)
		if err != nil || least == nil {
			t.Fatal(least, err)
		}
		if len(least.Schedule) != faults {
			t.Errorf("with a wait of %s, shrinking left %v", wait, least.Schedule)
		}
	}
}
