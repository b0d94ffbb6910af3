package controlplane

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/controlplane"
)

const (
	heard   = 500 * time.Millisecond // within which all machines go by a new plan
	done    = 3 * time.Second        // within which they do what it says
	drilled = 700 * time.Millisecond // is the longest that a replica is stopped for a drill
	rested  = 10 * time.Second       // after the last fault nothing is left of it
)

// harmless are the operations that leave a region as quick as it was.
var harmless = []string{"drain", "drill", "shadow", "snapshot"}

// prompt wants each plan to be what a region does soon after it was made, where nothing was wrong.
func prompt(f *facts) history.Result {
	type where struct {
		machine, service string
		generation       uint64
	}
	enacted := map[where]time.Duration{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if b, enacts := e.Event.(p.Enacted); enacts {
			at := where{e.Node, b.Service, b.Generation}
			if _, known := enacted[at]; !known {
				enacted[at] = e.At
			}
		}
	}
	judged := 0
	for _, name := range slices.Sorted(keys(f.plans)) {
		all := f.plans[name]
		for i, x := range all {
			next := f.h.End
			if i+1 < len(all) {
				next = all[i+1].at
			}
			if i == 0 || next < x.at+heard || slices.ContainsFunc(f.wrongIn(x.region, x.at-rested, min(next, x.at+done)), func(w history.Window) bool {
				return w.Kind != "ops" || !slices.Contains(harmless, w.Form)
			}) {
				continue
			}
			judged++
			for _, id := range f.layout.Machines[x.region] {
				if at, heardOf := enacted[where{string(id), x.Service, x.Generation}]; !heardOf || at > x.at+heard {
					return history.Refuted(nil, "plan %d of %s was made at %.3f s, and %s did not go by it %v later, though nothing was wrong", x.Generation, x.Service, x.at.Seconds(), id, heard)
				}
				now := x.at + done
				if next < now {
					continue
				}
				from, want := now, slices.Contains(x.Replicas, id)
				if want {
					from -= drilled // it may just be stopped, and started again
				}
				if want != f.wasReady(string(id), x.Service, from, now) {
					return history.Refuted(nil, "plan %d of %s was made at %.3f s, has replicas on %v, and %v later %s is not as it says, though nothing was wrong", x.Generation, x.Service, x.at.Seconds(), x.Replicas, done, id)
				}
			}
			if v := slices.IndexFunc(x.Volumes, func(v p.Volume) bool { return v.From != "" }); v >= 0 && next > x.at+done {
				return history.Refuted(nil, "volume %s was on its way to %v from %.3f s on, and was not there %v later, though nothing was wrong", x.Volumes[v].Name, x.Volumes[v].Pair, x.at.Seconds(), done)
			}
		}
	}
	if judged < 20 {
		return judging.Missing(f.h, "only %d plans were made while nothing was wrong; 20 are needed", judged)
	}
	return history.Passed("all machines went by each of %d new plans within %v, and did what it says within %v", judged, heard, done)
}
