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
	giveUpTicks = 18 // after which the client is told what is known, if that is anything
	hopsMost    = 2  // redirections between two ticks: nobody is followed in circles
	routeMost   = 4  // the same, of a request that looks for its group
)

// A gateway sees requests through: it finds the leader, asks again after silence, and passes the answer on. It says nothing
// of a request whose outcome it does not know.
type gateway struct {
	next     uint64
	requests []*request // in the order they came
	seeker   *raftlog.Seeker
	gone     map[nodes.ID]bool // members that gossip says are not there. A guess: who is wrongly left out is found by redirection
}

func newGateway() gateway {
	return gateway{seeker: raftlog.NewSeeker(), gone: map[nodes.ID]bool{}}
}

// A request is a client's, or this node's own, on its way.
type request struct {
	Relay
	client nodes.ID
	then   func(nodes.Env, any) // in place of telling a client
	route  Route                // nil if the group is certain
	place  *place
	to     nodes.ID // who was asked last
	open   []uint64 // tries of which nobody has said that nothing came
	ticks  int      // since it came
	quiet  int      // since it was last sent
	hops   int      // redirections since the last tick
	held   bool     // it waits at the leader for something to tell
	again  bool     // it is to be sent at the next tick, though nobody was silent

	patience int // ticks after which another member is asked
	whole    int // ticks after which it is given up
}

// Ask asks a group, and calls then with the answer. Where there is none in time, the answer is nil if the request may have
// been done, and a [NotNow] if not. The request may be one that no client can ask, since Design.Group names no group for it.
func (n *Node) Ask(env nodes.Env, group string, body any, then func(env nodes.Env, answer any)) {
	n.begin(env, &request{Relay: Relay{Group: group}, then: then}, body)
}

// Pass sees a client's request through, and tells the client what comes of it.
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
		n.end(env, r, Refused{"there is no group " + r.Group})
		return
	}
	n.next++
	r.Number, r.Body = n.next, n.words.wrap(body)
	r.patience, r.whole = n.d.patience(r.place, body)
	n.requests = append(n.requests, r)
	n.send(env, r, n.leader(r.place))
}

// patience is for how many ticks a request waits: for a word of one member, and at all.
func (d *Design) patience(p *place, request any) (silence, whole int) {
	silence, whole = p.patience, giveUpTicks
	if d.Patience != nil {
		a, b := d.Patience(request)
		silence, whole = cmp.Or(int(a/tick), silence), cmp.Or(int(b/tick), whole)
	}
	return silence, whole
}

// end tells whoever asked.
func (n *Node) end(env nodes.Env, r *request, answer any) {
	n.requests = slices.DeleteFunc(n.requests, func(o *request) bool { return o == r })
	switch {
	case r.then != nil:
		r.then(env, answer)
	case answer != nil:
		env.Send(r.client, answer)
	}
}

// leader returns the member that most probably leads a group, of those that are there as far as anybody knows.
func (n *Node) leader(p *place) nodes.ID {
	id := n.seeker.Leader(p.Name, p.log, p.seats)
	for range p.seats {
		if !n.gone[id] {
			break
		}
		id = p.seats[(slices.Index(p.seats, id)+1)%len(p.seats)]
	}
	return id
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

// answered passes an answer on, or follows a redirection.
func (n *Node) answered(env nodes.Env, a Relayed) {
	if a.Group != "" {
		if a.Leader != "" {
			n.seeker.Heard(a.Group, a.Leader)
		}
		return
	}
	i := slices.IndexFunc(n.requests, func(r *request) bool { return r.Number == a.Number })
	if i < 0 {
		return // answered, given up, or asked by a former life of this node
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
		return // it speaks of the group that was asked then
	}
	if a.Leader != "" {
		n.seeker.Heard(r.Group, a.Leader)
		r.place.term = max(r.place.term, a.Term)
	}
	if a.Leader == "" || a.Leader == env.ID() && !n.Leads(r.Group) || r.circling() {
		r.quiet = r.patience // ask again at the next tick
		return
	}
	r.hops++
	n.send(env, r, a.Leader)
}

// tick asks again after silence, and gives up what nobody waits for any more.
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
		if n.leader(r.place) == r.to { // or another one is known to lead by now
			n.seeker.Rotate(r.Group, n.logs.Group(r.Group), r.place.seats)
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

// giveUp ends a request that has had its time. What surely was not done is told.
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

// read is where a member answers from its own replica, by mistake: the leader has confirmed the read, and this one has not
// yet applied as much.
func (n *Node) read(r *request, answer any) any {
	if m := n.member(r.Group); n.bug == ReadUnapplied && m != nil {
		if own, reads := m.state.Read(n.words.open(r.Body)); reads && own != nil {
			return own
		}
	}
	return answer
}

// circling says that a request has been sent on so often that it may go in circles.
func (r *request) circling() bool {
	if r.route != nil {
		return r.hops >= routeMost
	}
	return r.hops >= hopsMost
}

// nothing notes that nothing came of a try.
func (r *request) nothing(try uint64) {
	r.open = slices.DeleteFunc(r.open, func(t uint64) bool { return t == try })
}

// hint notes what gossip says of a member. Whoever waits for one that is gone asks another one soon.
func (n *Node) hint(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	n.gone[id] = state != nodes.Alive
	for _, r := range n.requests {
		if n.gone[id] && r.to == id {
			env.Reached("replicated: a member that is gone was left out")
			r.held, r.quiet = false, r.patience
		}
	}
}

// renamed is a request under another name, by mistake.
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
