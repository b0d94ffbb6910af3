package multimaster

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A command may be in the log twice, and behind others that came between its proposal and its turn: then it must change nothing.
// Runs seldom have such a log. So a leader does commands again where nothing may come of them, and panics if something does.

const repeatEvery = 29 // entries; one of so many of the commands that come all the time is done again

// checkRepeats does the last command of each kind again that has ended an epoch, when another one does; and now and then what has just
// been done of a transaction.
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
	case c.Kind == execute, c.Kind == begin, c.Kind == resolve:
		again = append(again, c)
	}
	for _, old := range again {
		if old != nil {
			g.checkRepeat(env, old)
		}
	}
}

// checkRepeat does a command as a follower would, so that nobody hears of it.
func (g *group) checkRepeat(env nodes.Env, c *command) {
	m := g.ranges[c.Range]
	if m == nil || c.Kind == split && c.Epoch > m.epoch { // the range was busy then, and may be split now
		return
	}
	lead, own, before := g.lead, m.lead, m.sum()+m.epoch<<2+uint64(m.stage)
	g.lead, m.lead = nil, nil
	g.do(replicated.Mute{Env: env}, c)
	g.lead, m.lead = lead, own
	if now := g.ranges[c.Range]; now != m || m.sum()+m.epoch<<2+uint64(m.stage) != before {
		panic(fmt.Sprintf("a command that comes twice, or too late, changes nothing: one of kind %d does in %s", c.Kind, c.Range))
	}
}
