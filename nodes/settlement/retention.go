package settlement

import "faultlab/nodes"

// This file compacts a shard's log when its entries have outlived the retention period.

// retain proposes a compaction and a snapshot once the oldest segment is 25% older than the retention period. That delay
// lets several segments share one snapshot. The node calls retain on a timer, so an idle shard compacts too.
func (l *leader) retain(env nodes.Env) {
	now, period := l.ledgerTime(env)-l.downtime, int64(l.tuning.RetentionPeriod)
	if l.baseAt(now-period-period/4) == l.base {
		return
	}
	base := l.baseAt(now - period)
	l.propose(env, &command{Do: expire, Base: base, Balances: l.balancesAt(base)})
	l.propose(env, &command{Do: snapshot})
}

// baseAt returns the base that drops the segments with no entry after an uptime, except the last kept-segments full
// ones. It stops at a segment whose entries this replica lacks, because their sums are unknown until the repair.
func (m *machine) baseAt(uptime int64) uint64 {
	n := m.base / SegmentSize
	for ; n+m.tuning.KeptSegments < m.tree.size/SegmentSize; n++ {
		if s := m.segment(n); s.lost || s.bare || s.time-m.downtimes[n] > uptime {
			break
		}
		if m.awaitsExport((n + 1) * SegmentSize) {
			break
		}
	}
	return n * SegmentSize
}

// awaitsExport reports whether the shard is audited, and has an entry below base whose export is not confirmed.
func (m *machine) awaitsExport(base uint64) bool {
	rules := m.rulesAt(m.Region, m.tree.size)
	return rules != nil && rules.Audited && base > m.exported && m.bug != compactUnexported
}

// balancesAt returns all non-zero posted balances at a base that baseAt returned, sorted by account.
func (l *ledger) balancesAt(base uint64) (all []SavedBalance) {
	sums := map[string]int64{}
	for _, b := range l.opening {
		sums[b.Account] = b.Posted
	}
	for _, s := range l.segments[l.base/SegmentSize : base/SegmentSize] {
		for account, lines := range s.lines {
			for _, line := range lines {
				sums[account] += line.Amount
			}
		}
	}
	for _, account := range sortedKeys(sums) {
		if sums[account] != 0 {
			all = append(all, SavedBalance{account, sums[account]})
		}
	}
	return all
}

// expire applies a compaction that retain proposed, unless another compaction has reached its base, or the shard
// has become audited since.
func (m *machine) expire(env nodes.Env, c *command) {
	if c.Base > m.base && !m.awaitsExport(c.Base) {
		env.Reached("settlement: entries outlived the retention period")
		m.dropBelow(env, savedMark{c.Base, c.Balances}, RetentionEnded)
	}
}
