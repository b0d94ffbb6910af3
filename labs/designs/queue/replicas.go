package queue

import (
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/replicated"
)

// This file judges the state, snapshots and logs of replicas (Q22, Q43).

// states is the view of the state checksums that members report.
func states(e *history.Event) (checker.Digest, bool) {
	d, ok := e.Event.(q.Digest)
	if !ok {
		return checker.Digest{}, false
	}
	return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, true
}

const snapshotWithin = time.Second

// snapshots judges that all members take a requested snapshot.
func (j *judge) snapshots(h *history.History) history.Result {
	taken := 0
	var late history.Result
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
					when := h.Events[k].At
					late = late.Or(refute(h, []int{i},
						"succeeded when group %s was at entry %d, but at %s the last snapshot of node %s was still at entry %d",
						in.Group, at, when, h.Events[k].Node, d.Snapshot).Late(op.Return, when, when-op.Return-snapshotWithin))
				}
			}
		}
	}
	return late.Or(history.Passed("replicas had taken the requested snapshots in %s", plural.Count(taken, "later state report")))
}

// compacted judges Q43 by the logs on the disks. The replicas' own reports can add a violation, because they cover the
// entries in memory, but they excuse none.
func (j *judge) compacted(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	every := j.own(replicated.SnapshotEntries).Int(j.topology)
	partBytes := replicated.TransferBytes.Int(j.topology)
	if r := judging.UncompactedLog(h, every, partBytes, &tally); r.Verdict == history.Fail {
		return r
	}
	over, digests := judging.Uncut{}, 0
	for i := range h.Events {
		e := &h.Events[i]
		d, is := e.Event.(q.Digest)
		if !is {
			continue
		}
		digests++
		limit := judging.LogLimit(every, 0)
		if d.SnapshotBytes == 0 { // the replica has no snapshot, or the run recorded no sizes
			limit = judging.LogLimit(every, d.Index)
		} else if d.LogBytes < d.SnapshotBytes {
			limit = d.Kept
		}
		log := history.LongLog{At: e.At, Group: d.Group, SnapshotBytes: d.SnapshotBytes}
		if d.Kept > limit && tally.Case(judging.NoDownload, judging.MayServeSnapshot(h, log, partBytes)) {
			limit = d.Kept
		}
		if since, long := over.Exceeds(e, d.Group, d.Kept, limit); long {
			return refute(h, nil, "node %s kept %d log entries of group %s at %s, and had been over its limit of %d since %s",
				e.Node, d.Kept, d.Group, e.At, limit, since)
		}
	}
	return judging.Enough(history.Passed("Raft logs were within their length limit in all %d state reports of replicas",
		digests), digests, 10, "state reports were emitted")
}
