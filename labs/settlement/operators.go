package settlement

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/settlement"
)

// This file judges L20, that what operators ask in calm is done, and what should have been done by the end whoever asked:
// windows that close, disks that are repaired.

// operated judges what operators asked in the end, when nothing had been wrong for the time of recovery.
func (j *judge) operated(f *facts) history.Result {
	type wish struct {
		asked []int
		done  bool
	}
	wishes := map[string]*wish{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		what := operators(op.In)
		if what == "" || op.Phase != history.Final || j.nonsense(op.In) != "" {
			continue
		}
		w := wishes[what]
		if w == nil {
			w = &wish{}
			wishes[what] = w
		}
		w.asked = append(w.asked, i)
		w.done = w.done || op.Outcome == history.OK
	}
	for _, what := range sortedKeys(wishes) {
		if w := wishes[what]; !w.done && len(w.asked) > 1 {
			return history.Refuted(w.asked[:min(5, len(w.asked))], "an operator asked %d times in calm %s, and it was never done", len(w.asked), what)
		}
	}
	if r, bad := f.toldTooSoon(); bad {
		return r
	}
	for _, region := range j.layout.regions {
		if r, bad := f.overdue(region); bad {
			return r
		}
	}
	return judging.Enough(history.Passed("all of %d things that operators asked in the end were done, and no window was left open", len(wishes)), len(wishes), 5, "things were asked by operators in the end")
}

// operators names what an operator asks for, "" if it is what clients ask.
func operators(in any) string {
	switch in := in.(type) {
	case s.CloseWindow:
		return "to close a window of " + in.Region
	case s.Plant:
		return "to plant a break in " + in.Shard
	case s.Compact:
		return "to compact " + in.Shard
	case s.TakeSnapshot:
		return "for a snapshot of " + in.Shard
	case s.Reconcile:
		return "to reconcile"
	case s.Lead:
		return "to have " + in.Shard + " led by " + string(in.Node)
	case s.Service:
		return "to have the FX engine " + in.Be
	case s.Scrub:
		return "for a scrub"
	}
	return ""
}

// overdue finds a window of a region that was closed and never settled, or that was open in calm for much longer than it
// should be. All times are those of the log of the region's first shard, so wrong clocks do not matter.
func (f *facts) overdue(region string) (r history.Result, bad bool) {
	log := f.book.Logs[region+"1"]
	if log.Open || len(log.Entries) == 0 {
		return r, false
	}
	now, opened, window := log.Entries[len(log.Entries)-1], log.Entries[0], uint64(1)
	before := opened
	for _, e := range log.Entries {
		if e.Kind == "accepted" {
			age := time.Duration(before.Time - opened.Time) // the entry after a long rest is what moves ledger time on
			if w := f.asked[name{e.Client, e.Key}]; w != nil && f.h.Ops[w.ops[0]].Call >= f.h.Healed+restoreWithin && age > s.WindowLength+restoreWithin {
				return history.Refuted(w.ops[:1], "when nothing had been wrong for %s, window %d of %s had been open for %s (entry %d), and closes after %s", restoreWithin, window, region, age, e.Index, s.WindowLength), true
			}
		}
		if before = e; e.Kind != "closed" {
			continue
		}
		opened, window = e, e.Size+1
		if f.book.Settled[ledger.Place{Region: region, Window: e.Size}] == nil && now.Time-e.Time > int64(restoreWithin) {
			return history.Refuted(nil, "%s closed window %d of %s, and %s later it was not settled (entry %d)", log.Shard, e.Size, region, time.Duration(now.Time-e.Time), e.Index), true
		}
	}
	return r, false
}

// lacking names the replicas that still lack entries at the end though another replica has them all.
func lacking(h *history.History) (all []string) {
	whole := false
	last := map[string]s.Scrubbed{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(s.Scrubbed); ok && h.Ops[i].Phase == history.Final {
			last[string(out.Node)] = out
			whole = whole || out.Missing == 0 && out.Damaged == 0
		}
	}
	for _, node := range sortedKeys(last) {
		if n := last[node].Missing; n > 0 && whole {
			all = append(all, fmt.Sprintf("%s lacks %d entries that others have", node, n))
		}
	}
	return all
}
