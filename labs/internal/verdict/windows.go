package verdict

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// This file classifies single faults.

// FaultName returns a fault's kind with its form, as in "kill:all".
func FaultName(kind, form string) string {
	if form == "" {
		return kind
	}
	return kind + ":" + form
}

// NamesClientFault reports whether an entry of --nemesis names a fault of the kind nemesis.Client.
func NamesClientFault(spec string) bool { return strings.HasPrefix(spec+":", nemesis.Client+":") }

// NamesTypes reports whether an entry of --nemesis selects types of message.
func NamesTypes(specs []string) bool {
	return slices.ContainsFunc(specs, func(spec string) bool { return strings.Contains(spec, ":types=") })
}

// HitsSystem reports whether a fault took effect, and did more than change the load.
func HitsSystem(w history.Window) bool {
	return w.Took && w.Kind != nemesis.Client && FaultName(w.Kind, w.Form) != nemesis.ManualIdle
}

// shadowed reports whether all targets of a fault were already down because of other faults. Such a fault counts as
// effective.
func shadowed(w history.Window, windows []history.Window) bool {
	for _, id := range w.Nodes {
		keepsDown := func(v history.Window) bool {
			covers := v.Start <= w.Start && w.Start < v.End && slices.Contains(v.Down, id)
			return covers && (v.Took || v.Start < w.Start && shadowed(v, windows))
		}
		if !slices.ContainsFunc(windows, keepsDown) {
			return false
		}
	}
	return len(w.Nodes) > 0
}

// blockedByTypes reports whether w is an admin operation that overlaps a fault that hit some types of message. The
// operation then need not complete.
func blockedByTypes(w history.Window, windows []history.Window) bool {
	blocks := func(v history.Window) bool { return len(v.Types) > 0 && v.Took && v.Start < w.End && w.Start < v.End }
	return (judging.Administers | judging.Reconfigures).Has(w.Kind) && slices.ContainsFunc(windows, blocks)
}

// samplesTypes reports whether w names only random samples of message types, which may all be absent from the traffic.
func samplesTypes(w history.Window) bool {
	named := func(text string) bool { return !strings.Contains(text, spelling.SampleSeparator) }
	return len(w.Types) > 0 && !slices.ContainsFunc(w.Types, named)
}

func administrative(g nemesis.Ground, w history.Window) bool {
	return g.Administrative(nemesis.Fault{Kind: w.Kind, Form: w.Form})
}

// disturbedFor is how long after its end a fault is still accepted as the cause of a failed admin operation.
const disturbedFor = 15 * time.Second

// excused returns the fault windows, adjusted for [ineffective]. An admin fault counts as effective if its calls
// succeeded, or if another fault explains their failure: an operation that a partition made fail also tests the system.
// Unless the faults come from a plan, a fault that found no leader also counts as effective if it follows an admin
// fault, which may have deposed the leader.
func excused(g nemesis.Ground, windows []history.Window, plan bool) []history.Window {
	all := slices.Clone(windows)
	for i, w := range windows {
		disturbs := func(v history.Window) bool {
			other := v.Kind != w.Kind || v.Form != w.Form
			return other && v.Took && v.Start <= w.Felt().End && w.Start < v.Felt().End+disturbedFor
		}
		tried := len(w.Nodes) > 0 || w.Role != "" // otherwise its event did not happen
		switch {
		case tried && w.Why != "" && administrative(g, w):
			// Two functions that always fail must not excuse each other.
			all[i].Took = slices.ContainsFunc(windows, func(v history.Window) bool { return disturbs(v) && (v.Why == "" || !administrative(g, v)) })
		case !plan && !w.Took && w.Role != "" && len(w.Nodes) == 0:
			all[i].Took = slices.ContainsFunc(windows, func(v history.Window) bool { return administrative(g, v) && disturbs(v) })
		}
	}
	return all
}
