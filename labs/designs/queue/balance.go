package queue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file judges when and where shards are split and merged (Q21, Q38), and that every key has a shard in the end (R3).

// hashed returns bounds on the number of values sent to the keys of a shard between two times. least counts the values of
// acknowledged first attempts. most also counts retries and unacknowledged sends.
func (j *judge) hashed(h *history.History, s q.Shard, from, to time.Duration) (least, most int) {
	first, last, _ := s.Span()
	f := j.facts(h)
	list := f.arrivals[homeOf(s)]
	begin := sort.Search(len(list), func(i int) bool { return list[i].call >= from-f.longest })
	for _, a := range list[begin:] {
		if a.call > to {
			break
		}
		if a.returned >= from && first <= a.hash && a.hash <= last {
			most += a.values
			if a.taken {
				least += a.values
			}
		}
	}
	return least, most
}

// An arrival is a send to a keyspace.
type arrival struct {
	call, returned time.Duration
	hash           uint16
	values         int
	taken          bool // it was acknowledged, and is not a retry
}

// arrive indexes all sends by keyspace, in call order, and records the longest latency. It also collects
// f.requests.
func (f *facts) arrive() {
	f.arrivals = map[string][]arrival{}
	asked := make(map[id]bool, len(f.h.Ops)/2)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case q.Split, q.Merge, q.Resend:
			f.requests = append(f.requests, op)
		case q.Send:
			name := id{in.Producer, in.Number}
			taken := op.Outcome == history.OK && !asked[name] && op.ClientFault == ""
			f.arrivals[in.Home] = append(f.arrivals[in.Home], arrival{op.Call, op.Return, q.HashOf(in.Key), len(in.Values), taken})
			asked[name] = true
			f.longest = max(f.longest, op.Return-op.Call)
		}
	}
}

// mergedBy returns the time after which two cold neighbours are one shard: the load is looked at once per window, and the
// merge takes a few requests between groups.
func (b *bounds) mergedBy() time.Duration {
	return b.MergeAfter + b.LoadWindow + time.Second + 2*b.ShardRetry
}

// atRate returns the number of records that arrive in a time, at a rate per second.
func atRate(perSecond int, d time.Duration) int {
	return int(time.Duration(perSecond) * d / time.Second)
}

// requested reports whether an administrator may have caused a split or merge in a keyspace between two times.
func (j *judge) requested(h *history.History, home string, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return reshards(w) && w.Start <= to && from <= w.End+j.doneWithin()
	}) || slices.ContainsFunc(j.facts(h).requests, func(op *history.Op) bool {
		var target string
		switch in := op.In.(type) {
		case q.Split:
			target = in.Range
		case q.Merge:
			target = in.Left
		}
		return homeOf(q.Shard{Range: target}) == home && op.Call <= to && from <= op.Return+j.doneWithin()
	})
}

// undoing reports whether lab was still retrying the undo of a split or merge in a keyspace between two times.
func (j *judge) undoing(h *history.History, home string, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		retried := w.UndoUntil > 0 && w.Start <= to && from <= w.UndoUntil+j.doneWithin()
		return retried && reshards(w) && homeOf(q.Shard{Range: w.UndoGroup}) == home
	})
}

// proposedFrom returns the earliest time at which a seal can have been proposed. If a new leader commits the seal, it may
// have waited in the log since before the faults that caused the election. It also waits while appends or their
// replies are lost, although no leader changes.
func (f *facts) proposedFrom(end seal) time.Duration {
	from := end.at
	elected := f.leaders(end.group, end.at-time.Second) != f.leaders(end.group, end.at)
	for _, w := range slices.Backward(withoutClocks(f.h)) { // in the reverse order of their starts
		stallsCommits := slices.Contains(w.Types, "raft.MsgApp") || slices.Contains(w.Types, "raft.MsgAppResp")
		if (elected || stallsCommits) && w.Start < from && from < w.End+f.failover {
			from = w.Start
		}
	}
	return from
}

