package queue

import (
	"math/bits"
	"slices"
	"sort"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file decides which records a shard drops. Dropping a record updates the deduplication state, so leaders let a
// long backlog expire in steps.

const (
	allLines = 1_000_000_000 // the default of shard-records; no quota holds that many records
	maxLines = 20_000        // the value of shard-records in the entries that carry no settings
	dropStep = 32_768        // records of a shard that one command drops at most
)

// copiedAll returns, for the non-empty shards served here, the offsets up to which all other regions have them, if those
// are higher than the logged ones. A large shard drops the records up to that offset, so the offset stays before those
// that consumer groups may still need at the given clock. more reports that a shard needs a further step.
func (l *leader) copiedAll(clock int64) (all []Cursor, more bool) {
	for _, s := range l.m.active {
		if s.Lines.len == 0 || l.m.regime(s.home).Region != l.Region {
			continue
		}
		at := l.copied(s)
		if len(s.groups) > 0 {
			at = min(at, l.m.expiredTo(s, clock))
			more = more || at >= s.First+dropStep
		}
		more = more || at >= s.First && l.m.oversized(s)
		at = min(at, s.First+dropStep-1)
		if at > s.Copied {
			all = append(all, Cursor{Shard: s.Shard, Seq: at})
		}
	}
	return all, more
}

// retentionTick advances the machine's clock when that is due, and otherwise continues to drop a backlog.
func (l *leader) retentionTick(env nodes.Env) {
	if !l.m.aging() {
		l.sinceMs = 0 // otherwise the first record after an idle period would age by that period at once
		if l.ticks%inTicks(l.m.tuning.ClockStep) == 0 {
			l.trimSinks(env)
		}
		return
	}
	l.sinceMs += tick.Milliseconds()
	var copied []Cursor
	switch {
	case l.sinceMs >= l.m.tuning.ClockStep.Milliseconds() || l.stepsEarly():
		copied, l.dropping = l.copiedAll(l.m.clock + l.sinceMs)
		l.offer(env, &age{Ms: l.sinceMs, Copied: copied})
		l.sinceMs = 0
		l.trimSinks(env)
	case l.dropping && l.m.index > l.droppedAt:
		copied, l.dropping = l.copiedAll(l.m.clock)
		l.offer(env, &expire{copied})
	default:
		return
	}
	l.droppedAt = l.m.index
}

// firstStep is the tick at which a leader that found records or producers first advances the clock.
const firstStep = 8

// stepsEarly reports whether a new leader advances the clock before clock-step has passed. It does so whenever its time as
// leader has doubled. The time since the last step is lost with the leadership, so a group with short-lived leaders would
// otherwise never drop a record.
func (l *leader) stepsEarly() bool {
	if l.ticks == firstStep {
		return l.sinceMs == firstStep*tick.Milliseconds()
	}
	doubled := l.ticks > firstStep && bits.OnesCount(uint(l.ticks)) == 1
	return doubled && l.droppedAt > 0 && l.ticks < inTicks(l.m.tuning.ClockStep)
}

// limitDrops makes mirrors drop at most one step of the records that their origin has dropped. If more are left, it
// returns true, and the next pull brings the metadata again.
func (m *machine) limitDrops(b *Brought) (more bool) {
	for i := range b.Shards {
		if s := m.shards[b.Shards[i].Shard]; s != nil && b.Shards[i].First > s.First+dropStep {
			b.Shards = slices.Clone(b.Shards) // a message must not change
			b.Shards[i].First = s.First + dropStep
			b.Known = min(b.Known, m.regime(b.Home).known)
			more = true
		}
	}
	return more
}

// An expire drops the next step of a backlog.
type expire struct{ Copied []Cursor }

func (*expire) kind() kind { return expireKind }

func (c *expire) pack(p *pack.Pack) { pack.List(p, &c.Copied, (*Cursor).pack) }

func (c *expire) apply(_ nodes.Env, m *machine) any {
	m.noteCopied(c.Copied)
	for _, s := range m.active {
		if m.regime(s.home).Region == m.Region {
			m.retain(s)
			m.shorten(s)
		}
	}
	return nil
}

func (m *machine) noteCopied(copied []Cursor) {
	for _, at := range copied {
		if s := m.shards[at.Shard]; s != nil {
			s.Copied = max(s.Copied, at.Seq)
		}
	}
}

// recordLimit returns the number of records that a shard without consumer groups keeps.
func (m *machine) recordLimit() uint64 {
	if !m.configured {
		return maxLines
	}
	return m.settings.ShardRecords
}

// oversized reports whether a shard exceeds the limit by 1/16, so that records are dropped in batches.
func (m *machine) oversized(s *shard) bool { return uint64(s.Lines.len) >= m.recordLimit()*17/16 }

// shorten drops the oldest mirrored records of a shard that has too many, and no consumer group. The entries of earlier
// releases ignore the groups.
func (m *machine) shorten(s *shard) {
	if m.oversized(s) && (len(s.groups) == 0 || !m.configured) {
		s.drop(min(s.end()-m.recordLimit(), m.copiedTo(s)) + 1)
		s.touched = m.index
	}
}

// copiedTo returns the offset up to which all other regions have a shard. Later records must not be dropped: if a region that
// lacks them is promoted, they become a tail that this region has to report.
func (m *machine) copiedTo(s *shard) uint64 {
	if len(m.layout.Regions) == 1 {
		return s.end()
	}
	return min(s.Copied, s.end())
}

// retain drops the records that are old enough, fully mirrored, and committed by all known consumer groups.
func (m *machine) retain(s *shard) {
	if len(s.groups) == 0 {
		return
	}
	if first := min(m.copiedTo(s), m.expiredTo(s, m.clock)) + 1; first > s.First {
		s.drop(first)
		s.touched = m.index
	}
}

// expiredTo returns the offset up to which a shard's records are committed by all groups, and old enough at the given clock.
func (m *machine) expiredTo(s *shard, clock int64) uint64 {
	last := s.end()
	for _, c := range s.groups {
		last = min(last, c.Seq)
	}
	expired := sort.Search(s.Lines.len, func(i int) bool {
		return clock-s.Lines.at(i).At < m.settings.RetentionMs
	})
	return min(last, s.First+uint64(expired)-1)
}

// aging reports whether there are records or producers that may expire.
func (m *machine) aging() bool {
	return slices.ContainsFunc(m.active, func(s *shard) bool { return s.Lines.len+s.remembered() > 0 })
}
