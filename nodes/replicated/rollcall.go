package replicated

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file implements the roll call, in which a booting node asks all other nodes what they know about the cluster.
//
// A member with an empty log cannot tell a new cluster from the loss of its disk. In the second case it has forgotten its
// votes and acknowledgements, so it must not use its old Raft id. The member therefore ignores its group until the roll
// call has decided:
//   - If any node knew that the group had started before that node first heard of this boot, the member rejoins as a
//     learner. So does a member that merely starts late, because a peer cannot rule out that a predecessor took part.
//   - If all nodes have answered and none knew that, the member founds the group.
//   - If only a majority of the voters has answered, the member founds the group after [foundingRounds], unless it has
//     heard of a start by then. A new cluster thus starts although some nodes are missing.
//
// A group has started once a member has left the initial term, which takes a majority of founders. A member that rejoins
// therefore never takes away a vote that the first election needs. Every node stores which groups have started, also
// groups of other regions, and so can stop a member that meets only peers that never ran.
//
// One case cannot be told from a new cluster: a majority of a group's voters has no trace of the group, and no node that
// has one is reachable.
//
// The messages also carry the fixed knobs. Nodes whose values differ do not count each other's answers, and drop each
// other's messages. A node stops if it has not yet stored its values and the other node has, or if a majority of all nodes
// has other values.

const (
	rollTimer      = "replicated/roll"
	roundInterval  = 250 * time.Millisecond // between calls, while a member waits and shortly after a boot
	idleInterval   = 2 * time.Second        // between later calls
	foundingRounds = 8                      // well above the time in which a running node reconnects and answers
)

// A rollCall asks a node what it knows about the cluster.
type rollCall struct {
	Boot    uint64           `json:"boot,string"`       // a random number that identifies the caller's boot
	Started []string         `json:"started,omitempty"` // the groups that the sender knows to have started
	Fixed   map[string]int64 `json:"fixed,omitempty"`   // the sender's fixed knobs
	Stored  bool             `json:"stored,omitempty"`  // the sender's disk has recorded them
}

// A rollAnswer is the reply to a [rollCall].
type rollAnswer struct {
	Call   uint64   `json:"call,string"`      // the Boot of the call
	Sender rollCall `json:"sender"`           // what the sender's own call would say
	Before []string `json:"before,omitempty"` // the groups that it knew to have started when it first heard of that boot
}

// A roll holds the state of the roll call.
type roll struct {
	boot     uint64 // 0 if this node has not called in this boot
	rounds   int
	answered map[nodes.ID]bool     // the nodes with equal fixed knobs that have answered
	callers  map[nodes.ID]caller   // the last boot of each node that this node has heard of
	differs  map[nodes.ID]rollCall // the last call of each node with other fixed knobs
}

// A caller records which groups were known to have started when this node first heard of another node's boot.
type caller struct {
	boot   uint64
	before []string
}

func newRoll() roll {
	return roll{answered: map[nodes.ID]bool{}, callers: map[nodes.ID]caller{}, differs: map[nodes.ID]rollCall{}}
}

// startRoll starts the roll call, unless the runtime guarantees a new cluster or the node has nothing to find out.
func (n *Node) startRoll(env nodes.Env) {
	calls := env.Boot() == nodes.Empty || n.waiting() || n.record.stored || n.record.fixed != nil
	if calls && env.Boot() != nodes.New {
		n.roll.boot = env.Rand().Uint64() | 1
		n.rejoin(env, env.ID(), n.record.Started)
		n.callRoll(env)
	}
	n.saveRecord(env)
}

// waiting reports whether a member waits for the roll call.
func (n *Node) waiting() bool {
	return slices.ContainsFunc(n.members, func(m *member) bool { return m.founding.Waiting() })
}

// callRoll runs one round. It calls the nodes that have not answered, and the voters of the groups that are not known to
// have started. While a member waits, it calls all nodes, because they may have learned more. The roll call ends when no
// node is left to call.
func (n *Node) callRoll(env nodes.Env) {
	n.roll.rounds++
	for _, m := range n.members {
		if m.founding.Waiting() && n.hasFounders(env, m) {
			m.foundingRounds++
		}
	}
	n.found(env)
	call, more := n.ownCall(env), false
	for _, id := range env.Topology().IDs() {
		unstarted := func(p *place) bool { return slices.Contains(p.Voters, id) && !slices.Contains(call.Started, p.Name) }
		if id != env.ID() && (!n.roll.answered[id] || n.waiting() || slices.ContainsFunc(n.places, unstarted)) {
			env.Send(id, call)
			more = true
		}
	}
	switch {
	case n.waiting(), more && n.roll.rounds <= 2*foundingRounds:
		env.After(roundInterval, rollTimer)
	case more:
		env.After(idleInterval, rollTimer)
	}
}

// ownCall brings the node's record up to date, and returns it as a call.
func (n *Node) ownCall(env nodes.Env) rollCall {
	for _, m := range n.members {
		if m.founding.Started() {
			n.record.noteStarted(m.Name)
		}
	}
	n.saveRecord(env)
	call := rollCall{Boot: n.roll.boot, Started: n.record.Started, Stored: n.record.stored, Fixed: map[string]int64{}}
	for _, k := range n.record.fixed {
		call.Fixed[k.Name] = int64(k.Duration(env.Topology()))
	}
	return call
}