// resending reports whether a keyspace's tail may have been resent between two times. The history does not show how much
// load that adds.
func (f *facts) resending(home string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.requests, func(op *history.Op) bool {
		// An attempt succeeds only if it has nothing to resend, but an attempt at another gateway may have preceded it.
		appended := op.Outcome != history.OK || op.Return-op.Call >= gatewayWait
		return op.Call <= to && from <= op.Return && appended && op.In == any(q.Resend{Home: home})
	})
}

// balanced judges Q21: shards are split and merged for a reason, and cold neighbours do not stay apart.
func (j *judge) balanced(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f, automatic := j.facts(h), 0
	var late history.Result
	for _, s := range slices.SortedFunc(maps.Keys(f.seals), compareShards) {
		end := f.seals[s]
		if _, _, ok := s.Span(); !ok {
			continue
		}
		from := f.proposedFrom(end)
		if tally.Case(automaticChange, j.requested(h, homeOf(s), from, end.at)) ||
			tally.Case(noPendingUndo, j.undoing(h, homeOf(s), from, end.at)) {
			continue
		}
		justify := j.wasHot
		if len(end.children) == 1 {
			justify = j.wasCold
		}
		switch r := justify(h, s, end.at); r.Verdict {
		case history.Fail:
			late = late.Or(r)
		case history.Pass:
			automatic++
		default:
			tally.Cases(knownLoad, 1)
		}
	}
	apart, looked := j.apart(h, &tally)
	if late = late.Or(apart); late.Verdict == history.Fail {
		return late
	}
	if automatic+looked == 0 {
		return history.Skipped("no shard was split or merged automatically, and no adjacent shards could have been " +
			"merged")
	}
	return history.Passed("the load justified splitting or merging %s automatically, and leaving %s of adjacent "+
		"shards unmerged",
		plural.Count(automatic, "shard"), plural.Count(looked, "pair"))
}

// wasHot judges a shard that was split automatically at a time. Its leader has counted more than the split rate for the whole
// split time; half of that is required, over a longer time, because an election may delay the split.
func (j *judge) wasHot(h *history.History, s q.Shard, at time.Duration) history.Result {
	f := j.facts(h)
	span := at - f.proposedFrom(f.seals[s]) + j.SplitAfter + 2*j.LoadWindow
	lost, _ := timerError(h, at-span, at)
	span += lost
	onTime := judging.FaultFree{Of: judging.Pauses | judging.Delays} // else sends arrive long after their clients gave up
	if f.resending(homeOf(s), at-span, at) || !onTime.Between(h, at-span, at) {
		return history.Skipped("the load of the shard is not known")
	}
	if _, n := j.hashed(h, s, at-span, at); n < atRate(j.SplitRate, j.SplitAfter/2) {
		return refute(h, nil, "shard %s was split automatically at %s, but its keys got only %s in the %s before",
			s, at, plural.Count(n, "record"), span).As(anomaly.NeedlessResharding).Late(at-span, at, j.LoadWindow/2)
	}
	return history.Passed("the shard's load was high enough for a split")
}

// wasCold judges a shard that was merged automatically at a time. The first window is not counted, because the shard may have
// started in it. Nor is the last: the shard may have become busy after its leader last looked.
func (j *judge) wasCold(h *history.History, s q.Shard, at time.Duration) history.Result {
	decided := j.ShardRetry + 300*time.Millisecond // from the decision to the seal
	from, to := at-j.MergeAfter+j.LoadWindow, at-j.LoadWindow-decided
	if from >= to || !(judging.FaultFree{Of: judging.Any}).Between(h, at-j.mergedBy(), at) {
		return history.Skipped("the time at which the merge was decided is not known")
	}
	if n, _ := j.hashed(h, s, from, to); n > atRate(j.MergeRate, j.MergeAfter) {
		return refute(h, nil, "shard %s was merged automatically at %s, but its keys got %d records from %s to %s",
			s, at, n, from, to).As(anomaly.NeedlessResharding).Late(from, at, j.ShardRetry)
	}
	return history.Passed("the shard's load was low enough for a merge")
}

