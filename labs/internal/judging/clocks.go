package judging

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// unknownClockError stands for the error of a clock fault whose strength the run did not record.
const unknownClockError = 365 * 24 * time.Hour

// ClockError returns upper bounds on how far the injected faults set the clock of one of the given nodes behind and
// ahead of the true time, between from and to. Without nodes, it covers all nodes.
func ClockError(h *history.History, from, to time.Duration, nodes ...string) (behind, ahead time.Duration) {
	for i := range h.Windows {
		w := &h.Windows[i]
		if !w.Took || w.Start > to || w.End < from || !SkewsClocks.Has(w.Kind) {
			continue
		}
		if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(id string) bool { return slices.Contains(w.Nodes, id) }) {
			continue
		}
		if w.ClockOffset == 0 && w.ClockDriftPPM == 0 {
			return unknownClockError, unknownClockError
		}
		drifted := ((min(to, w.End)-w.Start)/1e6 + 1) * time.Duration(w.ClockDriftPPM)
		behind -= min(0, w.ClockOffset) + min(0, drifted)
		ahead += max(0, w.ClockOffset) + max(0, drifted)
	}
	return behind, ahead
}
