package cli

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/docker/go-units"
	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
)

// limits bound the time and memory for judging a history file. With them, a verdict that is definite on one machine may
// be unknown on another. They never apply to the judging of a run.
type limits struct {
	time   time.Duration
	memory size
}

func (l *limits) flags(c *cobra.Command) {
	c.Flags().DurationVar(&l.time, "time-limit", 0,
		"give the verdict unknown after this `time` per history, such as 30s; 0 means no limit")
	c.Flags().Var(&l.memory, "memory-limit",
		"give the verdict unknown if memory use exceeds this `size`, such as 2GiB; 0 means no limit")
}

// check returns an error if a limit is invalid.
func (l *limits) check() error {
	if l.time < 0 {
		return usage.Errorf("--time-limit %s: it must be at least 0", l.time)
	}
	return nil
}

// size is a number of bytes.
type size int64

func (s *size) String() string { return units.BytesSize(float64(*s)) }
func (s *size) Type() string   { return "size" }

func (s *size) Set(text string) error {
	n, err := units.RAMInBytes(text)
	if err == nil && n < 0 {
		err = errors.New("the size is negative")
	}
	*s = size(n)
	return err
}

// grace is how long cancelled work may continue before it is abandoned.
const grace = time.Second

// memoryPollInterval is the interval at which memory use is checked.
const memoryPollInterval = 20 * time.Millisecond

// within calls the function do with a context that is cancelled when a limit is reached or parent is done. If the
// function has not returned [grace] later, it is abandoned and the context's cause is returned.
func (l *limits) within(parent context.Context, do func(ctx context.Context)) error {
	ctx, stop := context.WithCancelCause(context.WithoutCancel(parent))
	defer stop(nil)
	defer context.AfterFunc(parent, func() { stop(errors.New("interrupted before a verdict was reached")) })()
	if l.time > 0 {
		timer := time.AfterFunc(l.time, func() { stop(fmt.Errorf("not decided within the time limit of %s", l.time)) })
		defer timer.Stop()
	}
	if l.memory > 0 {
		// Give the garbage collector a lower limit than l.memory. It collects more often near that limit, so memory
		// above l.memory is live data and not garbage.
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(l.memory) * 9 / 10))
		ticker := time.NewTicker(memoryPollInterval)
		defer ticker.Stop()
		go func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-ticker.C:
					if inUse() > uint64(l.memory) {
						stop(fmt.Errorf("not decided within the memory limit of %s", l.memory.String()))
					}
				}
			}
		}()
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		do(ctx)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	select {
	case <-done:
		return nil
	case <-time.After(grace):
		return context.Cause(ctx)
	}
}

// inUse returns the memory that this process holds from the OS, in bytes.
func inUse() uint64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64() - s[1].Value.Uint64()
}
