package queue

import (
	"slices"

	"faultlab/nodes"
)

// This file refuses sends whose number their producer has passed. A shard alone cannot tell that such a send is never
// appended. A region that lacks the higher number may be promoted, or may have been, and would take the send as new. The
// gateway therefore refuses only after every mirror of the shard has confirmed that it would not append the send either.

// confirmTicks is how long a gateway waits for the mirrors. The reply must reach a client before it tries another gateway.
const confirmTicks = 5

// Unconfirmed is the reason in the reply to a send whose number its producer has passed, if a mirror does not confirm
// that. The mirror's region may append the send after a promotion.
const Unconfirmed = "its producer has gone past this number here, but another region may have appended it"

// A tentativeRefusal carries a shard's refusal of a send to a gateway, with the question for the shard's mirrors.
type tentativeRefusal struct {
	Refusal  Refused       `json:"refusal"`
	Group    string        `json:"group"`
	Question confirmPassed `json:"question"`
}

// confirmPassed asks a mirror whether a producer has passed a number in a shard. The reply is Done or NotYet.
type confirmPassed struct {
	Shard      Shard  `json:"shard"`
	Generation uint64 `json:"generation"`
	Producer   string `json:"producer"`
	Number     uint64 `json:"number"`
}

// tentative wraps the refusal of a send for the gateway.
func (m *machine) tentative(no Refused, b *Send) tentativeRefusal {
	s := m.live(b.Home, HashOf(b.Key))
	return tentativeRefusal{no, m.Name, confirmPassed{s.Shard, m.regime(b.Home).Generation, b.Producer, b.Number}}
}

// refuse forwards a refusal to the client if all mirrors confirm it, and reports an unknown outcome otherwise.
func (n *node) refuse(env nodes.Env, client nodes.ID, r tentativeRefusal) {
	origin := n.layout.Group(r.Group)
	// A removed region is never promoted again, but it may have served a later generation than that of the refusal.
	current := n.known.keyspace(r.Question.Shard.Home()).Generation == r.Question.Generation
	var mirrors []string
	for _, region := range n.layout.Regions {
		if region != origin.Region && !(current && n.isRemoved(region)) {
			mirrors = append(mirrors, name(region, origin.Number))
		}
	}
	n.askEach(env, mirrors, r.Question, func(env nodes.Env, answers []any) {
		if slices.ContainsFunc(answers, func(a any) bool { _, done := a.(Done); return !done }) {
			env.Send(client, NotNow{Why: Unconfirmed})
			return
		}
		env.Send(client, r.Refusal)
	})
}

// confirm returns a mirror's reply to c. A promotion in progress may declare less than the mirror has by now.
func (l *leader) confirm(c confirmPassed) any {
	home := c.Shard.Home()
	if r := l.m.regime(home); r.Generation != c.Generation || r.pin.Last > 0 || l.surveyed[home] > l.ticks {
		return NotYet{Why: "the keyspace is being promoted"}
	}
	if s := l.m.shards[c.Shard]; s != nil {
		if how, _ := s.standing(c.Producer, c.Number, 1); how != fresh {
			return Done{}
		}
	}
	return NotYet{Why: "the mirror lacks the higher number"}
}
