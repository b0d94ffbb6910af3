package analytics

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	a "faultlab/nodes/designs/analytics"
)

// This file checks P10, which bounds the times at which windows close.

const (
	lasts   = a.WindowLength
	atLeast = lasts / 2                     // the minimum length of a window if another region is ahead
	heard   = 7 * a.Tick                    // time limit for a node to pull from a given other region
	late    = a.Tick + 200*time.Millisecond // allowed delay of a close: one tick, and one write to the log
)

func windowsEnd(f *facts) history.Result {
	judged := 0
	for _, region := range slices.Sorted(maps.Keys(f.closed)) {
		all := f.closed[region]
		for n := 1; n < len(all); n++ {
			from, to := all[n-1], all[n]
			if from == 0 || to == 0 {
				continue // no event reported one of the two times
			}
			ahead, is := time.Duration(0), false // when another region first closed this window, if that was earlier
			for other, ends := range f.closed {
				if other != region && len(ends) > n && ends[n] > 0 && ends[n] < to && (!is || ends[n] < ahead) {
					ahead, is = ends[n], true
				}
			}
			// A window may be short if an administrator closed it, or if a clock fault changed the rate of the ticks.
			asked := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
				return w.Form == "close" && w.Start < to && w.End+time.Second > from
			})
			slow := !judging.FaultFree{Of: judging.SkewsClocks}.Between(f.h, from, to)
			if took := to - from; !asked && !slow && (took < atLeast-late || !is && took < lasts-late) {
				return history.Refuted(nil, "region %s closed window %d at %s, after only %s", region, n+1, judging.Seconds(to), judging.Seconds(took))
			}
			end := from + lasts
			if is && f.faultFree(ahead-heard, to) {
				end = min(end, max(from+atLeast, ahead+heard))
			}
			// A clock fault, or a fault in the region during this window or the previous one, may delay the close.
			if slow || f.hadFault(region, from-lasts, to) {
				continue
			}
			judged++
			if to > end+late {
				return history.Refuted(nil, "region %s opened window %d at %s and closed it at %s, which is %s late",
					region, n+1, judging.Seconds(from), judging.Seconds(to), judging.Seconds(to-end))
			}
		}
	}
	r := history.Passed("%s closed on time", plural.Count(judged, "aggregation window"))
	return judging.EnoughFaultFree(f.h, r, judged, 3, "aggregation windows passed without a fault in their region")
}

// hadFault reports whether a fault affected a region's nodes, or the links between them, at any time between from and
// to.
func (f *facts) hadFault(region string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Start < to && w.End > from && hitsRegion(w, region)
	})
}

// hitsRegion reports whether a fault affects nodes of a region, or the links between them.
func hitsRegion(w history.Window, region string) bool {
	in := func(id string) bool { return labs.RegionOf(id) == region }
	inside := func(l history.Link) bool { return in(l.From) && in(l.To) }
	hitsNode := slices.ContainsFunc(w.Nodes, in) && w.Form != "region" || slices.ContainsFunc(w.Down, in)
	return hitsNode || slices.ContainsFunc(w.Cuts, inside) || slices.ContainsFunc(w.Hurts, inside)
}
