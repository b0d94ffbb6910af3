package settlement

import (
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// operated judges L20: admin requests of the final phase complete, and windows close automatically.
func (j *judge) operated(f *facts) history.Result {
	type attempts struct {
		asked []int
		done  bool
	}
	requests := map[string]*attempts{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		what := adminRequest(op.In)
		if what == "" || op.Phase != history.Final || j.invalid(op.In) != "" {
			continue
		}
		w := requests[what]
		if w == nil {
			w = &attempts{}
			requests[what] = w
		}
		w.asked = append(w.asked, i)
		w.done = w.done || op.Outcome == history.OK
	}
	if r, bad := f.invisibleAdmin(); bad {
		return r
	}
	var late history.Result
	for _, what := range sortedKeys(requests) {
		if w := requests[what]; !w.done && len(w.asked) > 1 {
			first := f.h.Ops[w.asked[0]].Call
			late = late.Or(history.Refuted(w.asked[:min(5, len(w.asked))],
				"from %s, after recovery, %d requests %s never completed", judging.Seconds(first), len(w.asked), what).
				As(anomaly.Unfinished).
				Late(first, f.h.End, (f.h.Ops[w.asked[len(w.asked)-1]].Return-first)/2))
		}
	}
	for _, region := range j.layout.regions {
		if r, bad := f.overdue(region); bad {
			late = late.Or(r.Late(f.h.Healed, f.h.End, judging.Recovery/2))
		}
	}
	r := history.Passed("all %d admin requests of the final phase completed, and no settlement window stayed open too "+
		"long", len(requests)).Summarized("all %d final requests completed", len(requests))
	return late.Or(judging.Enough(r, len(requests), 5, "admin requests were made in the final phase"))
}

// adminRequest describes an admin request, or returns "" for any other request.
func adminRequest(in any) string {
	switch in := in.(type) {
	case s.CloseWindow:
		return "to close a window of region " + in.Region
	case s.Plant:
		return "to inject a discrepancy in shard " + in.Shard
	case s.Compact:
		return "to compact shard " + in.Shard
	case s.TakeSnapshot:
		return "for a snapshot of shard " + in.Shard
	case s.Reconcile:
		return "to reconcile"
	case s.Lead:
		return "to transfer the leadership of shard " + in.Shard + " to node " + string(in.Node)
	case s.Service:
		return "to set the FX engine " + in.Be
	case s.Scrub:
		return "for a scrub"
	}
	return ""
}

// overdue finds a window of a region that was closed but never settled, or that stayed open far too long after recovery.
func (f *facts) overdue(region string) (r history.Result, bad bool) {
	log := f.book.Logs[region+"1"]
	if log.Open || len(log.Entries) == 0 {
		return r, false
	}
	now, opened, window := log.Entries[len(log.Entries)-1], log.Entries[0], uint64(1)
	before := opened
	for _, e := range log.Entries {
		if e.Kind == "accepted" {
			age := f.between(opened, before) // after an idle period, only the next entry makes the window close
			request := f.request(f.book.Payments[e.Payment])
			if request != nil && request.Call >= f.h.Healed+judging.Recovery && age > f.tuning.WindowLength+judging.Recovery {
				return f.byEntry(e, "after recovery, window %d of region %s has been open for %s, but should close after %s",
					window, region, judging.Seconds(age), judging.Limit(f.tuning.WindowLength)).
					As(anomaly.Unfinished), true
			}
		}
		if before = e; e.Kind != "closed" {
			continue
		}
		opened, window = e, e.Size+1
		if f.book.Settled[ledger.Place{Region: region, Window: e.Size}] == nil && f.between(e, now) > judging.Recovery {
			return f.byEntry(e, "window %d of region %s is closed, and was not settled %s later",
				e.Size, region, judging.Seconds(f.between(e, now))).As(anomaly.Unfinished), true
		}
	}
	return r, false
}

// between returns the time between two entries of a log by their timestamps, or the true time if that is definitely longer.
func (f *facts) between(first, second *ledger.Entry) time.Duration {
	from, to := f.latest(first), f.earliest(second)
	return max(time.Duration(second.Time-first.Time), to-from-f.clockError(first.Shard, f.earliest(first), to))
}

// invisibleAdmin finds an acknowledged admin request whose entry is wrong, or is missing from a later balance.
func (f *facts) invisibleAdmin() (r history.Result, bad bool) {
	type done struct {
		op    *history.Op
		shard string
		index uint64
	}
	var all []done
	for op := range judging.AllOps(f.h) {
		add := func(shard string, e *ledger.Entry) {
			if e != nil {
				all = append(all, done{op, shard, e.Index})
			}
		}
		switch out := op.Out.(type) {
		case s.Done:
			in, plants := op.In.(s.Plant)
			x := f.book.Breaks[in.Shard+" "+in.Item]
			if !plants {
				continue
			}
			if x == nil || x.Planted == nil {
				if f.readToEnd() && f.book.Logs[in.Shard].First == 0 && f.readAfter(op, in.Shard) {
					return byClient(op, "injected discrepancy %q in shard %s, but the log does not have it",
						in.Item, in.Shard).As(anomaly.NoEffect), true
				}
				continue
			}
			add(in.Shard, x.Planted)
			want := ledger.Leg{Account: in.Shard + "/@due." + in.With + "/" + in.Currency, Amount: in.Amount}
			if x.Planted.Legs[0] != want {
				return byClient(op, "injected a discrepancy of %d on account %s, but entry %d has %d on account %s",
					want.Amount, want.Account, x.Planted.Index, x.Planted.Legs[0].Amount, x.Planted.Legs[0].Account).
					As(anomaly.NoEffect), true
			}
		case s.Reconciled:
			for _, b := range out.Breaks {
				if x := f.book.Breaks[b.Shard+" "+b.Item]; x != nil {
					add(b.Shard, x.Corrected)
				}
			}
		case s.WindowClosed:
			add(out.Region+"1", f.book.Settled[ledger.Place{Region: out.Region, Window: out.Window}])
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Balance)
		if !ok {
			continue
		}
		shard := ledger.Shard(out.Account)
		for _, d := range all {
			if d.op.Return < op.Call && out.Size <= d.index && d.shard == shard {
				return citing(byClient(op, "read a balance from before entry %d of shard %s, although that entry's admin request had "+
					"completed at %s", d.index, d.shard, judging.Seconds(d.op.Return)), d.op).
					As(anomaly.StaleRead), true
			}
		}
	}
	return r, false
}
