package queue

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	q "faultlab/nodes/queue"
)

// progress returns A7, which applies under any mix of faults.
func (j *judge) progress() labs.Guarantee {
	g := standard.Progress{
		ID: "A7", Name: "makes-progress", Requests: "requests", Settle: j.failover,
		Statement: statement("Under any faults, records are appended, mirrored, polled and committed once a client has "+
			"reached the necessary Raft groups for %s, unless the keyspace is changing region.", j.failover),
		Needs: j.needs, Kind: kindOf,
		Done: func(_ *history.History, op *history.Op) bool { return worked(op) },
	}.Guarantee()
	g.Since = 6
	return g
}

// kindOf names the requests whose progress is judged together.
func kindOf(_ *history.History, op *history.Op) string {
	return typeName(op.In) + " requests for keyspace " + subjectOf(op.In)
}

// needs returns the Raft groups that an operation needs, or nil if no work is owed. Shards move between the groups of a
// region, so a request needs all of them.
func (j *judge) needs(h *history.History, op *history.Op) []standard.Group {
	f, home := j.facts(h), subjectOf(op.In)
	serving, _ := f.served(home, op.Call)
	if !daily(op) || serving == "" || f.changesHands(op) {
		return nil
	}
	regions, owed := []string{serving}, f.owed(op)
	switch in := op.In.(type) {
	case q.Send:
		owed = owed && !f.frozen(op)
	case q.Describe:
		regions = []string{op.Region}
	case q.Read:
		regions = []string{op.Region}
		out, answered := records(op)
		if !owed && answered && before(f.acks()[in.Shard], op.Call-j.lagBound) > out.End { // the mirror must catch up
			regions, owed = append(regions, serving), !f.corrupted(op, in.Shard)
		}
		owed = owed && f.canonical(in.Shard, 1)
	}
	if !owed {
		return nil
	}
	if !f.knows(op.Region, home, op.Call) || !f.knows(serving, home, op.Call) {
		regions = append(regions, q.Directory)
	}
	var groups []standard.Group
	for _, g := range j.groups {
		if slices.Contains(regions, g.Name[:1]) {
			groups = append(groups, standard.Group{Name: "Raft group " + g.Name, Members: g.Voters})
		}
	}
	if regions[0] != op.Region && f.reach().ArrivedLate(op, j.topology.In(op.Region), groups) {
		return nil
	}
	// One stuck shard must not hide among the others, so each range also forms a category.
	if keys := rangeOf(op.In); keys != "" && len(groups) > 0 {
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
	home := keyspaceOf(send.In)
	serving, _ := f.served(home, send.Call)
	return slices.ContainsFunc(f.promotionRequests(), func(r request) bool {
		if r.to == "" { // the nemesis gives a keyspace back
			if f.generation(home, r.from+f.movesFor()) < f.generation(home, send.Call) { // that was before the last promotion
				return false
			}
			r.to = home
		}
		pending := r.from < send.Return && send.Call < r.until+f.movesFor()+f.Freeze
		return pending && r.to != serving && r.to != nowhere && r.may(home, r.to)
	})
}
