package queue

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
)

// This file judges how long it takes until somebody serves again what somebody else did (Q28), and until copies follow (Q34).

const (
	handedWithin   = 50 * time.Millisecond // from the end of a shard to its child, in calm
	promotedWithin = 2 * time.Second       // from when a promotion is asked for, in calm
	servedWithin   = 30 * time.Millisecond // and from when the region knows of it to each of the shards that begin with it
)

// changes judges Q28.
func (j *judge) changes(h *history.History) history.Result {
	begun := map[q.Shard]time.Duration{}
	asked := map[string]bool{} // groups of which somebody wanted another leader
	for i := range h.Ops {
		if in, ok := h.Ops[i].In.(q.Lead); ok {
			asked[in.Group] = true
		}
	}
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case q.Serves:
			if _, known := begun[b.Shard]; !known {
				begun[b.Shard] = e.At
			}
		case raftlog.Leads:
			if e.At > h.Healed+settledBy && !asked[b.Group] {
				return history.Refuted(nil, "%s took over the leadership of %s at %v, when nothing had been wrong for %v, and nobody had asked for it", e.Node, b.Group, e.At.Round(time.Millisecond), (e.At - h.Healed).Round(time.Millisecond))
			}
		}
	}
	handed, why := j.handed(h, begun)
	if why != "" {
		return history.Refuted(nil, "%s", why)
	}
	if handed == 0 {
		return judging.Missing(h, "nothing changed hands in calm")
	}
	return history.Passed("%d shards were served at once when their turn had come", handed)
}

// elections are how long groups were without the leader that went down, but for the directory; leads is who led each group.
func elections(h *history.History, leads map[string][]*history.Event) (took []time.Duration) {
	for _, w := range h.Windows {
		if len(w.Down) != 1 || !w.Took {
			continue
		}
		for _, group := range leads {
			next := slices.IndexFunc(group, func(e *history.Event) bool { return e.At >= w.Start })
			if next > 0 && group[next-1].Node == w.Down[0] && group[next].Event.(raftlog.Leads).Group != q.Directory {
				took = append(took, group[next].At-w.Start)
			}
		}
	}
	slices.Sort(took)
	return took
}

const (
	followedUsual  = 1200 * time.Millisecond // from the loss of a leader to the next one: five looks, and up to two turns of others
	followedLeast  = 5                       // elections
	followedChance = 1                       // of them may be late beside the half: where two candidates meet, the votes are split
	followedBy     = 2 * time.Second         // until a copy is as it should be after a shard or a group changed hands

	// copiedMost is how old a copy is in calm. An origin with no news answers after 0.8 s, and the next answer comes as much
	// later; each is up to 0.2 s on its way, and waits for a tick.
	copiedMost = 2200 * time.Millisecond
)

// repaired says that a region's copies of a keyspace may be on the way to be whole again.
func repaired(flips []*flipped, op *history.Op, s q.Shard) bool {
	return slices.ContainsFunc(flips, func(c *flipped) bool {
		return c.region == op.Region && homeOf(c.Shard) == homeOf(s) && op.Call < c.whole
	})
}

// followed judges Q34.
func (j *judge) followed(h *history.History) history.Result {
	leads := map[string][]*history.Event{}
	for i := range h.Events {
		if b, ok := h.Events[i].Event.(raftlog.Leads); ok {
			leads[b.Group] = append(leads[b.Group], &h.Events[i])
		}
	}
	took := elections(h, leads)
	n, soon := len(took), 0
	for soon < n && took[soon] <= followedUsual {
		soon++
	}
	if n >= followedLeast && soon < n/2-followedChance {
		return history.Refuted(nil, "%d of %d groups that had lost their leader had another one within %v; half of them is promised", soon, n, followedUsual)
	}
	read, f := 0, j.facts(h)
	flips := f.flips()
	if !slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "clock" }) {
		for i := range h.Ops {
			op := &h.Ops[i]
			out, ok := records(op)
			if !ok || !out.Copy || out.Sealed || op.Phase != history.Recovery || op.Call < h.Healed+healthy {
				continue
			}
			if repaired(flips, op, out.Shard) {
				continue
			}
			if read++; out.LagMs > copiedMost.Milliseconds() && !f.stirred(op, followedBy) {
				return history.Refuted([]int{i}, "operation %d was told that the copy of %s in region %s may be %d ms old, in calm, and %v after anything had changed hands", i, out.Shard, op.Region, out.LagMs, followedBy)
			}
		}
	}
	if len(took) < followedLeast && read == 0 {
		return judging.Missing(h, "too few groups lost their leader, and no copy was read in calm")
	}
	return history.Passed("%d groups that lost their leader soon had another one; %d copies in calm were young", len(took), read)
}

// knew is when the last node of the region that takes over had learnt of a promotion.
func (j *judge) knew(h *history.History, p promotion) (at time.Duration) {
	for i := range h.Events {
		e := &h.Events[i]
		if b, ok := e.Event.(q.Learnt); ok && b.Home == p.Home && b.Generation == p.Generation && labs.RegionOf(e.Node) == p.Region && e.At < p.at+time.Second {
			at = e.At
		}
	}
	return at
}

// handed counts the shards that were served at once when their turn had come in calm, and says which was not.
func (j *judge) handed(h *history.History, begun map[q.Shard]time.Duration) (n int, why string) {
	f := j.facts(h)
	from, to := h.Healed+healthy, h.End-time.Second
	for _, s := range slices.SortedFunc(maps.Keys(f.seals), compareShards) {
		end := f.seals[s]
		if end.at < from || end.at > to || f.changed(homeOf(s), end.at-time.Second, end.at+time.Second) {
			continue
		}
		for _, c := range end.children {
			if at, is := begun[c]; !is || at > end.at+handedWithin {
				return n, fmt.Sprintf("%s ended at %v, in calm, and nobody served its child %s within %v", s, end.at.Round(time.Millisecond), c, handedWithin)
			}
			n++
		}
	}
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			if p.at < from || p.at > to || f.changed(home, p.at, p.at+time.Second) {
				continue
			}
			first := slices.IndexFunc(h.Ops, func(op history.Op) bool {
				return op.In == any(q.Promote{Home: home, To: p.Region}) && op.Call > from && !f.changed(home, op.Call, p.at)
			})
			if first >= 0 && slices.ContainsFunc(h.Events, func(e history.Event) bool {
				_, is := e.Event.(raftlog.Leads)
				return is && h.Ops[first].Call < e.At && e.At < p.at
			}) { // a leader that is replaced has not frozen its shards for the promotion
				first = -1
			}
			if first >= 0 && h.Ops[first].Call < p.at-promotedWithin {
				return n, fmt.Sprintf("operation %d asked for keyspace %s to be promoted to %s, in calm, and that came %v later; %v is promised", first, home, p.Region, (p.at - h.Ops[first].Call).Round(time.Millisecond), promotedWithin)
			}
			known := j.knew(h, p)
			for _, s := range slices.SortedFunc(maps.Keys(begun), compareShards) {
				if homeOf(s) != home || s.Epoch != p.Generation*1000+1 {
					continue
				}
				if n++; begun[s] > known+servedWithin {
					return n, fmt.Sprintf("keyspace %s was promoted to a region that knew of it at %v, in calm, and nobody served %s within %v", home, known.Round(time.Millisecond), s, servedWithin)
				}
			}
		}
	}
	return n, ""
}
