package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A command may appear in the log twice, or after other commands that made it obsolete. It must then change nothing. Runs
// seldom produce such a log, because a proposal takes about 1 ms. So a leader reapplies commands that should have no effect,
// and panics if they have one.

// checkRepeats applies a command a second time. If the command ends shards or a generation, it also reapplies the last command
// of each kind that has become obsolete.
func (m *machine) checkRepeats(env nodes.Env, c command) {
	l := m.lead
	if l == nil || m.bug != "" {
		return
	}
	l.last[c.kind()] = c
	var again []command
	switch c.kind() {
	case sealKind, adoptKind, learntKind:
		for _, old := range l.last {
			if pulled, is := old.(*copied); is {
				again = append(again, &copied{From: pulled.From, Keyspaces: slices.DeleteFunc(slices.Clone(pulled.Keyspaces), func(b Brought) bool {
					return b.Generation >= m.regime(b.Home).Generation
				})})
			} else if old == c || m.overtaken(old) {
				again = append(again, old)
			}
		}
	case startMergeKind, cancelMergeKind, takeoverKind, putBackKind, trimSinkKind, expireKind, settingsKind:
		again = append(again, c)
	case putKind, commitKind, deliverKind, enlistKind, claimKind, openKind, reserveKind, releaseKind:
		if m.index%repeatEvery != 0 {
			return
		}
		again = append(again, c)
	default:
		return
	}
	m.lead = nil // so that no replies are sent
	before := m.shape()
	for _, c := range again {
		c.apply(replicated.Mute{Env: env}, m)
		if m.shape() != before {
			m.broken("a repeated or obsolete %T command changed the state", c)
		}
	}
	m.lead = l
}

const repeatEvery = 61 // one in this many of the frequent commands is reapplied

// overtaken reports whether a command is obsolete, because its shard was sealed or its keyspace was promoted.
func (m *machine) overtaken(c command) bool {
	away := func(home string) bool { return m.regime(home).Region != m.Region }
	ended := func(name Shard) bool { s := m.shards[name]; return s == nil || s.Sealed }
	before := func(home string, generation uint64) bool { return generation < m.regime(home).Generation }
	switch c := c.(type) {
	case *put:
		return away(c.Home)
	case *claim:
		return away(c.Shard.Home())
	case *open:
		return away(c.Shard.Home())
	case *commit:
		return away(c.Shard.Home())
	case *seal:
		return ended(c.Shard)
	case *startMerge:
		return ended(c.Shard)
	case *cancelMerge:
		return ended(c.Shard)
	case *adopt:
		return before(c.From.Home(), c.Generation)
	case *enlist:
		return before(c.Home, c.Generation)
	case *deliver:
		return before(c.Home, c.Generation)
	case *freeze:
		return before(c.Home, c.Generation)
	case *putBack:
		return before(c.Home, c.Generation)
	case *rewrite:
		return before(c.Home, c.Generation)
	}
	return false
}

// shape returns a cheap checksum of the state that commands change. It reads no record or name.
func (m *machine) shape() uint64 {
	sum := sumOf([]uint64{uint64(len(m.list)), uint64(len(m.handovers)), uint64(len(m.tails)), uint64(len(m.frozen))})
	for _, s := range m.list {
		sum = sum*31 + s.end()<<2 + flag(s.Sealed)<<1 + flag(s.Merging != nil)
		for _, c := range s.groups {
			sum = sum*31 + c.Generation<<32 + c.Seq<<1 + flag(c.Open)
		}
	}
	for _, r := range m.regimes {
		sum = sum*31 + r.Generation<<32 + m.sinks[r.Home].names.size
	}
	for _, c := range m.memberships {
		sum += c.Number
	}
	return sum + m.directory.digest()
}