// receiveRoll handles a message of the roll call, and drops any other message from a node with other fixed knobs. It
// reports whether it did either.
func (n *Node) receiveRoll(env nodes.Env, m nodes.Message) bool {
	switch b := m.Body.(type) {
	case rollCall:
		if n.nodes[m.From] {
			n.answerRoll(env, m.From, b)
		}
	case rollAnswer:
		if n.nodes[m.From] {
			n.rollAnswered(env, m.From, b)
		}
	default:
		_, differs := n.roll.differs[m.From]
		return differs
	}
	return true
}

// answerRoll handles another node's call.
func (n *Node) answerRoll(env nodes.Env, from nodes.ID, call rollCall) {
	own := n.ownCall(env)
	n.noteBoot(from, call.Boot)
	env.Send(from, rollAnswer{Call: call.Boot, Sender: own, Before: n.roll.callers[from].before})
	n.hearRoll(env, from, call)
	n.saveRecord(env)
}

// noteBoot records a boot of another node, unless it is already known. If the calls of two boots are reordered, a boot
// counts as later than it was. Its members then rejoin, which is always safe.
func (n *Node) noteBoot(from nodes.ID, boot uint64) {
	if n.roll.callers[from].boot != boot {
		n.roll.callers[from] = caller{boot, n.record.Started}
	}
}

// rollAnswered handles an answer to this node's call.
func (n *Node) rollAnswered(env nodes.Env, from nodes.ID, a rollAnswer) {
	if a.Call != n.roll.boot {
		return // it describes the cluster before an earlier boot
	}
	n.ownCall(env)
	n.noteBoot(from, a.Sender.Boot) // the sender's own call may arrive after this node has founded a group
	if n.hearRoll(env, from, a.Sender) {
		n.roll.answered[from] = true
		n.rejoin(env, from, a.Before)
		n.found(env)
	}
	n.saveRecord(env)
}

// hearRoll learns from another node's call. It reports whether that node has the same fixed knobs, and stops this node if
// this node's values must yield.
func (n *Node) hearRoll(env nodes.Env, from nodes.ID, call rollCall) (agrees bool) {
	k, differs := n.record.differingKnob(call.Fixed)
	if !differs {
		delete(n.roll.differs, from)
		n.record.noteStarted(call.Started...)
		return true
	}
	why := fmt.Sprintf("%s is fixed for the life of a cluster: node %s has %s, but this node has %s",
		k.Name, from, k.Format(call.Fixed[k.Name]), k.Format(n.record.Knobs[k.Name]))
	if _, known := n.roll.differs[from]; !known {
		env.Logf("%s", why)
		env.After(roundInterval, rollTimer) // the call may be a delayed one, from a boot before the value was corrected
	}
	n.roll.differs[from] = call
	delete(n.roll.answered, from)
	against := 0
	for _, other := range n.roll.differs {
		if other.Stored || !n.record.stored { // nodes without data never outvote a node with data
			against++
		}
	}
	switch outvoted := 2*against > len(n.nodes); {
	case outvoted && n.record.stored:
		refuse("%s; to join, the node needs that value and an empty data folder", why)
	case outvoted, call.Stored && !n.record.stored:
		refuse("%s", why)
	}
	return false
}

// rejoin makes the waiting members of the started groups rejoin as learners. witness is the node that knew of the start.
func (n *Node) rejoin(env nodes.Env, witness nodes.ID, started []string) {
	for _, m := range n.members {
		if m.founding.Waiting() && slices.Contains(started, m.Name) {
			env.Logf("%s: this node has no log, but %s knows that the group has started; rejoining as a learner", m.Name, witness)
			m.founding.Rejoin(env)
		}
	}
}

// hasFounders reports whether a majority of a group's voters has answered, and most of the nodes that this node has heard
// from have its fixed knobs.
func (n *Node) hasFounders(env nodes.Env, m *member) bool {
	founders := 0
	for _, id := range m.Voters {
		if id == env.ID() || n.roll.answered[id] {
			founders++
		}
	}
	return 2*founders > len(m.Voters) && len(n.roll.differs) <= len(n.roll.answered)
}

// found ends the wait of each member whose group no node knew to have started.
func (n *Node) found(env nodes.Env) {
	complete := len(n.roll.answered) == len(n.nodes)-1
	for _, m := range n.members {
		switch leader := m.founding.IgnoredLeader(); {
		case !m.founding.Waiting():
		case complete:
			m.founding.Found(env)
		case m.foundingRounds <= foundingRounds:
		case slices.Contains(n.record.Started, m.Name): // the start may predate this boot, and a silent node may have seen it
			n.rejoin(env, "another node", []string{m.Name})
		case leader != "" && !n.roll.answered[leader]: // the group has started, and only the answer that says so is missing
			n.rejoin(env, leader, []string{m.Name})
		default:
			m.founding.Found(env)
		}
	}
}
