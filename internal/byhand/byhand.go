// Package byhand describes the runs in which a person sent requests or stopped the load, as in the playground. A history
// records those actions among its faults, so the number of its windows is not the number of its faults.
package byhand

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// The stored names of nemesis.ManualRequest and nemesis.ManualIdle.
const (
	request = "manual:request"
	idle    = "manual:idle"
)

// Summary returns a text such as "1 fault, 2 requests by hand, and 60 s of load that lab added". It counts the actions
// that took effect. It returns "" if no person sent a request or stopped the load, or if h is nil.
func Summary(h *history.History) string {
	if h == nil {
		return ""
	}
	var faults, requests int
	var pauses []history.Window
	for _, w := range h.Windows {
		switch name := w.Kind + ":" + w.Form; {
		case !w.Took, name == idle && w.Thin: // lab generates idle periods with a thinned load
		case name == request:
			requests++
		case name == idle:
			pauses = append(pauses, w)
		default:
			faults++
		}
	}
	if requests == 0 && len(pauses) == 0 {
		return ""
	}
	text := plural.Count(faults, "fault") + ", " + plural.Count(requests, "request") + " by hand"
	if added := load(h, pauses).Round(time.Second); added > 0 {
		text += fmt.Sprintf(", and %.0f s of load that lab added", added.Seconds())
	}
	return text
}

// load returns the time from the first request to the last one before the final reads, without the pauses. The pauses
// must be sorted by their start, and may overlap.
func load(h *history.History, pauses []history.Window) (total time.Duration) {
	var end time.Duration
	for _, op := range slices.Backward(h.Ops) {
		if op.Phase != history.Final {
			end = op.Call
			break
		}
	}
	if end == 0 {
		return 0
	}
	from := h.Ops[0].Call
	for _, w := range pauses {
		total += max(0, min(w.Start, end)-from)
		from = max(from, w.End)
	}
	return total + max(0, end-from)
}
