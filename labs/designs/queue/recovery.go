package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

// This file judges the recovery after the last heal (R1, R3, R4), and after a promotion (R2).

// takenWithin is the time after a promotion in which the new region acknowledges sends.
const takenWithin = 3 * time.Second

// recovery returns R1 to R4.
func (j *judge) recovery() []labs.Guarantee {
	cleansUp := standard.CleansUp("every node votes in its Raft groups again, and every key belongs to exactly one "+
		"shard that accepts sends.",
		func(h *history.History) []string { return labs.Vacant(h, standard.Voters(j.groups)) }, j.unowned)
	cleansUp.ID = "R3"
	recovers := standard.Recovery{
		Kind: kindOf,
		Requests: standard.Requests{
			Name: "requests", Of: standard.Matching(daily), Served: worked, Writes: writeKinds, Exempt: exempt.Rules{j.withoutWork()},
		},
		Pairs: sendPairs, Expect: allPairs(j.topology), Each: keyOf, Unfinished: j.undrained,
	}.Guarantee()
	recovers.AfterLoss = true
	return []labs.Guarantee{
		recovers,
		{
			ID: "R2", Name: "takes-over", Class: labs.ClassLiveness, Tier: labs.TierImplementation,
			Statement: statement("Within %s of a failover, sends succeed again from every region that can reach the "+
				"new serving region. This applies if the only faults are partitions between regions.", takenWithin),
			Assumptions: exempt.Assuming(isolatedPromotion, reachesServer, standard.OrdinaryClient),
			Checker:     checker.Func(j.takesOver),
		},
		cleansUp,
		standard.GroupsCommit(j.groups),
	}
}

// sendPairs names the routes that a successful send shows to be available.
func sendPairs(op *history.Op) []string {
	in, ok := op.In.(q.Send)
	if !ok {
		return nil
	}
	list := []string{route(in.Home, op.Region)}
	if in.Home == op.Region {
		list = append(list, quarter(in.Home, quarterOf(in.Key)))
	}
	return list
}

// keyOf names the key that a send is for.
func keyOf(op *history.Op) []string {
	if in, ok := op.In.(q.Send); ok {
		return []string{"key " + in.Key}
	}
	return nil
}

func route(home, region string) string { return "sends from region " + region + " to keyspace " + home }

func quarter(home string, n int) string {
	return fmt.Sprintf("local sends to quarter %d of keyspace %s", n+1, home)
}

func allPairs(t nodes.Topology) []string {
	var list []string
	for _, home := range t.Regions() {
		for _, region := range t.Regions() {
			list = append(list, route(home, region))
		}
		for n := range q.GroupsPerRegion {
			list = append(list, quarter(home, n))
		}
	}
	return list
}

// undrained describes the shards that a consumer group has not committed to their ends. It uses the final descriptions, because
// only they show the outcome of unacknowledged commits. The serving region defines the set of shards. Cursors are taken from
// all regions, because a mirror's cursor is never ahead of the original. A group that no client joined is ignored.
func (j *judge) undrained(h *history.History) (left []string) {
	last := lastDescribed(h)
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
		if last[home] == nil {
			continue
		}
		for _, s := range last[home].Out.(q.Described).Shards {
			for _, group := range []string{plainGroup, sinkGroup} {
				if at := done[progress{group, s.Shard}]; at < s.End && joined[[2]string{home, group}] {
					left = append(left, fmt.Sprintf("group %s has committed %d of %d records of shard %s", group, at, s.End, s.Shard))
				}
			}
		}
	}
	return left
}

// takesOver judges the time from each promotion to the first acknowledged send.
func (j *judge) takesOver(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	judged, slowest := 0, time.Duration(0)
	var late history.Result
	for _, home := range j.regions {
		for _, p := range f.promotions[home] {
			cut := map[history.Link]bool{}
			wrong := slices.ContainsFunc(h.Windows, func(w history.Window) bool {
				if w.Start >= p.at+takenWithin || p.at-j.failover >= w.End || !w.Took {
					return false
				}
				for _, l := range w.Cuts {
					cut[l] = true
				}
				return !judging.Administers.Has(w.Kind) && !(judging.Cuts.Has(w.Kind) && onlyFarLinks(w))
			})
			later := slices.ContainsFunc(f.promotions[home], func(o promotion) bool { return o.at > p.at && o.at < p.at+takenWithin })
			if tally.Case(isolatedPromotion, wrong || later) || p.Region == "" {
				continue
			}
			asked, taken := map[string][]int{}, map[string]time.Duration{} // by the clients' region
			cutOff := map[string]bool{}
			for _, region := range j.regions {
				cutOff[region] = region != p.Region && slices.ContainsFunc(linksOf(h, region, p.Region), func(l history.Link) bool { return cut[l] })
			}
			for i := f.since(p.at); i < len(h.Ops) && h.Ops[i].Call <= p.at+takenWithin; i++ {
				op := &h.Ops[i]
				if in, ok := op.In.(q.Send); !ok || in.Home != home || op.Return > p.at+takenWithin {
					continue
				}
				if tally.Request(op, reachesServer, cutOff[op.Region]) ||
					tally.Request(op, standard.OrdinaryClient, op.ClientFault != "" && op.Outcome != history.OK) {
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
					late = late.Or(history.Refuted(asked[region][:min(5, n)],
						"keyspace %s failed over to region %s at %s, but none of %d sends from region %s "+
							"was acknowledged within %s",
						home, p.Region, judging.Seconds(p.at), n, region, judging.Limit(takenWithin)).Late(p.at, p.at+takenWithin, requestDeadline))
				}
				judged++
				slowest = max(slowest, taken[region])
			}
		}
	}
	if judged == 0 {
		return judging.Missing(h, "no region failover was both free of other faults and followed by enough sends")
	}
	r := history.Passed("sends were acknowledged again at most %s after a region failover, in %s",
		judging.Seconds(slowest), plural.Count(judged, "case"))
	r.Evidence = map[string]any{"regions": judged, "slowest_ms": slowest.Milliseconds()}
	return late.Or(r)
}

// linksOf returns all links between two regions.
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
