package store

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"faultlab/internal/ownrun"
	"faultlab/labs"
)

// A Journal is the unfinished folder of a run in progress, TIME-SEED-unfinished.
type Journal struct {
	labs.Journal
	store Store

	mu       sync.Mutex
	dir      string // "" until the folder exists
	previous string // the last run before then; "" if there was none
}

// Journal returns the journal of a run. Its folder becomes the last run, so that no command takes an earlier run for one
// that was killed. The folder is then passed to created.
func (s Store) Journal(lab string, seed uint64, created func(dir string)) *Journal {
	j := &Journal{store: s}
	j.Path, j.Origin = s.path(lab, fmt.Sprint(seed, "-unfinished")), labs.Origin{Started: s.Started, Build: s.Build}
	j.Created = func(dir string) {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.dir, j.previous = dir, s.latestTarget()
		_ = s.SetLatest(dir) // the folder can be found without it
		ownrun.Folder{Dir: dir}.Mark()
		created(dir)
	}
	return j
}

// Dir returns the folder, or "" if it has not been created.
func (j *Journal) Dir() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.dir
}

// Discard removes the folder of a run that has ended and will not be saved. The previous run becomes the last run again,
// unless another command has saved one since.
func (j *Journal) Discard() {
	dir := j.Dir()
	if dir == "" {
		return
	}
	if s := j.store; s.latestTarget() == filepath.Clean(dir) && (j.previous == "" || s.SetLatest(j.previous) != nil) {
		os.Remove(filepath.Join(s.Dir, latest))
	}
	os.RemoveAll(dir)
}
