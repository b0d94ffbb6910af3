package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/replicated"
)

// The quota applies separately to two kinds of data. The backlog shrinks when it is consumed, and only its size can stop
// sends. Consumer state is never deleted, and only its size can stop new names and new consumer groups. Tails and
// archives count towards neither, because no request could free them.

// The approximate memory of an item, in addition to its encoding.
const (
	lineOverhead  = 88
	nameOverhead  = 16
	entryOverhead = 128 // of a producer, a family of names, a cursor or a membership
)

// Bytes returns the approximate memory of the backlog: the retained records and the state of their producers.
func (m *machine) Bytes() (bytes int) {
	for _, s := range m.active {
		bytes += s.recordBytes() + s.producerBytes()
	}
	return bytes
}

func (s *shard) recordBytes() int { return s.Lines.bytes + lineOverhead*s.Lines.len }

func (s *shard) producerBytes() int {
	return s.base.settle().bytes + s.producers.settle().bytes + entryOverhead*(s.base.len()+s.producers.len())
}

// recountEvery is the number of refused sends for each occasion to check them.
const recountEvery = 8

// checkFull panics if a send is refused although the backlog fits into the quota. Clients cannot check that, because they do
// not see the producers' state. It trusts no running total: one that fails to shrink would stop sends permanently.
func (l *leader) checkFull(env nodes.Env) {
	l.refusals++
	if l.refusals%recountEvery != 0 {
		return
	}
	var shards []*shard
	for _, g := range l.n.layout.Groups {
		if m := l.n.machine(g.Name); m != nil {
			shards = append(shards, m.list...)
		} else if l.n.votesIn(env, g.Name) {
			return // a stopped replica counts towards the quota, but its state is hidden
		}
	}
	items, bytes := 0, 0
	for _, s := range shards {
		items += s.Lines.len + s.base.len() + s.producers.len()
	}
	if !spacing.Due(l.refusals/recountEvery, items) {
		return
	}
	for _, s := range shards {
		for r := range s.Lines.all {
			bytes += r.size() + lineOverhead
		}
		for _, p := range slices.Concat(s.base.list(), s.producers.list()) {
			bytes += p.size() + entryOverhead
		}
	}
	if quota := l.m.tuning.QuotaBytes; bytes <= quota {
		l.m.broken("a send is refused for the quota of %d bytes, but the node's backlog has only %d", quota, bytes)
	}
}

// consumerBytes returns the approximate memory of the sinks and the consumer groups.
func (m *machine) consumerBytes() (bytes int) {
	for _, r := range m.regimes {
		s := m.sinks[r.Home]
		bytes += s.names.prefixBytes + entryOverhead*len(s.names.prefixes)
		bytes += s.recentBytes + nameOverhead*(len(s.recent)+s.names.intervals)
	}
	for _, s := range m.list {
		for _, c := range s.groups {
			bytes += len(c.Group) + entryOverhead
		}
	}
	for name := range m.memberships {
		bytes += len(name) + entryOverhead
	}
	return bytes
}

// snapshotBytes returns the approximate size of the state's snapshot.
func (m *machine) snapshotBytes() (bytes int) {
	for _, s := range m.active {
		bytes += s.Lines.bytes + s.base.settle().bytes + s.producers.settle().bytes
		if !s.Sealed { // a parent shares most of its archive with its children
			bytes += s.archive.bytes
		}
	}
	for i := range m.tails {
		bytes += m.tails[i].Lines.bytes
	}
	for _, part := range m.arriving {
		bytes += len(part.Data)
	}
	for _, r := range m.regimes {
		s := m.sinks[r.Home]
		bytes += s.names.prefixBytes + intervalBytes*s.names.intervals + s.recentBytes
	}
	return bytes
}

// isFresh reports whether a send to a live shard would add records.
func (m *machine) isFresh(b *Send) bool {
	how, _ := m.live(b.Home, HashOf(b.Key)).standing(b.Producer, b.Number, uint64(len(b.Values)))
	return how == fresh
}

// overConsumerQuota reports whether a request would add consumer state to a node that has too much, and returns the reply.
func (l *leader) overConsumerQuota(env nodes.Env, request any) (refusal NotNow, over bool) {
	if !l.m.addsConsumerState(request) {
		return refusal, false
	}
	used, quota := 0, limits.Quota.Int(env.Topology())
	for _, m := range l.n.machines() {
		used += m.consumerBytes()
	}
	if used <= quota {
		return refusal, false
	}
	return NotNow{Why: fmt.Sprintf("%s: node %s holds %d bytes of sinks and consumer groups, but %s is %d",
		replicated.QuotaExceeded, env.ID(), used, limits.Quota.Name, quota)}, true
}

// addsConsumerState reports whether a request would add a name or a consumer group to a keyspace that is served here.
func (m *machine) addsConsumerState(request any) bool {
	switch b := request.(type) {
	case Deliver:
		return m.regime(b.Home).Region == m.Region && slices.ContainsFunc(b.Names, m.sinks[b.Home].names.lacks)
	case Join:
		return m.isNewGroup(b.Home, b.Group)
	case Poll:
		return m.isNewGroup(b.Shard.Home(), b.Group)
	case Commit:
		return m.isNewGroup(b.Shard.Home(), b.Group)
	}
	return false
}

func (m *machine) isNewGroup(home, group string) bool {
	knows := func(s *shard) bool { _, has := s.groups.find(group); return has && s.home == home }
	if slices.ContainsFunc(m.list, knows) {
		return false
	}
	r := m.regime(home)
	return r != nil && r.Region == m.Region && m.memberships[coordinated(home, group)] == nil
}
