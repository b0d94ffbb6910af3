package replicated

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file prevents a duplicated message from executing one attempt of a request twice. Client sessions are not
// enough, for two reasons. A request may have no session. Also, the forwarding node trusts a reply that the attempt had
// no effect, but a duplicate could reach the same receiver after it has become the leader.

// relayed handles a relay from another node, unless it may be a duplicate.
//
// A node remembers the relays that it has received since it booted. After a restart it serves only relays that name a term
// which it has led since, because those were sent after the restart. It replies to the others with its term, and a gateway
// that still waits sends the request again.
func (n *Node) relayed(env nodes.Env, a Asker, r Relay) {
	if !n.relays.add(a) && !slices.Contains(n.d.Duplicates, n.bug) {
		return
	}
	if m := n.member(r.Group); m != nil && m.lead != nil && r.Term < m.firstLed {
		n.tell(env, a, Relayed{Leader: env.ID(), Term: m.log.Term()})
		return
	}
	n.asked(env, a, r)
}

// leaderTerm returns the current term of a group if its leader is known, and otherwise 0. log may be nil.
func leaderTerm(log *raftlog.Group) uint64 {
	if log == nil || log.Leader() == "" {
		return 0
	}
	return log.Term()
}

// relaysSeen is the set of request attempts that this node has received, with one bit per attempt. Each map key covers
// 64 consecutive request numbers. When the set is full, it forgets its older half.
type relaysSeen struct{ recent, older map[Asker]uint64 }

const relayKeysMax = 1 << 16

// add adds a request attempt to the set, and reports whether the attempt is new.
func (s *relaysSeen) add(a Asker) bool {
	key, bit := Asker{a.from, a.number / 64, a.try}, uint64(1)<<(a.number%64)
	if (s.recent[key]|s.older[key])&bit != 0 {
		return false
	}
	if s.recent == nil || len(s.recent) >= relayKeysMax {
		s.recent, s.older = map[Asker]uint64{}, s.recent
	}
	s.recent[key] |= bit
	return true
}
