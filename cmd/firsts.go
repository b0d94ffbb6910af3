package cmd

import (
	"maps"
	"os"
	"slices"
	"sync"

	"faultlab/checker/history"
	"faultlab/labs"
)

// firsts keeps, of the runs of a set, those that are the first by seed to get a verdict on a promise.
type firsts struct {
	mu     sync.Mutex
	lowest map[failing]uint64 // the lowest seed with it, of the runs that have ended

	dropped map[uint64]bool // seeds whose folders were removed
}

// A failing is a verdict on a promise; with the id "" on the run as a whole.
type failing struct {
	verdict history.Verdict
	id      string
}

// may notes a run that has ended, and says whether it can be one of the first. Of one that cannot, no folder need be written
// and no page built, which cost more than the run did. It is called from several goroutines.
func (f *firsts) may(run *labs.Run) bool {
	var found []failing
	for _, j := range run.Judged {
		if j.Verdict == run.Verdict && j.Tier != labs.TierAdvisory {
			found = append(found, failing{j.Verdict, j.ID})
		}
	}
	if run.Reason != "" && run.Whole == run.Verdict {
		found = append(found, failing{run.Verdict, ""})
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lowest == nil {
		f.lowest = map[failing]uint64{}
	}
	first := false
	for _, it := range found {
		if seed, known := f.lowest[it]; !known || run.Options.Seed < seed {
			f.lowest[it], first = run.Options.Seed, true
		}
	}
	return first
}

// see is told of the runs in the order of seeds. It removes the folder of one that a run of a lower seed, which ended later,
// has displaced.
func (f *firsts) see(l labs.Line) {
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
