package cdn

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/cdn"
)

// This file judges which version a get may return: N1, N2 and N6.

// linearizable judges each object as a register that holds a version number.
func linearizable(f *facts) history.Result {
	inferred := f.inferVersions()
	edges, published := map[string]map[string]bool{}, 0 // by object: the edges that have served it
	view := func(op *history.Op) []linear.Op {
		switch in := op.In.(type) {
		case cdn.Publish:
			number, known := inferred[op.Index]
			if out, ok := op.Out.(cdn.Published); ok {
				number, known = out.Version, true
				if len(edges[in.Name]) > 1 {
					published++
				}
			}
			if known {
				return []linear.Op{linear.From(op, linear.Write{Key: in.Name, Value: strconv.Itoa(number)}, nil)}
			}
		case cdn.Get:
			if out, ok := op.Out.(cdn.Object); ok && out.Fresh {
				if edges[in.Name] == nil {
					edges[in.Name] = map[string]bool{}
				}
				edges[in.Name][op.Node] = true
				return []linear.Op{linear.From(op, linear.Read{Key: in.Name}, strconv.Itoa(out.Version))}
			}
		}
		return nil
	}
	r := checker.Linearizable[string]{Model: linear.Register("1"), View: view, AtLeast: 500}.Check(f.h)
	return judging.Enough(r, published, 15, "publishes replaced an object that several edges had served")
}

// inferVersions assigns versions to unacknowledged publishes, and returns the versions by operation index. If a get
// returned a version that no publish acknowledged, then an unacknowledged publish must have created that version.
// inferVersions gives the lowest such version to the earliest such publish, and so on. This order is linearizable if
// any assignment is, because an unacknowledged publish may take effect at any time after its call. The remaining
// publishes may never have taken effect.
func (f *facts) inferVersions() map[int]int {
	inferred := map[int]int{}
	for name, seen := range f.seen {
		open := f.unacknowledged(name)
		for _, number := range slices.Sorted(maps.Keys(seen)) {
			if number > cdn.Founded(name).Version && f.made[version{name, number}] == nil && len(open) > 0 {
				inferred[open[0].Index], open = number, open[1:]
			}
		}
	}
	return inferred
}

// purgesAreFinal judges the gets that started after a purge was acknowledged. A copy is too old if its log position is
// before that of the purge, or if its version had been replaced before the purge started.
func purgesAreFinal(f *facts) history.Result {
	purges, later := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, ok := op.Out.(cdn.Purged); ok {
			purges++
		}
		in, out, ok := got(op)
		if !ok || len(f.purges[in.Name]) == 0 {
			continue
		}
		replaced := f.replaced(version{in.Name, out.Version})
		for _, purge := range f.purges[in.Name] {
			done, ok := purge.Out.(cdn.Purged)
			if !ok || purge.Return >= op.Call {
				continue
			}
			later++
			if out.Position < done.Position || replaced != nil && replaced.Before(purge) {
				return history.Refuted([]int{purge.Index, i},
					"a purge of object %s was acknowledged at %s, "+
						"but at %s edge %s served client %s a copy from before the purge (version %d)",
					in.Name, judging.Seconds(purge.Return), judging.Seconds(op.Call), op.Node, op.Client, out.Version)
			}
		}
	}
	r := history.Passed("no read returned a purged copy (%s)", plural.Count(purges, "purge"))
	r = judging.Enough(r, purges, 5, "purges were acknowledged")
	return judging.Enough(r, later, 50, "reads followed a purge of their object")
}

func staleIsBounded(f *facts) history.Result {
	stale, oldest, outages := 0, time.Duration(0), f.outages()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if !ok {
			continue
		}
		if out.Fresh {
			for _, o := range outages {
				if o.affects(op) && op.Call > o.Start+freshFor && op.Return < o.End {
					return history.Refuted([]int{i}, "edge %s served object %s to client %s as fresh at %s, although %s since %s",
						op.Node, in.Name, op.Client, judging.Seconds(op.Return), o.cause(), judging.Seconds(o.Start))
				}
			}
			continue
		}
		stale++
		newer := f.replaced(version{in.Name, out.Version})
		if newer == nil {
			continue
		}
		if oldest = max(oldest, op.Call-newer.Return); oldest > staleFor {
			return history.Refuted([]int{newer.Index, i}, "edge %s served version %d of object %s to client %s at %s, %s after that version was replaced; the limit is %s",
				op.Node, out.Version, in.Name, op.Client, judging.Seconds(op.Call), judging.Seconds(oldest), judging.Limit(staleFor))
		}
	}
	r := history.Passed("%d replies were marked as stale, and their content was at most %s out of date",
		stale, judging.Seconds(oldest))
	return judging.EnoughInFault(r, stale, 20, "replies were stale")
}

// An outage is a time interval in which edges definitely cannot reach the origin.
type outage struct {
	history.Window
	region string // the region that is cut off; "" if all origin nodes are down
}

func (o outage) affects(op *history.Op) bool { return o.region == "" || o.region == op.Region }

func (o outage) cause() string {
	if o.region == "" {
		return "all origin nodes had been down"
	}
	return "region " + o.region + " had been cut off"
}

func (f *facts) outages() (all []outage) {
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		coreDown := !slices.ContainsFunc(f.h.Members, func(m history.Member) bool { return isCore(m.ID) != slices.Contains(w.Down, m.ID) })
		if w.Took && (cut || coreDown) {
			all = append(all, outage{w.Surely(), region})
		}
	}
	return all
}
