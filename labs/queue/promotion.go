package queue

import (
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
)

// This file judges what a promotion leaves behind that was planned (Q26), and whether all members of a group have one
// state (Q22).

// planned judges Q26. In calm the region that serves can be reached, so that all it has acknowledged is on the lineage. At any
// time, who has all of the last lineage goes on from it.
func (j *judge) planned(h *history.History) history.Result {
	f := j.facts(h)
	followed, calm := 0, map[string][]promotion{}
	for _, home := range j.regions {
		list := f.promotions[home]
		for i, p := range list {
			if p.at > h.Healed+electedWithin && !seized(h, p) {
				calm[home] = append(calm[home], p)
			}
			if i == 0 || list[i-1].Generation+1 != p.Generation || len(list[i-1].Declared) == 0 {
				continue
			}
			was := list[i-1]
			if slices.ContainsFunc(was.Declared, func(c q.Cursor) bool { return p.ends[c.Shard] < c.Seq }) {
				continue // it did not have all
			}
			followed++
			if !slices.ContainsFunc(p.Declared, func(c q.Cursor) bool { return generationOf(c.Shard) == was.Generation }) {
				return history.Refuted(nil, "promotion %d of keyspace %s, to %s, has all that promotion %d had declared, and nothing of what followed that", p.Generation, home, p.Region, was.Generation)
			}
		}
	}
	sent := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.SendOK)
		if !ok {
			continue
		}
		in := op.In.(q.Send)
		for _, p := range calm[in.Home] {
			if generationOf(out.Shard)+1 != p.Generation {
				continue
			}
			sent++
			if last := out.Seq + uint64(len(in.Values)) - 1; p.ends[out.Shard] < last {
				return history.Refuted([]int{i}, "operation %d was given place %d of %s, and keyspace %s was promoted to %s, at %v, without that, though nothing had been wrong for %v",
					i, last, out.Shard, in.Home, p.Region, p.at.Round(time.Millisecond), (p.at - h.Healed).Round(time.Millisecond))
			}
		}
	}
	if followed+sent == 0 {
		return judging.Missing(h, "no keyspace was promoted in calm, or twice")
	}
	return history.Passed("%d promotions went on from the one before; %d sends stood before one in calm, and are on the lineage", followed, sent)
}

// seized says that somebody had asked for a promotion that waits for nobody.
func seized(h *history.History, p promotion) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return op.In == any(q.PromoteNow{Home: p.Home, To: p.Region}) && op.Call < p.at && p.at < op.Return+doneWithin
	})
}

// states is what members say that their state adds up to.
func states(e *history.Event) (checker.Digest, bool) {
	d, ok := e.Event.(q.Digest)
	if !ok {
		return checker.Digest{}, false
	}
	return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, true
}

const snapshotWithin = time.Second

// snapshots judges that a snapshot that was asked for is taken, by all members.
func (j *judge) snapshots(h *history.History) history.Result {
	taken := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, ok := op.In.(q.SnapshotNow)
		if !ok || op.Outcome != history.OK || op.Phase != history.Recovery {
			continue
		}
		at := uint64(0)
		for k := range h.Events {
			d, is := h.Events[k].Event.(q.Digest)
			switch {
			case !is || d.Group != in.Group:
			case h.Events[k].At < op.Call:
				at = max(at, d.Index)
			case h.Events[k].At > op.Return+snapshotWithin:
				if taken++; d.Snapshot < at {
					return history.Refuted([]int{i}, "operation %d was told that group %s takes a snapshot, when it had %d entries, and at %v the last one of %s has %d", i, in.Group, at, h.Events[k].At, h.Events[k].Node, d.Snapshot)
				}
			}
		}
	}
	return history.Passed("%d times a member that was to take a snapshot had taken it", taken)
}

const (
	besideWithin = 250 * time.Millisecond // followers hear with the next heartbeat, 100 ms later, what is committed
)

// abreast judges Q32: by the states that members tell of the same entry.
func (j *judge) abreast(h *history.History) history.Result {
	type entry struct {
		group string
		index uint64
	}
	first := map[entry]time.Duration{}
	told := map[entry][]string{} // who did it soon enough
	var order []entry
	steady := map[string]time.Duration{} // since when a group has the leader and the members that it has
	over := labs.Uncut{}
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case raftlog.Leads:
			steady[b.Group] = e.At + time.Second
		case raftlog.Seats:
			steady[b.Group] = e.At + time.Second
		case q.Digest:
			if since, long := over.Long(e, b.Group, b.Index, b.Kept); long {
				return history.Refuted(nil, "%s has kept more than it should for %s: %d of the %d entries that the log of group %s has had by %.3f s", e.Node, e.At-since, b.Kept, b.Index, b.Group, e.At.Seconds())
			}
			at := entry{b.Group, b.Index}
			if _, known := first[at]; !known {
				first[at] = e.At
				order = append(order, at)
			}
			if e.At <= first[at]+besideWithin {
				told[at] = append(told[at], e.Node)
			}
		}
	}
	judged := 0
	for _, at := range order {
		if first[at] < max(h.Healed+settledBy, steady[at.group]) || first[at]+besideWithin > h.End {
			continue
		}
		judged++
		for _, id := range j.voters(at.group) {
			if !slices.Contains(told[at], string(id)) {
				return history.Refuted(nil, "%s did entry %d of group %s at %.3f s, and %s had not %v later, though nothing had been wrong for %v",
					told[at][0], at.index, at.group, first[at].Seconds(), id, besideWithin, settledBy)
			}
		}
	}
	if judged == 0 {
		return judging.Missing(h, "no entry was compared in calm")
	}
	return history.Passed("all members of a group did each of %d entries at about the same time", judged)
}
