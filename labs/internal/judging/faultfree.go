package judging

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/soften"
)

// FaultFree defines the time in which a check may assume that no fault disturbs the system. When the engine repeats a failed
// check with the stalls, a period that they disturbed is not fault-free either; see [soften.Judge].
type FaultFree struct {
	Of     Class                     // the faults that count
	Only   func(history.Window) bool // narrows Of, for example to the faults of one region; nil: all of them count
	Grace  time.Duration             // how long a fault still counts after it was healed
	Rejoin time.Duration             // replaces Grace, if it is longer, for the faults in [Unseats]
}

// Between reports whether the closed interval [from, to] is fault-free.
func (f FaultFree) Between(h *history.History, from, to time.Duration) bool {
	for _, w := range h.Windows {
		// An admin request that timed out may still take effect.
		if w = w.Felt(); !w.Took && !(Administers|Reconfigures).Has(w.Kind) || w.Start > to || !f.Of.Has(w.Kind) {
			continue
		}
		grace := f.Grace
		if Unseats.Has(w.Kind) {
			grace = max(grace, f.Rejoin)
		}
		if from <= w.End+grace && (f.Only == nil || f.Only(w)) {
			return false
		}
	}
	return f.Of == LosesData || !soften.Disturbed(h, from, to) // a stall loses no data
}

// During reports whether the time from an operation's call to its return is fault-free, and no fault changed its client.
func (f FaultFree) During(h *history.History, op *history.Op) bool {
	return op.ClientFault == "" && f.Between(h, op.Call, op.Return)
}
