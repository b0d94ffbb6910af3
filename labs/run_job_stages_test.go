package labs_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A stagedJob requests 10 s without faults at 4 s. Its last stage takes a minute.
type stagedJob struct {
	*timedJob
	requested  bool
	finishedAt time.Duration
}

func (j *stagedJob) Quiet() time.Duration {
	if j.requested || j.cluster.Now() < 4*time.Second {
		return 0
	}
	j.requested = true
	return 10 * time.Second
}

func (j *stagedJob) Finish() <-chan struct{} {
	done := make(chan struct{})
	j.finishedAt = j.cluster.Now()
	j.cluster.After(time.Minute, func() { close(done) })
	return done
}

func TestAStagedJobStopsTheFaultsAndHasItsLastStageAfterThem(t *testing.T) {
	lab, o, timed := withJob(0)
	job := &stagedJob{timedJob: timed}
	lab.Internal.Job = func(c labs.Cluster, _ nodes.Observer) (labs.Job, error) { job.cluster = c; return job, nil }
	topology, _ := lab.Topology(0)
	kill := func(at time.Duration) nemesis.Fault {
		return nemesis.Fault{Kind: "kill", Nodes: topology.IDs()[:1], At: at, For: 5 * time.Second}
	}
	o.Time, o.Plan = 30*time.Second, nemesis.Schedule{kill(time.Second), kill(8 * time.Second), kill(20 * time.Second)}
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	w := run.History.Windows
	if len(w) != 2 || w[0].End > 4200*time.Millisecond || w[1].Start != 21*time.Second || len(run.Schedule) != 2 || len(run.Skipped) != 1 {
		t.Errorf("the faults were %+v, with the notes %q", w, run.Skipped)
	}
	if run.Verdict != history.Pass || job.finishedAt < w[len(w)-1].End || run.History.End < job.finishedAt+time.Minute || timed.stoppedAt != 0 {
		t.Errorf("%s (%s): the last stage began at %s, and the run ended at %s", run.Verdict, run.Reason, job.finishedAt, run.History.End)
	}
}
