package multimaster

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/wire"
)

// progress returns A7.
func (j *judge) progress() labs.Guarantee {
	var needs []groupSet // of the history that is being checked, like the next two
	var reach standard.Reachability
	var progressed func(*history.History, *history.Op) bool
	p := standard.Progress{
		ID: "A7", Name: "makes-progress", Requests: "requests", Work: "a transaction commits and a query returns data",
		Kind: j.requestKind, Settle: j.failover,
		Conflicts: exempt.Rules{
			{Assumption: survivesCongestion, Broken: func(h *history.History, op *history.Op) bool {
				return !worked(op) && progressed(h, op)
			}},
			{Assumption: noRival, Broken: j.conflicted},
		},
		Needs: func(_ *history.History, op *history.Op) []standard.Group {
			if !ordinary(op) {
				return nil
			}
			return j.groupsIn(needs[op.Index])
		},
		Exempt: exempt.Rules{
			{Assumption: fencesSupported, Broken: func(_ *history.History, op *history.Op) bool { return unsupportedFence(op) }},
			j.withoutWork(),
			{Assumption: noBurst, Broken: func(h *history.History, op *history.Op) bool {
				return !j.congested(h)[op.Index] && j.lostInBurst(h, op) // lasting contention has its own rules
			}},
			{Assumption: uncongested, Broken: func(h *history.History, op *history.Op) bool {
				return j.congested(h)[op.Index] && j.homes(h).spanned(op) == 1
			}},
			{Assumption: standard.TimelyArrival, Broken: func(h *history.History, op *history.Op) bool {
				return op.Out == nil && j.leavesRegion(h, op) &&
					reach.ArrivedLate(op, j.topology.In(op.Region), j.groupsIn(needs[op.Index]))
			}},
		},
	}
	g := p.Guarantee()
	g.Since = 6
	g.Checker = derived.Checker{From: p, Func: func(h *history.History) history.Result {
		needs, reach = j.dependencies(h), p.Reachability(h)
		progressed = j.progressed(h)
		p.Done = progressed
		return j.withLoadNote(h, p.Check(h))
	}}
	return g
}

// conflicted reports whether a transaction was aborted while another one may have held one of its keys. A multi-range
// transaction releases its locks after its reply.
func (j *judge) conflicted(h *history.History, op *history.Op) bool {
	if _, aborted := op.Out.(mm.TxnAborted); !aborted {
		return false
	}
	keys, near := lockUnits(op), j.around(h, op.Call-heldFar, op.Return)
	shared := func(key string) bool { return slices.Contains(keys, key) }
	for i := range near {
		rival := &near[i]
		if rival.Index == op.Index || rival.Return+heldFar < op.Call || !slices.ContainsFunc(lockUnits(rival), shared) {
			continue
		}
		if rival.Return >= op.Call || j.homes(h).spanned(rival) > 1 {
			return true
		}
	}
	return false
}

// unsupportedFence reports whether a third-party node has replied that it does not implement fences.
func unsupportedFence(op *history.Op) bool {
	_, fence := op.In.(mm.Fence)
	e, refused := op.Out.(wire.Error)
	return fence && refused && e.Code == wire.NotSupported
}

// leavesRegion reports whether a request may be sent to a group with a replica outside its client's region.
func (j *judge) leavesRegion(h *history.History, op *history.Op) bool {
	local := j.topology.In(op.Region)
	return slices.ContainsFunc(j.groupsIn(j.visits(h, op)), func(g standard.Group) bool {
		return slices.ContainsFunc(g.Members, func(id nodes.ID) bool { return !slices.Contains(local, id) })
	})
}

// progressed returns a test for the operations that did their work. A congested transaction may lose to its rivals, so it
// suffices that a transaction of its kind commits near it.
func (j *judge) progressed(h *history.History) func(*history.History, *history.Op) bool {
	congested, commits := j.congested(h), map[string][]time.Duration{}
	for i := range h.Ops {
		if op := &h.Ops[i]; len(congested) > 0 && worked(op) {
			kind := j.requestKind(h, op)
			commits[kind] = append(commits[kind], op.Call)
		}
	}
	return func(_ *history.History, op *history.Op) bool {
		return worked(op) || congested[op.Index] && callsNear(op, commits[j.requestKind(h, op)]) > 0
	}
}

// requestKind names the path that a request takes through the store.
func (j *judge) requestKind(h *history.History, op *history.Op) string {
	has := func(fs ...mm.F) bool {
		return slices.ContainsFunc(steps(op), func(s mm.Op) bool { return slices.Contains(fs, s.F) })
	}
	switch {
	case isQuery(op):
		return "analytics queries"
	case !isTxn(op):
		return "fences"
	case j.crossesRegions(h, op):
		return "cross-region transactions"
	case j.homes(h).spanned(op) > 1:
		return "multi-range transactions within a region"
	case has(mm.Find):
		return "searches"
	case has(mm.CAS):
		return "compare-and-sets"
	case has(mm.Append, mm.Write):
		return "single-range writes"
	}
	return "single-range reads"
}

// A groupSet has one bit for each position in [places.Groups]. Beyond 64 groups, several share a bit.
type groupSet uint64

const allGroups = ^groupSet(0)

func (j *judge) setOf(group string) groupSet {
	return 1 << (slices.Index(j.layout.Groups(), j.layout.Group(group)) % 64)
}

func (j *judge) groupsIn(set groupSet) []standard.Group {
	groups, known := j.groupLists[set]
	if known {
		return groups
	}
	for i, g := range j.layout.Groups() {
		if set&(1<<(i%64)) != 0 {
			groups = append(groups, standard.Group{Name: groupName(g.Name), Members: g.Voters})
		}
	}
	j.groupLists[set] = groups
	return groups
}

// dependencies returns the groups that each operation needs. Two-phase commit blocks, so a transaction also needs the
// groups of the multi-range transactions that may still lock its keys. A later commit shows that a key is free.
func (j *judge) dependencies(h *history.History) []groupSet {
	type lock struct {
		needs groupSet
		until time.Duration // the latest time at which it can be taken
	}
	needs, locks := make([]groupSet, len(h.Ops)), map[string]lock{}
	for i := range h.Ops {
		op := &h.Ops[i]
		own := j.visits(h, op)
		needs[i] = own
		multiRange := j.homes(h).spanned(op) > 1
		for _, key := range lockUnits(op) {
			l := locks[key]
			needs[i] |= l.needs
			if op.Outcome == history.OK && op.Call > l.until {
				delete(locks, key)
			}
			if multiRange {
				locks[key] = lock{locks[key].needs | own, max(l.until, op.Return+prepareGrace)}
			}
		}
	}
	return needs
}

// visits returns the groups that a request may be sent to. They include the former owners of its keys, which redirect
// routers. An analytics replica that restarts copies all ranges, and a range without a known owner may be in any group.
func (j *judge) visits(h *history.History, op *history.Op) (set groupSet) {
	if isQuery(op) {
		return allGroups
	}
	o := j.homes(h)
	for _, key := range keysOf(op) {
		if o.at(key, op.Return) == nil {
			return allGroups
		}
		set |= j.setOf(j.layout.Find(key).Group)
		for _, t := range o.segment(key).firsts {
			if t.at <= op.Return {
				set |= j.setOf(t.group)
			}
		}
	}
	if j.throughStatus(op) {
		for _, s := range j.layout.Status {
			set |= j.setOf(s.Name)
		}
	}
	return set
}
