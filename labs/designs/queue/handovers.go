package queue

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

// This file judges how long it takes until a new shard or region takes over (Q28), and until leaders and mirrors recover (Q34).

const (
	handedWithin = 50 * time.Millisecond // from a shard's seal until its child is served, after recovery
	servedWithin = 30 * time.Millisecond // from when a region knows of its promotion until each new shard is served
)

// changes judges Q28.
func (j *judge) changes(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	begun := map[q.Shard]time.Duration{}
	asked := map[string]bool{} // groups for which a leadership transfer was requested
	for i := range h.Ops {
		if in, ok := h.Ops[i].In.(q.Lead); ok {
			asked[in.Group] = true
		}
	}
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case q.Serves:
			if _, known := begun[b.Shard]; !known {
				begun[b.Shard] = e.At
			}
		case raftlog.Leads:
			if e.At > h.Healed+judging.Recovery && !asked[b.Group] {
				return refute(h, nil, "node %s became the leader of group %s at %s without an admin request, %s after the last fault",
					e.Node, b.Group, e.At, e.At-h.Healed).As(anomaly.NeedlessElection)
			}
		}
	}
	handed, why := j.handed(h, begun, &tally)
	if why.Text != "" {
		return history.Refuted(nil, "%s", why).As(anomaly.Unfinished)
	}
	if handed == 0 {
		return judging.Missing(h, "no shard split, shard merge or region failover happened after recovery")
	}
	return history.Passed("%s started serving in time after a split, merge or failover",
		plural.Count(handed, "new shard"))
}

// elections returns how long each group, except the directory, had no leader after its leader went down. leads holds each
// group's leader events. A fault counts only if no other fault is active during the given time from its start. A pause
// must also last that long, because a leader that resumes may keep its office.
func elections(h *history.History, leads map[string][]*history.Event, within time.Duration, tally *exempt.Tally) (took []time.Duration) {
	for _, w := range h.Windows {
		if len(w.Down) != 1 || !w.Took || judging.Pauses.Has(w.Kind) && w.End < w.Start+within {
			continue
		}
		other := func(o history.Window) bool { return o.Start != w.Start || !slices.Equal(o.Down, w.Down) }
		alone := judging.FaultFree{Of: judging.Harmful &^ judging.HitsClients, Only: other}
		if tally.Case(isolatedCrash, !alone.Between(h, w.Start, w.Start+within)) {
			continue
		}
		for _, group := range leads {
			next := slices.IndexFunc(group, func(e *history.Event) bool { return e.At >= w.Start })
			if next > 0 && group[next-1].Node == w.Down[0] && group[next].Event.(raftlog.Leads).Group != q.Directory {
				took = append(took, group[next].At-w.Start)
			}
		}
	}
	return took
}

// medianElection returns the bound on the median time without a leader: the election timeout, and the turns of two candidates.
func (b *bounds) medianElection() time.Duration {
	return judging.Elections(b.topology, 1200*time.Millisecond)
}

// reportedLag returns the greatest lag that a mirror reports while no fault is active. The lag counts from the last pull that was
// answered, so it spans two held pulls, the wait between them, their round trips and a tick for each step.
func (b *bounds) reportedLag() time.Duration {
	return 2*b.MirrorHold + b.MirrorInterval + 2*b.roundTrip + 4*b.Tick
}

// caughtUp returns the time after a split, merge or change of leader in which a mirror learns its lag again.
func (b *bounds) caughtUp() time.Duration { return b.MirrorLag + b.MirrorHold }

// recoveredLag returns the lag that a read reports for the mirror of an open shard, if the mirrors have had time to recover.
func (j *judge) recoveredLag(h *history.History, op *history.Op) (s q.Shard, lag time.Duration, ok bool) {
	out, ok := records(op)
	recovered := op.Phase == history.Recovery && op.Call >= h.Healed+j.healthy
	return out.Shard, time.Duration(out.LagMs) * time.Millisecond, ok && recovered && out.Copy && !out.Sealed
}

func (j *judge) tooLaggy(h *history.History, op int, s q.Shard, lag time.Duration) history.Result {
	reported := "a lag of " + judging.Seconds(lag).Text
	if lag > h.End {
		reported = "an unknown lag"
	}
	return refute(h, []int{op}, "shows %s for region %s's mirror of shard %s after recovery; the limit is %s",
		reported, h.Ops[op].Region, s, j.reportedLag()).As(anomaly.ReplicaLag)
}

