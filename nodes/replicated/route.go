package replicated

import (
	"slices"

	"faultlab/nodes"
)

// A Route finds the group for a request whose group is uncertain or changes while the request is in progress. The request's
// data may have moved, and the group that gets the request may know its new location.
type Route interface {
	// Group returns the group for the next attempt. It is called before each attempt, and must return an existing
	// group.
	Group() string
	// Heard handles a group's reply to one attempt. If the second result is [End], the first result is passed to the
	// caller; nil has the same meaning as in [Node.Ask]. The parameter unsure is true if another attempt of the request
	// may have taken effect, whatever the result of this attempt.
	Heard(env nodes.Env, answer any, unsure bool) (told any, next Next)
}

// Next is a gateway's next step after a [Route] has handled a reply.
type Next int

const (
	End       Next = iota // the reply is final
	Elsewhere             // the try had no effect; try the group that Route.Group returns now
	Again                 // discard the reply and resend, although the try may have had an effect
)

// Seek is like Ask, but finds the request's group through a route.
func (n *Node) Seek(env nodes.Env, route Route, body any, then func(env nodes.Env, answer any)) {
	n.begin(env, &request{Relay: Relay{Group: route.Group()}, route: route, then: then}, body)
}

// heard forwards a group's reply, or retries the request as its [Route] directs.
func (n *Node) heard(env nodes.Env, r *request, try uint64, answer any) {
	next := End
	if r.route != nil {
		unsure := slices.ContainsFunc(r.open, func(t uint64) bool { return t != try })
		answer, next = r.route.Heard(env, answer, unsure)
	}
	if next == End {
		n.end(env, r, answer)
		return
	}
	if next == Elsewhere {
		r.nothing(try)
	}
	if try != r.Try {
		return // a later try is in progress
	}
	if r.held = false; next == Again || r.mayBeLooping() || r.route.Group() == r.Group {
		r.again = true
		return
	}
	r.hops++
	n.resend(env, r)
}

// resend sends a request to the most likely leader of its group, which may have changed.
func (n *Node) resend(env nodes.Env, r *request) {
	if r.again = false; r.route != nil {
		if group := r.route.Group(); group != r.Group {
			r.Group, r.place = group, n.place(group)
			r.patience, r.whole = n.d.patience(r.place, n.words.open(r.Body))
		}
	}
	n.send(env, r, n.leader(r.place))
}
