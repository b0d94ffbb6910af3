package grade

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestTheRunsThatFitIntoABudgetDoNotDependOnJobs(t *testing.T) {
	want := 2 * runtime.GOMAXPROCS(0)
	for _, jobs := range []int{1, 1024} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(pool.WithJobs(t.Context(), jobs), 150*time.Second)
			defer cancel()
			do := func(context.Context, seed) (*labs.Run, error) {
				time.Sleep(time.Minute)
				return &labs.Run{}, nil
			}
			ran, err := runEach(ctx, false, make([]seed, 2*want), do, func(int, *labs.Run) bool { return false })
			if ran != want || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%d jobs: %d runs, want %d; error %v", jobs, ran, want, err)
			}
		})
	}
}

func TestARunOfProcessesThatDoesNotEndIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan struct{})
		defer close(stuck)
		o := labs.Options{Time: time.Second, Real: true, Start: func(nodes.Spec) (labs.Cluster, error) {
			<-stuck
			return nil, errors.New("the test has ended")
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		_, err := runOnce(ctx, register.Lab(), o)
		if took := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || took != time.Minute+cancelGrace {
			t.Errorf("the run ended after %s with the error %v", took, err)
		}
	})
}

// A stalledCluster reports that the machine was busy during the whole run.
type stalledCluster struct{ labs.Cluster }

func (c stalledCluster) Stalls() [][2]time.Duration { return [][2]time.Duration{{0, c.Now()}} }

func TestProcessesThatMissPointsOnABusyMachineGetNoGrade(t *testing.T) {
	for _, c := range []struct {
		program string
		busy    bool
		want    error
	}{
		{"wrong refuses", false, nil}, {"wrong refuses", true, errBusy},
		{"solutions broadcast", true, nil}, {"wrong answers anything", true, nil},
	} {
		g := grader(t, "broadcast", "none", "{B2: 1}")
		g.Key, g.Tasks = nil, g.Tasks[:1]
		p := program(strings.SplitN(c.program, " ", 2)...)
		start := p.Start
		p.Real = true
		p.Start = func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
			return func(s nodes.Spec) (labs.Cluster, error) {
				cluster, err := start(ctx, o)(s)
				if c.busy {
					cluster = stalledCluster{cluster}
				}
				return cluster, err
			}
		}
		if _, err := g.Grade(t.Context(), p); !errors.Is(err, c.want) {
			t.Errorf("%s, busy %t: the error is %v, want %v", c.program, c.busy, err, c.want)
		}
	}
}

func TestATaskWithoutPointsSkipsItsSecretRunsAfterAViolation(t *testing.T) {
	for _, c := range []struct {
		program string
		runs    int
	}{{"wrong stores nothing", 2}, {"solutions broadcast", 4}} {
		g := grader(t, "broadcast", "none", "{B1: 1, B2: 1}")
		g.Show, g.Clean = Show{Public: ShowPoints, Secret: ShowPoints}, &Clean{Points: 1, Guarantees: List{"B1", "B2"}}
		free := &g.Tasks[1]
		free.Points, free.Seeds = Points{{Name: "M1"}}, &Seeds{Public: []uint64{1, 2}, Secret: 2}
		runs := 0
		g.Tick = func(task string, done, _ int) {
			if task == free.Name {
				runs = done
			}
		}
		got, err := g.Grade(t.Context(), program(strings.SplitN(c.program, " ", 2)...))
		if err != nil {
			t.Fatal(err)
		}
		if runs != c.runs || !got.Tasks[1].Done {
			t.Errorf("%s: %d runs, want %d; the task is %+v", c.program, runs, c.runs, got.Tasks[1])
		}
	}
}
