package multicloud

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	controlTick = 100 * time.Millisecond
	second      = 10 // ticks
)

// A control node answers clients, and speaks to the providers while it leads.
type control struct {
	bug   string
	n     *replicated.Node
	ticks int

	index  uint64       // the last entry that it has seen
	fresh  int          // the tick as of which it knows the log
	since  time.Time    // the same by the clock, which goes on while a node is frozen; zero: since before it was started
	ticked [2]time.Time // when it last ticked, and before that
	calls
	*tender // nil while another one leads

	returned // by mistake
}

func newControl(bug string, n *replicated.Node) *control { return &control{bug: bug, n: n} }

// Start begins to tick.
func (c *control) Start(env nodes.Env) {
	c.next = env.Rand().Uint64() >> 16 // so that no reply to a former life matches
	env.After(controlTick, "tick")
}

func (c *control) state() *state {
	s, _ := c.n.State(group).(*state)
	return s
}

// Receive handles a message.
func (c *control) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Get:
		c.n.Ask(env, group, b, func(env nodes.Env, answer any) {
			if _, no := answer.(replicated.NotNow); answer == nil || no {
				answer = c.remembers(env, b)
			}
			env.Send(m.From, answer)
		})
	case Trouble, Stray:
		env.Send(m.From, refused("this request goes to a provider: aws, azure or gcp"))
	default:
		c.heard(env, m.From, b)
	}
}

// remembers answers by what this node has heard of the log, and says how old that is.
func (c *control) remembers(env nodes.Env, b Get) any {
	if s := c.state(); s != nil && !c.since.IsZero() {
		answer, _ := s.Read(b)
		if is, known := answer.(Is); known {
			env.Reached("multicloud: a client was told what was known some time ago")
			if c.bug != ageUnsaid {
				age := max(time.Duration(c.ticks-c.fresh)*controlTick, env.Now().Sub(c.since), controlTick)
				is.AgeMs = int(age.Milliseconds())
			}
			return is
		}
	}
	return replicated.NotNow{Why: "nobody is known to lead"}
}

// Wake looks at what has changed, and does what a leader has to.
func (c *control) Wake(env nodes.Env, timer string) {
	env.After(controlTick, timer)
	c.ticks++
	s := c.state()
	if s == nil {
		return
	}
	if s.index != c.index { // what was frozen takes up first what came before that, within two ticks
		c.fresh, c.since = c.ticks-2, c.ticked[1]
	}
	c.index, c.ticked = s.index, [2]time.Time{env.Now(), c.ticked[0]}
	c.wait(env)
	if c.bug == returnDeletesAll {
		c.resume(env)
	}
	switch {
	case !c.n.Leads(group):
		c.tender = nil
	case c.tender == nil:
		c.tender = newTender(s, c.ticks)
	default:
		c.tend(env, s)
	}
}

// enter puts something in the log, and says when it is there or will not be.
func (c *control) enter(env nodes.Env, request any, then func(env nodes.Env, done bool)) {
	c.n.Ask(env, group, request, func(env nodes.Env, answer any) {
		_, done := answer.(Entered)
		then(env, done)
	})
}
