package verdict

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// DoubtLead starts the clause that says why a failure is doubted.
const DoubtLead = "; this failure is doubted, because "

// Interference has the events of the test itself that could have caused a failure.
type Interference struct {
	Calls   []nodes.UnsupportedCall
	Use     string // of a run from an earlier version, which did not record the effects of its calls; may be ""
	Windows []history.Window
}

// WithViolation returns the clause that doubts a violation which was evident at that time, or "". A critical call or a failed
// fault can cause a later violation of safety. A fatal call only takes a node down, which safety guarantees must tolerate.
// Either kind of call puts violations of other guarantees in doubt, whenever they occur.
func (i Interference) WithViolation(safety bool, evident time.Duration) string {
	doubt := i.ofCall(func(c nodes.UnsupportedCall) bool {
		if safety {
			return c.Critical && c.At <= evident
		}
		return c.Critical || c.Fatal
	})
	failedBefore := func(w history.Window) bool { return w.Failed && w.Start <= evident }
	if doubt == "" && safety && slices.ContainsFunc(i.Windows, failedBefore) {
		return DoubtLead + "a user-defined fault had failed, and may have left the system in an unintended state"
	}
	return doubt
}

// WithCrash is like WithViolation for a node that broke.
func (i Interference) WithCrash(b *nodes.Broken) string {
	return i.ofCall(func(c nodes.UnsupportedCall) bool { return c.At <= b.At && (c.Critical || c.Fatal && c.Node == b.Node) })
}

func (i Interference) ofCall(couldCause func(nodes.UnsupportedCall) bool) string {
	if n := slices.IndexFunc(i.Calls, couldCause); n >= 0 {
		return DoubtLead + i.Calls[n].String()
	}
	if i.Calls == nil && i.Use != "" {
		return DoubtLead + i.Use
	}
	return ""
}
