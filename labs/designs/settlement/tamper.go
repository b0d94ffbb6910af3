package settlement

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// damagesDisks returns why a schedule cannot exercise L6, or "" if it can.
func damagesDisks(schedule nemesis.Schedule) string {
	return labs.Lacks("no fault of this run damages stored data", func(f nemesis.Fault) bool {
		return f.Damage != nil && f.Damage.Form.Stored() || f.Is("wipe")
	})(schedule)
}

// tamperEvident judges L6.
func (j *judge) tamperEvident(f *facts) history.Result {
	if f.clash != nil {
		return *f.clash
	}
	if r, _ := f.honestHeads(); r.Verdict == history.Fail {
		return r
	}
	r, damaged, repaired := f.damageReports()
	if r.Verdict == history.Fail {
		return r
	}
	for _, w := range f.h.Windows {
		if r, bad := f.unreported(w); bad {
			return r
		}
	}
	scrubs := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(s.Scrubbed); ok && op.Phase == history.Final {
			scrubs++
			if out.Damaged > 0 && !f.flipped(op.Node, op.Return) {
				return byClient(op, "requested a final scrub, and node %s found %s that it had not reported",
					out.Node, plural.Count(out.Damaged, "damaged segment")).As(anomaly.UndetectedDamage)
			}
		}
	}
	if left := lacking(f.h); len(left) > 0 {
		return history.Refuted(nil, "damage was never repaired: %s", left[0]).As(anomaly.UnrepairedDamage)
	}
	if scrubs < len(j.layout.ledger) {
		return history.Doubted("only %d of %d replicas completed the final scrub", scrubs, len(j.layout.ledger))
	}
	if damaged == 0 {
		return history.Skipped("the damaged files held no entries, or were never read again")
	}
	return history.Passed("no damaged data was served; replicas reported damage to %s and repaired %s",
		plural.Count(damaged, "file"), plural.Count(repaired, "segment"))
}

// damageReports checks that each report of damage follows a disk fault, and that each repair follows a report.
func (f *facts) damageReports() (r history.Result, damaged, repaired int) {
	type segment struct {
		node, shard string
		number      uint64
	}
	open := map[segment]bool{} // damaged and not yet repaired
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch x := e.Event.(type) {
		case s.Damaged:
			damaged++
			if x.Log == fmt.Sprint(x.Shard, ".", x.Segment) {
				open[segment{e.Node, x.Shard, x.Segment}] = true
			}
			if x.How != "missing" && !f.afterDiskFault(e) && !f.flipped(e.Node, e.At) {
				return byNode(e, "reported its file %s as %s, but its disk had no fault in the previous %s",
					x.Log, x.How, judging.Limit(s.TScrub)).As(anomaly.FalseAlarm), 0, 0
			}
		case s.Repaired:
			at := segment{e.Node, x.Shard, x.Segment}
			if !open[at] {
				return byNode(e, "repaired segment %d of shard %s, but had not reported it as damaged", x.Segment, x.Shard).
					As(anomaly.FalseAlarm), 0, 0
			}
			delete(open, at)
			repaired++
		}
	}
	return r, damaged, repaired
}

// unreported finds a replica that a disk fault damaged, and that did not report the damage in time after its boot.
func (f *facts) unreported(w history.Window) (r history.Result, bad bool) {
	deadline := w.End + s.TScrub
	if !judging.LosesData.Has(w.Kind) || !w.Took || !nodes.DamageForm(w.Form).Stored() || deadline > f.h.End {
		return r, false
	}
	for _, node := range w.Down {
		reported := false
		for e := range events[s.Damaged](f.h) {
			reported = reported || e.Node == node && w.Start <= e.At && e.At <= deadline
		}
		interrupted := slices.ContainsFunc(f.h.Windows, func(v history.Window) bool {
			return slices.Contains(v.Down, node) && v.Start != w.Start && v.Start < deadline && w.Start < v.End
		})
		if !reported && !interrupted {
			return history.Refuted(nil, "the disk of node %s was damaged (%s) at %s; the node restarted at %s and never reported it",
				node, w.Form, judging.Seconds(w.Start), judging.Seconds(w.End)).As(anomaly.UndetectedDamage), true
		}
	}
	return r, false
}

// afterDiskFault reports whether a fault damaged the disk of e's node shortly before e. A crash only loses unsynced data.
func (f *facts) afterDiskFault(e *history.Event) bool {
	return slices.ContainsFunc(judging.LosesData.Windows(f.h.Windows), func(w history.Window) bool {
		return slices.Contains(w.Down, e.Node) && w.Start <= e.At && e.At <= w.End+s.TScrub
	})
}

// lacking names the replicas that still lack entries at the end, although another replica has all of them.
func lacking(h *history.History) (all []string) {
	whole := false
	last := map[string]s.Scrubbed{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(s.Scrubbed); ok && h.Ops[i].Phase == history.Final {
			last[string(out.Node)] = out
			whole = whole || out.Missing == 0 && out.Damaged == 0
		}
	}
	for _, node := range sortedKeys(last) {
		if n := last[node].Missing; n > 0 && whole {
			all = append(all, fmt.Sprintf("node %s lacks %s that other replicas have", node, plural.Count(n, "entry")))
		}
	}
	return all
}
