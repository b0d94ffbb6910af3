package replicated

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

const (
	tick    = 50 * time.Millisecond // of a node with work in hand
	ticking = "replicated"          // the timer
)

// A Node is one member of a system: a gateway for clients, and a member of some groups.
type Node struct {
	d       *Design
	words   *vocabulary
	bug     string
	logs    *raftlog.Logs
	places  []*place
	members []*member // of groups that this node has a seat in
	beside  nodes.Node
	nodes   map[nodes.ID]bool // all there are
	env     nodes.Env         // of the call under way, for what a log calls without one
	awake   bool              // the tick is set
	queued  bool              // a leader may have requests that are not yet proposed: after most calls none has
	asking  []Asker           // those of whom a leader is about to take note
	doubts  int
	relays  relaysSeen

	batch, inFlight int // the knobs batchRequests and entriesInFlight

	gateway
}

func newNode(d *Design, words *vocabulary, bug string) *Node {
	n := &Node{d: d, words: words, bug: bug, logs: raftlog.New(), gateway: newGateway()}
	if d.Beside != nil {
		n.beside = d.Beside(bug, n)
	}
	return n
}

// A place is a group as any node knows it.
type place struct {
	Group
	seats    []nodes.ID     // all that may ever be members
	patience int            // ticks after which another of them is asked
	log      *raftlog.Group // nil if this node has no seat
	quorum   time.Duration  // see [raftlog.Config.QuorumTimeout]
	term     uint64         // the last term of which another node has named the leader
}

// newPlace works out what follows from distances: how long members wait for a leader, if the design does not say, and how long
// this node waits for them.
func newPlace(t nodes.Topology, g Group, self nodes.ID) *place {
	p := &place{Group: g, seats: slices.Concat(g.Voters, g.Spares)}
	far := time.Duration(0)
	reach := func(a nodes.ID) {
		for _, b := range p.seats {
			x, _ := t.Member(a)
			y, _ := t.Member(b)
			far = max(far, t.RoundTrip(x, y))
		}
	}
	for _, a := range p.seats {
		reach(a)
	}
	if p.Election == 0 {
		p.Election = 500*time.Millisecond + 4*far
	}
	p.Election = scaledElection(t, p.Election, far)
	p.quorum = max(500*time.Millisecond, 4*far)
	reach(self)
	p.patience = int(GatewayRetry.Duration(t)/tick) + int(2*far/tick)
	return p
}

// Start takes the node's seats.
func (n *Node) Start(env nodes.Env) {
	n.env = env
	n.next = env.Rand().Uint64() >> 16 // so that no answer to a former life matches
	n.batch, n.inFlight = n.d.batchKnob().Int(env.Topology()), entriesInFlight.Int(env.Topology())
	n.nodes = map[nodes.ID]bool{}
	for _, id := range env.Topology().IDs() {
		n.nodes[id] = true
	}
	for _, g := range n.d.Groups(env.Topology()) {
		p := newPlace(env.Topology(), g, env.ID())
		n.places = append(n.places, p)
		if slices.Contains(p.seats, env.ID()) {
			n.members = append(n.members, n.join(env.Topology(), p))
		}
	}
	if b, ok := n.beside.(interface{ Boot(nodes.Env) }); ok {
		b.Boot(env)
	}
	n.logs.Start(env)
	if n.beside != nil {
		n.beside.Start(env)
	}
	n.rest(env)
}

func (n *Node) join(t nodes.Topology, p *place) *member {
	m := &member{Group: p.Group, n: n}
	m.Node = n
	m.clear()
	c := raftlog.Config{
		Name: p.Name, Voters: p.Voters, Election: p.Election, LazyCommit: true, Unsynced: n.bug == AckBeforeSync,
		Tick: n.d.HeartbeatKnob().Duration(t), SnapshotEvery: n.d.SnapshotKnob().Int(t), QuorumTimeout: p.quorum,
		AppendBytes: appendBytes.Int(t), AppendsInFlight: appendsInFlight.Int(t), CatchUpEntries: catchUpEntries.Int(t),
	}
	if n.d.Log != nil {
		n.d.Log(n.bug, &c)
	}
	m.log = n.logs.Add(c, m)
	p.log = m.log
	return m
}

// Receive handles a message.
func (n *Node) Receive(env nodes.Env, m nodes.Message) {
	n.env = env
	if !n.logs.Receive(env, m) {
		n.handle(env, m)
	}
	n.rest(env)
}

