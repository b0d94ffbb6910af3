package analytics

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file judges P10: when windows end.

const (
	lasts   = 10 * time.Second
	atLeast = 5 * time.Second         // where another region is ahead
	heard   = 3500 * time.Millisecond // until a region knows that
	late    = 700 * time.Millisecond  // nodes look twice a second, and then ask the log
)

func windowsEnd(f *facts) history.Result {
	judged := 0
	for _, region := range slices.Sorted(maps.Keys(f.closed)) {
		all := f.closed[region]
		for n := 1; n < len(all); n++ {
			from, to := all[n-1], all[n]
			if from == 0 || to == 0 {
				continue // of which nobody told
			}
			ahead, is := time.Duration(0), false // since when another region has ended this window
			for other, ends := range f.closed {
				if other != region && len(ends) > n && ends[n] > 0 && ends[n] < to && (!is || ends[n] < ahead) {
					ahead, is = ends[n], true
				}
			}
			asked := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
				return w.Kind == "ops" && w.Form == "close" && w.Start < to && w.End+time.Second > from
			})
			slow := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Kind == "clock" && w.Start < to && w.End > from })
			if took := to - from; !asked && !slow && (took < atLeast-late || !is && took < lasts-late) {
				return history.Refuted(nil, "window %d of region %s ended at %.3f s, and lasted for %.3f s alone", n+1, region, to.Seconds(), took.Seconds())
			}
			end := from + lasts
			if is && f.calm(ahead-heard, to) {
				end = min(end, max(from+atLeast, ahead+heard))
			}
			if slow || f.harmed(region, from-lasts, to) {
				continue
			}
			judged++
			if to > end+late {
				return history.Refuted(nil, "window %d of region %s began at %.3f s and ended at %.3f s, which is %.3f s late", n+1, region, from.Seconds(), to.Seconds(), (to - end).Seconds())
			}
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d windows ended in time", judged), judged, 3, "windows were such that nothing was wrong in their region")
}

// harmed says that something was wrong with nodes of a region in some time, or between them.
func (f *facts) harmed(region string, from, to time.Duration) bool {
	in := func(id string) bool { return labs.RegionOf(id) == region }
	inside := func(l history.Link) bool { return in(l.From) && in(l.To) }
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Start < to && w.End > from && (slices.ContainsFunc(w.Nodes, in) && w.Form != "region" || slices.ContainsFunc(w.Down, in) ||
			slices.ContainsFunc(w.Cuts, inside) || slices.ContainsFunc(w.Hurts, inside))
	}) || slices.ContainsFunc(f.h.Stalls, func(s history.Stall) bool { return s.Start < to && s.End > from })
}

// calm says that nothing was wrong anywhere in some time that could have kept something from somebody.
func (f *facts) calm(from, to time.Duration) bool {
	return !slices.ContainsFunc(labs.Harmful(f.h.Windows), func(w history.Window) bool { return w.Start <= to && w.End > from }) &&
		!slices.ContainsFunc(f.h.Stalls, func(s history.Stall) bool { return s.Start <= to && s.End > from })
}
