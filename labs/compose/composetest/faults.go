package composetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
)

// readyWithin is how long Heal waits for the health checks.
const readyWithin = 3 * time.Minute

// Inject injects one fault, written as for --nemesis: "kill:db", "partition:n1", "pause:db:for=2s". It returns when the
// fault is in effect. The fault lasts until heal or [Cluster.Heal] is called, unless it has for=.
func (c *Cluster) Inject(fault string) (heal func()) {
	c.t.Helper()
	index, _, err := c.inject(c.specs(fault)[0], 0)
	if err != nil {
		c.t.Fatalf("composetest: inject %s: %v", fault, err)
	}
	return func() {
		c.t.Helper()
		if c.ended { // as in defer c.Inject(...)()
			return
		}
		if err := c.do(func(helm *labs.Helm) error { return helm.Heal(index) }); err != nil {
			c.t.Fatalf("composetest: heal %s: %v", fault, err)
		}
	}
}

// specs checks the names of faults.
func (c *Cluster) specs(faults ...string) []string {
	c.t.Helper()
	specs, err := c.system.Faults(faults)
	if err != nil {
		c.t.Fatalf("composetest: %v", err)
	}
	return specs
}

// inject injects a fault, and returns its index in the schedule and its duration. The parameter "usual" is the duration
// if spec has no "for=" option; 0 means until the fault is healed.
func (c *Cluster) inject(spec string, usual time.Duration) (index int, lasts time.Duration, err error) {
	err = c.do(func(helm *labs.Helm) error {
		f, err := helm.Draw(spec)
		if err != nil {
			return err
		}
		if f.For == 0 && usual > 0 {
			if f.For = usual; f.Kind == nemesis.Custom {
				f.For = customLasts
			}
		}
		before, _ := helm.Faults()
		index, lasts = len(before), f.For
		return helm.Strike(f)
	})
	return index, lasts, err
}

// Heal stops [Cluster.Nemesis], heals all faults, and restarts the services that have exited. It returns when the health
// checks of all services pass. A system may need more time than that to serve requests again.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.stopNemesis()
	ctx, cancel := context.WithTimeout(context.Background(), readyWithin)
	defer cancel()
	err := c.do(func(helm *labs.Helm) (err error) {
		faults, _ := helm.Faults()
		for i := range faults {
			err = errors.Join(err, helm.Heal(i))
		}
		return errors.Join(err, c.containers.BootAll(ctx, c.containers.Exited()))
	})
	for _, id := range c.services() {
		if err == nil && c.containers.Running(id) { // a fault of x-lab.faults may be permanent
			err = c.containers.Ready(ctx, id)
		}
	}
	if err != nil {
		c.t.Fatalf("composetest: heal: %v", err)
	}
}

// Durations of the faults of Nemesis, and of the fault-free time after each.
const (
	leastLasts  = time.Second
	mostLasts   = 4 * time.Second
	customLasts = 15 * time.Second // a fault of x-lab.faults has steps at fixed times
	leastGap    = time.Second
	mostGap     = 3 * time.Second
)

// A background holds the state of the goroutine that [Cluster.Nemesis] starts.
type background struct {
	stop    context.CancelFunc
	done    chan struct{}
	refusal error // why no fault has been injected, or nil; valid once done is closed
}

// Nemesis injects these faults in the background, one at a time, until [Cluster.Heal], [Cluster.Check] or the end of the
// test. Without arguments it uses the faults of --nemesis all. The first fault starts at once. A fault without for= lasts
// 1 to 4 s, and 1 to 3 s without a fault follow. If no fault takes effect, the test fails.
func (c *Cluster) Nemesis(faults ...string) {
	c.t.Helper()
	c.stopNemesis()
	specs := slices.Clone(c.lab.Faults)
	if len(faults) > 0 && !slices.Equal(faults, []string{"all"}) {
		specs = c.specs(faults...)
	}
	ctx, stop := context.WithCancel(context.Background())
	b := &background{stop: stop, done: make(chan struct{}), refusal: errors.New("no fault applies to these services")}
	c.background = b
	r := rand.New(rand.NewPCG(c.options.Seed, 0))
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.Int64N(int64(most-least)))).Truncate(time.Millisecond)
	}
	go func() {
		defer close(b.done)
		for len(specs) > 0 {
			for _, i := range r.Perm(len(specs)) {
				_, lasts, err := c.inject(specs[i], between(leastLasts, mostLasts))
				wait := between(leastGap, mostGap)
				if err == nil {
					b.refusal, wait = nil, wait+lasts
				} else if b.refusal != nil {
					b.refusal = fmt.Errorf("%s: %w", specs[i], err)
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(wait):
				}
			}
		}
	}()
}

// stopNemesis stops the goroutine of Nemesis. It does not heal the fault that is active.
func (c *Cluster) stopNemesis() {
	b := c.background
	if b == nil {
		return
	}
	c.background = nil
	b.stop()
	if <-b.done; b.refusal != nil {
		c.t.Errorf("composetest: Nemesis injected no fault: %v", b.refusal)
	}
}