// apart returns a violation if two neighbours from one initial shard stayed cold without being merged. looked is the
// number of pairs that it examined.
func (j *judge) apart(h *history.History, tally *exempt.Tally) (late history.Result, looked int) {
	f := j.facts(h)
	last := lastDescribed(h)
	began := map[q.Shard]time.Duration{}
	led := map[string]time.Duration{} // by region: the last change of leader, which resets the measured load
	for i := range h.Events {
		switch e := h.Events[i].Event.(type) {
		case q.Serves:
			began[e.Shard] = h.Events[i].At
		case raftlog.Leads:
			led[e.Group[:1]] = h.Events[i].At
		}
	}
	for _, home := range j.regions {
		op := last[home]
		if op == nil {
			continue
		}
		region, since := f.served(home, op.Call)
		from := op.Call - j.mergedBy()
		// The left shard's leader inquires once per window, perhaps just before the right shard's window ends.
		rightFrom := from - j.LoadWindow
		if tally.Case(steadyKeyspace, max(since, led[region], h.Healed) > from || f.resending(home, rightFrom, op.Call)) {
			continue
		}
		var open []q.Shard
		for _, s := range op.Out.(q.Described).Shards {
			if _, _, ok := s.Shard.Span(); ok && !s.Sealed {
				open = append(open, s.Shard)
			}
		}
		slices.SortFunc(open, compareShards)
		for i := range max(0, len(open)-1) {
			a, b := open[i], open[i+1]
			begin, middle, _ := a.Span()
			next, end, _ := b.Span()
			if int(middle)+1 != int(next) || int(begin)*q.GroupsPerRegion>>16 != int(end)*q.GroupsPerRegion>>16 || max(began[a], began[b]) > from {
				continue
			}
			if i+2 < len(open) && tally.Case(freeNeighbour, began[open[i+2]] > from || j.cold(h, open[i+2], from, op.Call)) {
				continue
			}
			looked++
			if j.cold(h, a, from, op.Call) && j.cold(h, b, rightFrom, op.Call) {
				late = late.Or(refute(h, nil, "shards %s and %s were split from one shard and both had low load from %s to %s, but were "+
					"not merged",
					a, b, from, op.Call).As(anomaly.Unfinished).Late(rightFrom, op.Call, time.Second))
			}
		}
	}
	return late, looked
}

// cold reports whether a shard was below the merge rate in every load window between two times, wherever the windows start.
func (j *judge) cold(h *history.History, s q.Shard, from, to time.Duration) bool {
	step := j.LoadWindow / 4
	for at := from; at < to; at += step {
		if _, most := j.hashed(h, s, at, at+j.LoadWindow+step); most >= atRate(j.MergeRate, j.LoadWindow) {
			return false
		}
	}
	return true
}

