package pool

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// The tests run in virtual time. A bubble of synctest also fails if a goroutine is still blocked at its end.

func upTo(n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := 0; i < n && yield(i); i++ {
		}
	}
}

// A gauge counts the tasks in progress.
type gauge struct{ now, peak, total atomic.Int32 }

// hold is a task that takes d, unless ctx ends. A cancelled task still needs a moment to end.
func (g *gauge) hold(ctx context.Context, d time.Duration) error {
	g.total.Add(1)
	now := g.now.Add(1)
	defer g.now.Add(-1)
	for peak := g.peak.Load(); now > peak && !g.peak.CompareAndSwap(peak, now); {
		peak = g.peak.Load()
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		time.Sleep(200 * time.Millisecond)
		return ctx.Err()
	}
}

func TestResultsAndErrorsComeInTheOrderOfTasks(t *testing.T) {
	for _, jobs := range []int{1, 4, 50} {
		synctest.Test(t, func(t *testing.T) {
			var g gauge
			odd := errors.New("odd")
			do := func(ctx context.Context, i int) (int, error) {
				g.hold(ctx, time.Duration(20-i)*time.Second) // later tasks end first
				return i * i, []error{nil, odd}[i%2]
			}
			next := 0
			for i, wait := range Start(WithJobs(t.Context(), jobs), 20, upTo(20), do) {
				square, err := wait()
				if i != next || square != i*i || (err == odd) != (i%2 == 1) {
					t.Errorf("%d jobs: result %d is of task %d: %d, %v", jobs, next, i, square, err)
				}
				next++
			}
			if next != 20 || int(g.peak.Load()) != min(jobs, 20) {
				t.Errorf("%d jobs: %d results, %d tasks at a time", jobs, next, g.peak.Load())
			}
		})
	}
}

func TestSlowCallerLimitsTheStartedTasks(t *testing.T) {
	for _, c := range []struct{ jobs, ahead int }{{1, 0}, {3, 0}, {3, 5}} {
		synctest.Test(t, func(t *testing.T) {
			var read atomic.Int32
			tasks := func(yield func(int) bool) {
				for yield(int(read.Add(1)) - 1) {
				}
			}
			do := func(context.Context, int) (int, error) { return 0, nil }
			for i := range Start(WithJobs(t.Context(), c.jobs), c.ahead, tasks, do) {
				synctest.Wait()
				if got, want := int(read.Load()), i+c.jobs+c.ahead; got != want {
					t.Errorf("%+v: %d tasks were read during result %d, want %d", c, got, i, want)
				}
				if i == 10 {
					break
				}
			}
		})
	}
}

func TestEndOfLoopCancelsAndAwaitsTheTasks(t *testing.T) {
	for name, panics := range map[string]bool{"break": false, "panic": true} {
		synctest.Test(t, func(t *testing.T) {
			var g gauge
			began := time.Now()
			defer func() {
				if (recover() != nil) != panics || g.now.Load() != 0 || g.total.Load() != 4 || time.Since(began) > time.Minute {
					t.Errorf("%s: %d of %d tasks remain after %s", name, g.now.Load(), g.total.Load(), time.Since(began))
				}
			}()
			do := func(ctx context.Context, i int) (int, error) {
				return i, g.hold(ctx, time.Second+time.Duration(i)*time.Hour)
			}
			for _, wait := range Start(WithJobs(t.Context(), 4), 0, upTo(100), do) {
				wait()
				if panics {
					panic("in the caller")
				}
				break
			}
		})
	}
}

func TestInterruptionYieldsTheStartedTasksAndStartsNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(WithJobs(t.Context(), 2), 90*time.Second)
		defer cancel()
		var g gauge
		do := func(ctx context.Context, i int) (int, error) { return i, g.hold(ctx, time.Minute) }
		var errs []error
		for range 2 { // the second loop begins after the interruption
			for _, wait := range Start(ctx, 100, upTo(100), do) {
				_, err := wait()
				errs = append(errs, err)
			}
		}
		want := []error{nil, nil, context.DeadlineExceeded, context.DeadlineExceeded}
		if !slices.Equal(errs, want) || g.total.Load() != 4 {
			t.Errorf("%d tasks were started, and ended with %v", g.total.Load(), errs)
		}
	})
}

func TestLackOfMemoryLowersParallelismWithTheSameResults(t *testing.T) {
	for room, wantLimits := range map[int32][]int{4: nil, 2: {3, 2}, 0: {3, 2, 1}} {
		synctest.Test(t, func(t *testing.T) {
			var g gauge
			var limits []int
			ctx := WithJobs(With(t.Context(), &Pool{
				Throttled: func(jobs int) { limits = append(limits, jobs) },
				Fits: func(float64) error {
					if g.now.Load() > room {
						return errors.New("full")
					}
					return nil
				},
			}), 4)
			do := func(ctx context.Context, i int) (int, error) {
				return Guard(ctx, func(ctx context.Context) (int, error) { return i, g.hold(ctx, time.Second) })
			}
			for range 2 { // the second loop keeps the lower limit
				g.peak.Store(0)
				for i, wait := range Start(ctx, 8, upTo(8), do) {
					if got, err := wait(); got != i || err != nil {
						t.Errorf("room for %d: task %d gave %d, %v", room, i, got, err)
					}
				}
			}
			repeated := int(g.total.Load()) - 16
			if !slices.Equal(limits, wantLimits) || repeated != len(limits) || g.peak.Load() != max(room, 1) {
				t.Errorf("room for %d: limits %v, %d repeated runs, %d at a time", room, limits, repeated, g.peak.Load())
			}
		})
	}
}

func TestOnlyARunThatIsAloneLearnsOfTheLackOfMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("full")
		p := &Pool{Jobs: 2, Fits: func(float64) error { return full }}
		var got []error
		do := func(ctx context.Context, i int) (int, error) {
			time.Sleep(time.Duration(i) * time.Millisecond) // the second run starts last
			return Guard(ctx, func(ctx context.Context) (int, error) {
				if i == 1 {
					return i, new(gauge).hold(ctx, time.Second)
				}
				for _, pause := range []time.Duration{watchInterval / 2, time.Minute} {
					time.Sleep(pause)
					got = append(got, p.Relieve(Room))
				}
				return i, nil
			})
		}
		for _, wait := range Start(With(t.Context(), p), 0, upTo(2), do) {
			if _, err := wait(); err != nil {
				t.Error(err)
			}
		}
		if !slices.Equal(got, []error{nil, full}) {
			t.Errorf("the first run got %v", got)
		}
	})
}
