package settlement

import (
	"strings"

	"faultlab/nodes"
)

// This file compacts a shard's log when its entries have outlived the retention period.

// retain proposes a compaction and a snapshot once the oldest segment is 25% older than the retention period. That delay
// lets several segments share one snapshot. The node calls retain on a timer, so an idle shard compacts too.
func (l *leader) retain(env nodes.Env) {
	now, period := l.ledgerTime(env)-l.downtime, int64(l.tuning.RetentionPeriod)
	if !l.compacting && l.baseAt(now-period-period/4) > l.base {
		l.cutoff = now - period
		l.compactNext(env)
	}
}

// compactNext proposes the next step of a compaction, or the snapshot that ends it. One step is proposed at a time.
func (l *leader) compactNext(env nodes.Env) {
	base, changes := l.changesUpTo(l.baseAt(l.cutoff), l.partBytes)
	if base == l.base {
		l.compacting = false
		l.propose(env, &command{Do: snapshot})
		return
	}
	if l.compacting {
		env.Reached("settlement: a compaction took several steps")
	}
	l.compacting = true
	if l.fitsPart(l.opening) {
		if all := addBalances(l.opening, changes); l.fitsPart(all) {
			l.propose(env, &command{Do: expire, Base: base, Balances: all})
			return
		}
	}
	l.propose(env, &command{Do: expireNext, Previous: l.base, Base: base, Balances: changes})
}

func (l *ledger) fitsPart(balances []SavedBalance) bool {
	first, _ := prefix(balances, l.partBytes, SavedBalance.bytes)
	return len(first) == len(balances)
}

// idleQueue is the number of items in the expiry queue that an idle shard may leave to its next command.
const idleQueue = 4096

// retireIdle proposes an empty command, which makes an idle shard forget its expired items. Otherwise the next command
// would have to forget all of them at once, and a node beyond its quota would never accept a payment again.
func (l *leader) retireIdle(env nodes.Env) {
	if !l.overdue(l.ledgerTime(env) - l.downtime - int64(l.tuning.ScrubInterval)) {
		return
	}
	if _, over := l.group.Node.OverQuota(); over || l.retiring.Len() > idleQueue {
		l.propose(env, &command{Do: forget})
	}
}

// baseAt returns the base that drops the segments with no entry after an uptime, except the last kept-segments full
// ones. It stops at a segment whose entries this replica lacks, because their sums are unknown until the repair. It
// drops at most segmentsPerCall segments.
func (m *machine) baseAt(uptime int64) uint64 {
	n := m.base / SegmentSize
	for end := n + segmentsPerCall; n < end && n+m.tuning.KeptSegments < m.tree.size/SegmentSize; n++ {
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

// changesUpTo returns the changes of balances from the current base to a new one, sorted by account. The new base is
// end, which baseAt returned, or the end of the segment at which the changes reach limit bytes.
func (l *ledger) changesUpTo(end uint64, limit int) (base uint64, changes []SavedBalance) {
	sums := map[string]int64{}
	for base = l.base; base < end && limit > 0; base += SegmentSize {
		for _, p := range l.segments[base/SegmentSize].postings {
			if _, known := sums[p.on.account]; !known {
				limit -= nameBytes(p.on.account)
			}
			sums[p.on.account] += p.Amount
		}
	}
	for _, account := range sortedKeys(sums) {
		changes = append(changes, SavedBalance{account, sums[account]})
	}
	return base, changes
}

// addBalances returns the non-zero sums of balances and their changes. All three lists are sorted by account.
func addBalances(balances, changes []SavedBalance) []SavedBalance {
	sums := make([]SavedBalance, 0, len(balances)+len(changes))
	for _, b := range changes {
		at, found := findBalance(balances, b.Account)
		sums = append(sums, balances[:at]...)
		if found {
			b.Posted += balances[at].Posted
			at++
		}
		if b.Posted != 0 {
			sums = append(sums, SavedBalance{strings.Clone(b.Account), b.Posted}) // the original is part of the command
		}
		balances = balances[at:]
	}
	return append(sums, balances...)
}

// expire applies one step of an automatic compaction, unless another compaction has overtaken it, or the shard has
// become audited since its proposal.
func (m *machine) expire(env nodes.Env, c *command) {
	overtaken := c.Base <= m.base || c.Do == expireNext && c.Previous != m.base
	if !overtaken && !m.awaitsExport(c.Base) {
		base := savedMark{c.Base, c.Balances}
		if c.Do == expireNext {
			base.Balances = addBalances(m.opening, c.Balances)
		}
		env.Reached("settlement: entries outlived the retention period")
		m.dropBelow(env, base, RetentionEnded)
	}
	if m.lead != nil {
		m.lead.compactNext(env)
	}
}
