package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
)

// This file judges how long a region that is to take over a keyspace waits for the one that serves it (Q37).

const (
	waitsLeast = 1400 * time.Millisecond // a region that does not answer is waited for as long as this
	heldLeast  = 900 * time.Millisecond  // and one that does takes no sends for so long
	waitsMost  = 3 * time.Second         // from when a promotion is asked for to when it comes, with the region that serves cut off
	movesFor   = 7 * time.Second         // a region goes on trying for so long after it was last asked
)

// A request is one for a promotion. Of those that the nemesis asks for the keyspace is not known.
type request struct {
	home, to    string
	from, until time.Duration
	now         bool // it waits for nobody
	op          int  // -1: the nemesis asked
}

// requests are all that there were, in the order of time.
func requests(h *history.History) (all []request) {
	for i := range h.Ops {
		op := &h.Ops[i]
		switch in := op.In.(type) {
		case q.Promote:
			all = append(all, request{in.Home, in.To, op.Call, op.Return, false, i})
		case q.PromoteNow:
			all = append(all, request{in.Home, in.To, op.Call, op.Return, true, i})
		}
	}
	for _, w := range h.Windows {
		if w.Kind == "ops" && w.Form == "promote" && len(w.Nodes) > 0 {
			all = append(all, request{"", labs.RegionOf(w.Nodes[0]), w.Start, w.End, false, -1}, request{"", "", w.End, h.End, false, -1})
		}
	}
	slices.SortStableFunc(all, func(a, b request) int { return cmp.Compare(a.from, b.from) })
	return all
}

// may says whether a promotion may have come of a request.
func (r *request) may(home, to string) bool {
	return (r.home == "" || r.home == home) && (r.to == to || r.to == "" && to == home)
}

// patient judges Q37.
func (j *judge) patient(h *history.History) history.Result {
	if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "clock" }) {
		return history.Skipped("clocks were harmed, by which regions wait")
	}
	f := j.facts(h)
	all := requests(h)
	waited := 0
	for _, home := range j.regions {
		for i, p := range f.promotions[home] {
			begin := time.Duration(0)
			if i > 0 {
				begin = f.promotions[home][i-1].at
			}
			asked, now := time.Duration(-1), false
			for _, r := range all {
				if r.may(home, p.Region) && r.from < p.at && r.until > max(begin, p.at-movesFor) {
					if at := max(r.from, begin); asked < 0 || at < asked {
						asked = at
					}
					now = now || r.now
				}
			}
			if asked < 0 || now || p.at > asked+waitsLeast {
				continue
			}
			waited++
			for k := range h.Ops[:f.since(p.at)] {
				op := &h.Ops[k]
				out, ok := op.Out.(q.SendOK)
				if !ok || op.Return > min(p.at, asked+heldLeast) || homeOf(out.Shard) != home || generationOf(out.Shard)+1 != p.Generation {
					continue
				}
				if last := out.Seq + uint64(len(op.In.(q.Send).Values)) - 1; p.ends[out.Shard] < last {
					return history.Refuted([]int{k}, "operation %d was given place %d of %s; %v after somebody had asked for it keyspace %s was promoted to %s, without that, though the region that served it is waited for for longer",
						k, last, out.Shard, (p.at - asked).Round(time.Millisecond), home, p.Region)
				}
			}
		}
	}
	for i, r := range all {
		if r.op < 0 || r.now || r.to == r.home || senseless(h.Ops[r.op].In) {
			continue
		}
		served, _ := f.served(r.home, r.from)
		if served == r.to || h.Ops[r.op].Out == nil || slices.ContainsFunc(all[:i], func(o request) bool { return o.may(r.home, r.to) && o.until > r.from-movesFor }) {
			continue
		}
		var around []history.Window
		for _, w := range h.Windows {
			if w.Start < r.from+waitsMost && w.End > r.from-electedWithin {
				around = append(around, w)
			}
		}
		if cut, ok := labs.OnlyCutOff(h.Members, around, nil); !ok || cut != served || around[0].Start > r.from || around[0].End < r.from+waitsMost || len(around) > 1 {
			continue
		}
		if waited++; !f.changed(r.home, r.from, r.from+waitsMost) {
			return history.Refuted([]int{r.op}, "operation %d asked for keyspace %s to be promoted to region %s, while region %s, which served it, was cut off, and %v later it was not", r.op, r.home, r.to, served, waitsMost)
		}
	}
	if waited == 0 {
		return judging.Missing(h, "no promotion came soon after it was asked for, and none was asked for while the region that serves was cut off")
	}
	return history.Passed("%d promotions waited for the region that served, and no longer than they may", waited)
}