// followed judges Q34.
func (j *judge) followed(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	leads := map[string][]*history.Event{}
	for i := range h.Events {
		if b, ok := h.Events[i].Event.(raftlog.Leads); ok {
			leads[b.Group] = append(leads[b.Group], &h.Events[i])
		}
	}
	took := elections(h, leads, j.medianElection(), &tally)
	if median, above := medianAbove(took, j.medianElection()); above {
		return refute(h, nil, "the median of %d elections after a leader failed was %s; the limit is %s",
			len(took), median, j.medianElection()).As(anomaly.SlowElection)
	}
	read, f := 0, j.facts(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		s, lag, ok := j.recoveredLag(h, op)
		if !ok || tally.Request(op, intactMirror, f.repairing(op, s)) {
			continue
		}
		if read++; lag > j.reportedLag() && !tally.Request(op, knownLag, f.stirred(op, j.caughtUp())) {
			return j.tooLaggy(h, i, s, lag)
		}
	}
	if len(took) < 5 && read == 0 {
		return judging.Missing(h, "too few leaders failed to measure election time, and no mirror was read after "+
			"recovery")
	}
	return history.Passed("%s and %s of mirrors were within their time limits",
		plural.Count(len(took), "election"), plural.Count(read, "reported lag"))
}

// knew returns when the last node of the promoted region learned of a promotion. It ignores nodes that took over 1 s.
func (j *judge) knew(h *history.History, p promotion) (at time.Duration) {
	for i := range h.Events {
		e := &h.Events[i]
		if b, ok := e.Event.(q.Learnt); ok && b.Home == p.Home && b.Generation == p.Generation && labs.RegionOf(e.Node) == p.Region && e.At < p.at+time.Second {
			at = e.At
		}
	}
	return at
}

// handed counts the new shards that were served in time after recovery. why describes the first shard or promotion that was
// late, or is "".
func (j *judge) handed(h *history.History, begun map[q.Shard]time.Duration, tally *exempt.Tally) (n int, why history.Phrase) {
	f := j.facts(h)
	from, to := h.Healed+j.healthy, h.End-time.Second
	for _, s := range slices.SortedFunc(maps.Keys(f.seals), compareShards) {
		end := f.seals[s]
		if end.at < from || end.at > to || tally.Case(singleChange, f.changed(homeOf(s), end.at-time.Second, end.at+time.Second)) {
			continue
		}
		for _, c := range end.children {
			within := j.handoverLimit(h, end, c)
			if at, is := begun[c]; !is || at > end.at+within {
				return n, history.Phrasef("shard %s was sealed at %s, and its child shard %s was not served within %s",
					s, judging.Seconds(end.at), c, judging.Seconds(within))
			}
			n++
		}
	}
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			if p.at < from || p.at > to || tally.Case(singleChange, f.changed(home, p.at, p.at+time.Second)) {
				continue
			}
			first := slices.IndexFunc(h.Ops, func(op history.Op) bool {
				in, _ := op.In.(q.Promote)
				return in.Home == home && in.To == p.Region && op.Call > from && !f.changed(home, op.Call, p.at)
			})
			if first >= 0 && slices.ContainsFunc(h.Events, func(e history.Event) bool {
				_, is := e.Event.(raftlog.Leads)
				return is && h.Ops[first].Call < e.At && e.At < p.at
			}) { // a leader that is replaced has not frozen its shards for the promotion
				tally.Case(singleChange, true)
				first = -1
			}
			if first >= 0 && h.Ops[first].Call < p.at-j.MirrorLag {
				return n, history.Phrasef("%s to move keyspace %s to region %s took %s after recovery; the limit is %s",
					cite(&h.Ops[first]), home, p.Region, judging.Seconds(p.at-h.Ops[first].Call), judging.Seconds(j.MirrorLag))
			}
			known := j.knew(h, p)
			for _, s := range slices.SortedFunc(maps.Keys(begun), compareShards) {
				if homeOf(s) != home || s.Epoch != p.Generation*1000+1 {
					continue
				}
				within := servedWithin
				if unheld(p, s.Range) {
					within += j.ShardRetry + j.Tick
				}
				if n++; begun[s] > known+within {
					return n, history.Phrasef("region %s learned of the failover at %s, but did not serve shard %s within %s",
						p.Region, judging.Seconds(known), s, judging.Seconds(within))
				}
			}
		}
	}
	return n, history.Phrase{}
}

// handoverLimit returns the time from a seal in which a child must be served. A request that meets a change of leader is
// repeated at the next tick, so each new leader of the parent's or the child's group in that time adds one tick.
func (j *judge) handoverLimit(h *history.History, end seal, child q.Shard) time.Duration {
	var leads []*history.Event
	var childGroup string
	for i := 0; i < len(h.Events) && childGroup == ""; i++ {
		switch b := h.Events[i].Event.(type) {
		case raftlog.Leads:
			leads = append(leads, &h.Events[i])
		case q.Serves:
			if b.Shard == child {
				childGroup = b.Group
			}
		}
	}
	limit := handedWithin
	for _, e := range leads {
		group := e.Event.(raftlog.Leads).Group
		if (group == end.group || group == childGroup) && end.at <= e.At && e.At <= end.at+limit {
			limit += j.Tick
		}
	}
	return limit
}

// unheld reports whether the last shard that a promotion declared for a range is empty. The promoted region may have known that
// shard only as the child of a sealed one, and must hand it over to its group before the successor can start.
func unheld(p promotion, keys string) bool {
	for _, c := range slices.Backward(p.Declared) { // children come after their parents
		if c.Shard.Range == keys {
			return c.Seq == 0
		}
	}
	return false
}
