package nodestest

import (
	"maps"
	"slices"
	"strings"

	"faultlab/nodes"
)

// A Teller wraps a node so that its scripts read as a specification. It logs the node's requests and state changes in words,
// and hides emitted events and the probes of raft.
type Teller struct {
	nodes.Node
	Prefix  string                   // removed from the names of its probes
	Words   func(body any) string    // describes a message; "" to log nothing
	Follows func(body any) bool      // reports whether a message replays another node's work; hides probes
	Many    func(body any) []any     // expands a script's message into several; nil to deliver it as it is
	State   func() map[string]string // returns the node's state, by name
	Forgets bool                     // also log the state entries that disappear

	Seen    map[string]string // the state that was already logged, or need not be
	reached map[string]bool
}

// Start implements nodes.Node.
func (n *Teller) Start(env nodes.Env) {
	if n.reached == nil {
		n.reached = map[string]bool{}
	}
	n.Node.Start(quietEnv{env, n, false})
}

// Receive implements nodes.Node.
func (n *Teller) Receive(env nodes.Env, m nodes.Message) {
	if words := n.Words(m.Body); words != "" {
		env.Logf("< %s: %s", m.From, words)
	}
	env = quietEnv{env, n, n.Follows(m.Body)}
	if many := n.Many(m.Body); many != nil {
		for _, body := range many {
			n.Node.Receive(env, nodes.Message{From: "nobody", To: m.To, Body: body})
		}
	} else {
		n.Node.Receive(env, m)
	}
	n.tell(env)
}

// Wake implements nodes.Node.
func (n *Teller) Wake(env nodes.Env, timer string) {
	n.Node.Wake(quietEnv{env, n, false}, timer)
	n.tell(env)
}

// tell logs the changes of the node's state.
func (n *Teller) tell(env nodes.Env) {
	now := n.State()
	if n.Forgets {
		for _, what := range slices.Sorted(maps.Keys(n.Seen)) {
			if now[what] == "" {
				env.Logf("%s: no more", what)
				delete(n.Seen, what)
			}
		}
	}
	for _, what := range slices.Sorted(maps.Keys(now)) {
		if now[what] != n.Seen[what] {
			env.Logf("%s: %s", what, now[what])
		}
	}
	if n.Seen == nil {
		n.Seen = map[string]string{}
	}
	maps.Copy(n.Seen, now)
}

// quietEnv is an Env that drops emitted events. It reports each probe once, and only on the node that made the decision.
type quietEnv struct {
	nodes.Env
	n      *Teller
	follow bool
}

func (quietEnv) Emit(any) {}

func (d quietEnv) Reached(probe string) {
	if !d.follow && !d.n.reached[probe] && !strings.HasPrefix(probe, "raft:") {
		d.n.reached[probe] = true
		d.Env.Reached(strings.TrimPrefix(probe, d.n.Prefix))
	}
}
