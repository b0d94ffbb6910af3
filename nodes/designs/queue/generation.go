package queue

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A consumer generation encodes the keyspace's generation, and the number of changes of the consumer group since that
// promotion. A new coordinator thus issues newer generations than all earlier ones, without knowing them.
const (
	generations = 1_000_000 // consecutive numbers that are reserved for each generation of a keyspace

	// A consumer group that has used up those numbers continues this much higher. The value is not round, so that a round
	// number that a client made up belongs to a promotion that has not happened.
	lap = generations << 20
)

// generation returns the number that fences off the consumers of earlier assignments.
func (c *membership) generation(promotions uint64) uint64 {
	return c.Number/generations*lap + promotions*generations + c.Number%generations
}

// promotionsIn returns the keyspace's generation that a consumer generation belongs to.
func promotionsIn(generation uint64) uint64 { return generation % lap / generations }

// changesIn returns the membership's Number that a consumer generation stands for.
func changesIn(generation uint64) uint64 { return generation/lap*generations + generation%generations }

// outdated reports whether a consumer generation belongs to a promotion that this group has not applied. Another region then
// has the cursors and the newest generation.
func (m *machine) outdated(s *shard, generation uint64) bool {
	return promotionsIn(generation) > m.regime(s.home).Generation
}

// ended reports whether a consumer generation was issued before the last promotion.
func (r *regime) ended(generation uint64) bool { return promotionsIn(generation) < r.Generation }

// older reports whether the consumer generation a is older than b. A generation that has ended may be the higher number.
func (r *regime) older(a, b uint64) bool {
	if r.ended(a) != r.ended(b) {
		return r.ended(a)
	}
	return a < b
}

// raise records that a shard has seen a generation.
func (r *regime) raise(c *cursor, generation uint64) {
	if r.older(c.Generation, generation) {
		c.Generation = generation
	}
}

// fenced reports whether a shard with the cursor c, which may be nil, rejects a generation.
func (r *regime) fenced(c *cursor, generation uint64) bool {
	return r.ended(generation) || c != nil && r.older(generation, c.Generation)
}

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
	if !m.serves(c.Home, promotionsIn(c.Generation)) {
		return NotNow{Why: "the keyspace is being promoted"}
	}
	if g := m.memberships[coordinated(c.Home, c.Group)]; g == nil || g.Number < changesIn(c.Generation) {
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
	l.n.ask(env, coordinator, question, func(env nodes.Env, answer any) {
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
	if at := s.groups.of(c.Group); at != nil && !m.regime(s.home).older(at.Generation, c.Generation) {
		return false
	}
	return changesIn(c.Generation) > 1 && m.serves(s.home, promotionsIn(c.Generation))
}