// halved judges Q38.
func (j *judge) halved(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	type turn struct {
		at    time.Duration
		shard q.Shard
		group string // the group that starts to serve it; "" if it ends
	}
	var turns []turn
	serves := map[q.Shard]string{}
	for i := range h.Events {
		if b, is := h.Events[i].Event.(q.Serves); is && serves[b.Shard] == "" {
			serves[b.Shard] = b.Group
			turns = append(turns, turn{h.Events[i].At, b.Shard, b.Group})
		}
	}
	for s, end := range f.seals {
		turns = append(turns, turn{end.at, s, ""})
	}
	slices.SortFunc(turns, func(a, b turn) int { // a shard ends before its child starts
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(min(len(a.group), 1), min(len(b.group), 1)), compareShards(a.shard, b.shard))
	})
	var late history.Result
	split, asked := 0, j.middles(h)
	// Followers learn of a commit with the next heartbeat.
	toldBy := j.own(replicated.Heartbeat).Duration(j.topology) + j.Tick
	for i, t := range turns {
		end := f.seals[t.shard]
		home := homeOf(t.shard)
		if _, at, ok := end.middle(); ok && t.group == "" && at != middleOf(t.shard) && !asked[border{home, at}] {
			return refute(h, nil,
				"shard %s was split after hash %04x at %s, which is not the middle of the shard or of a requested range",
				t.shard, at, t.at)
		}
		if t.group != "" || len(end.children) != 2 || tally.Case(isolatedSplit, generationOf(t.shard) != f.generation(home, t.at)) {
			continue
		}
		if f.changed(home, t.at-time.Second, t.at+toldBy) || !j.steady.Between(h, t.at-j.failover, t.at+toldBy) ||
			slices.ContainsFunc(turns[:i], func(o turn) bool { return o.at > t.at-toldBy && homeOf(o.shard) == home }) {
			tally.Cases(isolatedSplit, 1)
			continue
		}
		shards := map[string]int{} // open shards by group, just before the split
		for n := range j.perRegion {
			shards[serves[t.shard][:1]+fmt.Sprint(n+1)] = 0
		}
		for _, o := range turns[:i] {
			if homeOf(o.shard) == home && generationOf(o.shard) == generationOf(t.shard) {
				if o.group != "" {
					shards[o.group]++
				} else {
					shards[serves[o.shard]]--
				}
			}
		}
		left, right := serves[end.children[0]], serves[end.children[1]]
		if tally.Case(isolatedSplit, left == "" || right == "") {
			continue
		}
		split++
		for group, n := range shards {
			if left == right && group != left && n <= shards[left] && j.share(left, group) {
				late = late.Or(refute(h, nil,
					"Raft group %s serves both halves of shard %s after the split at %s, although another group served at most as many shards",
					left, t.shard, t.at).Late(t.at-toldBy, t.at, j.Tick))
			}
		}
	}
	r := history.Passed("in %s of a shard, the halves were spread evenly over the Raft groups", plural.Count(split, "split"))
	return late.Or(judging.EnoughFaultFree(h, r, split, 1, "shards were split while no fault was active"))
}

// share reports whether two groups have the same members. A node always knows the load of its own groups.
func (j *judge) share(a, b string) bool {
	voters := standard.Voters(j.groups)
	return slices.Equal(slices.Sorted(slices.Values(voters(a))), slices.Sorted(slices.Values(voters(b))))
}

// middle returns the first and the last hash of the left half of a shard that was split in two.
func (s seal) middle() (from, to uint16, ok bool) {
	if len(s.children) != 2 {
		return 0, 0, false
	}
	return s.children[0].Span()
}

// middleOf returns the last hash of the left half of a shard.
func middleOf(s q.Shard) uint16 {
	from, to, _ := s.Span()
	return from + (to-from)/2
}

// A border is the boundary after a hash in a keyspace.
type border struct {
	home string
	hash uint16
}

// middles returns the middles of all ranges whose split may have been requested.
func (j *judge) middles(h *history.History) map[border]bool {
	all := map[border]bool{}
	add := func(s q.Shard) { all[border{homeOf(s), middleOf(s)}] = true }
	for _, home := range j.regions {
		for _, s := range q.First(home) { // by the nemesis
			add(s)
		}
		add(q.Shard{Range: home + "/0000-7fff"})
		add(q.Shard{Range: home + "/8000-ffff"})
	}
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(q.Split); is {
			add(q.Shard{Range: in.Range})
		}
	}
	return all
}

// generation returns how often a keyspace had been promoted by the given time.
func (f *facts) generation(home string, at time.Duration) uint64 {
	if p := f.latest(home, at); p != nil {
		return p.Generation
	}
	return 0
}

// unowned describes the keyspaces whose open shards do not cover all hashes at the end of the run, or cover some twice.
func (j *judge) unowned(h *history.History) (left []string) {
	f := j.facts(h)
	last := lastDescribed(h)
	for _, home := range j.regions {
		op := last[home]
		if op == nil {
			continue
		}
		moving := false // a child that is being handed over briefly has no owner
		for s, end := range f.seals {
			moving = moving || homeOf(s) == home && end.at > op.Call-splitWithin
		}
		taken, known := 0, true
		for _, s := range op.Out.(q.Described).Shards {
			first, last, ok := s.Shard.Span()
			if known = known && ok; !s.Sealed {
				taken += int(last) - int(first) + 1
			}
		}
		if known && !moving && taken != 1<<16 {
			left = append(left, fmt.Sprintf("the open shards of keyspace %s cover %d of %d hashes", home, taken, 1<<16))
		}
	}
	return left
}
