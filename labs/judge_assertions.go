package labs

import (
	"context"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// This file handles assertions: guarantees that the system under test states in its own code. They are not known before
// a run, and may differ from seed to seed.

// Assertions turns the assertions that a system reports as events into guarantees.
type Assertions interface {
	// In returns a guarantee for each assertion of a history. Each has Asserted set, and has the same id in every run.
	In(*history.History) []Guarantee
	// Named reports whether id is a possible id of an assertion. In the returned guarantee, only the fields ID,
	// Asserted and Once are set.
	Named(id string) (Guarantee, bool)
}

// An evaluator is an [Assertions] that calls the cluster to evaluate assertions, and reports the results as events.
type evaluator interface {
	// Evaluate starts the calls. ends returns when the load and the final reads ended, or 0 before that. After the final
	// reads, the run continues until done returns true.
	Evaluate(c Cluster, h *history.History, o nodes.Observer, ends func() (load, reads time.Duration)) (done func() bool)
}

// startAssertions starts the lab's [evaluator], if it has one.
func (e *engine) startAssertions() {
	a, evaluates := e.lab.Internal.Assertions.(evaluator)
	if evaluates {
		e.evaluated = a.Evaluate(e.cluster, e.h, e, func() (load, reads time.Duration) { return e.loadEnd, e.readsEnd })
	}
}

// finishAssertions runs the cluster after the final reads, until the lab's [evaluator] is done.
func (e *engine) finishAssertions(ctx context.Context, end time.Duration) (err error) {
	e.readsEnd = e.cluster.Now()
	pending := func() bool { return e.phase == history.Final && e.evaluated != nil && !e.evaluated() }
	for err == nil && pending() && ctx.Err() == nil && !e.tooManyCrashes() {
		err = e.step(e.cluster.Now()+checkInterval, end)
	}
	return err
}

// Assertion is like [Assertions.Named], and reports false for a lab without assertions.
func (lab Lab) Assertion(id string) (Guarantee, bool) {
	if lab.Internal.Assertions == nil {
		return Guarantee{}, false
	}
	return lab.Internal.Assertions.Named(id)
}
