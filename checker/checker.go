// Package checker checks histories. It does not depend on how a history was produced: it has no access to nodes or
// clocks, and sees a fault only as a [history.Window]. Each file holds one checker. A checker's View function
// translates the requests and replies of the system under test into the checker's own types.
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
