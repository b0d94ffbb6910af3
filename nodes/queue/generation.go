package queue

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A shard rejects the generations below the newest one that it has seen. A generation that was never issued would thus
// lock out the members of its consumer group, so the shard's leader checks each new generation with the coordinator.

// confirmIssued asks a coordinator whether it has issued a generation. The reply is Done, Refused or NotNow.
type confirmIssued struct {
	Home       string `json:"home"`
	Group      string `json:"group"`
	Generation uint64 `json:"generation"`
}

// issued returns the reply to c. Done is true even if the replica is stale.
func (m *machine) issued(c confirmIssued) any {
	if !m.serves(c.Home, c.Generation/generations) {
		return NotNow{Why: "the keyspace is being promoted"}
	}
	if g := m.memberships[coordinated(c.Home, c.Group)]; g == nil || g.Number < c.Generation%generations {
		return Refused{Why: fmt.Sprintf("generation %d of group %.40q was never issued; use the one that join returns",
			c.Generation, c.Group)}
	}
	return Done{}
}

// ifIssued calls serve for a poll or commit, unless its claim could lock out a member. It then rejects the request.
func (l *leader) ifIssued(env nodes.Env, a replicated.Asker, c claim, serve func(nodes.Env)) {
	s := l.m.shards[c.Shard]
	if s == nil || l.m.outdated(s, c.Generation) {
		l.group.Answer(env, a, l.m.towards(c.Shard))
		return
	}
	question := confirmIssued{s.home, c.Group, c.Generation}
	if !l.m.fences(s, c) {
		serve(env)
		return
	}
	coordinator := name(l.Region, numberOf(c.Group))
	if m := l.n.machine(coordinator); m != nil && m.issued(question) == (Done{}) {
		serve(env)
		return
	}
	l.group.Keep(a)
	l.n.groups.Ask(env, coordinator, question, func(env nodes.Env, answer any) {
		if answer == (Done{}) && l.group.Leads() {
			serve(env)
			return
		}
		if answer == nil {
			answer = NotNow{Why: "the group's coordinator does not answer"}
		}
		l.group.Confirm(env, a, func(nodes.Env) any { return answer }) // a former leader redirects the request instead
	})
}

// fences reports whether a claim would make a shard reject a generation that a member may have. No member has a lower
// generation than the first.
func (m *machine) fences(s *shard, c claim) bool {
	if at := s.groups.of(c.Group); at != nil && c.Generation <= at.Generation {
		return false
	}
	return c.Generation%generations > 1 && m.serves(s.home, c.Generation/generations)
}
