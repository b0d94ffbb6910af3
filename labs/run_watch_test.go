package labs_test

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func doLab(t *testing.T, lab labs.Lab, o labs.Options) *labs.Run {
	t.Helper()
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func sameBytes(t *testing.T, a, b *labs.Run) {
	t.Helper()
	first, second := save(t, a), save(t, b)
	for _, name := range labs.Repeated() {
		if !bytes.Equal(read(t, first, name), read(t, second, name)) {
			t.Errorf("seed %d: the runs differ in %s", a.Options.Seed, name)
		}
	}
}

// replayed saves and loads a run, and replays it.
func replayed(t *testing.T, run *labs.Run, lab labs.Lab) *labs.Run {
	t.Helper()
	o := reloaded(t, run, lab).Again()
	o.Start = start
	return doLab(t, lab, o)
}

func TestFailFastEndsLongRunWithFolderThatReplaysAndShrinks(t *testing.T) {
	lab := counting(3000)
	endless := nemesis.Schedule{{Kind: "pause", Form: "one", Nodes: []nodes.ID{"n2"}, At: time.Second, For: 59 * time.Minute}}
	for seed, plan := range []nemesis.Schedule{nil, nil, nil, endless} {
		o := options("slow", "pause")
		o.Seed, o.Time, o.FailFast, o.Plan = uint64(seed), time.Hour, true, plan
		run := doLab(t, lab, o)
		if !run.Has("U1") {
			t.Fatalf("seed %d: the run is %s: %s", seed, run.Verdict, run.Reason)
		}
		at := run.History.Ops[run.Violations()[0].Ops[1]].Return
		if run.Options.Time > at*4/3+21*time.Second || !strings.Contains(run.Shortened(), "a violation of U1") {
			t.Errorf("seed %d: after a violation at %s, the run lasted %s: %s", seed, at, run.Options.Time, run.Shortened())
		}
		sameBytes(t, run, replayed(t, run, lab))
		if seed > 0 {
			continue
		}
		if small, err := labs.Shrink(t.Context(), lab, run, start, nil); err != nil || small == nil || len(small.Schedule) > 0 {
			t.Errorf("shrinking gave %+v, %v", small, err)
		}
	}
}

func TestFailFastLeavesPassingRunAloneAndBoundsItsWork(t *testing.T) {
	lab, judged := counting(0), 0
	unique := lab.Guarantees(nodes.Topology{})[0]
	counted := unique
	counted.Checker = checker.Func(func(h *history.History) history.Result {
		judged += len(h.Ops)
		return unique.Checker.Check(h)
	})
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{counted} }
	o := options("slow")
	o.Time, o.FailFast = 5*time.Minute, true
	run := doLab(t, lab, o)
	if n := len(run.History.Ops); judged < 2*n || judged > 6*n {
		t.Errorf("the checker read %d operations for a run of %d", judged, n)
	}
	o.FailFast = false
	sameBytes(t, run, doLab(t, lab, o))
}

func TestFailFastEndsRunAfterNodeBreaks(t *testing.T) {
	o := options("none")
	o.Time, o.Bug, o.FailFast = time.Hour, "panic-at-1000", true
	if run := do(t, o); !run.Has("") || run.Options.Time > run.Broken[0].At+time.Second {
		t.Errorf("the run is %s after %s", run.Verdict, run.Options.Time)
	}
}

func TestFailureOfPrefixAloneIsNoVerdict(t *testing.T) {
	for wholeRun, want := range map[bool]history.Verdict{false: history.Undetermined, true: history.Pass} {
		lab := register.Lab()
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{ID: "S1", WholeRun: wholeRun, Checker: checker.Func(func(h *history.History) history.Result {
				if h.Ops[len(h.Ops)-1].Phase != history.Final {
					return history.Refuted(nil, "there are no final reads")
				}
				return history.Passed("there are final reads")
			})}}
		}
		o := options("none")
		o.Time, o.FailFast = 20*time.Second, true
		if run := reloaded(t, doLab(t, lab, o), lab); run.Verdict != want {
			t.Errorf("WholeRun %t: the run is %s: %s", wholeRun, run.Verdict, run.Reason)
		}
	}
}

func TestRaceFailFastDoesNotStallRealTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab, o := register.Lab(), options("none")
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{ID: "S1", Checker: checker.Func(func(*history.History) history.Result {
				time.Sleep(30 * time.Second)
				return history.Refuted(nil, "it took a while to find")
			})}}
		}
		began := time.Now()
		o.Time, o.FailFast, o.Real = time.Hour, true, true
		o.Hooks.Tick = func(now, _ time.Duration, _ int) {
			if late := time.Since(began) - now; late > 0 {
				t.Errorf("the clients are %s late at %s", late, now)
			}
			time.Sleep(now - time.Since(began))
		}
		if run := doLab(t, lab, o); !run.Has("S1") || run.Options.Time > 42*time.Second {
			t.Errorf("the run is %s after %s", run.Verdict, run.Options.Time)
		}
	})
}

var errFull = errors.New("it is full")

func TestRunEndsBeforeMemoryRunsOut(t *testing.T) {
	for _, c := range []struct {
		repeatAt uint64
		room     float64 // after 20 s, in multiples of the live heap
		want     history.Verdict
		stopped  bool
	}{
		{0, 2.5, history.Undetermined, false}, {500, 2.5, history.Fail, false},
		{0, 1, history.Undetermined, true}, {500, 1, history.Fail, true},
	} {
		lab, o, room := counting(c.repeatAt), options("slow"), 100.0
		o.Time = time.Hour
		o.Hooks.Tick = func(now, _ time.Duration, _ int) {
			if now > 20*time.Second {
				room = c.room
			}
		}
		o.Hooks.Fits = func(factor float64) error {
			if factor > room {
				return errFull
			}
			return nil
		}
		run := reloaded(t, doLab(t, lab, o), lab)
		said := strings.Contains(run.Reason+run.Shortened(), "memory was running out: it is full")
		if run.Verdict != c.want || run.Stopped != c.stopped || !said || run.History.End > time.Minute {
			t.Errorf("%+v: the run is %s after %s: %s", c, run.Verdict, run.History.End, run.Reason)
		}
	}
}

// A tracked cluster is counted until it is closed.
type tracked struct {
	*sim.Cluster
	open *atomic.Int32
}

func (c tracked) Close() error {
	c.open.Add(-1)
	return c.Cluster.Close()
}

func TestRaceSetLowersItsParallelismWithTheSameResults(t *testing.T) {
	o := options("none")
	o.Set.Jobs = 4
	want, err := labs.DoSet(t.Context(), register.Lab(), o, 8, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	var open, started atomic.Int32
	var first sync.WaitGroup // the first four runs are in progress together
	first.Add(4)
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		open.Add(1)
		if started.Add(1) <= 4 {
			first.Done()
			first.Wait()
		}
		c, err := sim.Start(spec)
		return tracked{c, &open}, err
	}
	o.Hooks.Fits = func(float64) error { // there is room for one run
		if open.Load() > 1 {
			return errFull
		}
		return nil
	}
	jobs := o.Set.Jobs
	o.Hooks.Throttled = func(n int) { jobs = n }
	got, err := labs.DoSet(t.Context(), register.Lab(), o, 8, nil, nil)
	if err != nil || !reflect.DeepEqual(got.Runs, want.Runs) || got.Verdict != want.Verdict {
		t.Fatalf("got %+v, %v; want %+v", got, err, want)
	}
	if jobs >= 4 || started.Load() <= 8 {
		t.Errorf("%d runs were started, %d at a time in the end", started.Load(), jobs)
	}
}

func TestFailFastSelectsGuaranteesByTheirFields(t *testing.T) {
	for _, liveness := range []bool{false, true} {
		lab := counting(200)
		g := lab.Guarantees(nodes.Topology{})[0]
		g.ID, g.Liveness = "D1", liveness
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{g} }
		o := options("none")
		o.Time, o.FailFast = 30*time.Second, true
		if run := doLab(t, lab, o); !run.Has("D1") || (run.EndedEarly == "") != liveness {
			t.Errorf("Liveness %t: the run is %s after %s", liveness, run.Verdict, run.Options.Time)
		}
	}
}

func TestAvailabilityAndRecoveryOfDesignsAreNotJudgedOnPrefixes(t *testing.T) {
	for _, lab := range designs.Labs() {
		topology, err := lab.Topology(0)
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range lab.Guarantees(topology) {
			if strings.IndexAny(g.ID, "ADR") == 0 && g.Class <= labs.ClassSafety && !g.Liveness && !g.Timed && !g.WholeRun {
				t.Errorf("%s: %s %s lacks Liveness", lab.Name, g.ID, g.Name)
			}
		}
	}
}
