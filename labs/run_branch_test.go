package labs_test

import (
	"errors"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

var everyDesign = flag.Bool("every-design", false, "test branches, tracing and other loads with all designs, not with three")

// eachDesign calls f with a short run of some designs under all faults.
func eachDesign(t *testing.T, f func(t *testing.T, lab labs.Lab, o labs.Options, run *labs.Run)) {
	for i, lab := range designs.Labs() {
		if !*everyDesign && !slices.Contains([]string{"multi-master", "queue", "control-plane"}, lab.Name) {
			continue
		}
		t.Run(lab.Name, func(t *testing.T) {
			o := labs.Options{Seed: uint64(i + 1), Start: simulated, Time: 12 * time.Second, Calm: time.Second, Rate: 30}
			run := mustDo(t, lab, o)
			if _, faults := run.Injected(); faults == 0 {
				t.Fatal("no fault took effect")
			}
			f(t, lab, o, run)
		})
	}
}

func mustDo(t testing.TB, lab labs.Lab, o labs.Options) *labs.Run {
	t.Helper()
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// samePast reports whether two runs have the same finished operations and the same events before a moment.
func samePast(a, b *labs.Run, at time.Duration) bool {
	past := func(h *history.History) []any {
		ops := slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return op.Return >= at })
		for i, op := range ops {
			if op.Late != nil && op.Late.At >= at {
				ops[i].Late = nil
			}
		}
		return []any{
			ops,
			slices.DeleteFunc(slices.Clone(h.Events), func(e history.Event) bool { return e.At >= at }),
		}
	}
	return reflect.DeepEqual(past(a.History), past(b.History))
}

func TestABranchRepeatsARunUntilItsMomentAndThenDiffers(t *testing.T) {
	eachDesign(t, func(t *testing.T, lab labs.Lab, o labs.Options, run *labs.Run) {
		at := run.History.Healed - 4*time.Second + 1234
		o = run.Again()
		o.Start, o.Branch = simulated, &labs.Branch{At: at, Seed: 99}
		branch := mustDo(t, lab, o)
		if !samePast(run, branch, at) {
			t.Error("the runs differ before the branch")
		}
		if samePast(run, branch, at+2*time.Second) {
			t.Error("the runs are the same 2 s after the branch")
		}
	})
}

func TestABranchOmitsOnlyFaultsThatHaveNotStarted(t *testing.T) {
	lab, o := register.Lab(), labs.Options{Seed: 1, Start: simulated, Time: 40 * time.Second, Rate: 20, Nemesis: []string{"kill", "pause"}}
	run := mustDo(t, lab, o)
	windows := run.Windows(lab)
	if len(windows) < 3 || slices.ContainsFunc(windows, func(w history.Window) bool { return !w.Took }) {
		t.Fatalf("the faults are %v", windows)
	}
	o.Branch = &labs.Branch{At: windows[0].Start + 1, Omit: []int{0, 1}}
	branch := mustDo(t, lab, o)
	if got := branch.Windows(lab); !reflect.DeepEqual(got[0], windows[0]) || got[1].Took || !got[2].Took {
		t.Errorf("the faults of the branch are %v", got)
	}
	if !samePast(run, branch, windows[1].Start) {
		t.Error("the runs differ before the omitted fault")
	}
}

func TestARuntimeThatCannotReseedRefusesABranch(t *testing.T) {
	plain := func(s nodes.Spec) (labs.Cluster, error) {
		c, err := simulated(s)
		return struct{ labs.Cluster }{c}, err
	}
	_, err := labs.Do(t.Context(), register.Lab(), labs.Options{Start: plain, Nemesis: []string{"none"}, Branch: &labs.Branch{Seed: 1}})
	if !errors.As(err, new(*labs.Unsupported)) {
		t.Errorf("the error is %v", err)
	}
}

func TestTracingChangesNoByteOfARun(t *testing.T) {
	eachDesign(t, func(t *testing.T, lab labs.Lab, o labs.Options, run *labs.Run) {
		o.Record.Trace = &labs.TraceOptions{}
		traced := mustDo(t, lab, o)
		if n := len(traced.Trace.Events); n < 1000 {
			t.Errorf("the trace has only %d events", n)
		}
		traced.Trace = nil // saving it would only take time
		want, got := repeated(t, lab, run), repeated(t, lab, traced)
		for name := range want {
			if got[name] != want[name] {
				t.Errorf("%s differs", name)
			}
		}
	})
}

// BenchmarkTracing runs and judges 20 s of load under all faults, without and with tracing.
func BenchmarkTracing(b *testing.B) {
	for _, lab := range designs.Labs()[:3] {
		for _, trace := range []*labs.TraceOptions{nil, {}} {
			b.Run(fmt.Sprintf("%s/traced=%t", lab.Name, trace != nil), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					mustDo(b, lab, labs.Options{Seed: 1, Start: simulated, Time: 20 * time.Second, Record: labs.RecordOptions{Trace: trace}})
				}
			})
		}
	}
}
