package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

// This file judges what comes back after the last heal (R1), and after a promotion (R2).

// sendPairs names what a send's success shows to be served.
func sendPairs(op *history.Op) []string {
	in, ok := op.In.(q.Send)
	if !ok {
		return nil
	}
	list := []string{"keyspace " + in.Home + " to clients in " + op.Region}
	if in.Home == op.Region {
		list = append(list, quarter(in.Home, int(q.HashOf(in.Key))*q.GroupsPerRegion>>16))
	}
	return list
}

// keyOf names the key that a send is for.
func keyOf(op *history.Op) []string {
	if in, ok := op.In.(q.Send); ok {
		return []string{"key " + in.Key + " of keyspace " + in.Home}
	}
	return nil
}

func quarter(home string, n int) string {
	return fmt.Sprintf("quarter %d of keyspace %s at home", n+1, home)
}

func allPairs(t nodes.Topology) []string {
	var list []string
	for _, home := range t.Regions() {
		for _, region := range t.Regions() {
			list = append(list, "keyspace "+home+" to clients in "+region)
		}
		for n := range q.GroupsPerRegion {
			list = append(list, quarter(home, n))
		}
	}
	return list
}

// undrained names the shards that a group has not dealt with to their ends, as they were described in the end: only there
// is it known what became of a commit that nobody heard of. Which shards there are is for the region to say that serves
// the keyspace; how far groups are, for all, since a copy of a cursor is never ahead of it. A group that nobody joined, for
// want of clients, is none.
func (j *judge) undrained(h *history.History) (left []string) {
	last := map[string]q.Described{}
	done := map[progress]uint64{}
	joined := map[[2]string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, ok := op.In.(q.Join); ok {
			joined[[2]string{in.Home, in.Group}] = true
		}
		out, ok := op.Out.(q.Described)
		if !ok || op.Phase != history.Final {
			continue
		}
		if out.Region == out.Served {
			last[op.In.(q.Describe).Home] = out
		}
		for _, s := range out.Shards {
			for _, c := range s.Cursors {
				p := progress{c.Group, s.Shard}
				if seq, known := done[p]; !known || c.Seq > seq {
					done[p] = c.Seq
					joined[[2]string{op.In.(q.Describe).Home, c.Group}] = true
				}
			}
		}
	}
	for _, home := range j.regions {
		for _, s := range last[home].Shards {
			for _, group := range []string{plainGroup, sinkGroup} {
				if at := done[progress{group, s.Shard}]; at < s.End && joined[[2]string{home, group}] {
					left = append(left, fmt.Sprintf("group %s has committed %d of %d records of %s", group, at, s.End, s.Shard))
				}
			}
		}
	}
	return left
}

// takesOver judges the time from each promotion to the first send that is taken.
func (j *judge) takesOver(h *history.History) history.Result {
	f := j.facts(h)
	judged, slowest := 0, time.Duration(0)
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			cut := map[history.Link]bool{}
			wrong := slices.ContainsFunc(h.Windows, func(w history.Window) bool {
				if w.Start >= p.at+takenWithin || p.at-electedWithin >= w.End || !w.Took {
					return false
				}
				for _, l := range w.Cuts {
					cut[l] = true
				}
				return w.Kind != "ops" && !(w.Kind == "partition" && onlyFarLinks(w))
			})
			later := slices.ContainsFunc(f.promotions[home], func(o promotion) bool { return o.at > p.at && o.at < p.at+takenWithin })
			if wrong || later {
				continue
			}
			asked, taken := map[string][]int{}, map[string]time.Duration{} // by the clients' region
			cutOff := map[string]bool{}
			for _, region := range j.regions {
				cutOff[region] = region != p.Region && slices.ContainsFunc(linksOf(h, region, p.Region), func(l history.Link) bool { return cut[l] })
			}
			for i := f.since(p.at); i < len(h.Ops) && h.Ops[i].Call <= p.at+takenWithin; i++ {
				op := &h.Ops[i]
				if in, ok := op.In.(q.Send); !ok || in.Home != home || op.Return > p.at+takenWithin || cutOff[op.Region] {
					continue
				}
				asked[op.Region] = append(asked[op.Region], i)
				if after := op.Return - p.at; op.Outcome == history.OK && (taken[op.Region] == 0 || after < taken[op.Region]) {
					taken[op.Region] = after
				}
			}
			for _, region := range j.regions {
				switch n := len(asked[region]); {
				case n < 3:
					continue
				case taken[region] == 0:
					return history.Refuted(asked[region][:min(5, n)], "keyspace %s was promoted to region %s at %v, and none of %d sends by clients of region %s was acknowledged within %v", home, p.Region, p.at.Round(time.Millisecond), n, region, takenWithin)
				}
				judged++
				slowest = max(slowest, taken[region])
			}
		}
	}
	if judged == 0 {
		return judging.Missing(h, "there was no promotion with nothing else wrong and enough asked")
	}
	r := history.Passed("%d times after a promotion the clients of a region that reached the new one had sends acknowledged, the first of them within %v", judged, slowest.Round(time.Millisecond))
	r.Evidence = map[string]any{"regions": judged, "slowest_ms": slowest.Milliseconds()}
	return r
}

// linksOf are all links between two regions.
func linksOf(h *history.History, a, b string) (list []history.Link) {
	for _, m := range h.Members {
		for _, n := range h.Members {
			if m.Region == a && n.Region == b || m.Region == b && n.Region == a {
				list = append(list, history.Link{From: m.ID, To: n.ID})
			}
		}
	}
	return list
}
