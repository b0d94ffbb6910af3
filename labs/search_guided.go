package labs

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"faultlab/labs/internal/guidance"
)

// A guidedSearch is the coverage-guided search of a set. It tracks what each run reaches, and makes some later runs mutate the faults
// of runs that reached something new: a probe, a pair of consecutive probes, or a block of instrumented code.
//
// Runs are grouped into blocks of searchBlock. A run depends only on earlier blocks, excluding the one just before its own. A set
// is therefore the same at any degree of parallelism, and no run waits long.
type guidedSearch struct {
	first  uint64          // first seed of the set
	offset int             // see SetOptions
	batch  *guidance.Batch // its fields Parents and Turns come from a campaign, if the set is part of one

	mu      sync.Mutex
	runs    []guidance.Run  // the runs that have started
	done    []chan struct{} // by block: closed when all its runs have ended
	over    []int           // by block: the number of runs that have ended
	reached map[string]bool

	// The state of the search, which [guidedSearch.vary] updates in run order.
	absorbed int
	corpus   guidance.Corpus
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

func newGuidedSearch(ctx context.Context, o Options) *guidedSearch {
	batch := cmp.Or(guidance.BatchOf(ctx), &guidance.Batch{})
	return &guidedSearch{first: o.Seed, offset: o.Set.Offset, batch: batch, reached: map[string]bool{}}
}

// begin records the next run and its Options.Vary, before the run starts.
func (s *guidedSearch) begin(vary []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.runs)%searchBlock == 0 {
		s.done, s.over = append(s.done, make(chan struct{})), append(s.over, 0)
	}
	s.runs = append(s.runs, guidance.Run{Lineage: append(slices.Clip(vary), s.first+uint64(len(s.runs)))})
}

// vary returns Options.Vary for run i, or nil if the run generates its own faults. It must be called in run order. It waits for
// the runs that run i depends on.
func (s *guidedSearch) vary(ctx context.Context, i int) []uint64 {
	seed := s.first + uint64(i)
	if s.offset+i < 2*searchBlock {
		return nil
	}
	parents := s.parents(ctx, i/searchBlock-1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(parents) == 0 || !s.batch.Turns.Mutates(seed) { // the run of any parent has shown the row
		return nil
	}
	return slices.Clone(parents[generator(seed, "parent").IntN(len(parents))])
}

// parents returns the runs to mutate: those that a campaign selected, or else those from the known first blocks.
func (s *guidedSearch) parents(ctx context.Context, known int) []guidance.Lineage {
	if len(s.batch.Parents) > 0 {
		return s.batch.Parents
	}
	for block := s.absorbed / searchBlock; block < known; block++ {
		s.mu.Lock()
		done := s.done[block]
		s.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
			return nil
		}
		s.mu.Lock()
		for range searchBlock {
			s.absorb()
		}
		s.mu.Unlock()
	}
	return s.corpus.Parents()
}

// absorb moves the features of the next run to the corpus.
func (s *guidedSearch) absorb() {
	run := s.runs[s.absorbed]
	s.batch.Found = append(s.batch.Found, s.corpus.Unseen(run)...)
	s.corpus.Add(run)
	s.runs[s.absorbed] = guidance.Run{}
	s.absorbed++
}

// finish completes the report to the campaign, if there is one, after all runs have ended.
func (s *guidedSearch) finish(guided bool) {
	s.batch.Guided = guided
	for s.absorbed < len(s.runs) {
		s.absorb()
	}
}

// learn records the coverage of run i when it has ended. run is nil after an error.
func (s *guidedSearch) learn(i int, run *Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if run != nil {
		s.batch.Turns = cmp.Or(run.turns, s.batch.Turns)
		for pair := range run.trail.pairs {
			s.runs[i].Pairs = append(s.runs[i].Pairs, guidance.Pair(pair[0], pair[1]))
		}
		slices.Sort(s.runs[i].Pairs)
		if run.Coverage != nil {
			s.runs[i].Blocks = run.Coverage.Reached
		}
	}
	block := i / searchBlock
	if s.over[block]++; s.over[block] == searchBlock {
		close(s.done[block])
	}
}

// reach records the probes that one run reached, for a run that is included in the reported results.
func (s *guidedSearch) reach(probes map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for probe := range probes {
		s.reached[probe] = true
	}
}

// splitProbes splits the probes into those that some run reached and those that none did. Both lists are sorted.
func (s *guidedSearch) splitProbes(probes []string) (reached, unreached []string) {
	for _, p := range probes {
		if s.reached[p] {
			reached = append(reached, p)
		} else {
			unreached = append(unreached, p)
		}
	}
	slices.Sort(reached)
	slices.Sort(unreached)
	return reached, unreached
}
