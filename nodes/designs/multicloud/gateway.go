package multicloud

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	controlTick = 100 * time.Millisecond
	second      = 10 // ticks per second
)

// A control is the unreplicated part of a control node. It serves reads, and calls the providers while the node leads.
type control struct {
	bug   string
	n     *replicated.Node
	ticks int

	index  uint64       // the index of the last applied entry, as of the last tick
	fresh  int          // the tick at which the local state was last known to be current
	since  time.Time    // the same moment by the clock, which also runs during a pause; zero if unknown
	ticked [2]time.Time // the times of the last tick and of the tick before it
	calls
	*tender // nil unless this node leads

	returned // used only by the bug return-deletes-all
}

func newControl(bug string, n *replicated.Node) *control { return &control{bug: bug, n: n} }

// Start picks the first call number, and starts the tick timer.
func (c *control) Start(env nodes.Env) {
	c.next = env.Rand().Uint64() >> 16 // random, so that replies to calls from before a restart match no new call
	env.After(controlTick, "tick")
}

func (c *control) state() *state {
	s, _ := c.n.State(group).(*state)
	return s
}

// Receive handles a client's request or a provider's reply. If no leader answers a Get, it serves a stale read.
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

// remembers answers a Get from the local state, and marks the reply with the age of that state. It returns NotNow if the
// age is unknown, or if the local state does not know the resource.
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

// Wake handles a tick. It tracks the age of the local state and advances the open calls. On the leader, it also
// reconciles the providers with the log.
func (c *control) Wake(env nodes.Env, timer string) {
	env.After(controlTick, timer)
	c.ticks++
	s := c.state()
	if s == nil {
		return
	}
	// New entries show that the state was recently current. Date it two ticks back: a node that resumes after a pause
	// first applies old entries, which can take that long.
	if s.index != c.index {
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

// enter proposes an internal request to the Raft log, and passes the outcome to the callback. The callback's argument
// done is false if the request was rejected or timed out. After a timeout, the request may still be applied.
func (c *control) enter(env nodes.Env, request any, then func(env nodes.Env, done bool)) {
	c.n.Ask(env, group, request, func(env nodes.Env, answer any) {
		_, done := answer.(Entered)
		then(env, done)
	})
}
