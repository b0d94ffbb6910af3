package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file puts the knobs that affect replicated state into the log. A leader logs its own values before any other
// command, so replicas with other values reach the same state, and a replay reaches the state that clients saw. Applying
// a command must read no other knob.

// settings holds the values of those knobs. It is also the command that sets them.
type settings struct {
	RetentionMs, ProducerExpiryMs int64
	DedupWindow, ShardRecords     uint64
}

func settingsOf(u Tuning) settings {
	return settings{u.Retention.Milliseconds(), u.ProducerExpiry.Milliseconds(), uint64(u.DedupWindow), uint64(u.ShardRecords)}
}

// logSettings proposes this node's settings, unless the log has them.
func (l *leader) logSettings(env nodes.Env) {
	m, own := l.m, settingsOf(*l.m.tuning)
	if m.directory != nil || m.configured && m.settings == own {
		return
	}
	upgraded := !m.configured && (m.clock > 0 || m.aging())
	l.offer(env, &own)
	if upgraded { // a member that replaces a disk does not know the values under which the earlier entries were applied
		l.group.Propose(env, replicated.Asker{}, replicated.Snapshot{Group: l.Name})
	}
}

func (*settings) kind() kind { return settingsKind }

func (c *settings) pack(p *pack.Pack) {
	p.Signed(&c.RetentionMs)
	p.Signed(&c.ProducerExpiryMs)
	p.Number(&c.DedupWindow)
	p.Number(&c.ShardRecords)
}

func (c *settings) apply(_ nodes.Env, m *machine) any {
	m.expiredBefore = max(m.expiredBefore, m.clock-m.settings.ProducerExpiryMs)
	m.configured = true
	m.use(*c)
	return nil
}

// use puts settings into force.
func (m *machine) use(c settings) {
	m.settings = c
	for _, s := range m.list {
		s.setWindow(int(c.DedupWindow))
	}
}

// setWindow sets the number of sends that the shard remembers of each producer, and forgets the older ones. An archived
// producer forgets them when it is looked up.
func (s *shard) setWindow(window int) {
	s.window = window
	for _, table := range []*producerTable{&s.base, &s.producers} {
		for _, p := range table.list() {
			if len(p.Runs) > window {
				table.edit(p.Name).trim(window)
			}
		}
	}
}

// packSettings encodes the settings that the log has set.
func (m *machine) packSettings(p *pack.Pack) {
	m.settings.pack(p)
	p.Signed(&m.expiredBefore)
	if p.Reading() {
		m.configured = true
	}
}

// settingsDigest returns a checksum of the settings. It is 0 until the log has set them, so the checksums in the logs of
// earlier releases still hold.
func (m *machine) settingsDigest() uint64 {
	if !m.configured {
		return 0
	}
	c := &m.settings
	return sumOf([]uint64{uint64(c.RetentionMs), uint64(c.ProducerExpiryMs), c.DedupWindow, c.ShardRecords})
}
