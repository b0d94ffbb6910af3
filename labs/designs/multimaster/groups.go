package multimaster

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file holds the checks of the consensus groups.

// deposed reports whether a group had a reason to change its leader at the given time: a leadership transfer or a membership
// change was requested, or a replica diverged.
func deposed(h *history.History, group string, at time.Duration) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		if op.Call > at || op.Return < at-contention {
			return false
		}
		switch in := op.In.(type) {
		case mm.Lead:
			return in.Group == group
		case mm.Members:
			return in.Group == group
		}
		return false
	}) || diverged(h, group, at-contention, at)
}

// diverged reports whether a replica of a group stopped between from and to because its state differed from the others'.
func diverged(h *history.History, group string, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Events, func(e history.Event) bool {
		b, is := e.Event.(mm.Diverged)
		return is && b.Group == group && from < e.At && e.At <= to
	})
}

// These constants limit how long after the first replica the others may apply an entry. It normally takes 2 ms in a region, and
// up to 190 ms across regions. A follower may also learn of a commit only with the next heartbeat.
const (
	nearBehind = 20 * time.Millisecond
	farBehind  = 500 * time.Millisecond
)

func (j *judge) behind(group string) time.Duration {
	if j.layout.Group(group).Region == "" {
		return farBehind + j.heartbeat
	}
	return nearBehind + j.heartbeat
}

// keepUp judges O21. It compares the times at which members report their digests of the same entry.
func (j *judge) keepUp(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	partBytes := replicated.TransferBytes.Int(j.topology)
	if r := judging.UncompactedLog(h, j.snapshotEntries, partBytes, &tally); r.Verdict == history.Fail {
		return judging.Named(anomaly.UncompactedLog, r)
	}
	type place struct {
		group string
		index uint64
	}
	type report struct {
		at    time.Duration
		nodes []string
	}
	reports := map[place]*report{}
	var order []place
	changed := j.flippings(h)
	steady := map[string]time.Duration{} // by group: when its membership counts as stable
	over := judging.Uncut{}
	step, last := digestInterval(h), map[[2]string]uint64{} // the index of the last digest, by node and group
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case raftlog.Leads:
			if e.At > h.Healed+judging.Recovery && !deposed(h, b.Group, e.At) {
				return history.Refuted(nil, "node %s became the leader of group %s at %s without a fault or an admin request",
					e.Node, b.Group, judging.Seconds(e.At)).As(anomaly.NeedlessElection)
			}
		case raftlog.Seats:
			steady[b.Group] = e.At + time.Second
		case mm.Digest:
			if since, long := over.Exceeds(e, b.Group, b.Kept, judging.LogLimit(j.snapshotEntries, b.Index)); long {
				return history.Refuted(nil, "node %s did not compact the log of group %s from %s to %s. It kept %d of %d entries; the limit is %d",
					e.Node, b.Group, judging.Seconds(since), judging.Seconds(e.At), b.Kept, b.Index,
					judging.LogLimit(j.snapshotEntries, b.Index)).
					As(anomaly.UncompactedLog)
			}
			p := place{b.Group, b.Index}
			r := reports[p]
			if r == nil {
				r = &report{at: e.At}
				reports[p] = r
				order = append(order, p)
			}
			if e.At <= r.at+j.behind(b.Group) {
				r.nodes = append(r.nodes, e.Node)
			}
			// A replica that catches up from a snapshot does not report the entries that the snapshot covers.
			me := [2]string{e.Node, b.Group}
			for index := last[me] + step; step > 0 && index < b.Index; index += step {
				if skipped := reports[place{b.Group, index}]; skipped != nil {
					skipped.nodes = append(skipped.nodes, e.Node)
				}
			}
			last[me] = b.Index
		}
	}
	judged := 0
	for _, p := range order {
		r, within := reports[p], j.behind(p.group)
		if r.at < h.Healed+judging.Recovery || r.at+within > h.End {
			continue
		}
		flipped := slices.ContainsFunc(changed, func(f flipping) bool { return f.group == p.group })
		if tally.Case(stableMembers, r.at < steady[p.group] || flipped) {
			continue
		}
		judged++
		for _, id := range j.voters(p.group) {
			if !slices.Contains(r.nodes, string(id)) {
				return history.Refuted(nil, "node %s applied entry %d of group %s at %s, but node %s had not applied it %s later",
					r.nodes[0], p.index, p.group, judging.Seconds(r.at), id, judging.Seconds(within)).
					As(anomaly.ReplicaLag)
			}
		}
	}
	r := history.Passed("all replicas applied %s of the Raft log within the time limit",
		plural.Count(judged, "sampled entry"))
	return judging.Enough(r, judged, 5, "log entries could be compared between replicas after recovery")
}

// seats judges O23.
func (j *judge) seats(h *history.History) history.Result {
	var groups []string
	for _, g := range j.layout.Groups() {
		groups = append(groups, g.Name)
	}
	return standard.KeepsVotes(h, groups, j.voters, func(op *history.Op, id nodes.ID) bool {
		in, is := op.In.(mm.Members)
		return is && slices.Contains(in.Out, id)
	})
}
