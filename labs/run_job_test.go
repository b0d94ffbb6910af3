package labs_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// A timedJob ends after some simulated time, or a second after it is stopped.
type timedJob struct {
	cluster       labs.Cluster
	ended, closed bool
	stoppedAt     time.Duration
}

func (j *timedJob) Ended() bool   { return j.ended }
func (j *timedJob) Close() []byte { j.closed = true; return []byte("output\n") }

func (j *timedJob) Stop() {
	j.stoppedAt = j.cluster.Now()
	j.cluster.After(time.Second, func() { j.ended = true })
}

// withJob returns a lab whose load is a job of that length, and options that run it with these faults.
func withJob(lasts time.Duration, faults ...string) (labs.Lab, labs.Options, *timedJob) {
	lab, job := register.Lab(), &timedJob{}
	lab.Workload, lab.Internal.Demanded, lab.Defaults.WarmUp = nil, nil, time.Second
	lab.Internal.Job = func(c labs.Cluster, _ nodes.Observer) (labs.Job, error) {
		job.cluster = c
		c.After(lasts, func() { job.ended = true })
		return job, nil
	}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		passes := checker.Func(func(*history.History) history.Result { return history.Passed("it ended") })
		return []labs.Guarantee{{ID: "C1", Under: []string{"kill", "pause"}, Checker: passes}}
	}
	start := func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	return lab, labs.Options{Seed: 1, Time: time.Hour, Calm: 2 * time.Second, Nemesis: faults, On: "sim", Start: start}, job
}

func TestAShortJobMeetsAFaultAndEndsTheRun(t *testing.T) {
	for seed := range uint64(20) {
		lab, o, job := withJob(time.Second, "kill:one", "pause:one")
		o.Seed = seed
		run, err := labs.Do(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		phase, injected := run.Injected()
		took := slices.DeleteFunc(slices.Clone(run.History.Windows), func(w history.Window) bool { return !w.Took })
		if injected == 0 || phase > 2*time.Second {
			t.Fatalf("seed %d: %d of %v in %s", seed, injected, run.Schedule, phase)
		}
		both := slices.ContainsFunc(took, func(w history.Window) bool { return w.Kind != took[0].Kind })
		if (run.Verdict == history.Pass) != both || (len(run.Unmet) == 0) != both {
			t.Errorf("seed %d: %s (%s) with the faults %v", seed, run.Verdict, run.Reason, took)
		}
		if !job.closed || job.stoppedAt != 0 || len(run.History.Ops) > 0 {
			t.Errorf("seed %d: job %+v, %d operations", seed, job, len(run.History.Ops))
		}
	}
}

func TestAJobThatEndsBeforeAnyFaultIsUnknownAlsoWhenLoaded(t *testing.T) {
	lab, o, _ := withJob(time.Millisecond, "kill")
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []*labs.Run{run, loaded} {
		if r.Verdict != history.Undetermined || !strings.Contains(r.Reason, "the command ended first") {
			t.Errorf("%s: %s", r.Verdict, r.Reason)
		}
	}
	if text, err := os.ReadFile(filepath.Join(dir, "command.log")); string(text) != "output\n" {
		t.Errorf("command.log has %q, %v", text, err)
	}
}

func TestRaceInterruptedJobKeepsOnlyInjectedFaults(t *testing.T) {
	lab, o, job := withJob(time.Hour, "kill:one")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	o.Hooks.Tick = func(now, _ time.Duration, _ int) {
		if now >= 2*time.Second {
			interrupt()
		}
	}
	o.Real = true // a simulation that is slow to stop would be abandoned
	run, err := labs.Do(ctx, lab, o)
	if err != nil {
		t.Fatal(err)
	}
	if !run.Stopped || !job.closed || len(run.Schedule) != 1 || len(run.History.Windows) != 1 {
		t.Errorf("stopped: %v, closed: %v, %d faults, %d windows",
			run.Stopped, job.closed, len(run.Schedule), len(run.History.Windows))
	}
}

func TestAJobThatOutlastsItsTimeIsStoppedAfterRecovery(t *testing.T) {
	lab, o, job := withJob(time.Hour, "kill")
	o.Time = 10 * time.Second
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	if want := run.History.Healed + o.Calm; run.Verdict != history.Pass || job.stoppedAt != want || !job.ended {
		t.Errorf("%s (%s); stopped at %s, want %s; ended: %v", run.Verdict, run.Reason, job.stoppedAt, want, job.ended)
	}
}

func TestTheFaultsOfAJobAreAValidPlanThatLastsAsLongAsItMay(t *testing.T) {
	for _, faults := range [][]string{{"kill", "pause"}, {"pause:for=20s"}, {"wipe", "kill"}, {"all"}, {"swarm"}} {
		lab, o, _ := withJob(0, faults...)
		o.Time = 2 * time.Hour
		s, _, err := labs.Plan(lab, o)
		if err != nil || len(s) == 0 {
			t.Fatalf("%v: %v, %v", faults, s, err)
		}
		if s[0].At > 500*time.Millisecond || s[len(s)-1].At < o.Time-5*time.Minute {
			t.Errorf("%v: the faults run from %s to %s", faults, s[0], s[len(s)-1])
		}
		other := func(f nemesis.Fault) bool { return f.For != 20*time.Second }
		if faults[0] == "pause:for=20s" && slices.ContainsFunc(s, other) {
			t.Errorf("a fault has another duration than for= says: %v", s)
		}
		o.Plan = s
		if _, _, err := labs.Plan(lab, o); err != nil {
			t.Errorf("%v: %v", faults, err)
		}
	}
}
