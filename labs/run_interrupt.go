package labs

import (
	"context"
	"errors"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
)

// gracePeriod is how long an interrupted run waits for its simulation, and then again for its checkers.
const gracePeriod = 2 * time.Second

var errAbandoned = errors.New("abandoned after an interrupt")

// abandonable calls the function do and returns its error; a panic is returned as a *Crash. If ctx has ended and the
// function does not return within [gracePeriod], abandonable returns errAbandoned. The function then keeps running in
// the background, so the caller must not use any data that it modifies. If patient is not nil,
// abandonable calls it instead, and keeps waiting.
func abandonable(ctx context.Context, patient func(), do func() error) error {
	if ctx.Done() == nil {
		return do()
	}
	done := make(chan error, 1)
	go func() {
		err := errors.New("the run's goroutine exited") // by runtime.Goexit, in a test that failed
		defer func() { done <- err }()
		defer Recover(&err)
		err = do()
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(gracePeriod):
	}
	if patient == nil {
		return errAbandoned
	}
	patient()
	return <-done
}

// unjudged sets the verdict of a run, and of each of its guarantees, to unknown. The parameter why becomes the reason
// of the whole run.
func (run *Run) unjudged(lab Lab, why string) { run.unjudgedAs(lab, why, "interrupted") }

// unjudgedAs is like unjudged. The parameter each is the reason of every guarantee.
func (run *Run) unjudgedAs(lab Lab, why, each string) {
	run.overrule(cause.Incomplete, why)
	for _, g := range run.guarantees(lab) {
		run.Judged = append(run.Judged, Judged{g, history.Result{Reason: each}.Because(cause.Incomplete)})
	}
}
