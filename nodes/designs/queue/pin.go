package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A Takeover may reach the directory's log any time after its survey, while the old region accepts sends again and the
// mirrors advance. The promotion then truncates every copy of a shard to the surveyed offset, so retention must not
// have dropped a later record. A survey therefore pins its offsets in the group's log, and the group's pulls report
// them to the serving region. A pinned mirror is not truncated for a repair either. The pin ends with a promotion, or
// once the directory has revoked the survey.

// A pin holds the offsets that the pending surveys of a keyspace may still declare.
type pin struct {
	Last uint64   // the log index of the last survey; 0 if none is pending
	Ends []Cursor // of the first survey
}

// A survey is a Survey in the log.
type survey struct{ Survey }

func (*survey) kind() kind { return surveyKind }

func (c *survey) pack(p *pack.Pack) { p.Text(&c.Home) }

// apply returns the shards that this group holds of a keyspace, and pins their ends.
func (c *survey) apply(_ nodes.Env, m *machine) any {
	r := m.regime(c.Home)
	a := Surveyed{Generation: r.Generation, Index: m.index}
	for _, s := range m.list {
		if s.home != c.Home {
			continue
		}
		a.Held = append(a.Held, Held{Location{s.Shard, m.Number}, s.Parents, s.end(), s.Sealed, s.Births})
		if r.pin.Last == 0 {
			r.pin.Ends = append(r.pin.Ends, Cursor{s.Shard, s.end()})
		}
	}
	r.pin.Last = m.index
	return a
}

// secured returns the offsets that any promotion of the pulling region will include.
func (w *Wanted) secured() []Cursor {
	if !w.Pinned {
		return w.Shards
	}
	all := slices.Clone(w.Shards)
	for i, c := range all {
		surveyed, _ := placeIn(w.Surveyed, c.Shard)
		all[i].Seq = min(c.Seq, surveyed)
	}
	return all
}

// revokeSurveys asks the directory to revoke the surveys of abandoned promotions, and then removes their pins.
func (l *leader) revokeSurveys(env nodes.Env) {
	wait := inTicks(l.m.tuning.PromotionTimeout) + l.n.slowest(env).lease()
	for _, r := range l.m.regimes {
		if r.pin.Last == 0 || l.ticks < l.surveyed[r.Home]+wait {
			continue
		}
		l.revoke(env, revoke{r.Home, r.Generation, l.Name, r.pin.Last})
	}
}

// revoke sends a revocation to the directory, and proposes it in this group once the directory has logged it.
func (l *leader) revoke(env nodes.Env, c revoke) {
	l.n.ask(env, Directory, c, func(env nodes.Env, answer any) {
		if _, done := answer.(Done); done && l.m.lead == l {
			l.offer(env, &c)
		}
	})
}

// A revoke cancels a group's surveys and freezes up to a log index. The directory logs it first, and then the group.
type revoke struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Group      string `json:"group"`
	Index      uint64 `json:"index"`
}

func (*revoke) kind() kind { return revokeKind }

func (c *revoke) pack(p *pack.Pack) {
	p.Text(&c.Home)
	p.Number(&c.Generation)
	p.Text(&c.Group)
	p.Number(&c.Index)
}

func (c *revoke) apply(_ nodes.Env, m *machine) any {
	if m.directory == nil {
		if r := m.regime(c.Home); r.pin.Last == c.Index {
			r.pin = pin{}
		}
		m.thaw(c.Home, c.Index)
		return nil
	}
	if m.directory.keyspace(c.Home).Generation != c.Generation {
		return Refused{Why: "the keyspace was promoted meanwhile"}
	}
	key := surveysOf(c.Home, c.Group)
	m.revoked[key] = max(m.revoked[key], c.Index)
	return Done{}
}

// surveysOf returns the key in machine.revoked for a group's surveys of a keyspace.
func surveysOf(home, group string) string { return home + "/" + group }

// isRevoked reports whether the directory has revoked one of a Takeover's surveys or freezes.
func (m *machine) isRevoked(t *Takeover) bool {
	groups := append(m.layout.groupsOf(t.Region), m.layout.groupsOf(m.directory.keyspace(t.Home).Region)...)
	for i, index := range t.Surveys {
		if index <= m.revoked[surveysOf(t.Home, groups[i])] {
			return true
		}
	}
	return false
}

// packPins encodes the pins of a group and the revocations of the directory.
func (m *machine) packPins(p *pack.Pack) {
	for _, r := range m.regimes {
		p.Number(&r.pin.Last)
		pack.List(p, &r.pin.Ends, (*Cursor).pack)
	}
	packCounts(p, m.revoked)
}

// pinsDigest returns a checksum of the pins and revocations. It is 0 without any, so the checksums in the logs of
// earlier releases still hold.
func (m *machine) pinsDigest() (sum uint64) {
	for _, r := range m.regimes {
		sum += r.pin.Last + ends(r.pin.Ends, func(c *Cursor) uint64 { return c.Shard.digest() ^ pack.Mix(c.Seq) })
	}
	for key, index := range m.revoked {
		sum += pack.Mix(pack.Hash(key) ^ index)
	}
	return sum
}
