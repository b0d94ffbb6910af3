package multimaster

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Invariants of leaders and sessions. See invariants.go.

func (m *machine) broken(format string, values ...any) {
	if m.bug == "" && (m.group == nil || !m.group.flipped) {
		panic(m.name + ": " + fmt.Sprintf(format, values...))
	}
}

// votes returns the number of votes that the leader has sent, or 0 on a follower.
func (l *leader) votes() int {
	if l == nil {
		return 0
	}
	return l.voted
}

// checkAnswered panics if a Prepare was neither answered with a vote nor queued. before is the earlier result of votes.
func (l *leader) checkAnswered(c *command, before int) {
	if l != nil && l.voted == before && !l.waits(c.ID) {
		l.broken("the prepare for attempt %d of transaction %v got no vote and was not queued", c.Attempt, c.ID)
	}
}

// checkResolved panics if a late Prepare would not see that its attempt is over, or if the mark or the session went backwards.
func (m *machine) checkResolved(c *command, before memory) {
	s := &m.sessions.find(c.ID.Session).Answer
	if s.prepared < before.prepared || s.prepared == before.prepared && s.attempt < before.attempt {
		m.broken("session %s went back from attempt %d of transaction %d to attempt %d of transaction %d",
			c.ID.Session, before.attempt, before.prepared, s.attempt, s.prepared)
	}
	sessionBehind := s.prepared < c.ID.Number || s.prepared == c.ID.Number && s.attempt < c.Attempt
	// In the log of an earlier release, another transaction with the same ID may have released a committed part.
	// The coordinator may resend that commit after the upgrade.
	old := !c.Checked || before.prepared >= c.ID.Number && before.Coordinator == ""
	markBehind := !old && c.Commit && m.mark+1 < c.Mark
	if sessionBehind || markBehind {
		m.broken("attempt %d of %v was resolved at mark %d, but its session is at attempt %d of transaction %d and "+
			"the range at mark %d", c.Attempt, c.ID, c.Mark, s.attempt, s.prepared, m.mark)
	}
}

// checkOnce panics unless exactly one reply was sent.
func checkOnce(env *replicated.Counted) {
	if env.Sent != 1 {
		panic(fmt.Sprintf("a request must get exactly one reply, but %s got %d", env.To, env.Sent))
	}
}

// checkWindow panics if a Pull got no reply, or more replies than it allows.
func checkWindow(env *replicated.Counted, p Pull) {
	if env.Sent < 1 || env.Sent > max(p.Parts, 1) {
		panic(fmt.Sprintf("%s pulled up to %d parts, but got %d", env.To, p.Parts, env.Sent))
	}
}

// answering wraps then in a function that panics unless then sends the client exactly one reply.
func answering(client nodes.ID, then func(nodes.Env, any)) func(nodes.Env, any) {
	return func(env nodes.Env, answer any) {
		counted := &replicated.Counted{Env: env, To: client}
		then(counted, answer)
		checkOnce(counted)
	}
}
