package store

import (
	"maps"
	"os"
	"slices"
	"sync"

	"faultlab/checker/history"
	"faultlab/labs"
)

// KeepFirst implements "--keep first" for a multi-seed run. For each guarantee and verdict, it tracks the run with the
// lowest seed.
type KeepFirst struct {
	mu     sync.Mutex
	lowest map[outcome]uint64 // among the runs that have ended

	dropped map[uint64]bool // seeds whose folders were removed
}

// An outcome is a verdict on a guarantee or a signature, or on the run as a whole if id is "".
type outcome struct {
	verdict history.Verdict
	id      string
}

// Wants records a finished run, and reports whether the run may have the lowest seed for some guarantee and verdict. If
// not, the caller can skip writing the run's folder and report, which cost more than the run itself. Wants is safe for
// concurrent use.
func (f *KeepFirst) Wants(run *labs.Run) bool {
	var found []outcome
	for _, j := range run.Judged {
		if j.Verdict == run.Verdict && j.Tier != labs.TierAdvisory {
			found = append(found, outcome{j.Verdict, j.ID})
		}
	}
	for _, signature := range run.Signatures() {
		found = append(found, outcome{run.Verdict, signature})
	}
	if run.Reason != "" && run.Whole == run.Verdict {
		found = append(found, outcome{run.Verdict, ""})
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lowest == nil {
		f.lowest = map[outcome]uint64{}
	}
	first := false
	for _, it := range found {
		if seed, known := f.lowest[it]; !known || run.Options.Seed < seed {
			f.lowest[it], first = run.Options.Seed, true
		}
	}
	return first
}

// Prune is called with each run in seed order. It removes the run's folder if a run with a lower seed ended later and
// displaced it.
func (f *KeepFirst) Prune(l labs.Line) {
	f.mu.Lock()
	first := slices.Contains(slices.Collect(maps.Values(f.lowest)), l.Seed)
	f.mu.Unlock()
	if !first && l.Folder != "" && os.RemoveAll(l.Folder) == nil {
		if f.dropped == nil {
			f.dropped = map[uint64]bool{}
		}
		f.dropped[l.Seed] = true
	}
}

// Removed reports whether Prune removed the folder of a seed. Call it after all runs have ended.
func (f *KeepFirst) Removed(seed uint64) bool { return f.dropped[seed] }
