package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A Takeover may reach the directory's log any time after the freeze whose offsets it declares, so no timer can end a
// freeze safely. A freeze is in the group's log, and ends like a pin: with a promotion, or once the directory has revoked
// it. The directory then refuses every Takeover that relies on it. A leader requests the revocation if the freeze is not
// renewed, so an abandoned promotion blocks sends only briefly, unless the group cannot reach the directory.

const (
	freezeTicks = 30 // after the last Freeze, until the leader asks the directory to revoke it
	thawTicks   = 5  // between two such requests
)

// Freeze asks a group to reject sends and new consumer groups of a keyspace, and to report where its shards end.
type Freeze struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}

// Frozen is the reply to Freeze. No send was acknowledged beyond these offsets, and none will be unless the directory
// revokes the freeze.
type Frozen struct {
	Generation uint64   `json:"generation"`
	Shards     []Cursor `json:"shards,omitempty"`
	Groups     []Cursor `json:"groups,omitempty"` // see groupCounts
	Index      uint64   `json:"index,omitempty"`  // of the freeze in the group's log
}

// A freeze is a Freeze in the log. It reports where the shards end after all earlier proposals have been applied.
type freeze struct{ Freeze }

func (*freeze) kind() kind { return freezeKind }

func (c *freeze) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Number(&c.Generation)
}

func (c *freeze) apply(_ nodes.Env, m *machine) any {
	if l := m.lead; l != nil {
		l.freezing[c.Home]--
	}
	if !m.serves(c.Home, c.Generation) {
		return Frozen{Generation: m.regime(c.Home).Generation}
	}
	m.frozen[c.Home] = int64(m.index)
	if l := m.lead; l != nil {
		l.frozen[c.Home] = l.ticks + freezeTicks
	}
	a := Frozen{Generation: c.Generation}
	a.Shards, a.Groups, a.Index = m.endsOf(c.Home), m.groupCounts(c.Home), m.index
	return a
}

// still returns the frozen keyspaces.
func (m *machine) still() (homes []string) {
	for _, r := range m.regimes {
		if _, frozen := m.frozen[r.Home]; frozen {
			homes = append(homes, r.Home)
		}
	}
	return homes
}

// thaw ends a keyspace's freeze, unless it was renewed after the given log index. Snapshots of earlier releases hold a time
// in place of the freeze's index, which may be beyond the end of the log.
func (m *machine) thaw(home string, revoked uint64) {
	if at := uint64(m.frozen[home]); at <= revoked || at > m.index {
		delete(m.frozen, home)
	}
}

// freeze proposes a freeze.
func (l *leader) freeze(env nodes.Env, a replicated.Asker, b Freeze) {
	if !l.m.serves(b.Home, b.Generation) {
		l.group.Answer(env, a, NotYet{Why: "the group does not serve this generation"})
		return
	}
	l.freezing[b.Home]++
	l.group.Propose(env, a, &freeze{b})
}

// isFrozen reports whether a record that is proposed now might follow a freeze in the log.
func (l *leader) isFrozen(home string) bool {
	_, frozen := l.m.frozen[home]
	return frozen || l.freezing[home] > 0
}

// revokeFreezes asks the directory to revoke the freezes that were not renewed.
func (l *leader) revokeFreezes(env nodes.Env) {
	for _, home := range l.m.still() {
		if now := l.ticks - l.n.slowest(env).lease(); now >= l.frozen[home] {
			l.frozen[home] = now + thawTicks
			l.revoke(env, revoke{home, l.m.regime(home).Generation, l.Name, l.m.index})
		}
	}
}