func (n *Node) handle(env nodes.Env, m nodes.Message) {
	if n.nodes[m.From] && n.told(env, m.From, m.Body) {
		return
	}
	group := ""
	switch b := m.Body.(type) {
	case HandOver:
		group = b.Group
	case Reseat:
		group = b.Group
	case Snapshot:
		env.Send(m.From, n.Snapshot(env, b.Group))
		return
	default:
		if n.d.Group != nil {
			group = n.d.Group(b)
		}
	}
	if group != "" {
		n.Pass(env, m.From, group, m.Body)
	} else if n.beside != nil {
		n.beside.Receive(env, m)
	}
}

// told takes a message that nodes send each other, and says whether it was one. From a client none is taken.
func (n *Node) told(env nodes.Env, from nodes.ID, body any) bool {
	switch b := body.(type) {
	case Relay:
		n.relayed(env, Asker{from, b.Number, b.Try}, b)
	case Relayed:
		n.answered(env, b)
	case StateDigest:
		if m := n.member(b.Group); m != nil {
			m.compare(env, from, b)
		}
	case GiveState:
		n.give(env, from, b)
	case GivenState:
		n.given(env, b)
	default:
		return n.toldLeader(env, from, body)
	}
	return true
}

// toldLeader hands a message to this node as the leader of a group, or says who that is.
func (n *Node) toldLeader(env nodes.Env, from nodes.ID, body any) bool {
	group := ""
	if n.d.Leader != nil {
		group = n.d.Leader(body)
	}
	if group == "" {
		return false
	}
	switch m := n.member(group); {
	case m == nil:
		env.Send(from, Relayed{Group: group})
	case m.lead == nil:
		env.Send(from, Relayed{Group: group, Leader: m.log.Leader()})
	default:
		m.lead.own.Told(env, body)
	}
	return true
}

// Tell sends a message to the [Leader] of a group. It may be lost, as any message.
func (n *Node) Tell(env nodes.Env, group string, message any) { env.Send(n.Leader(group), message) }

// Leader returns the member that most probably leads a group, as far as this node knows; "" if there is no such group.
func (n *Node) Leader(group string) nodes.ID {
	p := n.place(group)
	if p == nil {
		return ""
	}
	return n.leader(p)
}

// Heard has Leader name the member that somebody says leads a group. Who has no seat in it does not: that was said of
// something that another group had then.
func (n *Node) Heard(group string, leader nodes.ID) {
	if p := n.place(group); p != nil && slices.Contains(p.seats, leader) {
		n.seeker.Heard(group, leader)
	}
}

// Doubt has Leader name another member, since that one does not answer.
func (n *Node) Doubt(group string) {
	n.doubts++
	n.seeker.Rotate(group, n.logs.Group(group), n.place(group).seats)
}

// Wake handles a timer.
func (n *Node) Wake(env nodes.Env, timer string) {
	n.env = env
	switch {
	case n.logs.Wake(env, timer):
	case timer != ticking:
		n.beside.Wake(env, timer)
	default:
		n.awake = false
		n.tick(env)
		for _, m := range n.members {
			m.tick(env)
		}
	}
	n.rest(env)
}

// Member takes a hint of who is there.
func (n *Node) Member(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	n.env = env
	n.hint(env, id, state)
	if w, ok := n.beside.(nodes.Watcher); ok {
		w.Member(env, id, state)
	}
	n.rest(env)
}

// rest hands what was asked meanwhile to the logs, and sets the tick if there is work that may need it.
func (n *Node) rest(env nodes.Env) {
	if n.queued {
		n.queued = false
		for _, m := range n.members {
			m.lead.propose(env)
			n.queued = n.queued || m.lead != nil && len(m.lead.queue) > 0
		}
	}
	n.logs.Flush(env)
	if !n.awake && (len(n.requests) > 0 || slices.ContainsFunc(n.members, (*member).busy)) {
		n.awake = true
		env.After(tick, ticking)
	}
}

// place returns a group, nil if there is none of that name.
func (n *Node) place(group string) *place {
	for _, p := range n.places {
		if p.Name == group {
			return p
		}
	}
	return nil
}

// member returns this node's membership of a group, nil if it has no seat in it.
func (n *Node) member(group string) *member {
	for _, m := range n.members {
		if m.Name == group {
			return m
		}
	}
	return nil
}

// Leads says whether this node leads a group, and has applied all that was committed before it did.
func (n *Node) Leads(group string) bool {
	m := n.member(group)
	return m != nil && m.lead != nil
}

// Beside returns what Design.Beside has made.
func (n *Node) Beside() nodes.Node { return n.beside }

// State returns a group's state as this member of it has it, which may lag behind; nil if this node has none. Nobody may
// change it.
func (n *Node) State(group string) State {
	if m := n.member(group); m != nil && m.stopped == nil {
		return m.state
	}
	return nil
}
