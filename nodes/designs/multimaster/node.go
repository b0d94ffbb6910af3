package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A node is the part of a member that runs outside its consensus groups. It tracks where ranges are, routes transactions to
// their groups, and delivers messages between range leaders. It may also be an analytics replica.
type node struct {
	tuning
	bug     string
	groups  *replicated.Node
	layout  *Layout  // as far as this node knows
	own     []string // the groups that it is a member of
	replica *replica // nil unless this node is an analytics replica

	// Only the bug readLocalOnTimeout uses these fields.
	reads     int                        `inspect:"-"` // numbers the timers
	fallbacks map[string]func(nodes.Env) `inspect:"-"` // of the pending reads, by timer
}

// Boot reads the knobs and notes the node's groups, before any log is replayed.
func (n *node) Boot(env nodes.Env) {
	n.tuning = newTuning(env.Topology())
	for _, r := range n.layout.Groups() {
		if n.group(r.Name) != nil {
			n.own = append(n.own, r.Name)
		}
	}
}

// Start starts pulling changes if this node is an analytics replica.
func (n *node) Start(env nodes.Env) { n.startReplica(env) }

// Receive handles a message.
func (n *node) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Txn:
		n.route(env, m.From, b)
	case Fence:
		n.order(env, m.From, b, Order{Key: b.Range, Do: "fence"})
	case MoveRange:
		n.order(env, m.From, b, Order{Key: b.Range, Do: "move", To: b.To})
	case Split:
		n.order(env, m.From, b, Order{Key: b.At, Do: "split", To: b.At})
	case Lead:
		n.manage(env, m.From, b.Group, replicated.HandOver(b))
	case Members:
		n.manage(env, m.From, b.Group, replicated.Reseat(b))
	case Compact:
		n.groups.SnapshotFor(env, m.From, b.Group)
	case Flip:
		n.flip(env, m.From, b)
	case NotLeader:
		n.notLeader(env, b)
	case Moved:
		if !n.moved(env, b) && n.layout.Range(b.Lacks) != nil && n.leaderOf(b.Lacks) == m.From {
			n.doubt(b.Lacks) // the sender may have left the owning group before the range arrived
			n.redirected(env, b.Lacks)
		}
	case Prepare:
		n.learn(b.Place)
		n.heard(b.Coordinator, m.From)
		if l := n.leading(env, m.From, b.Range); l != nil {
			l.askPrepare(env, b)
		}
	case Resolve:
		n.heard(b.Coordinator, m.From)
		if l := n.leading(env, m.From, b.Range); l != nil {
			l.askResolve(env, b)
		}
	case Vote:
		if l := n.leading(env, m.From, b.Range); l != nil {
			l.onVote(env, b)
		}
	case Resolved:
		if l := n.leading(env, m.From, b.Range); l != nil {
			l.onResolved(b)
		}
	case Query:
		if l := n.leading(env, m.From, b.Range); l != nil {
			l.onQuery(env, m.From, b)
		}
	case Pull:
		counted := &replicated.Counted{Env: env, To: m.From}
		n.onPull(counted, m.From, b)
		checkWindow(counted, b)
	case Pulled:
		n.onPulled(env, b)
		n.sendPulls(env)
	case Scan, Aggregate:
		n.ask(env, query{from: m.From, body: b, left: periods(queryWait, n.pullEvery)})
	}
}

// Wake handles the timers of an analytics replica, and those of withFallback.
func (n *node) Wake(env nodes.Env, timer string) {
	if fallBack := n.fallbacks[timer]; fallBack != nil {
		fallBack(env)
	} else if timer == reading {
		n.resumeQuery(env)
	} else {
		n.pull(env)
	}
}

// group returns this node's state of the named group, or nil if it has none.
func (n *node) group(name string) *group {
	g, _ := n.groups.State(name).(*group)
	return g
}

// machine returns the newest state of the named range in any of this node's groups, or nil if none has it.
func (n *node) machine(name string) (best *machine) {
	for _, own := range n.own {
		if g := n.group(own); g != nil {
			if m := g.ranges[name]; m != nil && m.later(best) {
				best = m
			}
		}
	}
	return best
}

// learn records the locations of ranges, and reports whether any was news.
func (n *node) learn(places ...Place) (news bool) {
	for _, p := range places {
		news = n.layout.Learn(p.Range, p.Epoch, p.Group) || news
	}
	return news
}

// leading returns the leader state of the named range. If this node does not lead the range, it redirects the sender to the
// leader or the owning group, and returns nil.
func (n *node) leading(env nodes.Env, from nodes.ID, name string) *leader {
	switch m := n.machine(name); {
	case m == nil || m.stage != owned:
		b := n.elsewhere(name)
		b.Lacks = name
		env.Send(from, b)
	case m.lead == nil:
		if id := n.referral(env, n.seat(name).Group); id != "" {
			env.Send(from, NotLeader{Range: name, Leader: id, Place: m.place()})
		}
	default:
		return m.lead
	}
	return nil
}

// referral returns the node to which a member that does not lead a group refers a sender, or "" if there is none. A
// removed member never learns the leader from Raft, so successive guesses name the other nodes in turn.
func (n *node) referral(env nodes.Env, group string) nodes.ID {
	for range 3 { // a fresh hint survives one doubt
		id := n.groups.Leader(group)
		n.groups.Doubt(group)
		if id != env.ID() {
			return id
		}
	}
	return ""
}

// elsewhere returns the location of a range and of the ranges split off it. For an unknown range, it describes the
// range that once held its keys, whose children lead to it.
func (n *node) elsewhere(name string) Moved {
	r := n.seat(name)
	if m := n.machine(r.Name); m != nil {
		return Moved{Places: append([]Place{m.place()}, m.children...)}
	}
	return Moved{Places: []Place{{r.Name, r.Epoch, r.Group}}}
}

// seat returns this node's view of the named range or, if the range is unknown, of the range that it was split off.
func (n *node) seat(name string) *Range {
	if r := n.layout.Range(name); r != nil {
		return r
	}
	return n.layout.Find(name)
}

// leaderOf returns the node that most probably leads a range.
func (n *node) leaderOf(name string) nodes.ID { return n.groups.Leader(n.seat(name).Group) }

// heard records the leader of a range.
func (n *node) heard(name string, leader nodes.ID) { n.groups.Heard(n.seat(name).Group, leader) }

// doubt makes leaderOf return another member. It is called after a timeout.
func (n *node) doubt(name string) { n.groups.Doubt(n.seat(name).Group) }

// notLeader records the leader that b names, and resends unanswered messages to it.
func (n *node) notLeader(env nodes.Env, b NotLeader) {
	n.learn(b.Place)
	n.heard(b.Range, b.Leader)
	n.redirected(env, b.Range)
}

// moved records the new locations of ranges, and resends unanswered messages there. It reports whether any was news.
func (n *node) moved(env nodes.Env, b Moved) bool {
	if !n.learn(b.Places...) {
		return false
	}
	for _, p := range b.Places {
		n.redirected(env, p.Range)
	}
	n.sendPulls(env)
	return true
}

// redirected makes the leaders on this node resend their unanswered messages for the named range.
func (n *node) redirected(env nodes.Env, name string) {
	for _, own := range n.own {
		if g := n.group(own); g != nil {
			g.each(func(l *leader) { l.redirected(env, name) })
		}
	}
}
