package multimaster

import (
	"slices"
	"strings"

	"faultlab/nodes/replicated"
)

// This file estimates the size of a node's data, and decides which transactions the quota refuses.

// In memory, an item takes about this many bytes more than in a snapshot.
const (
	keyOverhead     = 160
	sessionOverhead = 160
	earlierOverhead = 24
	resultOverhead  = 56
)

// Bytes returns the approximate size of the group's keys and sessions in memory.
func (g *group) Bytes() (size int) {
	for _, name := range g.order {
		size += g.ranges[name].bytes()
	}
	for _, a := range g.arrivals {
		size += a.data.bytes()
	}
	return size
}

func (m *machine) bytes() int { return m.store.bytes + keyOverhead*m.store.keys + m.sessions.bytes() }

// sessionBytes returns the sessions' share of Bytes.
func (g *group) sessionBytes() (size int) {
	for _, m := range g.ranges {
		size += m.sessions.bytes()
	}
	return size
}

// total adds up a size over the node's groups.
func (n *node) total(size func(*group) int) (sum int) {
	for _, name := range n.own {
		if g := n.group(name); g != nil {
			sum += size(g)
		}
	}
	return sum
}

func replyOverhead(r *Reply) int {
	if r == nil {
		return 0
	}
	return resultOverhead * (1 + len(r.Results))
}

func replyBytes(r *Reply) int {
	if r == nil {
		return 0
	}
	return len(r.Abort) + 8*len(r.Results) + totalSize(r.Results)
}

func programBytes(id ID, ops []Op) int {
	size := 64 + len(id.Session)
	for i := range ops {
		size += 24 + len(ops[i].Key) + len(ops[i].To)
	}
	return size
}

// overQuota reports whether the node is over its quota and a write would add a session, a key or a list's value to
// this range. A read across ranges stores its reply in its session. It may add a session until the sessions alone
// take a quarter of the quota.
func (m *machine) overQuota(id ID, ops []Op) (refusal replicated.NotNow, over bool) {
	refusal, over = m.n().groups.OverQuota()
	if !over || readOnly(ops) && m.n().total((*group).sessionBytes) <= m.n().quota/4 {
		return refusal, false
	}
	absent := func(key string) bool { return m.holds(key) && m.store.get(key).value == nil }
	return refusal, m.sessions.find(id.Session) == nil || slices.ContainsFunc(ops, func(op Op) bool {
		switch op.F {
		case Append:
			return m.holds(op.Key)
		case Write, CAS:
			return absent(op.Key)
		case Transfer:
			return absent(op.Key) || absent(op.To)
		}
		return false
	})
}

// begun reports whether an earlier attempt of a transaction may be proposed or logged.
func (l *leader) begun(id ID, ops []Op) bool {
	_, perhaps := l.recall(id, ops)
	return perhaps || len(l.group.lead.Waiters(l.outcome(id, ops))) > 0
}

// exceedsQuota reports whether a reply is the refusal of a node that is over its quota.
func exceedsQuota(reply any) bool {
	refusal, _ := reply.(replicated.NotNow)
	return strings.HasPrefix(refusal.Why, replicated.QuotaExceeded)
}
