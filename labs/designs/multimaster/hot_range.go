package multimaster

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

// One run in three ends with a rush. After their final reads, some clients of one region read four keys of one range in turn,
// as fast as they get replies. This makes the range hot, which the ordinary load does not.
const (
	rushEvery = 3 // runs
	rushKeys  = 4
	rushers   = 4

	coolingStall = 100 * time.Millisecond // can push one second below the split threshold, which restarts the count
)

type rush struct {
	region  string // "" if the run has none
	clients []nodes.ID
	asked   int
	epoch   uint64        // the epoch of the first read
	until   time.Duration // when it ends
	split   bool          // the epoch has changed since then
}

// Foreign implements labs.Guest. It disables the rush, because third-party nodes need not split hot ranges.
func (w *workload) Foreign() {
	w.foreign = true
	w.rush.region, w.reuses = "", false
}

// rushing generates a client's next read of the rush. ok is false if the client does not, or no longer does, take part.
func (w *workload) rushing(c *labs.Client) (_ labs.Request, ok bool) {
	r := &w.rush
	if c.Region != r.region {
		return labs.Request{}, false
	}
	if len(r.clients) < rushers && !slices.Contains(r.clients, c.ID) && !r.split {
		r.clients, r.until = append(r.clients, c.ID), w.now+w.splitWithin+w.spreadWithin
	}
	if at := slices.Index(r.clients, c.ID); at < 0 || at > 0 && r.split || w.now > r.until { // one client stays to see the move
		return labs.Request{}, false
	}
	r.asked++
	return w.request(c, []mm.Op{{F: mm.Read, Key: key(w.homes(c.Region)[0], rushKind, r.asked%rushKeys)}}), true
}

// learn ends the rush the duration lingers after its range was split.
func (r *rush) learn(op *history.Op, lingers time.Duration) {
	switch seen := results(op); {
	case !rushed(op) || len(seen) == 0 || r.split:
	case r.epoch == 0:
		r.epoch = seen[0].Epoch
	case r.epoch != seen[0].Epoch:
		r.split, r.until = true, op.Return+lingers
	}
}

func rushed(op *history.Op) bool {
	return op.Phase == history.Final && len(steps(op)) == 1 && kindOf(steps(op)[0].Key) == rushKind
}

// hotRangeSplit judges the part of O17 that is about hot ranges.
func (j *judge) hotRangeSplit(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	var calls []time.Duration
	var middle string
	for i := range h.Ops {
		if op := &h.Ops[i]; rushed(op) && op.Outcome == history.OK {
			if calls = append(calls, op.Call); middle == "" {
				middle = key(j.layout.Find(steps(op)[0].Key).Name, rushKind, rushKeys/2)
			}
		}
	}
	if len(calls) == 0 {
		return history.Skipped("the workload did not overload any key range, so no automatic split was due")
	}
	finals := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Phase == history.Final })
	began, o := h.Ops[finals].Call, j.homes(h)
	if float64(finals) > began.Seconds()*float64(j.hotRate)/2 {
		tally.Case(steadyHotRange, true)
		return history.Skipped("the split threshold is so low that the ordinary load may have triggered splits")
	}
	before := o.under(middle, calls[0])
	if before == nil || before.group == "" || slices.ContainsFunc(h.Events, func(e history.Event) bool {
		_, leads := e.Event.(raftlog.Leads)
		return leads && e.At > calls[0]
	}) {
		tally.Case(steadyHotRange, true)
		return history.Skipped("the leader of the overloaded range changed, which resets the request count that " +
			"triggers a split")
	}
	first := slices.IndexFunc(o.list, func(t tenure) bool { return t.at > calls[0] && t.from != before.from && before.holds(t.from) })
	if first < 0 {
		if long := hottest(calls, j.hotRate); long > j.splitWithin {
			return history.Refuted(nil, "range %s got over %d requests per second for %s, but it was not split",
				before.rng, j.hotRate, judging.Seconds(long)).As(anomaly.Unfinished).
				Late(calls[0], calls[len(calls)-1], long/j.splitWithin*coolingStall)
		}
		return history.Skipped("range %s got too few requests to trigger an automatic split", before.rng)
	}
	upper := o.list[first]
	switch moved := o.at(upper.from, upper.at+j.spreadWithin); {
	case upper.at < began+j.splitAfter:
		return history.Refuted(nil, "range %s was split automatically after at most %s of high load; the minimum is %s",
			before.rng, judging.Seconds(upper.at-began), judging.Seconds(j.splitAfter)).As(anomaly.NeedlessResharding)
	case upper.from != middle:
		return history.Refuted(nil, "hot range %s was split at key %s, but the median of its load is at key %s",
			before.rng, upper.from, middle).
			As(anomaly.Imbalance)
	case upper.at+j.spreadWithin <= h.End && (moved == nil || moved.Name == before.group || moved.Region != j.layout.Group(before.group).Region):
		return history.Refuted(nil, "range %s was split off a hot range at %s, but no other group of its region owned it %s later",
			upper.rng, judging.Seconds(upper.at), judging.Seconds(j.spreadWithin)).As(anomaly.Unfinished).
			Late(upper.at, upper.at+j.spreadWithin, j.spreadWithin/2)
	}
	return history.Passed("overloaded range %s was split after %s, and its upper half moved to another Raft group",
		before.rng, judging.Seconds(upper.at-calls[0]))
}

// hottest returns the length of the longest period in which calls exceeded hotRate per second.
func hottest(calls []time.Duration, hotRate int) (longest time.Duration) {
	from := 0
	for i := hotRate; i < len(calls); i++ {
		if calls[i]-calls[i-hotRate] >= time.Second {
			from = i - hotRate + 1
			continue
		}
		longest = max(longest, calls[i]-calls[from])
	}
	return longest
}
