package identity

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
)

// available returns the guarantees of availability and recovery.
func available(t nodes.Topology) []labs.Guarantee {
	all := standard.Requests{Name: "requests", Writes: writeKinds}
	some := func(name string) standard.Requests {
		return standard.Requests{Name: name, Writes: writeKinds, Deadline: deadline}
	}
	failover := judging.Limit(judging.Failover(t))

	cut := standard.RegionCut(t, "A2", "available-around-cut",
		"99% of requests that do not cross the partition are answered after the first "+failover+
			". No outside request into that region succeeds.",
		some("requests that do not cross the partition"),
		func(_ *history.History, op *history.Op, cut string, _ checker.Faults) bool {
			return (op.Region == cut) == (askedOf(op) == cut)
		})
	cut.Scope, cut.Settle, cut.Least = standard.CutOrJustHealed, judging.Failover(t), 2*time.Second

	requests := some("requests to organisations")
	requests.Of = standard.Matching(func(op *history.Op) bool { return askedOf(op) != identity.Authority })
	down := standard.RoleDown(t, "A3", "available-without-authority",
		"While all nodes of the token-exchange authority are down, "+
			"99% of logins, token refreshes and resource accesses are "+
			"answered, starting "+failover+" into the outage. No token exchange succeeds.", requests, authority)
	down.Settle = judging.Failover(t)

	return []labs.Guarantee{
		standard.OneNodeDown(t, all).Guarantee(), unreachable(cut), unreachable(down),
		standard.Recovery{Requests: all}.Guarantee(),
	}
}

// unreachable returns the availability guarantee for the outage o, and adds one check to it. While a group is partitioned
// or down, it must not serve clients in other regions.
func unreachable(o standard.Outage) labs.Guarantee {
	g := o.Guarantee()
	g.Checker = checker.Func(func(h *history.History) history.Result {
		for _, w := range h.Windows {
			group, ok := o.Scope(h, checker.Faults{Active: []history.Window{w}})
			if !ok || !w.Took {
				continue
			}
			if group == authority.Role {
				group = identity.Authority
			}
			w = w.Surely()
			for i := range h.Ops {
				op := &h.Ops[i]
				during := w.Start < op.Call && op.Return < w.End
				if during && op.Outcome == history.OK && askedOf(op) == group && op.Region != group {
					return history.Refuted([]int{i}, "%s succeeded from region %s, although group %s was unreachable", describe(op), op.Region, group)
				}
			}
		}
		return o.Check(h)
	})
	return g
}

// askedOf returns the name of the group that decides an operation.
func askedOf(op *history.Op) string {
	switch in := op.In.(type) {
	case identity.Authorize:
		return in.Org
	case identity.Token:
		return in.Org
	case identity.Saml:
		return in.Org
	case identity.Access:
		return in.Org
	case identity.Keys:
		return in.Org
	case identity.Revoke:
		return in.Org
	case identity.Disable:
		return in.Org
	}
	return identity.Authority
}

// writeKinds returns the categories in which the availability checks require acknowledged writes, and not merely
// replies. It returns nil for an operation that does not count as a write.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case identity.Authorize, identity.Token, identity.Exchange, identity.Revoke, identity.Disable:
		return true
	}
	return false
})
