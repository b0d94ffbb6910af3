package multimaster

import (
	"slices"
	"strings"

	"faultlab/nodes/replicated"
)

// This file estimates the size of a node's data, and decides which transactions the quota refuses.

// Bytes returns the approximate size of the group's keys and sessions in a snapshot.
func (g *group) Bytes() (size int) {
	for _, name := range g.order {
		size += g.ranges[name].bytes()
	}
	for _, a := range g.arrivals {
		size += a.data.bytes()
	}
	return size
}

// Bytes returns the approximate size of the node's analytics replica.
func (n *node) Bytes() int {
	if n.replica == nil {
		return 0
	}
	return n.replica.bytes
}

// bytes changes nothing, so it may be called while a session is being edited.
func (m *machine) bytes() int {
	size := m.store.bytes + m.sessions.closed.bytes
	if s := m.sessions.open.value; s != nil {
		size += s.bytes
	}
	return size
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
// this range.
func (m *machine) overQuota(id ID, ops []Op) (refusal replicated.NotNow, over bool) {
	refusal, over = m.n().groups.OverQuota()
	if !over || readOnly(ops) {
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
