package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/standard"
	q "faultlab/nodes/designs/queue"
)

// progress returns A7.
func (j *judge) progress() labs.Guarantee {
	g := standard.Progress{
		ID: "A7", Name: "makes-progress", Requests: "requests", Settle: j.failover,
		Work: "a request appends, reads, polls or commits records",
		Exempt: exempt.Rules{
			j.rule(noPromotion, func(f *facts, op *history.Op) bool {
				serving, _ := f.served(subjectOf(op.In), op.Call)
				return serving == "" || f.changesHands(op)
			}),
			j.rule(noPromotionRequest, func(f *facts, op *history.Op) bool { return isSend(op) && f.frozen(op) }),
			j.rule(hasWork, func(f *facts, op *history.Op) bool {
				in, reads := op.In.(q.Read)
				return !f.owed(op) && !f.mustCatchUp(op) || reads && !f.canonical(in.Shard, 1)
			}),
			j.rule(standard.TimelyArrival, func(f *facts, op *history.Op) bool {
				return op.Out == nil && f.answering(op) != op.Region &&
					f.reach().ArrivedLate(op, j.topology.In(op.Region), j.needs(f.h, op))
			}),
		},
		Needs: j.needs, Kind: kindOf,
		Done: func(_ *history.History, op *history.Op) bool { return worked(op) },
	}.Guarantee()
	g.Statement += statement(" Mirrors may lag by %s.", j.lagBound)
	g.Since = 6
	return g
}

// kindOf names the requests whose progress is judged together.
func kindOf(_ *history.History, op *history.Op) string {
	return typeName(op.In) + " requests for keyspace " + subjectOf(op.In)
}

// answering returns the region that answers a request. Any region answers reads and descriptions from its mirrors.
func (f *facts) answering(op *history.Op) string {
	switch op.In.(type) {
	case q.Read, q.Describe:
		return op.Region
	}
	serving, _ := f.served(subjectOf(op.In), op.Call)
	return serving
}

// mustCatchUp reports whether an empty read shows a mirror that lags too far, provided that it can reach its origin.
func (f *facts) mustCatchUp(op *history.Op) bool {
	in, reads := op.In.(q.Read)
	if !reads || f.owed(op) {
		return false
	}
	out, answered := records(op)
	return answered && before(f.acks()[in.Shard], op.Call-f.lagBound) > out.End && !f.corrupted(op, in.Shard)
}

// needs returns the Raft groups that an ordinary request needs, and nil for other operations. Shards move between the groups
// of a region, so a request needs all of them.
func (j *judge) needs(h *history.History, op *history.Op) []standard.Group {
	if !daily(op) {
		return nil
	}
	f, home := j.facts(h), subjectOf(op.In)
	serving, _ := f.served(home, op.Call)
	regions := []string{cmp.Or(f.answering(op), op.Region)}
	if f.mustCatchUp(op) {
		regions = append(regions, serving)
	}
	if !f.knows(op.Region, home, op.Call) || !f.knows(serving, home, op.Call) || isSend(op) && f.awaitsThaw(op) {
		regions = append(regions, q.Directory)
	}
	groups := make([]standard.Group, 0, len(regions)*q.GroupsPerRegion+1)
	for i, g := range j.groups {
		if slices.Contains(regions, g.Name[:1]) {
			groups = append(groups, j.quorums[i])
		}
	}
	if len(groups) == 0 {
		return nil
	}
	// One stuck shard must not hide among the others, so each range also forms a category.
	if keys := rangeOf(op.In); keys != "" {
		groups = append(groups, standard.Group{Name: "range " + keys + " in region " + serving, Members: groups[0].Members})
	}
	return groups
}

// rangeOf returns the range of the shard that a request names, the initial range of a send's key, or "".
func rangeOf(in any) string {
	switch in := in.(type) {
	case q.Send:
		return q.First(in.Home)[quarterOf(in.Key)].Range
	case q.Poll:
		return in.Shard.Range
	case q.Commit:
		return in.Shard.Range
	}
	return ""
}

// frozen reports whether a promotion that was requested and has not completed may have stopped a send.
func (f *facts) frozen(send *history.Op) bool {
	return f.requestedBefore(send, func(r request) time.Duration { return r.until + f.movesFor() + f.Freeze })
}

// awaitsThaw reports whether a send may find the freeze of an abandoned promotion, which only the directory can end.
func (f *facts) awaitsThaw(send *history.Op) bool {
	return f.requestedBefore(send, func(r request) time.Duration { return f.expiry(r.until + f.Freeze) })
}

// requestedBefore reports whether there is a request to move a send's keyspace whose effect, which lasts until the time that
// ends returns, overlaps the send.
func (f *facts) requestedBefore(send *history.Op, ends func(request) time.Duration) bool {
	home := keyspaceOf(send.In)
	serving, since := f.served(home, send.Call)
	return slices.ContainsFunc(f.promotionRequests(), func(r request) bool {
		if r.to == "" { // the nemesis gives a keyspace back
			if r.from+f.movesFor() < since { // that was before the last promotion
				return false
			}
			r.to = home
		}
		moves := r.to != serving && r.to != nowhere && r.may(home, r.to)
		return moves && r.from < send.Return && send.Call < ends(r)
	})
}
