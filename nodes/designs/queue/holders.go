package queue

import (
	"fmt"
	"strings"
)

// This file finds the cause of a full quota, so that the refusal of a send can name it.

// A holder is the reason for which shards of a keyspace keep their backlog.
type holder struct {
	home   string
	reason string
}

// whyFull describes the holder of the largest part of this node's backlog.
func (l *leader) whyFull() string {
	var largest holder
	held := map[holder]int{}
	for _, m := range l.n.machines() {
		for _, s := range m.list {
			bytes := s.recordBytes() + s.producerBytes()
			if bytes == 0 {
				continue
			}
			h := l.holderOf(m, s)
			held[h] += bytes
			if held[h] > held[largest] {
				largest = h
			}
		}
	}
	return fmt.Sprintf("keyspace %s keeps %d bytes %s", largest.home, held[largest], largest.reason)
}

// holderOf returns the reason for which a shard in one of this node's groups keeps most of its bytes.
func (l *leader) holderOf(m *machine, s *shard) holder {
	if s.producerBytes() > s.recordBytes() {
		return holder{s.home, "of producers until producer-expiry"}
	}
	overdue := m.oversized(s)
	if len(s.groups) > 0 { // one step of the clock drops the records, and the next pull tells the mirrors
		overdue = m.expiredTo(s, m.clock-2*m.tuning.ClockStep.Milliseconds()) >= s.First
	}
	if overdue {
		if regions := l.lagging(m, s); regions != nil {
			return holder{s.home, "that region " + strings.Join(regions, " or ") + " has not mirrored"}
		}
	}
	if len(s.groups) == 0 {
		return holder{s.home, "for which there is no consumer group"}
	}
	slowest := s.groups[0]
	for _, c := range s.groups {
		if c.Seq < slowest.Seq {
			slowest = c
		}
	}
	if 2*(s.end()-slowest.Seq) >= uint64(s.Lines.len) {
		return holder{s.home, fmt.Sprintf("that consumer group %.80q has not committed", slowest.Group)}
	}
	return holder{s.home, "that are younger than retention"}
}

// lagging returns the regions that may lack the oldest record of a shard. Only the leader that serves the shard knows their
// offsets. Any other leader suspects the regions that do not answer its pulls, or else all that mirror the shard.
func (l *leader) lagging(m *machine, s *shard) (regions []string) {
	serving := m.regime(s.home).Region
	var silent []string
	for p := range l.awaited {
		if m.lead != nil && serving == m.Region {
			if seq, _ := placeIn(m.lead.copies[name(p.region, m.Number)], s.Shard); seq >= s.First {
				continue
			}
		}
		if l.ticks-p.answered > 2*inTicks(m.tuning.MirrorRetry) {
			silent = append(silent, p.region)
		}
		if p.region != serving {
			regions = append(regions, p.region)
		}
	}
	if silent != nil {
		return silent
	}
	return regions
}
