package grade

import (
	"context"
	"errors"
	"runtime"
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
