package replicated

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

const (
	giveUpTicks = 18 // ticks after which the gateway gives up, and reports the outcome if it is known
	hopsMax     = 2  // redirections between two ticks, to stop redirection loops
	routeMax    = 4  // the same limit for a request with a Route
)

// A gateway drives requests to completion: it finds the leader, retries after a timeout, and forwards the reply. It sends no
// reply for a request whose outcome it does not know.
type gateway struct {
	next     uint64
	requests []*request // in arrival order
	seeker   *raftlog.Seeker
	gone     map[nodes.ID]bool // members that gossip reports as down; a message from or about a member corrects a wrong hint
}

func newGateway() gateway {
	return gateway{seeker: raftlog.NewSeeker(), gone: map[nodes.ID]bool{}}
}

// A request is a pending request of a client or of this node.
type request struct {
	Relay
	client nodes.ID
	then   func(nodes.Env, any) // called instead of replying to a client
	route  Route                // nil if the group is fixed
	place  *place
	to     nodes.ID // the receiver of the last try
	open   []uint64 // tries that may have taken effect
	ticks  int      // ticks since it arrived
	quiet  int      // ticks since it was last sent
	hops   int      // redirections since the last tick
	held   bool     // the leader holds it until it has a result
	again  bool     // resend it at the next tick, without waiting for a timeout

	patience int // ticks after which another member is tried
	whole    int // ticks after which it is abandoned
}

// Ask sends a request to a group, and passes the reply to the callback. After a timeout, the reply is nil if the
// request may have taken effect, and a [NotNow] otherwise. Ask also accepts internal requests, which clients cannot
// send because Design.Group returns no group for them.
func (n *Node) Ask(env nodes.Env, group string, body any, then func(env nodes.Env, answer any)) {
	n.begin(env, &request{Relay: Relay{Group: group}, then: then}, body)
}

// Pass forwards a client's request to a group, and sends the reply to the client.
func (n *Node) Pass(env nodes.Env, client nodes.ID, group string, body any) {
	m := n.member(group)
	if m != nil && m.stopped == nil && n.bug == ReadLocal {
		if answer, reads := m.state.Read(body); reads && answer != nil {
			env.Send(client, answer)
			return
		}
	}
	n.begin(env, &request{Relay: Relay{Group: group}, client: client}, body)
}

func (n *Node) begin(env nodes.Env, r *request, body any) {
	if r.place = n.place(r.Group); r.place == nil {
		n.end(env, r, noGroup(r.Group))
		return
	}
	n.next++
	r.Number, r.Body = n.next, n.words.wrap(body)
	r.patience, r.whole = n.d.patience(r.place, body)
	n.requests = append(n.requests, r)
	n.send(env, r, n.leader(r.place))
}

// patience returns a request's timeouts in ticks: for one member's reply, and in total.
func (d *Design) patience(p *place, request any) (silence, whole int) {
	silence, whole = p.patience, giveUpTicks
	if d.Patience != nil {
		a, b := d.Patience(request)
		silence, whole = cmp.Or(int(a/tick), silence), cmp.Or(int(b/tick), whole)
	}
	return silence, whole
}

// find returns the position of a pending request. Requests are numbered in arrival order.
func (g *gateway) find(number uint64) (i int, pending bool) {
	return slices.BinarySearchFunc(g.requests, number, func(r *request, n uint64) int { return cmp.Compare(r.Number, n) })
}

// end removes a request, and delivers its reply to the client or the callback.
func (n *Node) end(env nodes.Env, r *request, answer any) {
	if i, pending := n.find(r.Number); pending {
		n.requests = slices.Delete(n.requests, i, i+1)
	}
	switch {
	case r.then != nil:
		r.then(env, answer)
	case answer != nil:
		env.Send(r.client, answer)
	}
}

// leader returns the most likely leader of a group, skipping members that are reported as down.
func (n *Node) leader(p *place) nodes.ID {
	id := n.seeker.Leader(p.Name, p.log, p.seats)
	for range p.Voters {
		if !n.gone[id] {
			break
		}
		id = p.Voters[(slices.Index(p.Voters, id)+1)%len(p.Voters)]
	}
	return id
}

// rotate makes the next initial voter the presumed leader of a group. Most spares know nothing of the group, and trying each
// would take one round trip. They are therefore asked all at once, in each pass through the voters.
func (n *Node) rotate(env nodes.Env, p *place) {
	n.seeker.Rotate(p.Name, p.log, p.Voters)
	if n.seeker.Leader(p.Name, p.log, p.Voters) != p.Voters[0] {
		return
	}
	for _, id := range p.Spares {
		if id != env.ID() {
			env.Send(id, findLeader{p.Name})
		}
	}
}

