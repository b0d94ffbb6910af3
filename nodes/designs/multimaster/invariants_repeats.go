package multimaster

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A command may appear in the log twice, or after other commands that made it obsolete. It must then change nothing. Runs
// seldom produce such a log, so a leader reapplies commands that should have no effect, and panics if they have one.

const repeatEvery = 29 // one in this many of the frequent commands is reapplied

// checkRepeats reapplies commands after c was applied. If c changes an epoch or an owner, it reapplies the last command of each
// such kind. Occasionally it also reapplies a step of a transaction or a part of a move.
func (g *group) checkRepeats(env nodes.Env, c *command) {
	if g.lead == nil || g.n.bug != "" || g.flipped {
		return
	}
	g.last[c.Kind] = c
	var again []*command
	switch {
	case c.Kind >= fence && c.Kind <= split:
		again = g.last[fence : split+1]
	case g.index%repeatEvery != 0:
		return
	case c.Kind == decide: // the first decision counts
		other := *c
		other.Commit, other.Again = !c.Commit, false
		again = append(again, &other)
	case c.Kind == forget:
		again = append(again, g.last[decide], g.last[adopt])
	case c.Kind == execute, c.Kind == begin, c.Kind == resolve, c.Kind == receive:
		again = append(again, c)
	}
	for _, old := range again {
		if old != nil {
			g.checkRepeat(env, old)
		}
	}
}

// checkRepeat reapplies c as a follower would, without sending messages, and panics if the state changes.
func (g *group) checkRepeat(env nodes.Env, c *command) {
	m := g.subject(c)
	if m == nil || c.Kind == split && c.Epoch > m.epoch { // the range was busy then, and may be split now
		return
	}
	lead, own, before := g.lead, m.lead, m.sum()+m.epoch<<2+uint64(m.stage)
	g.lead, m.lead = nil, nil
	g.do(replicated.Mute{Env: env}, c)
	g.lead, m.lead = lead, own
	if now := g.subject(c); now != m || m.sum()+m.epoch<<2+uint64(m.stage) != before {
		panic(fmt.Sprintf("a repeated or obsolete command of kind %d changed the state of range %s", c.Kind, c.Range))
	}
}

// subject returns the range or arrival that a command applies to, or nil.
func (g *group) subject(c *command) *machine {
	if a := g.arrival(c.Range); a != nil && c.Kind == receive {
		return a.data
	}
	return g.ranges[c.Range]
}
