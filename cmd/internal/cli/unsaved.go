package cli

import (
	"cmp"
	"errors"
	"sync"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/store"
)

// unsavedResults holds the first error of saving a result until the command ends, so that a full disk hides no verdict.
// Its methods are safe for concurrent use.
type unsavedResults struct {
	mu       sync.Mutex
	err      error
	journals []*store.Journal // of the command's runs
}

// openOutput opens the outputs of a command. A file that cannot be written becomes an unsaved result.
func (a *app) openOutput(out *output.Writer) error {
	out.Unwritten = a.unsaved.note
	return out.Open(a.out, a.screen)
}

// note records an error of saving a result. It does nothing if err is nil.
func (u *unsavedResults) note(err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.err = cmp.Or(u.err, err)
}

// folder takes the results of a function that saves a folder. It notes the error, and returns the folder or "".
func (u *unsavedResults) folder(dir string, err error) string {
	u.note(err)
	return dir
}

// addJournal records the unfinished folder of a run that has ended, which is removed if a result cannot be saved.
func (u *unsavedResults) addJournal(j *store.Journal) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.journals = append(u.journals, j)
}

// conclude adds the noted error to the error of a command. A failure keeps its exit status.
func (u *unsavedResults) conclude(result error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.err == nil {
		return result
	}
	for _, j := range u.journals {
		j.Discard()
	}
	verdict, isVerdict := errors.AsType[silentExit](result)
	switch {
	case result != nil && !isVerdict:
		return &statusError{exitStatus(result), errors.Join(result, u.err)}
	case verdict.status == Failed:
		return &statusError{Failed, u.err}
	}
	return u.err
}
