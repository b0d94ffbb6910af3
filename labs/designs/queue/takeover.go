package queue

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges how long a region that is to take over a keyspace waits for the one that serves it (Q37).

// waitsLeast returns the time for which a promotion certainly waits for a silent region.
func (b *bounds) waitsLeast() time.Duration { return b.TakeoverTimeout - 2*b.Tick }

// waitsMost returns the time in which a promotion completes while the serving region is cut off. The directory may have to
// elect a leader meanwhile.
func (b *bounds) waitsMost() time.Duration {
	return b.TakeoverTimeout + b.failover - 1500*time.Millisecond
}

// movesFor returns the time for which a region keeps trying after the last request for a promotion.
func (b *bounds) movesFor() time.Duration { return 2*b.PromotionTimeout + time.Second }

// expiry returns the time after which a request that ended at the given time can no longer cause a promotion. A region
// stops trying after movesFor. But its last Takeover may still be in the directory's log, which decides it only once the
// directory has a stable leader.
func (f *facts) expiry(ended time.Duration) time.Duration {
	at, periods := ended+f.movesFor(), f.unstable()
	if i := sort.Search(len(periods), func(i int) bool { return at < periods[i].until }); i < len(periods) && periods[i].from < at {
		return periods[i].until
	}
	return at
}

// A period is the time between two instants.
type period struct{ from, until time.Duration }

// findUnstable returns the disjoint periods in which a fault is active or a group may still be electing its leader.
func (f *facts) findUnstable() (merged []period) {
	var all []period
	for i := range f.h.Windows {
		all = append(all, period{f.h.Windows[i].Start, f.h.Windows[i].End + f.failover})
	}
	slices.SortFunc(all, func(a, b period) int { return cmp.Compare(a.from, b.from) })
	for _, p := range all {
		if last := len(merged) - 1; last >= 0 && p.from < merged[last].until {
			merged[last].until = max(merged[last].until, p.until)
		} else {
			merged = append(merged, p)
		}
	}
	return merged
}

// A request is a request for a promotion. home is "" if only a fault window shows it, in a saved run without
// History.Admin.
type request struct {
	home, to    string
	from, until time.Duration
	force       bool // it allows a loss
	now         bool // it is a PromoteNow
	op          int  // -1 if the nemesis sent it
}

// requests returns all requests for promotions, in time order.
func requests(h *history.History) (all []request) {
	for op := range judging.AllOps(h) {
		if in, is := promotionIn(op); is && !isInvalid(op.In) {
			_, now := op.In.(q.PromoteNow)
			all = append(all, request{in.Home, in.To, op.Call, op.Return, in.Force, now, op.Index})
		}
	}
	for _, w := range h.Windows {
		if promotes(w) && len(w.Nodes) > 0 && len(h.Admin) == 0 {
			all = append(all, request{"", labs.RegionOf(w.Nodes[0]), w.Start, w.End, true, false, -1},
				request{"", "", w.End, h.End, true, false, -1})
		}
	}
	slices.SortStableFunc(all, func(a, b request) int { return cmp.Compare(a.from, b.from) })
	return all
}

// may reports whether the request may have caused the promotion of the region to for the keyspace home.
func (r *request) may(home, to string) bool {
	return (r.home == "" || r.home == home) && (r.to == to || r.to == "" && to == home)
}

// inTimeFor reports whether a request was neither too early nor too late to cause a promotion. Clients may notice a
// promotion at any later time, so no request is too early for an inferred one.
func (f *facts) inTimeFor(r request, p promotion) bool {
	return r.from < p.at && (f.inferred || p.at < f.expiry(r.until))
}

// unexercised returns the result of a guarantee that found no promotion to judge. That is no lack of samples if none was
// requested: only a fault makes a third-party node promote.
func (f *facts) unexercised(format string, args ...any) history.Result {
	if len(f.promotionRequests())+len(f.promotions) == 0 {
		return judging.Inapplicable("no failover was requested, and none happened")
	}
	return judging.Missing(f.h, format, args...)
}

// firstRequest returns the time of the first request that may have caused a keyspace's promotion with index i, or -1.
// now reports whether one such request was a PromoteNow.
func (j *judge) firstRequest(h *history.History, home string, i int) (asked time.Duration, now bool) {
	f := j.facts(h)
	p, begin := f.promotions[home][i], time.Duration(0)
	if i > 0 {
		begin = f.promotions[home][i-1].earliest
	}
	asked = -1
	for _, r := range f.promotionRequests() {
		if r.may(home, p.Region) && r.until > begin && f.inTimeFor(r, p) {
			if at := max(r.from, begin); asked < 0 || at < asked {
				asked = at
			}
			now = now || r.now
		}
	}
	return asked, now
}

