package labs_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// bounded returns the register lab with the time bound of the labs for external programs.
func bounded() labs.Lab {
	lab := register.Lab()
	lab.Defaults = labs.Defaults{Clients: 3, Rate: 20, WarmUp: time.Second, Calm: 11 * time.Second, Over: 15 * time.Second}
	return lab
}

// reloaded saves a run and loads it again.
func reloaded(t *testing.T, run *labs.Run, lab labs.Lab) *labs.Run {
	t.Helper()
	loaded, _, _, err := labs.Load(save(t, run), []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

func TestASlowStartIsReportedAndDroppedFaultsDoNotPass(t *testing.T) {
	const s = time.Second
	topology, _ := bounded().Topology(0)
	pause := func(at, long time.Duration) nemesis.Fault {
		return nemesis.Fault{Kind: "pause", Form: "one", At: at, For: long, Nodes: topology.IDs()[:1]}
	}
	for _, c := range []struct {
		name    string
		startUp time.Duration
		image   string
		phase   time.Duration
		faults  int
		reason  string
	}{
		{"a quick start", s, "", 18 * s, 2, ""},
		{"recovery gives way first", 7 * s, "", 18 * s, 2, ""},
		{"a fault ends early", 9 * s, "", 16600 * time.Millisecond, 2, "not injected: 0, ended early: 1"},
		{"a fault is dropped", 18 * s, "", 7600 * time.Millisecond, 1, "not injected: 1, ended early: 0"},
		{"the start of containers is not counted", 18 * s, "x", 18 * s, 2, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := labs.Options{Seed: 1, Time: 20 * s, Real: true, On: "process", Image: c.image, Plan: nemesis.Schedule{pause(s, s), pause(15*s, 3*s)}}
			o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
				time.Sleep(c.startUp)
				return start(spec)
			}
			made, err := labs.Do(context.Background(), bounded(), o)
			if err != nil {
				t.Fatal(err)
			}
			for _, run := range []*labs.Run{made, reloaded(t, made, bounded())} {
				if phase, faults := run.Injected(); phase != c.phase || faults != c.faults {
					t.Errorf("%s: %d faults in %s", c.name, faults, phase)
				}
				cut := c.reason != ""
				if cut != (run.Shortened() != "") || cut != (run.Whole == history.Undetermined) || !strings.Contains(run.Reason, c.reason) {
					t.Errorf("%s: %s (%s), note %q", c.name, run.Whole, run.Reason, run.Shortened())
				}
			}
		})
	}
}

func TestATypedDurationMayUseAllOfABoundedRun(t *testing.T) {
	o := options("pause:one:for=18s")
	o.Time, o.Real = 20*time.Second, true // whose phase with faults usually lasts 12 s
	run, err := labs.Do(context.Background(), bounded(), o)
	if err != nil {
		t.Fatal(err)
	}
	if w := run.History.Windows; len(w) != 1 || w[0].End-w[0].Start != 18*time.Second {
		t.Errorf("%+v", w)
	}
}

func TestRaceInterruptedRunReportsActualFaultPhase(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	o := options("pause:one:for=1s")
	o.Time = time.Minute
	o.Hooks.Tick = func(now, _ time.Duration, _ int) {
		if now >= 5*time.Second {
			cancel()
		}
	}
	made, err := labs.Do(ctx, bounded(), o)
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range []*labs.Run{made, reloaded(t, made, bounded())} {
		if phase, faults := run.Injected(); phase != 4*time.Second || faults != 1 || run.Shortened() != "" {
			t.Errorf("%d faults in %s, note %q", faults, phase, run.Shortened())
		}
	}
}
