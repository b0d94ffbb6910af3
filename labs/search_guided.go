package labs

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"faultlab/internal/turns"
	"faultlab/labs/internal/guidance"
)

// A guidedSearch is the coverage-guided search of a set. It tracks what each run reaches, and makes some later runs mutate the faults
// of runs that reached something new: a probe, a pair of consecutive probes, or a block of instrumented code.
//
// Runs are grouped into blocks of searchBlock. A run depends only on earlier blocks, excluding the one just before its own. A set
// is therefore the same at any degree of parallelism, and no run waits long.
type guidedSearch struct {
	batch   *guidance.Batch  // its field Parents comes from a campaign, if the set is part of one
	turns   func() turns.Row // of the subject
	mutates bool
	corpus  guidance.Corpus
	reached map[string]bool

	mu      sync.Mutex
	parents [][]guidance.Lineage // by finished block: the runs to mutate after it
}

const searchBlock = 16

// A probeTrail records the pairs of probes that were reached consecutively. Each probe is also recorded alone, paired with "".
type probeTrail struct {
	last  string
	pairs map[[2]string]bool
}

func (t *probeTrail) add(probe string) {
	if probe == t.last {
		return
	}
	if t.pairs == nil {
		t.pairs = map[[2]string]bool{}
	}
	t.pairs[[2]string{"", probe}] = true
	t.pairs[[2]string{t.last, probe}] = true
	t.last = probe
}

// usesGuidedSearch reports whether later seeds of a multi-seed run may mutate the fault schedules of earlier seeds.
// That requires a deterministic runtime, and faults that the lab chooses rather than the user.
func (o Options) usesGuidedSearch(lab Lab) bool {
	all := len(o.Nemesis) == 0 || slices.Equal(o.Nemesis, []string{"all"})
	explored := lab.Traits(o).policy().Events && slices.Equal(o.Nemesis, []string{stepped})
	return !o.Real && o.Plan == nil && len(o.Vary) == 0 && (all || explored)
}

// newGuidedSearch returns the search of a set whose runs share the options and the topology of shared.
func newGuidedSearch(ctx context.Context, lab Lab, o Options, shared *Run) *guidedSearch {
	s := &guidedSearch{batch: cmp.Or(guidance.BatchOf(ctx), &guidance.Batch{}), reached: map[string]bool{}}
	s.mutates = o.usesGuidedSearch(lab)
	s.batch.Guided = s.mutates || slices.Contains(o.Nemesis, swept)
	s.turns = sync.OnceValue(func() (row turns.Row) {
		row = turns.Other // if no cluster starts; the runs report why
		defer Recover(new(error))
		if cluster, release, err := shared.Options.unstarted(lab, shared.Topology); err == nil {
			defer release()
			row = turnsOf(lab, shared.Options, lab.ground(shared.Topology, shared.Options), cluster)
		}
		return row
	})
	return s
}

// vary returns Options.Vary for run i. It mutates the runs that a campaign selected, or else waits for the blocks that
// run i depends on.
func (r *runner) vary(i int) []uint64 {
	s, seed := r.search, r.o.Seed+uint64(i)
	if !s.mutates || r.o.Set.Offset+i < 2*searchBlock || !s.turns().Mutates(seed) {
		return r.o.Vary
	}
	parents := s.batch.Parents
	if known := i/searchBlock - 1; len(parents) == 0 && known > 0 {
		if _, ok := r.finished.await(known * searchBlock); ok {
			s.mu.Lock()
			parents = s.parents[known-1]
			s.mu.Unlock()
		}
	}
	if len(parents) == 0 {
		return nil
	}
	return slices.Clone(parents[generator(seed, "parent").IntN(len(parents))])
}

// features returns what a run with the options o has reached.
func (run *Run) features(o Options) guidance.Run {
	found := guidance.Run{Lineage: append(slices.Clip(o.Vary), o.Seed)}
	for pair := range run.trail.pairs {
		found.Pairs = append(found.Pairs, guidance.Pair(pair[0], pair[1]))
	}
	slices.Sort(found.Pairs)
	if run.Coverage != nil {
		found.Blocks = run.Coverage.Reached
	}
	return found
}

// learn adds run i to the corpus, and to the report to the campaign. It must be called in run order.
func (s *guidedSearch) learn(i int, out runOutcome) {
	for probe := range out.reached {
		s.reached[probe] = true
	}
	s.batch.Found = append(s.batch.Found, s.corpus.Unseen(out.features)...)
	s.corpus.Add(out.features)
	if (i+1)%searchBlock == 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.parents = append(s.parents, s.corpus.Parents())
	}
}

// splitProbes splits the probes into those that some run reached and those that none did. Both lists are sorted.
func (s *guidedSearch) splitProbes(probes []string) (reached, unreached []string) {
	for _, p := range slices.Sorted(slices.Values(probes)) {
		if s.reached[p] {
			reached = append(reached, p)
		} else {
			unreached = append(unreached, p)
		}
	}
	return reached, unreached
}