// promotionWaits judges Q37, which limits the wait of a Promote from both sides:
//   - A promotion that completes before its timeout must have every acknowledged record of the old region.
//   - If the old region is cut off, a forced promotion must complete within waitsMost, and any other must be refused.
func (j *judge) promotionWaits(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	all := f.promotionRequests()
	waited := 0
	// The lower limit. Only the timeout allows a promotion to give up on the old region and to lose its records.
	for _, home := range j.regions {
		for i, p := range f.promotions[home] {
			asked, now := j.firstRequest(h, home, i)
			_, gained := timerError(h, asked, p.at)
			// Skip a promotion without a known request, because its wait has no start. A PromoteNow need not wait.
			// A promotion may also have reached its timeout, which comes earlier on a fast clock.
			if asked < 0 || now || p.at+gained > asked+j.waitsLeast() {
				continue
			}
			waited++
			for k := range h.Ops[:f.since(p.at)] {
				op := &h.Ops[k]
				out, ok := op.Out.(q.SendOK)
				// Only the generation that this promotion ends matters. An earlier promotion may have lost older records.
				if !ok || homeOf(out.Shard) != home || generationOf(out.Shard)+1 != p.Generation {
					continue
				}
				// The last record of the send must be within the end that the promotion declared for its shard.
				if last := out.Seq + uint64(len(op.In.(q.Send).Values)) - 1; p.ends[out.Shard] < last {
					r := refute(h, []int{k},
						"got offset %d of shard %s, but the failover to region %s completed without that record "+
							"only %s after the failover was requested",
						last, out.Shard, p.Region, p.at-asked)
					return f.afterFailover(r, out.Shard).As(anomaly.LossyFailover)
				}
			}
		}
	}
	// The upper limit. A promotion must not wait indefinitely for a region that cannot answer.
	for i, r := range all {
		// Only a client's valid Promote counts. A request for the home region gives the keyspace back.
		if r.op < 0 || r.now || r.to == r.home {
			continue
		}
		served, _ := f.served(r.home, r.from)
		// Nothing has to change if the target already serves the keyspace. A request without a reply may never have
		// arrived. If the region may still be working on an earlier request, the wait did not start with this one.
		earlier := func(o request) bool {
			return o.may(r.home, r.to) && o.until > r.from-j.movesFor() && (o.force || !r.force)
		}
		if served == r.to || h.Ops[r.op].Out == nil || slices.ContainsFunc(all[:i], earlier) {
			continue
		}
		// A slow clock delays the timeout, and so extends the limit.
		lost, _ := timerError(h, r.from, r.from+j.waitsMost())
		limit := j.waitsMost() + lost
		// Collect the faults during the wait. Include those that ended just before it, because a group may still be
		// electing its leader.
		var around []history.Window
		for _, w := range withoutClocks(h) {
			if w.Start < r.from+limit && w.End > r.from-j.failover {
				around = append(around, w)
			}
		}
		// The limit needs a single fault that lasts for the whole wait. A second fault could stall the new region or the
		// directory. If the cut heals, the old region answers again, and the promotion waits for its records.
		if len(around) == 0 || tally.Case(lastingCut, len(around) > 1 || around[0].Start > r.from || around[0].End < r.from+limit) {
			continue
		}
		// That fault must cut off the serving region, and not another one.
		if cut, ok := labs.OnlyCutOff(h.Members, around, nil); !ok || cut != served {
			continue
		}
		waited++
		if !r.force {
			if late := stillPending(h, all[i:], period{r.from + limit, min(around[0].End, r.from+j.movesFor())}); late >= 0 {
				return refute(h, []int{r.op, late}, "to move keyspace %s to region %s was neither done nor refused %s "+
					"after the first request, while region %s was cut off", r.home, r.to, limit, served).As(anomaly.Unfinished)
			}
		} else if !f.changed(r.home, r.from, r.from+limit) {
			return refute(h, []int{r.op}, "to move keyspace %s to region %s did not complete within %s, while region %s was cut off",
				r.home, r.to, limit, served).As(anomaly.Unfinished)
		}
	}
	if waited == 0 {
		return judging.Missing(h, "no region failover completed before its timeout, and none was requested while the "+
			"serving region was cut off")
	}
	return history.Passed("%s waited for the old region's records, but no longer than the timeout allows",
		plural.Count(waited, "region failover"))
}

// stillPending returns a repetition of the first request that got NotYet within a period, or -1. It also returns -1 if an
// earlier repetition got a final reply or was forced.
func stillPending(h *history.History, all []request, p period) int {
	for _, r := range all {
		if r.op < 0 || !r.may(all[0].home, all[0].to) {
			continue
		}
		if r.force || r.until > p.until || h.Ops[r.op].Outcome != history.Unknown {
			break
		}
		if _, pending := h.Ops[r.op].Out.(q.NotYet); pending && r.from > p.from {
			return r.op
		}
	}
	return -1
}
