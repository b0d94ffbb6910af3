package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"faultlab/nodes"
)

// Limits of the fields of a nodes.Starvation.
const (
	maxStarveSteps = 1_000_000
	maxStarveDelay = time.Minute
)

var starve = Kind{
	Name:    "starve",
	Code:    "P3",
	About:   "Go programs in the simulator run out of CPU or memory: goroutines are held back, and the process may be killed",
	OnlyGo:  true,
	Works:   func(cluster any) bool { return has[Starves](cluster) && has[Processes](cluster) },
	Takes:   func(Fault) Loss { return Presence },
	Inject:  injectStarve,
	Options: starveOptions,
	Check: func(f Fault) error {
		switch s := f.Starvation; {
		case s == nil:
			return errors.New(`the fault delays nothing: set "steps" and "delay" in "starvation"`)
		case s.Steps < 1 || s.Steps > maxStarveSteps:
			return fmt.Errorf(`"steps" must be 1 to %d`, maxStarveSteps)
		case s.Delay <= 0 || s.Delay > maxStarveDelay:
			return fmt.Errorf(`"delay" must be above 0 and at most %s`, maxStarveDelay)
		}
		return needNodes(f)
	},
}.with(
	form{"one", starved(one)},
	form{"minority", starved(minority)},
	form{"all", starved(allNodes)},
	form{"leader", starved(leader)},
)

var starveOptions = []Option{
	{"steps", "the mean number of steps between two delays, 1 to 1000000", func(f *Fault, text string) (ok bool) {
		f.starvation().Steps, ok = number(text, 1, maxStarveSteps)
		return ok
	}},
	{"delay", "a duration of at most 1m", func(f *Fault, text string) bool {
		d, err := time.ParseDuration(text)
		f.starvation().Delay = d
		return err == nil && 0 < d && d <= maxStarveDelay
	}},
	switchOption("kill", func(f *Fault) *bool { return &f.starvation().Kill }),
}

// switchOption returns an option that takes true or false.
func switchOption(name string, part func(f *Fault) *bool) Option {
	return Option{name, "true or false", func(f *Fault, text string) bool {
		on, err := strconv.ParseBool(text)
		*part(f) = on
		return err == nil
	}}
}

// starvation replaces the starvation of f with a copy that is safe to modify, and returns the copy.
func (f *Fault) starvation() *nodes.Starvation {
	f.Starvation = new(*cmp.Or(f.Starvation, &nodes.Starvation{}))
	return f.Starvation
}

// starved returns a generator of CPU starvation faults on the nodes that the function choose selects. The intensity is
// random: the maximum delay is 4 to 64 ms, and a delay occurs every 32 to 1024 execution steps.
func starved(choose func(*rand.Rand, Ground) Fault) func(*rand.Rand, Ground) Fault {
	return func(r *rand.Rand, g Ground) Fault {
		f := choose(r, g)
		f.Starvation = &nodes.Starvation{
			Steps: within(r, 32, 64) << r.IntN(5),
			Delay: time.Duration(within(r, 4, 8)<<r.IntN(4)) * time.Millisecond,
			Kill:  r.IntN(3) > 0,
		}
		return f
	}
}

// injectStarve starves the targets of f. If f kills them, it does so after two thirds of its duration, and they stay
// down for the last third.
func injectStarve(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	t = t.holding()
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	w := Strike{Nodes: ids, Took: len(only(ids, func(id nodes.ID) bool { return t.held.down[id] == 0 })) > 0}
	if !w.Took {
		w.Why = join(ids) + ": down already"
	}
	relieve, err := t.Cluster.(Starves).Starve(ids, *f.Starvation)
	if err != nil {
		return noHeal, w, err
	}
	healed, boot := false, noHeal
	if f.Starvation.Kill {
		var killed []nodes.ID
		after := f.For / 3 * 2
		t.After(after, func() {
			if healed {
				return
			}
			heal, strike, err := kill.Inject(ctx, t, Fault{Nodes: ids})
			if boot, killed = heal, strike.Down; err != nil {
				t.held.errs = append(t.held.errs, err)
			}
		})
		w.late = func(w *Strike) {
			if len(killed) > 0 {
				w.Down, w.Took, w.Why = killed, true, "killed after "+rounded(after)
			}
		}
	}
	return func(ctx context.Context) error {
		healed = true
		relieve()
		return boot(ctx)
	}, w, nil
}
