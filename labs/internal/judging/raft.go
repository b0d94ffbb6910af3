package judging

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/exempt"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// AdminDeadline checks that every admin operation completes within the duration, unless another fault interferes.
type AdminDeadline time.Duration

// Statement returns the claim that is checked.
func (d AdminDeadline) Statement() string {
	return fmt.Sprintf("An admin operation completes within %s if no other fault is active.", Limit(time.Duration(d)))
}

// Check judges the windows of admin operations and membership changes.
func (d AdminDeadline) Check(h *history.History) history.Result {
	const grace = 5 * time.Second
	done := 0
	for i, w := range h.Windows {
		if w.Kind != "ops" && w.Kind != "membership" {
			continue
		}
		if w.Took {
			done++
			continue
		}
		overdue := w.Requested && w.End > soften.Deadline(h, w.Start, time.Duration(d))
		others := Harmful.Windows(slices.Concat(h.Windows[:i], h.Windows[i+1:]))
		disturbed := slices.ContainsFunc(others, func(o history.Window) bool { return o.Start < w.End && o.End+grace > w.Start })
		// The nemesis abandons a request when a later fault requests the same operation.
		replaced := slices.ContainsFunc(h.Windows[i+1:], func(o history.Window) bool {
			return o.Kind == w.Kind && o.Form == w.Form && o.Start <= w.Start+time.Duration(d)
		})
		if overdue && !disturbed && !replaced {
			return history.Refuted(nil, "%s:%s was requested from %s to %s and did not complete, although no other fault was active",
				w.Kind, w.Form, Seconds(w.Start), Seconds(w.End))
		}
	}
	if done == 0 {
		return history.Skipped("no admin operation completed in this run")
	}
	return history.Passed("%s completed", plural.Count(done, "admin operation"))
}

// UndisturbedElection is the assumption of the limit on failed elections.
var UndisturbedElection = history.Assumption{
	Name: "undisturbed-election", Unit: "failed election",
	Text: "Between two successful elections, the group's voters met none of these faults. " +
		"Delayed, lost or reordered messages among them excuse all failures. " +
		"Each crash of a past or future leader excuses one, if the group has no leader. " +
		"A pause that ends in the 10 s before the second success excuses one. " +
		"So does an fsync delay above 200 ms that lasts into that time; above 2 s, it excuses two more per delayed fsync. " +
		"Overlapping fsync delays add up.",
}

// StableGroup is the assumption of [KeepUp].
var StableGroup = history.Assumption{
	Name: "stable-group", Unit: "log entry", Text: "The group's last change of leader or members in the run is at least 1 s old.",
}

// KeepUp checks that all voters of a group apply an entry at about the same time. It reads the digests that they emit.
type KeepUp struct {
	Voters map[string][]nodes.ID // by group
	Within time.Duration
}

// Statement returns the claim that is checked.
func (k KeepUp) Statement() string {
	return fmt.Sprintf("Starting %s after the last fault, all replicas apply each Raft log entry within %s of each other.",
		Limit(Recovery), Limit(k.Within))
}

// digest is an event that carries a replica's state digest.
type digest interface{ Told() replicated.StateDigest }

// Check judges the entries that were applied after recovery.
func (k KeepUp) Check(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	type entry struct {
		group string
		index uint64
	}
	first, inTime := map[entry]time.Duration{}, map[entry][]nodes.ID{}
	stable := map[string]time.Duration{}                               // from when a group's leader and members no longer change
	reported, newest := map[entry][]nodes.ID{}, map[[2]string]uint64{} // newest: by group and replica
	var order []entry
	for i := range h.Events {
		at := h.Events[i].At
		switch b := h.Events[i].Event.(type) {
		case raftlog.Leads:
			stable[b.Group] = at + time.Second
		case raftlog.Seats:
			stable[b.Group] = at + time.Second
		case digest:
			e := entry{b.Told().Group, b.Told().Index}
			if _, known := first[e]; !known {
				first[e] = at
				order = append(order, e)
			}
			replica := [2]string{e.group, h.Events[i].Node}
			reported[e], newest[replica] = append(reported[e], nodes.ID(h.Events[i].Node)), max(newest[replica], e.index)
			if at <= first[e]+k.Within {
				inTime[e] = append(inTime[e], nodes.ID(h.Events[i].Node))
			}
		}
	}
	judged, from := 0, h.Healed+Recovery
	if len(h.Windows) == 0 {
		from = Recovery
	}
	for _, e := range order {
		if first[e] < from || first[e]+k.Within > h.End || tally.Case(StableGroup, first[e] < stable[e.group]) {
			continue
		}
		judged++
		for _, id := range k.Voters[e.group] {
			// A replica that installs a snapshot does not report the entries that the snapshot covers.
			skipped := !slices.Contains(reported[e], id) && newest[[2]string{e.group, string(id)}] > e.index
			if !slices.Contains(inTime[e], id) && !skipped {
				return history.Refuted(nil, "%s applied entry %d of group %s at %s, but %s had not applied it %s later",
					inTime[e][0], e.index, e.group, Seconds(first[e]), id, Seconds(k.Within))
			}
		}
	}
	if judged == 0 {
		return Missing(h, "no replica reported applying a log entry after recovery")
	}
	return history.Passed("all replicas applied %s within %s of each other", plural.Count(judged, "sampled log entry"), Limit(k.Within))
}

// IsolatedCrash is the assumption under which a crashed leader must be replaced in time.
var IsolatedCrash = history.Assumption{
	Name: "isolated-crash", Unit: "leader crash",
	Text: "The leader crashes alone, and the run lasts until the deadline. No other fault affects nodes, links or " +
		"clocks meanwhile, except for duplicates and admin operations. No disk fault or membership change has " +
		"ended in the last 10 s.",
}
