package judging

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nemesis"
)

// Planned returns the kind, the form and the times of the window that a fault has if it is injected as scheduled.
func Planned(f nemesis.Fault) history.Window {
	return history.Window{Kind: f.Kind, Form: f.Form, Start: f.At, End: f.At + f.For, Every: f.Every}
}

// NodeDown reports whether an active fault keeps a node down, frozen or cut off. It serves as [checker.Availability.During].
func NodeDown(f checker.Faults) bool {
	return slices.ContainsFunc(f.Active, func(w history.Window) bool { return len(w.Down) > 0 || len(w.Cuts) > 0 })
}

// Reordered reports whether a fault reordered messages at some time between from and to. Reordering loses no message, so a
// system stays available under it. But it delays messages, so no deadline for a single request holds under it.
func Reordered(h *history.History, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return reorders(w, from, to) })
}

// ReorderedOn is like [Reordered] for the selected links.
func ReorderedOn(h *history.History, from, to time.Duration, selected func(history.Link) bool) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return reorders(w, from, to) && slices.ContainsFunc(w.Hurts, selected)
	})
}

func reorders(w history.Window, from, to time.Duration) bool {
	return w.Kind == "reorder" && w.Took && w.Start <= to && from <= w.End
}

// Earliest returns the earliest time at which a node may have done what it reported at the given time. A node holds back
// its events until its writes are durable, so a slow disk delays them by the running fsync and by the next one.
func Earliest(h *history.History, node string, reported time.Duration) time.Duration {
	at := reported
	for i := range slices.Backward(h.Windows) {
		w := &h.Windows[i]
		if w.Took && w.FsyncDelay > 0 && w.Start < at && at <= w.EffectEnd() && slices.Contains(w.Nodes, node) {
			at = max(w.Start, at-2*w.FsyncDelay)
		}
	}
	return at
}
