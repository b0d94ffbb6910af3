package replicated

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// This file detects bugs in a design that clients would hardly notice, because they retry.

// markHandled records that a request has been answered, is waiting, or has been proposed.
func (n *Node) markHandled(a Asker) {
	if i := slices.Index(n.asking, a); i >= 0 {
		n.asking = slices.Delete(n.asking, i, i+1)
	}
}

// serve passes a request to a leader, and panics if the leader drops it.
func (n *Node) serve(env nodes.Env, l Leader, a Asker, request any) {
	n.asking = append(n.asking, a)
	l.Asked(env, a, request)
	if i := slices.Index(n.asking, a); i >= 0 {
		n.asking = slices.Delete(n.asking, i, i+1)
		if n.bug == "" {
			panic(fmt.Sprintf("replicated: Leader.Asked did not reply to, keep or propose the request from %s (%T)",
				a.from, request))
		}
	}
}
