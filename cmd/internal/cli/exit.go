package cli

import (
	"errors"
	"fmt"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
)

// A statusError is an error with its exit status. The cause may be the user's input, the machine, or a bug in lab.
type statusError struct {
	status int
	err    error
}

func (f *statusError) Error() string { return f.err.Error() }

func (f *statusError) Unwrap() error { return f.err }

// silentExit is an error that only sets the exit status. The command has already printed its output.
type silentExit struct{ status int }

func (silentExit) Error() string { return "" }

// verdictError returns the error that gives the exit status of a verdict; nil for a pass.
func verdictError(v history.Verdict) error {
	switch v {
	case history.Pass:
		return nil
	case history.Fail:
		return silentExit{Failed}
	}
	return silentExit{Unknown}
}

// exitStatus returns the exit status of an error. If several errors in its chain have one, the outermost decides.
func exitStatus(err error) int {
	explicit, hasStatus := errors.AsType[*statusError](err)
	invalid, isUsage := errors.AsType[*usage.Error](err)
	switch {
	case isUsage && (!hasStatus || errors.Is(invalid, explicit)):
		return Usage
	case hasStatus:
		return explicit.status
	}
	return Internal
}

// withStatus gives an error of package labs its exit status.
func withStatus(err error) error {
	if client, ok := errors.AsType[*compose.ClientError](err); ok { // the steps that led to it are ours, not the user's
		if aborted, ok := errors.AsType[*labs.Aborted](err); ok && aborted.Run.Knobs() != nil {
			return &statusError{Usage, fmt.Errorf("%w\nknobs: %s", client, strings.Join(aborted.Run.Knobs(), " "))}
		}
		return &statusError{Usage, client}
	}
	switch {
	case errors.As(err, new(*labs.Invalid)), errors.As(err, new(*docker.BadImage)),
		errors.As(err, new(*process.Unrunnable)):
		return &statusError{Usage, err}
	case errors.As(err, new(*labs.Unsupported)), errors.As(err, new(*docker.Cannot)), errors.As(err, new(*process.Cannot)),
		errors.As(err, new(*gosim.UnavailableError)), errors.Is(err, grade.ErrCannotJudge):
		return &statusError{Cannot, err}
	}
	return err
}

// disagreementError returns the internal error for a disagreement between the two checkers of linearizability. The
// history is in the folder dir, unless saving it gave the error unsaved.
func disagreementError(err error, dir string, unsaved error) error {
	if unsaved != nil {
		return &statusError{Internal, fmt.Errorf("%v\nthe history could not be saved: %v", err, unsaved)}
	}
	return &statusError{Internal, fmt.Errorf("%v\nthe history is saved in %s; include it in a bug report", err, dir)}
}

// abortedError attaches an exit status to the error of an aborted run. If the run left logs or is a simulation,
// abortedError saves it and returns a *savedError. If the checkers disagree on the run, it moves the whole run into
// the store.
func abortedError(s store.Store, lab labs.Lab, err error) error {
	if disputed, ok := errors.AsType[*labs.Disagreement](err); ok {
		if dir, unsaved := s.Save(disputed.Run, lab); unsaved == nil { // otherwise the temporary copy remains
			disputed.SavedIn(dir)
		}
		return &statusError{Internal, disputed}
	}
	run := (*labs.Aborted)(nil)
	if !errors.As(err, &run) || len(run.Run.Logs) == 0 && !run.Run.Traits().Deterministic {
		return withStatus(err)
	}
	err = withStatus(err)
	dir, unsaved := s.SaveAborted(run, lab)
	if unsaved != nil {
		return fmt.Errorf("%w\nthe logs could not be saved in %s: %v", err, s.Dir, usage.Cause(unsaved))
	}
	return &savedError{err, dir}
}

// A savedError is the error of an aborted run that is saved in a folder.
type savedError struct {
	err error
	dir string
}

func (e *savedError) Error() string { return e.err.Error() + "\nlogs: " + e.dir }

func (e *savedError) Unwrap() error { return e.err }

// abortedRun is like [abortedError], but also makes a saved run the last run, and names the command that repeats it.
func (a *app) abortedRun(s store.Store, lab labs.Lab, err error) error {
	err = abortedError(s, lab, err)
	saved, ok := errors.AsType[*savedError](err)
	if !ok {
		return err
	}
	return errors.Join(fmt.Errorf("%w\nrepeat it: %s", err, a.replayLine(lab, saved.dir)), s.SetLatest(saved.dir))
}
