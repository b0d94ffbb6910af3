package hitrate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
)

// This file searches for the plan with the most hits per cost. In each round, variants of the best plan race against it.

const (
	maxRounds = 4
	fewHits   = 3    // with fewer, a plan's rate is mostly noise
	raceHits  = 8    // of the leading plan end a round
	margin    = 1.25 // by this factor a variant must beat the best plan
	maxBatch  = 32   // runs of one plan before the plans are compared again
)

// A candidate is a plan with the runs that it has had.
type candidate struct {
	Sample
	o labs.Options
}

// score returns the hits per cost. Its logarithm accounts for the runs that would have shown the bug more than once.
func (c *candidate) score() float64 {
	rate := float64(c.Hits) / float64(c.Runs+1)
	return -math.Log1p(-rate) * float64(c.Runs) / float64(max(c.cost, 1))
}

// unsafe reports whether c might not pass once the bug is fixed: its faults often have no effect, or a run without the
// bug's signature violates a guarantee that the bug is not known to violate.
func (c *candidate) unsafe(symptoms labs.Known) bool {
	return 4*c.ineffective > c.Runs || len(symptoms.New(c.others)) > 0
}

// Improve searches for a plan that hits more often for its cost than that of least, which was shrunk from original.
// It returns a run of that plan that shows the bug, or nil if it found no better plan. It leaves about half of the
// budget, and ends as soon as most runs hit.
func (m *Meter) Improve(ctx context.Context, lab labs.Lab, least, original *labs.Run) (*labs.Run, error) {
	first := &candidate{o: planned(least)}
	first.example = least
	if err := m.extend(ctx, lab, first, batch); err != nil {
		return nil, err
	}
	var symptoms labs.Known
	for _, signature := range slices.Concat(least.Signatures(), original.Signatures(), first.Signatures, first.others) {
		id, _, _ := strings.Cut(signature, "/")
		symptoms = append(symptoms, labs.KnownFailure{Signature: id + "/*"})
	}
	best, seen := first, map[string]bool{key(first.o): true}
	for round := 0; round < maxRounds && 2*best.Hits <= best.Runs; round++ {
		var rivals []*candidate
		for _, o := range variants(lab, best.o, best.example, planned(original)) {
			o.Actions = least.Options.Actions // also with the faults of the original run
			if _, _, err := labs.Plan(lab, o); err == nil && !seen[key(o)] {
				seen[key(o)] = true
				rivals = append(rivals, &candidate{o: o})
			}
		}
		winner, err := m.race(ctx, lab, best, rivals, symptoms)
		if err != nil {
			return nil, err
		}
		if winner == best {
			break
		}
		best = winner
	}
	m.frequent = 2*best.Hits > best.Runs
	if best == first {
		return nil, nil
	}
	return best.example, nil
}

// race gives the plans equal shares of the cost, and drops those that fall far behind. It returns the winner.
func (m *Meter) race(ctx context.Context, lab labs.Lab, best *candidate, rivals []*candidate,
	symptoms labs.Known) (*candidate, error) {
	for {
		leader, bar := best, margin*best.score()
		rivals = slices.DeleteFunc(rivals, func(c *candidate) bool { return c.unsafe(symptoms) })
		for _, c := range rivals {
			if (c.Hits >= fewHits || best.Hits == 0) && c.score() > bar {
				leader, bar = c, c.score()
			}
		}
		rivals = slices.DeleteFunc(rivals, func(c *candidate) bool {
			expected := leader.score() * float64(c.cost) // hits, if c were as good as the leader
			return leader.Hits >= fewHits && expected >= fewHits && 3*c.score() < leader.score()
		})
		next := slices.MinFunc(append(slices.Clip(rivals), best), func(a, b *candidate) int {
			return cmp.Compare(a.cost, b.cost)
		})
		decided := leader.Hits >= raceHits && 2*next.cost >= leader.cost
		if decided || len(rivals) == 0 || m.spent >= m.Budget/2 || m.runs >= MaxRuns {
			return leader, nil
		}
		share := (m.Budget/2 - m.spent) / time.Duration(len(rivals)+1)
		if err := m.extend(ctx, lab, next, min(max(next.Runs/2, batch), maxBatch, next.Affordable(share))); err != nil {
			return nil, err
		}
	}
}

// extend adds n runs to a candidate's sample.
func (m *Meter) extend(ctx context.Context, lab labs.Lab, c *candidate, n int) error {
	runs, err := m.run(ctx, "improving the plan", lab, c.o, n)
	for _, run := range runs {
		c.add(run)
	}
	return err
}

// planned returns the options with which a regression file would repeat a run.
func planned(run *labs.Run) labs.Options {
	o, _ := run.Again().WithFullLoad()
	o.Nemesis, o.Vary, o.Plan = []string{"plan"}, nil, run.Named()
	o.Start, o.Hooks.Tick = run.Options.Start, run.Options.Hooks.Tick
	return o
}

// key identifies a plan with its load.
func key(o labs.Options) string {
	plan, _ := json.Marshal(o.Plan) // a schedule has only plain data
	return fmt.Sprint(o.Time, o.Clients, o.Rate, o.Settings.Map(), o.Actions, string(plan))
}
