package cdn

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/cdn"
)

// This file checks how caches fetch and store parts. All checks except getsAreAnswered need the nodes' events.

const herdWithin = 100 * time.Millisecond

func getsAreAnswered(f *facts) history.Result {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		answered := op.Outcome == history.OK || refused(op)
		if isGet(op) && !answered && op.Phase == history.Safety && f.faultFree(op.Call, op.Return) {
			return history.Refuted([]int{i}, "%s failed, although no fault was active", describe(op))
		}
		// A stale reply escapes N1. The protocol allows it at any time, so third-party nodes are not judged.
		_, out, ok := got(op)
		stale := ok && !out.Fresh && len(f.h.Events) > 0
		if stale && f.faultFree(op.Call, op.Return) && !soften.Disturbed(f.h, op.Call-freshFor, op.Return) {
			return history.Refuted([]int{i}, "%s got a reply marked as stale, although no fault was active", describe(op))
		}
	}
	bursts := f.bursts()
	r := history.Passed(
		"every read was answered while no fault was active, even during bursts of requests for one object")
	return judging.EnoughFaultFree(f.h, r, bursts, 3, "bursts of 10 clients came while no fault was active")
}

func oneFetch(f *facts) history.Result {
	evicts := map[string]bool{} // caches that have evicted parts, and so may have to fetch them again
	for i := range f.h.Events {
		if b, ok := f.h.Events[i].Event.(cdn.Holds); ok && b.Left > 0 {
			evicts[f.h.Events[i].Node] = true
		}
	}
	last, fetches := map[cdn.Served]time.Duration{}, 0
	for i := range f.h.Events {
		b, ok := f.h.Events[i].Event.(cdn.Served)
		at := f.h.Events[i].At
		if !ok || !cacheable(b) || evicts[string(b.By)] || !f.faultFree(at, at) {
			continue
		}
		if before, again := last[b]; again && f.faultFree(before, at) {
			return history.Refuted(nil, "cache %s fetched chunk %d of object %s from the origin at %s and again at %s, "+
				"although the object had not changed",
				b.By, b.Number, b.Name, judging.Seconds(before), judging.Seconds(at))
		}
		last[b] = at
		fetches++
	}
	r := getsAreAnswered(f)
	if r.Verdict == history.Pass {
		r.Reason = "no cache fetched the same chunk twice in " + plural.Count(fetches, "origin fetch")
	}
	return r
}

// cacheable reports whether a cache may store the part that the origin served.
func cacheable(b cdn.Served) bool { return !b.Once && b.User == "" }

// bursts counts how often ten clients requested one object within 200 ms while no fault was active.
func (f *facts) bursts() (n int) {
	type run struct {
		from    time.Duration
		clients map[string]bool
	}
	now := map[string]*run{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, gets := op.In.(cdn.Get)
		if !gets {
			continue
		}
		r := now[in.Name]
		if r == nil || op.Call > r.from+200*time.Millisecond {
			r = &run{op.Call, map[string]bool{}}
			now[in.Name] = r
		}
		if r.clients[op.Client] = true; len(r.clients) == 10 && f.faultFree(r.from, op.Call) {
			n++
		}
	}
	return n
}

func noHerd(f *facts) history.Result {
	clusters, fetches := len(f.t.Regions()), 0
	recent := map[cdn.Served][]time.Duration{}
	for i := range f.h.Events {
		b, ok := f.h.Events[i].Event.(cdn.Served)
		at := f.h.Events[i].At
		if !ok || !cacheable(b) || at < f.h.Healed {
			continue
		}
		fetches++
		b.By = ""
		recent[b] = append(slices.DeleteFunc(recent[b], func(t time.Duration) bool { return t < at-herdWithin }), at)
		if len(recent[b]) > clusters {
			return history.Refuted(nil, "the origin served chunk %d of object %s too often: %d times between %s and %s",
				b.Number, b.Name, len(recent[b]), judging.Seconds(recent[b][0]), judging.Seconds(at))
		}
	}
	if fetches == 0 {
		return history.Skipped("the origin served no cacheable chunk after the last fault")
	}
	return history.Passed("the origin served %s after the last fault, with no thundering herd on any chunk",
		plural.Count(fetches, "fetch"))
}

func boundedStore(f *facts) history.Result {
	last, evicted := map[string]cdn.Holds{}, 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, ok := e.Event.(cdn.Holds)
		if !ok || !isEdge(e.Node) {
			continue
		}
		if disk := f.diskOf(e.Node, e.At); b.Memory > cdn.EdgeMemory || b.Disk > disk {
			return history.Refuted(nil, "edge %s reported %d bytes in memory and %d on disk at %s; the limits are %d in memory and %d on disk",
				e.Node, b.Memory, b.Disk, judging.Seconds(e.At), cdn.EdgeMemory, disk)
		}
		if cdn.PrefetchShare*b.Prefetched > b.Fetched {
			return history.Refuted(nil, "by %s, edge %s had prefetched %d of the %d bytes that it fetched; the limit is %s",
				judging.Seconds(e.At), e.Node, b.Prefetched, b.Fetched, judging.Percent(1000/cdn.PrefetchShare))
		}
		evicted += max(0, b.Evicted-last[e.Node].Evicted)
		last[e.Node] = b
	}
	r := history.Passed("edge caches stayed within their memory and disk limits, and evicted %s",
		plural.Count(evicted, "chunk"))
	return judging.Enough(r, evicted, 100, "cached chunks were evicted")
}

func isEdge(id string) bool { return id[1:] < "3" }

// diskOf returns an upper bound, in bytes, on the capacity of an edge's disk tier. The bound holds for the 1 s that
// precedes the given time.
func (f *facts) diskOf(id string, at time.Duration) int {
	size := cdn.EdgeDisk
	for _, w := range f.h.Windows {
		if w.Form != resize || !w.Took || w.Nodes[0] != id || at < w.Start+3*time.Second || at > w.End {
			continue
		}
		size = smaller
		// A restart restores the full capacity, and so does the end of an earlier resize.
		for _, o := range f.h.Windows {
			started := slices.Contains(o.Down, id)
			ended := o.Form == resize && slices.Contains(o.Nodes, id) && o.End < w.End
			if (started || ended) && o.End > w.Start && o.Start < at {
				return cdn.EdgeDisk
			}
		}
	}
	return size
}
