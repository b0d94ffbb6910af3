package labs_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var errClientCrashed = errors.New("the client crashed")

// A failingCluster returns an error after 5 s.
type failingCluster struct{ *sim.Cluster }

func (c failingCluster) Run(until time.Duration) error {
	if until > 5*time.Second {
		return errClientCrashed
	}
	return c.Cluster.Run(until)
}

func TestErrorDoesNotReplaceEarlierViolationOfRun(t *testing.T) {
	o := options("none")
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		c, err := sim.Start(s)
		return failingCluster{c}, err
	}
	if _, err := labs.Do(t.Context(), counting(0), o); !errors.Is(err, errClientCrashed) {
		t.Errorf("a run without a violation returned %v", err)
	}
	lab := counting(50)
	run := doLab(t, lab, o)
	if run.Verdict != history.Fail || !run.Has("U1") || !strings.Contains(run.Reason, errClientCrashed.Error()) {
		t.Errorf("the run is %v: %s", run.Verdict, run.Reason)
	}
	if loaded := reloaded(t, run, lab); !loaded.Has("U1") || loaded.Reason != run.Reason {
		t.Errorf("the saved run is %v: %s", loaded.Verdict, loaded.Reason)
	}
}

func TestErrorDoesNotReplaceEarlierViolationOfSet(t *testing.T) {
	o := options("none")
	o.Time = time.Second
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		if s.Seed > o.Seed {
			return nil, errClientCrashed
		}
		return start(s)
	}
	set, err := labs.DoSet(t.Context(), counting(50), o, 3, nil, nil)
	if !errors.Is(err, errClientCrashed) || set == nil || set.Verdict != history.Fail {
		t.Fatalf("the set is %+v, and the error is %v", set, err)
	}
	if !strings.Contains(set.Reason, "1 of 3 runs were done") {
		t.Errorf("the reason is %q", set.Reason)
	}
}

func TestSavedRunKeepsRuleAgainstPass(t *testing.T) {
	const why = "a fault was dropped"
	for repeatAt, want := range map[uint64]history.Verdict{0: history.Undetermined, 50: history.Fail} {
		lab := counting(repeatAt)
		run := doLab(t, lab, options("none"))
		run.RuleOutPass(why)
		for _, r := range []*labs.Run{run, reloaded(t, run, lab)} {
			if r.Verdict != want || (r.Reason == why) != (want == history.Undetermined) {
				t.Errorf("the run is %v, not %v: %s", r.Verdict, want, r.Reason)
			}
		}
	}
}

func TestSetNamesFaultsThatItsPresetLeftOut(t *testing.T) {
	lab, o := counting(0), options("timed")
	lab.Faults = []string{"kill", "pause"}
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		c, err := start(s)
		return struct{ labs.Cluster }{c}, err // hides the methods that inject faults
	}
	set, err := labs.DoSet(t.Context(), lab, o, 2, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	var sum labs.Sum
	if err := sum.Add(set.Sum); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(sum.Skipped, func(why string) bool { return strings.HasPrefix(why, "pause") }) {
		t.Errorf("the skipped faults are %q", sum.Skipped)
	}
}
