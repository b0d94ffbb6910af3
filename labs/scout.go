package labs

import (
	"context"
	"slices"
	"sync"

	"faultlab/nodes/coverage"
)

// A scout finds out what the runs of a set reach, and has some of the later ones vary the faults of those that reached
// something for the first time: a probe, a probe right after another, or a block of instrumented code.
//
// What a run may know of the others is given by its place in the set: all runs but those of its own block and of the one
// before. So a set is the same however many runs are under way at a time, and none has to wait for long.
type scout struct {
	first uint64 // seed of the set

	mu      sync.Mutex
	runs    []scouted       // those that were begun
	done    []chan struct{} // by block, closed when all its runs are over
	over    []int           // by block: so many are
	reached map[string]bool

	// Of those whose turn it is to be begun, one after another.
	absorbed int
	met      map[[2]string]bool
	blocks   coverage.Reached
	parents  []int
}

const (
	scoutBlock = 16
	varyEvery  = 4 // so many runs have one that varies others: of those whose faults strike at times
	parentsMax = 12
	lineMax    = 6 // so often faults are varied, one change after another
)

// A scouted is what a scout knows of a run.
type scouted struct {
	trail  trail
	blocks coverage.Reached
	vary   []uint64
}

// A trail is which probe was reached right after which other; alone, after "".
type trail struct {
	last  string
	pairs map[[2]string]bool
}

func (t *trail) add(probe string) {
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

// scouts says that the later runs of a set may vary the faults of earlier ones: where all that is drawn is the lab's to say,
// and a run can be done again.
func (o Options) scouts(lab Lab) bool {
	all := len(o.Nemesis) == 0 || slices.Equal(o.Nemesis, []string{"all"})
	explored := lab.Description != nil && slices.Equal(o.Nemesis, []string{stepped})
	return !o.Real && o.Plan == nil && len(o.Vary) == 0 && (all || explored)
}

func newScout(first uint64) *scout {
	return &scout{first: first, reached: map[string]bool{}, met: map[[2]string]bool{}, blocks: coverage.Reached{}}
}

// begin records the next run and its Options.Vary, before the run starts.
func (s *scout) begin(vary []uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.runs)%scoutBlock == 0 {
		s.done, s.over = append(s.done, make(chan struct{})), append(s.over, 0)
	}
	s.runs = append(s.runs, scouted{vary: vary})
}

// vary returns the seeds whose faults run i is to vary, see Options.Vary; none if it is to draw its own. It is called for one run
// after another, and waits for those that this one may know.
func (s *scout) vary(ctx context.Context, i int) []uint64 {
	seed, known := s.first+uint64(i), i/scoutBlock-1
	if seed%varyEvery != varyEvery-1 || known < 1 {
		return nil
	}
	for block := s.absorbed / scoutBlock; block < known; block++ {
		s.mu.Lock()
		done := s.done[block]
		s.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
			return nil
		}
		s.mu.Lock()
		for range scoutBlock {
			s.absorb()
		}
		s.mu.Unlock()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.parents) == 0 {
		return nil
	}
	late := s.parents[max(0, len(s.parents)-parentsMax):]
	parent := late[generator(seed, "parent").IntN(len(late))]
	return append(slices.Clone(s.runs[parent].vary), s.first+uint64(parent))
}

// absorb learns from the next run what it was the first to reach.
func (s *scout) absorb() {
	run := &s.runs[s.absorbed]
	news := s.blocks.Add(run.blocks)
	for pair := range run.trail.pairs {
		news = news || !s.met[pair]
		s.met[pair] = true
	}
	if news && len(run.vary) < lineMax {
		s.parents = append(s.parents, s.absorbed)
	}
	run.trail, run.blocks = trail{}, nil
	s.absorbed++
}

// learn is told of each run when it is over.
func (s *scout) learn(i int, run *Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if run != nil {
		if s.runs[i].trail = run.trail; run.Coverage != nil {
			s.runs[i].blocks = run.Coverage.Reached
		}
	}
	block := i / scoutBlock
	if s.over[block]++; s.over[block] == scoutBlock {
		close(s.done[block])
	}
}

// reach records the probes of a run that the set reports.
func (s *scout) reach(probes map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for probe := range probes {
		s.reached[probe] = true
	}
}

// ever returns which of these probes some run reached, and which none did.
func (s *scout) ever(probes []string) (reached, unreached []string) {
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
