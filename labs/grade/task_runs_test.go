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
			if ran != want || err != nil {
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
