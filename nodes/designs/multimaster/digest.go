package multimaster

import (
	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/pack"
)

// Sum returns a checksum of the group's whole state. It does not depend on iteration order.
func (g *group) Sum() uint64 {
	var sum uint64
	for _, m := range g.ranges {
		sum += pack.Mix(m.sum() ^ pack.Mix(pack.Hash(m.name)^m.epoch<<2^uint64(m.stage)))
	}
	for _, a := range g.arrivals {
		sum += pack.Mix(a.data.sum() ^ pack.Hash(a.data.name) ^ pack.Mix(uint64(a.stored.Parts)))
	}
	return sum
}

// sum returns the checksum of one range. It visits only the transactions in progress and a small session table.
func (m *machine) sum() uint64 {
	sum := m.store.sum + m.sessions.sum() + pack.Mix(m.mark)
	add := func(id ID, parts ...uint64) {
		h := id.sum()
		for _, p := range parts {
			h = pack.Mix(h ^ p)
		}
		sum += h
	}
	for id, p := range m.prepared {
		add(id, p.Attempt, p.Mark)
	}
	for id, r := range m.records {
		add(id, 2, r.Attempt, uint64(r.State), pack.Hash(r.Reply.Abort), r.Mark)
	}
	for i, w := range m.queue {
		add(w.command.ID, 3, uint64(i), w.command.Attempt)
	}
	return sum
}

// sum returns the checksum of the sessions. A small table is hashed again, which reveals a corrupt idle session.
func (t *sessionTable) sum() uint64 {
	stored := t.totals()
	if spacing.Due(1, stored.keys+stored.bytes>>12) {
		return t.recount().sum
	}
	return stored.sum
}

func (id ID) sum() uint64 { return pack.Mix(pack.Hash(id.Session) ^ pack.Mix(id.Number)) }

// sum returns the session's contribution to its range's checksum.
func (s *session) sum(name string) uint64 {
	h := pack.Mix(pack.Mix(pack.Mix(ID{name, s.Number}.sum()^1)^s.Answer.prepared) ^ s.Answer.attempt)
	if reply := s.Answer.reply; reply != nil {
		h = pack.Mix(h ^ (1 + pack.Hash(reply.Abort)))
		for i := range reply.Results {
			r := &reply.Results[i]
			h = pack.Mix(pack.Mix(pack.Mix(h^uint64(r.Int))^uint64(len(r.List))) ^ uint64(len(r.Rows)))
		}
	}
	return h
}
