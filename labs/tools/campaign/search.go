package campaign

import (
	"cmp"
	"context"
	"fmt"

	"faultlab/internal/coverage"
	"faultlab/internal/sites"
	"faultlab/labs"
	"faultlab/labs/internal/coverfiles"
	"faultlab/labs/internal/guidance"
)

// This file extends the search of a set over the batches of a campaign. The guidance of a batch depends on its number
// and on the results of earlier batches, and not on which workers finish first.

const (
	unguidedBatches = 8    // the first batches wait for no results
	lagMax          = 1024 // the most batches that can be in progress under guidance
	tableEvery      = 64   // batches between two tables of sites that the leader keeps, after as many first ones

)

// guidedBy returns the number of first batches whose results guide batch n. The lag grows, so that a longer campaign
// can occupy more workers.
func guidedBy(n int) int {
	if n < unguidedBatches {
		return 0
	}
	return max(n/2, n-lagMax)
}

// offset returns the number of seeds before batch n. The runs whose faults are planned are all in the first batch,
// because each plan depends on the verdicts before it.
func (c *Campaign) offset(n int) int {
	first := c.Portion
	if (c.Nemesis == "all" || c.Nemesis == "swarm") && c.Bug == "" && !c.realTime() {
		first = max(first, guidance.Planned)
	}
	if n == 0 {
		return 0
	}
	return min(first+(n-1)*c.Portion, c.Seeds)
}

// realTime reports whether the runs cannot be repeated exactly.
func (c *Campaign) realTime() bool { return !labs.Lab{}.Traits(labs.Options{On: c.On}).Deterministic }

// A search adds up the call sites and the coverage that workers report, in the order of the batches.
type search struct {
	corpus guidance.Corpus
	guided bool                   // see guidance.Batch
	early  map[int]guidance.Batch // by batch: results that wait for those of earlier batches
	sites  sites.Table            // of the batches that have been added
	tables []sites.Table          // tables[n] has the sites of the first n batches, or of fewer if n is large
}

func newSearch() *search {
	return &search{early: map[int]guidance.Batch{}, tables: make([]sites.Table, 1)}
}

func (s *search) add(r *Result) {
	b := *cmp.Or(r.Search, &guidance.Batch{})
	b.Sites = cmp.Or(r.Sum.Activity, &labs.Activity{}).Sites
	s.guided = s.guided || b.Guided
	s.early[r.Number] = b
	for next := len(s.tables) - 1; ; next++ {
		batch, arrived := s.early[next]
		if !arrived {
			return
		}
		delete(s.early, next)
		for _, run := range batch.Found {
			s.corpus.Add(run)
		}
		s.sites = s.sites.Plus(batch.Sites)
		if next < tableEvery || next%tableEvery == 0 {
			s.tables = append(s.tables, s.sites)
		} else {
			s.tables = append(s.tables, s.tables[next])
		}
	}
}

// ready reports whether the results that guide batch n have arrived.
func (s *search) ready(n int) bool { return !s.guided || guidedBy(n) < len(s.tables) }

// Do runs the seeds of a batch with the options that all runs share. keep is as in [labs.DoSet]. If an error
// follows a failed run, the result has the runs before the error.
func (t Task) Do(ctx context.Context, lab labs.Lab, o labs.Options, keep func(*labs.Run) (string, error)) (Result, error) {
	batch := &guidance.Batch{Sites: t.Sites}
	o.Seed, o.Record.Brief = t.Seed, true
	o.Set.Cover = true
	o.Set.Offset = t.Offset
	set, err := labs.DoSet(guidance.WithBatch(ctx, batch), lab, o, t.Seeds, keep, nil)
	if set == nil {
		return Result{}, err
	}
	batch.Sites = nil
	return Result{Sum: set.Sum, Search: batch}, err
}

// cover saves the code coverage of all runs. Workers send one bit per block. The positions of the blocks could exceed
// the size of a message, so they come from a local run.
func (l *Leader) cover(ctx context.Context) error {
	corpus := &l.search.corpus
	if l.Repeat == nil || len(corpus.Witnesses) == 0 {
		return nil
	}
	all := &coverage.Profile{Reached: coverage.Reached{}}
	for _, lineage := range corpus.Witnesses {
		last := len(lineage) - 1
		run, err := l.Repeat(ctx, lineage[last], lineage[:last])
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("repeat seed %d for the code coverage: %w", lineage[last], err)
		}
		all.Merge(cmp.Or(run.Coverage, &coverage.Profile{}))
	}
	all.Reached.Add(corpus.Blocks)
	l.Campaign.Coverage = new(all.Count())
	return coverfiles.Save(l.Dir, all, true)
}
