// Package checker decides whether a history of client operations satisfies a guarantee.
//
// A [Checker] turns a [history.History] into a [history.Result], which has a verdict and its reason. A checker has no
// access to nodes or clocks, and sees a fault only as a [history.Window]. It therefore works with the history of any
// system.
//
// To check your own requests and replies, record them with a [history.Recorder], fill in a checker's struct, and call
// its Check method. Most checkers have a View function, which translates an operation into the checker's own types:
//
//	unique := checker.Unique[int]{View: func(op *history.Op) (int, bool) { n, ok := op.Out.(int); return n, ok }}
//	result := unique.Check(recorder.History())
//
// These are the main checkers:
//   - [Linearizable] checks objects against a sequential model.
//   - [Isolation] checks transactions against an isolation level.
//   - [Durable] checks that no acknowledged append is lost.
//   - [Availability] checks that requests are served during faults, and [Recovery] that they are served afterwards.
//   - [Func] turns your own function into a checker.
//
// To check a file in Jepsen's format, find a [Model] with [ModelNamed], and pass the operations from [history.ReadAny]
// to [Model.Judge]. The command "lab check --model" uses these models.
package checker

import "faultlab/checker/history"

// A Checker turns a history into a result. It never modifies the history. The same history gives a byte-identical result on
// any machine, because budgets are counted in steps and not in seconds.
type Checker interface {
	Check(h *history.History) history.Result
}

// Func adapts a function to the Checker interface.
type Func func(h *history.History) history.Result

// Check calls f.
func (f Func) Check(h *history.History) history.Result { return f(h) }
