package explain

import (
	"context"
	"errors"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func startSim(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

// registerRun returns a run of the register lab with these faults, each for 0.5 s at the keeper, 2 s apart.
func registerRun(t *testing.T, bug string, kinds ...string) *labs.Run {
	t.Helper()
	plan := nemesis.Schedule{}
	for i, kind := range kinds {
		plan = append(plan, nemesis.Fault{
			Kind: kind, Form: "one", At: time.Duration(2*i+1) * time.Second, For: 500 * time.Millisecond, Nodes: []nodes.ID{"n1"},
		})
	}
	o := labs.Options{Seed: 7, Start: startSim, Bug: bug, Plan: plan, Time: time.Duration(2*len(kinds)+1) * time.Second}
	if bug == "panic-at-1000" {
		o.Time = 25 * time.Second
	}
	run, err := labs.Do(t.Context(), register.Lab(), o)
	if err != nil {
		t.Fatal(err)
	}
	if (run.Verdict == history.Fail) != (bug != "") {
		t.Fatalf("the verdict with the bug %q is %s", bug, run.Verdict)
	}
	return run
}

func mustExplain(t *testing.T, run *labs.Run, o Options) *Explanation {
	t.Helper()
	o.Start = startSim
	x, err := Explain(t.Context(), register.Lab(), run, o)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func wantNeeds(t *testing.T, x *Explanation, want ...Need) {
	t.Helper()
	if !slices.EqualFunc(x.Faults, want, func(f Fault, need Need) bool { return f.Need == need }) {
		t.Fatalf("the faults are %+v, want %q", x.Faults, want)
	}
}

func wantNote(t *testing.T, x *Explanation, text string) {
	t.Helper()
	if !strings.Contains(strings.Join(x.Notes, "\n"), text) {
		t.Errorf("no note has %q: %q", text, x.Notes)
	}
}

func TestExplainFindsTheFaultAndTheMomentOnAnyNumberOfProcessors(t *testing.T) {
	run := registerRun(t, "ack-before-sync", "pause", "power-loss", "kill")
	explain := func(processors int) *Explanation {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		return mustExplain(t, run, Options{Check: "R3", Certainty: true})
	}
	x := explain(1)
	wantNeeds(t, x, Unnecessary, Necessary, Unnecessary)
	if x.Violation.ID != "R3" || !x.Run.Broke("R1") || len(x.Run.Schedule) != 1 || x.Trace == nil || x.Bug == nil {
		t.Errorf("%s is explained by a run with %v; trace: %t, bug: %v", x.Violation.ID, x.Run.Schedule, x.Trace != nil, x.Bug)
	}
	loss, c := x.Faults[1].Window, x.Certainty
	for _, p := range c.Points {
		if p.At <= loss.Start && p.Calm.Failed > 0 {
			t.Errorf("%+v fails without the power loss", p)
		}
	}
	if last := c.Points[len(c.Points)-1]; !last.Planned.all() || c.From < loss.Start || c.From >= c.To {
		t.Errorf("the power loss is at %v, and the certainty is %+v", loss.Start, c)
	}
	if other := explain(4); !reflect.DeepEqual(other.Faults, x.Faults) || !reflect.DeepEqual(other.Certainty, c) {
		t.Errorf("four processors found %+v and %+v, but one found %+v and %+v", other.Faults, other.Certainty, x.Faults, c)
	}
}

// runWithTwoSufficientFaults returns a failed run with two power losses, which also fails with either of them alone. A
// loss shows only if a read precedes the next write, so the function tries seeds.
func runWithTwoSufficientFaults(t *testing.T) *labs.Run {
	t.Helper()
	o := registerRun(t, "", "power-loss", "power-loss").Options
	o.Bug, o.Start = "ack-before-sync", startSim
	both := o.Plan
	var run *labs.Run
	fails := func(plan nemesis.Schedule) bool {
		var err error
		o.Plan = plan
		run, err = labs.Do(t.Context(), register.Lab(), o)
		if err != nil {
			t.Fatal(err)
		}
		return run.Verdict == history.Fail
	}
	for seed := range uint64(100) {
		o.Seed = seed + 1
		if fails(both[:1]) && fails(both[1:]) && fails(both) {
			return run
		}
	}
	t.Fatal("no seed fails with each power loss")
	return nil
}

func TestIndividuallySufficientFaultsAreNoted(t *testing.T) {
	run := runWithTwoSufficientFaults(t)
	x := mustExplain(t, run, Options{NoShrink: true})
	wantNeeds(t, x, Unnecessary, Unnecessary)
	wantNote(t, x, "can stand in for another")
	wantNote(t, mustExplain(t, run, Options{}), "The original run also fails without")
}

func TestCrashWithoutFaultIsExplained(t *testing.T) {
	x := mustExplain(t, registerRun(t, "panic-at-1000", "pause"), Options{})
	wantNeeds(t, x, Unnecessary)
	if len(x.Run.Schedule) > 0 || x.Violation.ID != "" || len(x.Run.Broken) == 0 {
		t.Errorf("the faults are %v, the violation is %q, and the crashes are %v", x.Run.Schedule, x.Violation.ID, x.Run.Broken)
	}
}

func TestPartialExplanationStatesItsReason(t *testing.T) {
	lab, run := register.Lab(), registerRun(t, "ack-before-sync", "power-loss")
	if x := mustExplain(t, registerRun(t, "", "power-loss"), Options{}); x.Trace == nil || x.Faults != nil || x.Certainty != nil {
		t.Errorf("a passing run has faults %v and certainty %v; trace: %t", x.Faults, x.Certainty, x.Trace != nil)
	}
	x := mustExplain(t, run, Options{Budget: 1e-6, Certainty: true})
	wantNeeds(t, x, Untested)
	wantNote(t, x, "The budget was too small to measure")

	x, err := Explain(t.Context(), lab, run, Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNeeds(t, x, Untested)
	wantNote(t, x, "cannot be replayed")

	if _, err := Explain(t.Context(), lab, run, Options{Start: startSim, Check: "R2"}); !errors.Is(err, ErrNotViolated) {
		t.Errorf("a guarantee that holds: %v", err)
	}
	run.Options.Bug = ""
	for _, asItIs := range []bool{false, true} {
		if _, err := Explain(t.Context(), lab, run, Options{Start: startSim, NoShrink: asItIs}); !errors.Is(err, ErrNotReproduced) {
			t.Errorf("without the bug: %v", err)
		}
	}
}

func TestInterruptKeepsPartialExplanation(t *testing.T) {
	run := registerRun(t, "ack-before-sync", "pause", "power-loss")
	for i, stage := range []string{"tracing", "shrinking", "tracing", "comparing", "testing faults", "continuing"} {
		ctx, cancel := context.WithCancel(t.Context())
		begun := 0
		x, err := Explain(ctx, register.Lab(), run, Options{Start: startSim, Certainty: true, Progress: func(p Progress) {
			if p.Done > 0 {
				return
			}
			if begun == i && p.Stage == stage {
				cancel()
			}
			begun++
		}})
		if cancel(); err != nil {
			t.Fatalf("%s: %v", stage, err)
		}
		wantNote(t, x, "interrupted")
		got := []bool{len(x.Story.Steps) > 0, !x.Faults[0].Kept, x.Faults[1].Need == Necessary, x.Certainty != nil}
		if want := []bool{i > 0, i > 2, i > 4, false}; !slices.Equal(got, want) || !x.Run.Has(x.Violation.ID) {
			t.Errorf("%s: the stages with results are %v, want %v", stage, got, want)
		}
		if x.Trace != x.Run.Trace || !x.Incomplete {
			t.Errorf("%s: the trace is that of the run: %t; incomplete: %t", stage, x.Trace == x.Run.Trace, x.Incomplete)
		}
	}
}

func TestFirstExplanationNeedsOneReplayAndStaysUnchanged(t *testing.T) {
	run := registerRun(t, "ack-before-sync", "pause", "power-loss")
	var first *Explanation
	var replays atomic.Int64
	var spent []float64
	x, err := Explain(t.Context(), register.Lab(), run, Options{
		Start:    func(s nodes.Spec) (labs.Cluster, error) { replays.Add(1); return startSim(s) },
		Progress: func(p Progress) { spent = append(spent, p.Spent) },
		First: func(x *Explanation) {
			if first = x; replays.Load() != 1 {
				t.Errorf("the first explanation came after %d replays", replays.Load())
			}
		},
	})
	if err != nil || first == nil {
		t.Fatalf("the first explanation is %v: %v", first, err)
	}
	wantNeeds(t, first, Untested, Untested)
	wantNeeds(t, x, Unnecessary, Necessary)
	if len(first.Story.Findings) == 0 || len(first.Run.Schedule) != 2 || first.Trace != first.Run.Trace {
		t.Errorf("the first explanation has the faults %v and the story %+v", first.Run.Schedule, first.Story)
	}
	if !first.Incomplete || x.Incomplete {
		t.Errorf("incomplete: the first explanation %t, the last %t", first.Incomplete, x.Incomplete)
	}
	if last := spent[len(spent)-1]; !slices.IsSorted(spent) || spent[0] != 0 || last == 0 || last > 1 {
		t.Errorf("the shares of the budget are %v", spent)
	}
}

func TestDesignReleasesFirstTraceBeforeShrinking(t *testing.T) {
	var first weak.Pointer[trace.Trace]
	var kept []bool
	x := mustExplain(t, registerRun(t, "ack-before-sync", "pause", "power-loss"), Options{
		Budget: 1e-9, // shrinking finds no smaller run, so the original is traced again
		First:  func(x *Explanation) { first = weak.Make(x.Trace) },
		Progress: func(p Progress) {
			if p.Stage == "shrinking" {
				runtime.GC()
				kept = append(kept, first.Value() != nil)
			}
		},
	})
	if !slices.Equal(kept, []bool{false}) || x.Trace == nil {
		t.Errorf("the first trace is in memory while shrinking: %v; the result has a trace: %t", kept, x.Trace != nil)
	}
}

func TestRefinedStoryHasLogLinesThatPassingReplaysLack(t *testing.T) {
	hasFinding := func(x *Explanation) bool {
		return slices.ContainsFunc(x.Story.Steps, func(s Step) bool {
			return strings.Contains(s.Text, "boot (") && strings.HasSuffix(s.Text, "(in no passing replay)")
		})
	}
	// The budget pays for the traced replay and at most two more.
	const bug = "ack-before-sync"
	run := registerRun(t, bug, "power-loss")
	o := Options{
		NoShrink: true, Budget: 4 * run.Work().Seconds() / designBudget.Seconds(),
		First: func(first *Explanation) {
			if hasFinding(first) {
				t.Errorf("the first explanation has the findings %+v", first.Story.Findings)
			}
		},
	}
	if x := mustExplain(t, run, o); hasFinding(x) {
		t.Errorf("a finding quotes the restart, which the replay without the bug has too: %+v", x.Story.Findings)
	}

	run.Options.Bug = "" // the bug is unknown, so the only passing replay is the one without the fault
	o.Start = func(s nodes.Spec) (labs.Cluster, error) { s.Bug = bug; return startSim(s) }
	x, err := Explain(t.Context(), register.Lab(), run, o)
	if err != nil {
		t.Fatal(err)
	}
	if !hasFinding(x) {
		t.Errorf("no finding quotes the restart: %+v", x.Story.Findings)
	}
}

func TestUnknownVerdictGetsTheStoryOfAnExit(t *testing.T) {
	s := newServer()
	s.outage("power loss")
	s.exit("fatal: manifest corrupted")
	h := &history.History{Members: []history.Member{{ID: "n1"}}, End: s.now + 10*time.Second}
	run := &labs.Run{History: h, Trace: s.Finish(trace.GoPrograms, nodes.System{}, h)}
	for verdict, want := range map[history.Verdict][]string{history.Undetermined: {"manifest corrupted"}, history.Pass: nil} {
		run.Verdict = verdict
		x, err := Explain(t.Context(), register.Lab(), run, Options{})
		if err != nil {
			t.Fatal(err)
		}
		wantFirstFinding(t, x.Story, want...)
	}
}

func TestNoFirstExplanationWithoutRefinement(t *testing.T) {
	mustExplain(t, registerRun(t, "", "pause"), Options{First: func(*Explanation) { t.Error("a run that passed has one") }})
}

func TestRandomnessDoesNotMakeFaultNecessary(t *testing.T) {
	for _, c := range []struct {
		with, without Share
		want          Need
	}{
		{Share{3, 3}, Share{0, 3}, Necessary},
		{Share{2, 3}, Share{0, 3}, Unclear},
		{Share{4, 12}, Share{0, 12}, Necessary},
		{Share{3, 12}, Share{0, 12}, Unclear},
		{Share{0, 48}, Share{0, 48}, Unclear},
		{Share{12, 12}, Share{1, 12}, Unnecessary},
	} {
		if got := need(c.with, c.without); got != c.want {
			t.Errorf("%v with the fault and %v without it: %s, want %s", c.with, c.without, got, c.want)
		}
	}
}

func TestAFullTraceStartsAgainBeforeTheViolation(t *testing.T) {
	const s = time.Second
	write, read := history.Op{Return: 100 * s}, history.Op{Return: 110 * s}
	final := history.Op{Return: 300 * s, Phase: history.Final}
	for _, c := range []struct {
		evidence   []history.Op
		full, want time.Duration
	}{
		{[]history.Op{write, read}, 30 * s, 90 * s},
		{[]history.Op{write, read}, 120 * s, 0},
		{[]history.Op{write, final}, 30 * s, 80 * s},
		{[]history.Op{final}, 30 * s, 280 * s},
	} {
		if got := traceStart(c.evidence, 0, c.full); got != c.want {
			t.Errorf("%v in a trace that is full at %v: it starts at %v, want %v", c.evidence, c.full, got, c.want)
		}
	}
}

func TestSmallBudgetTestsEachFaultOnceAndMeasuresNoCertainty(t *testing.T) {
	run := registerRun(t, "ack-before-sync", "power-loss", "pause", "pause", "pause", "pause")
	x := mustExplain(t, run, Options{NoShrink: true, Budget: 10 * run.Work().Seconds() / designBudget.Seconds()})
	wantNeeds(t, x, Unclear, Unnecessary, Unnecessary, Unnecessary, Unnecessary)
	if x.Certainty != nil {
		t.Error("the certainty was measured without a request")
	}
}
