package replicated

import (
	"time"

	"faultlab/nodes"
)

// AskLonger is like [Node.Ask], but adds to the request's total timeout.
func (n *Node) AskLonger(env nodes.Env, group string, body any, extra time.Duration, then func(nodes.Env, any)) {
	r := &request{Relay: Relay{Group: group}, then: then}
	n.begin(env, r, body)
	r.whole += int(extra / tick)
}
