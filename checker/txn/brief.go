package txn

import (
	"math"
	"slices"
	"time"
)

// settled reports whether nothing stronger than serializability was requested and the lists are serializable, which means
// that the data dependencies, without sessions and real time, are acyclic. Some order of the transactions then agrees with
// all dependencies, so every requested model holds.
func (l *lists) settled() bool {
	f := l.found
	if len(f.opts.Anomalies) > 0 || f.inner {
		return false
	}
	for _, m := range f.opts.models() {
		if !below("serializable")[canonical(m)] {
			return false
		}
	}
	if f.breaks("serializable") {
		return false
	}
	order, acyclic := l.graph.sorted(maskOf(ww, wr, rw))
	if acyclic {
		f.latest = l.latest(order)
	}
	return acyclic
}

// latest computes [Report.Latest], given the nodes in an order that agrees with the data dependencies.
func (l *lists) latest(order []int32) []time.Duration {
	latest := slices.Repeat([]time.Duration{math.MinInt64}, len(order))
	for _, n := range order {
		if int(n) < len(l.txns) && l.changes(n) {
			latest[n] = max(latest[n], l.txns[n].Call)
		}
		for _, a := range l.graph.out(n) {
			if a.edge() != so {
				latest[a.node()] = max(latest[a.node()], latest[n])
			}
		}
	}
	return latest[:len(l.txns)]
}