func (n *Node) send(env nodes.Env, r *request, to nodes.ID) {
	r.quiet, r.to = 0, to
	r.Try++
	r.open = append(r.open, r.Try)
	if to == env.ID() {
		n.asked(env, Asker{to, r.Number, r.Try}, r.Relay)
		return
	}
	r.Term = max(r.place.term, leaderTerm(r.place.log))
	env.Send(to, r.Relay)
}

// answered forwards a reply, or follows a redirection.
func (n *Node) answered(env nodes.Env, a Relayed) {
	if a.Group != "" {
		if a.Leader != "" {
			n.seeker.Heard(a.Group, a.Leader)
			delete(n.gone, a.Leader)
		}
		return
	}
	i, pending := n.find(a.Number)
	if !pending {
		return // already answered, abandoned, or sent before a restart
	}
	r := n.requests[i]
	switch {
	case !a.Body.empty():
		n.heard(env, r, a.Try, n.read(r, n.words.open(a.Body)))
		return
	case a.Held:
		r.held = true
		return
	}
	r.held = false
	if !a.Perhaps {
		r.nothing(a.Try)
	}
	if r.route != nil && a.Try != r.Try {
		return // it concerns the group of an earlier try
	}
	if a.Leader != "" {
		n.seeker.Heard(r.Group, a.Leader)
		r.place.term = max(r.place.term, a.Term)
	}
	if a.Leader == "" || a.Leader == env.ID() && !n.Leads(r.Group) || r.mayBeLooping() {
		r.quiet = r.patience // retry at the next tick
		return
	}
	r.hops++
	n.send(env, r, a.Leader)
}

// tick retries requests that have timed out, and abandons those past their total timeout.
func (n *Node) tick(env nodes.Env) {
	for _, r := range slices.Clone(n.requests) {
		r.hops = 0
		r.quiet++
		if r.ticks++; r.ticks > r.whole {
			n.giveUp(env, r)
			continue
		}
		if r.again {
			n.resend(env, r)
			continue
		}
		if r.held || r.quiet < r.patience {
			continue
		}
		if n.leader(r.place) == r.to { // otherwise another leader is already known
			n.rotate(env, r.place)
		}
		if n.bug == RefuseUnknown && (r.client != "" || r.route != nil) {
			n.end(env, r, Refused{"no leader has taken it"})
			continue
		}
		if n.bug == RetryAsNew {
			r.Body = n.words.wrap(renamed(n.words.open(r.Body), fmt.Sprint(" again ", r.ticks)))
		}
		env.Reached("replicated: a request was sent again after silence")
		n.resend(env, r)
	}
}

// giveUp ends a request after its total timeout. It replies only if the request definitely had no effect.
func (n *Node) giveUp(env nodes.Env, r *request) {
	switch {
	case r.held:
		n.end(env, r, NotNow{"there is nothing to tell yet"})
	case len(r.open) == 0:
		n.end(env, r, NotNow{"nobody is known to lead " + r.Group})
	default:
		n.end(env, r, nil)
	}
}

// read returns the reply to forward. With the bug ReadUnapplied, a member answers from its own replica instead: the leader
// has confirmed the read, but this member may not have applied as many entries yet.
func (n *Node) read(r *request, answer any) any {
	if m := n.member(r.Group); n.bug == ReadUnapplied && m != nil {
		if own, reads := m.state.Read(n.words.open(r.Body)); reads && own != nil {
			return own
		}
	}
	return answer
}

// mayBeLooping reports whether a request has been redirected so often that it may be in a loop.
func (r *request) mayBeLooping() bool {
	if r.route != nil {
		return r.hops >= routeMax
	}
	return r.hops >= hopsMax
}

// nothing records that the given attempt of the request had no effect.
func (r *request) nothing(try uint64) {
	r.open = slices.DeleteFunc(r.open, func(t uint64) bool { return t == try })
}

// hint records a member's state from gossip. Requests that wait for a member that is down are retried at the next tick.
func (n *Node) hint(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	if state == nodes.Alive {
		delete(n.gone, id)
		return
	}
	n.gone[id] = true
	for _, r := range n.requests {
		if r.to == id {
			env.Reached("replicated: a member that is gone was left out")
			r.held, r.quiet = false, r.patience
		}
	}
}

// renamed returns a copy of a request with a different session or id, for the bug RetryAsNew.
func renamed(body any, with string) any {
	p := reflect.New(reflect.TypeOf(body)).Elem()
	p.Set(reflect.ValueOf(body))
	for _, field := range []string{"Session", "ID", "Producer"} {
		if f := p.FieldByName(field); f.IsValid() && f.Kind() == reflect.String && f.Len() > 0 {
			f.SetString(f.String() + with)
		}
	}
	return p.Interface()
}
