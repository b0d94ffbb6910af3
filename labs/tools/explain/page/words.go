package page

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/report"
	"faultlab/labs/tools/trace"
)

// This file has the wording that the page shares with the terminal.

// Clock returns a time of the run to a tenth of a millisecond, because the steps of a story are often that close.
func Clock(d time.Duration) string {
	return fmt.Sprintf("%d.%04d s", d/time.Second, d%time.Second/(100*time.Microsecond))
}

// Failed reports whether x explains a failure. The replay of a run that passed may fail on another build.
func Failed(x *explain.Explanation) bool { return x.Original.Failed() }

// Headline says in one sentence how the run ended.
func Headline(x *explain.Explanation) string {
	switch v := x.Violation; {
	case v.ID != "":
		return spelling.Spoken(v.ID, v.Name) + " was violated."
	case !Failed(x) && x.Run.Failed():
		return "The saved run did not fail, but its replay on this build fails."
	case !Failed(x) && x.Run.Verdict == history.Undetermined:
		return "No violation was found, but the verdict is unknown."
	case !Failed(x):
		return "No violation was found."
	case x.Run.FirstCrash() != nil:
		return "Node " + string(x.Run.FirstCrash().Node) + " broke."
	}
	return "The run failed."
}

// Reason returns the evidence of the failure, as a clause.
func Reason(x *explain.Explanation) string {
	if x.Violation.ID != "" {
		return strings.TrimRight(x.Violation.Reason, ". \n")
	}
	return strings.TrimRight(x.Run.Reason, ". \n")
}

// Forwarding returns a sentence if the node that gave the wrong reply had it from another node, and otherwise "".
func Forwarding(s explain.Story) string {
	if s.Forwarder == "" {
		return ""
	}
	return fmt.Sprintf("The request was forwarded, and %s passed on the reply of %s.", s.Forwarder, s.Node)
}

// Reduction says how much smaller the explained run is than the original. It returns "" if the run was not shrunk.
func Reduction(x *explain.Explanation) string {
	var parts []string
	was, is := x.Original.Options, x.Run.Options
	if from, to := len(x.Original.Schedule), len(x.Run.Schedule); from != to {
		parts = append(parts, fmt.Sprintf("faults from %d to %d", from, to))
	}
	if was.Clients != is.Clients {
		parts = append(parts, fmt.Sprintf("clients from %d to %d", was.Clients, is.Clients))
	}
	if was.Time != is.Time {
		parts = append(parts, fmt.Sprintf("fault phase from %s to %s", asFlag(was.Time), asFlag(is.Time)))
	}
	_, partial := is.WithFullLoad()
	if x.Original.History != nil && x.Run.History != nil {
		if from, to := len(x.Original.History.Ops), len(x.Run.History.Ops); partial && to < from {
			parts = append(parts, fmt.Sprintf("operations from %d to %d", from, to))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "shrunk: " + strings.Join(parts, ", ")
}

// asFlag returns a duration as one would type it: "1m", "2.5s".
func asFlag(d time.Duration) string {
	return strings.Replace(d.Round(time.Millisecond).String(), "m0s", "m", 1)
}

// Notes returns one sentence for each omission in the explanation or its trace.
func Notes(x *explain.Explanation) []string {
	notes := slices.Clone(x.Notes)
	if x.Trace != nil {
		for _, note := range x.Trace.Notes {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// KeySteps returns the indexes of the key steps, or of all steps if none is marked.
func KeySteps(steps []explain.Step) (indexes []int) {
	marked := slices.ContainsFunc(steps, func(s explain.Step) bool { return s.Key })
	for i, s := range steps {
		if s.Key || !marked {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// laneNames lists the distinct names of nodes and clients, or gives their number if there are many.
// It states their roles, because a client and a node may have the same name.
func laneNames(lanes []string) string {
	const most = 5
	names := slices.Compact(slices.Sorted(slices.Values(lanes)))
	if len(names) > most {
		return report.Plural(len(names), "node")
	}
	byRole := map[string][]string{}
	for _, lane := range names {
		if name, client := trace.Client(lane); client {
			byRole["client"] = append(byRole["client"], spelling.ClientNumber(name))
		} else {
			byRole["node"] = append(byRole["node"], lane)
		}
	}
	var parts []string
	for _, role := range []string{"node", "client"} {
		if names := byRole[role]; len(names) == 1 {
			parts = append(parts, role+" "+names[0])
		} else if len(names) > 1 {
			parts = append(parts, role+"s "+strings.Join(names, ", "))
		}
	}
	return strings.Join(parts, " and ")
}

// Faultless returns a sentence if the explained run failed without any fault, and otherwise "".
func Faultless(x *explain.Explanation) string {
	injected := func(f explain.Fault) bool { return f.Kept && f.Window.Kind != trace.AdminAction }
	if !Failed(x) || len(x.Run.Schedule) > 0 || slices.ContainsFunc(x.Faults, injected) {
		return ""
	}
	kinds := slices.DeleteFunc(x.Run.ActionKinds(), func(kind string) bool {
		return slices.ContainsFunc(x.Faults, func(f explain.Fault) bool {
			return f.Window.Kind == trace.AdminAction && f.Window.Form == kind && f.Need == explain.Unnecessary
		})
	})
	if len(kinds) > 0 {
		return "No injected fault is needed. These admin actions may matter: " + strings.Join(kinds, ", ") + "."
	}
	return "No fault is needed: the run fails without any."
}

// FaultText names a fault and its targets, as in "kill:one on node a2". It does not repeat targets that the fault's
// name contains, as in "kill:a2".
func FaultText(w history.Window) string {
	if len(w.Nodes) == 0 || len(w.Nodes) == 1 && w.Nodes[0] == w.Form {
		return trace.FaultName(w)
	}
	if w.Kind == "client" || w.Kind == "client-crash" { // its window names clients
		return trace.FaultName(w) + " on " + spelling.Clients(w.Nodes)
	}
	return trace.FaultName(w) + " on " + laneNames(w.Nodes)
}

// Location returns the file and the function of a place in the code.
func Location(p explain.Place) string {
	if p.Line > 0 {
		return fmt.Sprintf("%s:%d, %s", p.File, p.Line, p.Function)
	}
	return p.File + ", " + p.Function
}
