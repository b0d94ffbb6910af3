package multimaster

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

// Without faults, a single-range transaction waits only for locks on its keys, also while ranges move and leaders change.
// A node that omits a reply, a redirect or a wake-up delays a transaction until a router retries, which exceeds these limits.
const (
	localWithin  = 150 * time.Millisecond // 3 ms, and up to two ticks of 50 ms while a group changes its leader
	globalWithin = 900 * time.Millisecond // a range in all regions takes up to 210 ms, and 350 ms more for a change of leader
	remoteHops   = 6                      // redirects to a remote range that has moved and changed its leader
	settledFor   = 3 * time.Second        // after a move, until routers must find the range within those limits
)

// An interval is a time in which a key was unavailable.
type interval struct{ from, to time.Duration }

// uncovered returns how much of the range from..to is not covered by any of the intervals.
func uncovered(from, to time.Duration, intervals []interval) (left time.Duration) {
	slices.SortFunc(intervals, func(a, b interval) int { return cmp.Compare(a.from, b.from) })
	for _, s := range intervals {
		if s.from > from {
			left += max(0, min(s.from, to)-from)
		}
		from = max(from, s.to)
	}
	return left + max(0, to-from)
}

// waits judges O19.
func (j *judge) waits(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	o, locks := j.homes(h), j.lockTimes(h)
	home, all := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery && op.Phase != history.Final || op.Call < h.Healed+j.settle || op.Return == h.End {
			continue
		}
		within := j.within(h, op, &tally)
		if within == 0 {
			continue
		}
		if all++; within == localWithin {
			home++
		}
		if op.Return-op.Call <= within {
			continue
		}
		kept := o.kept(locks, op)
		if !o.together(keysOf(op)) && (len(kept) > 0 || slices.ContainsFunc(keysOf(op), func(key string) bool {
			g := o.at(key, op.Call)
			return g != nil && elections(h, g.Name, op.Call-localWithin, op.Return) > 0
		})) {
			tally.Request(op, noRetry, true)
			continue
		}
		if tally.Request(op, noSplit, split(h, keysOf(op), op.Call, op.Return)) {
			continue
		}
		if g := hostOf(op, j.homes(h).at); g != nil {
			if tally.Request(op, notDiverged, diverged(h, g.Name, op.Call-contention, op.Return)) {
				continue // O18 judges the recovery
			}
			within *= time.Duration(max(1, elections(h, g.Name, op.Call, op.Return)))
		}
		if waited := uncovered(op.Call, op.Return, kept); waited > within {
			return history.Refuted([]int{i}, "%s took %s although no fault was active. Its keys were unlocked for %s "+
				"of that time; the limit is %s",
				describe(op), judging.Seconds(op.Return-op.Call), judging.Seconds(waited), judging.Seconds(within))
		}
	}
	r := history.Passed("%s met the latency limit, not counting time spent waiting for locks",
		plural.Count(all, "operation"))
	return judging.Enough(r, home, 50, "operations were on local ranges after recovery")
}

// split reports whether a range with one of these keys was split between from and to. A member reports both parts in
// consecutive events.
func split(h *history.History, keys []string, from, to time.Duration) bool {
	for i := range h.Events[:max(0, len(h.Events)-1)] {
		e, next := &h.Events[i], &h.Events[i+1]
		a, one := e.Event.(mm.Owns)
		b, other := next.Event.(mm.Owns)
		if one && other && from <= e.At && e.At <= to && e.Node == next.Node && a.Group == b.Group && a.Epoch == b.Epoch && a.To == b.From &&
			slices.ContainsFunc(keys, func(key string) bool { return a.From <= key && key < b.To }) {
			return true
		}
	}
	return false
}

// elections returns how many leaders a group elected between from and to.
func elections(h *history.History, group string, from, to time.Duration) (n int) {
	for i := range h.Events {
		if b, is := h.Events[i].Event.(raftlog.Leads); is && b.Group == group && from <= h.Events[i].At && h.Events[i].At <= to {
			n++
		}
	}
	return n
}

// within returns the latency limit of an operation, not counting lock waits, or 0 if it has no limit.
func (j *judge) within(h *history.History, op *history.Op, tally *exempt.Tally) time.Duration {
	keys := keysOf(op)
	switch in := op.In.(type) {
	case mm.Txn:
		if !ordinary(op) || len(keys) == 0 {
			return 0
		}
	case mm.Fence:
	case mm.MoveRange:
		if impossible(in) {
			return 0
		}
		keys = []string{in.Range}
	default:
		return 0
	}
	o := j.homes(h)
	atHome := true
	for _, key := range keys {
		g := o.at(key, op.Call)
		if tally.Request(op, hasOwner, g == nil) {
			return 0
		}
		atHome = atHome && g.Region == op.Region
	}
	moved := func(t tenure) bool { return t.holds(keys[0]) && t.at < op.Return && t.at+settledFor > op.Call }
	switch g := o.at(keys[0], op.Call); {
	case atHome && !j.throughStatus(op):
		return localWithin
	case !o.together(keys) || tally.Request(op, notMoved, slices.ContainsFunc(o.list, moved)):
		return 0
	case g.Region == "":
		return globalWithin
	default:
		way := j.apart(g.Region, op.Region)
		for _, t := range o.list { // a router with a stale layout first tries the range's old location
			if was := j.layout.Group(t.group); was != nil && was.Region != "" && was.Region != op.Region && t.at < op.Call && t.holds(keys[0]) {
				way = max(way, j.apart(was.Region, op.Region))
			}
		}
		return localWithin + remoteHops*way
	}
}

// throughStatus reports whether a status group coordinates a transaction. That is the case if its ranges started in different
// regions, even if they have since moved to one.
func (j *judge) throughStatus(op *history.Op) bool {
	all := j.layout.Participants(steps(op))
	return slices.ContainsFunc(all, func(r *mm.Range) bool { return r.Region != all[0].Region })
}

// kept returns the intervals in which an operation's keys were locked by other transactions or had no owner.
func (o *owners) kept(locks []lockTime, op *history.Op) (all []interval) {
	t, _ := op.In.(mm.Txn)
	own := mm.ID{Session: t.Session, Number: t.Number}
	for i := range locks {
		l := &locks[i]
		if l.from >= op.Return || l.to <= op.Call || l.ID == own {
			continue
		}
		if slices.ContainsFunc(l.Keys, func(key string) bool { return needs(op, key) }) {
			all = append(all, interval{l.from, l.to})
		}
	}
	for _, key := range keysOf(op) {
		for _, given := range o.list {
			if given.group != "" || !given.holds(key) || given.at > op.Return {
				continue
			}
			s := interval{given.at, min(op.Return, o.adopted(given))}
			if s.to > op.Call {
				all = append(all, s)
			}
		}
	}
	return all
}

// apart returns the round trip between two regions.
func (j *judge) apart(a, b string) time.Duration {
	return j.topology.RoundTrip(nodes.Member{Region: a}, nodes.Member{Region: b})
}
