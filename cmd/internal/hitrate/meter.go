package hitrate

import (
	"context"
	"slices"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

const (
	// MaxRuns limits the size of a sample, and the seeds of a regression.
	MaxRuns = 5000
	// EnoughHits end a measurement. The lower bound is then at least two thirds of the observed rate.
	EnoughHits = 20

	batch     = 4       // the fewest seeds that run together
	seedBlock = 100_000 // fresh seeds start at a multiple of this
	quickHits = 8       // end the measurement of a plan that is known to hit in most runs
)

// A Meter runs fault plans within a budget. It uses no seed twice, so the luck that selected a plan does not enter its
// measurement. On a deterministic subject, the results do not depend on the machine.
type Meter struct {
	Hit      func(*labs.Run) bool         // reports whether a run shows the bug; calls do not overlap
	Seed     uint64                       // is known to fail; the meter uses distant seeds
	Budget   time.Duration                // for all runs of the meter; see cost
	Progress func(stage string, runs int) // may be nil

	runs     int
	spent    time.Duration
	frequent bool // Improve has found a plan that hits in most runs
}

// DefaultBudget returns the budget for a subject with these traits.
func DefaultBudget(t labs.Traits) time.Duration {
	if t.Costly() {
		return 10 * time.Minute
	}
	return 2 * time.Minute
}

// cost estimates how long a run takes on one processor. It reads no clock.
func cost(run *labs.Run) time.Duration {
	const realStart, processStart = 5 * time.Second, 20 * time.Millisecond
	switch t := run.Traits(); {
	case !t.Deterministic:
		return realStart + run.History.End
	case t.Kernel:
		return run.Work() + time.Duration(len(run.Topology.Members)+1)*processStart
	}
	return run.Work()
}

// A Sample sums up runs of one plan.
type Sample struct {
	Rate
	Signatures []string // of the runs that hit

	cost        time.Duration
	ineffective int       // runs that were unknown as a whole, as when a fault never took effect
	others      []string  // the signatures of the runs that did not hit
	example     *labs.Run // the first hit
}

func (s *Sample) add(other Sample) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	s.Hits += other.Hits
	s.Runs += other.Runs
	s.cost += other.cost
	s.ineffective += other.ineffective
	s.Signatures = union(s.Signatures, other.Signatures)
	s.others = union(s.others, other.others)
	if s.example == nil {
		s.example = other.example
	}
}

// NeededSeeds is like [Rate.Needed], but adds seeds if many runs were unknown, since those do not count for the power.
func (s *Sample) NeededSeeds() int {
	if 4*s.ineffective <= s.Runs {
		return s.Needed()
	}
	return s.Needed() * s.Runs / max(s.Runs-s.ineffective, s.Hits)
}

// Affordable returns how many runs like those of the sample fit into a budget, from 1 to MaxRuns.
func (s *Sample) Affordable(budget time.Duration) int {
	each := s.cost / time.Duration(max(s.Runs, 1))
	return int(min(max(budget/max(each, 1), 1), MaxRuns))
}

// run runs a plan with n fresh seeds, and returns one sample for each seed.
func (m *Meter) run(ctx context.Context, stage string, lab labs.Lab, o labs.Options, n int) ([]Sample, error) {
	o.Seed = (m.Seed/seedBlock%9+1)*seedBlock + uint64(m.runs)
	o.Record.Brief, o.Set = true, labs.SetOptions{}
	all := slices.Repeat([]Sample{{Runs: 1}}, n) // a system that does not start counts as a miss
	var mu sync.Mutex
	_, err := labs.DoSet(ctx, lab, o, n, func(run *labs.Run) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		s := &all[run.Options.Seed-o.Seed]
		s.cost = cost(run)
		m.spent += s.cost
		if run.Whole == history.Undetermined || run.Ineffective != "" {
			s.ineffective = 1
		}
		if m.Hit(run) {
			s.Hits, s.Signatures, s.example = 1, run.Signatures(), run
		} else {
			s.others = run.Signatures()
		}
		return "", nil
	}, func(labs.Line) {
		m.runs++
		if m.Progress != nil {
			m.Progress(stage, m.runs)
		}
	})
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return all, err
}

// Measure runs a plan with fresh seeds, until it has enough hits or the budget is used up.
func (m *Meter) Measure(ctx context.Context, lab labs.Lab, o labs.Options) (s Sample, err error) {
	wanted, n := EnoughHits, batch
	if m.frequent || o.Real {
		wanted = quickHits
	}
	for s.Runs == 0 || s.Hits < wanted && s.Runs < MaxRuns && m.spent < m.Budget {
		if o.Real {
			n = 1
		}
		runs, err := m.run(ctx, "measuring the hit rate", lab, o, n)
		if err != nil {
			return Sample{}, err
		}
		for _, run := range runs {
			if s.Hits < wanted {
				s.add(run)
			}
		}
		n = min(max(wanted-s.Hits, batch), s.Affordable(m.Budget-m.spent), MaxRuns-s.Runs)
	}
	return s, nil
}
