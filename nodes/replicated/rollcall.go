package replicated

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
)

// This file implements the roll call, in which a booting node asks all other nodes what they know about the cluster.
//
// A member with an empty log cannot tell a new cluster from the loss of its disk. In the second case it has forgotten its
// votes and acknowledgements, so it must not use its old Raft id. The member therefore ignores its group until the roll
// call has decided:
//   - If any node knew that the group had started before that node first heard of the caller's attempt, the member rejoins as a
//     learner. So does a member that merely starts late, because a peer cannot rule out that a predecessor took part.
//   - If all nodes have answered one attempt and none knew that, the member founds the group.
//   - Otherwise the member waits without a limit. Any silent node may hold the group's data, because the voters may have
//     changed. Only the boot [nodes.New], with which an operator declares a new cluster, skips the wait.
//
// Once a waiting node has heard from all nodes, it starts a new attempt, and does so again whenever it hears of another boot.
// All boots that answer one attempt were therefore running when it began, and none of them knew of the group at that moment.
// Answers from different times would not show that, because the disks may have been replaced one after another.
//
// A group has started once a member has left the initial term, which takes a majority of founders. A member that rejoins
// therefore never takes away a vote that the first election needs. Every node stores which groups have started, also
// groups of other regions, so a group that has lost all of its disks does not start again.
//
// The messages also show whether two nodes belong to one cluster: see strangers.go.

const (
	rollTimer     = "replicated/roll"
	announceTimer = "replicated/announce"
	roundInterval = 250 * time.Millisecond // between calls, while a member waits and in the first fastRounds
	idleInterval  = 2 * time.Second        // between later calls
	fastRounds    = 16
	reportRounds  = 4 // between checks whether a wait must be logged
)

// A rollCall asks a node what it knows about the cluster.
type rollCall struct {
	Boot    uint64           `json:"boot,string"`       // a random number that identifies the caller's boot
	Attempt int              `json:"attempt,omitempty"` // counts the new attempts of that boot
	Started []string         `json:"started,omitempty"` // the groups that the sender knows to have started
	Fixed   map[string]int64 `json:"fixed,omitempty"`   // the sender's fixed knobs
	Stored  bool             `json:"stored,omitempty"`  // the sender's disk has recorded them
	List    uint32           `json:"list,omitempty"`    // a checksum of the sender's list of nodes

	Foundings map[string]founding.Identity `json:"foundings,omitempty"` // of the groups that have held an election
}

// A rollAnswer is the reply to a [rollCall].
type rollAnswer struct {
	Call    uint64   `json:"call,string"`       // the Boot of the call
	Attempt int      `json:"attempt,omitempty"` // of the call
	Sender  rollCall `json:"sender"`            // what the sender's own call would say
	Before  []string `json:"before,omitempty"`  // the groups that it knew to have started when it first heard of that attempt
}

// A roll holds the state of the roll call.
type roll struct {
	boot      uint64 // a random number that identifies this boot
	attempt   int
	rounds    int
	answered  map[nodes.ID]bool     // the nodes of this cluster that have answered this attempt
	callers   map[nodes.ID]caller   // the last boot of each node that this node has heard of
	strangers map[nodes.ID]stranger // the nodes whose last call did not fit this cluster
	reported  []nodes.ID            // the silent nodes that the log has named last
}

// A caller records which groups were known to have started when this node first heard of another node's attempt.
type caller struct {
	boot    uint64
	attempt int
	before  []string
}

func newRoll() roll {
	return roll{answered: map[nodes.ID]bool{}, callers: map[nodes.ID]caller{}, strangers: map[nodes.ID]stranger{}}
}

// startRoll starts the roll call. If the runtime guarantees a new cluster, the node only has to learn of the first
// elections. Their winners announce them, so the first round waits.
func (n *Node) startRoll(env nodes.Env) {
	if env.Boot() == nodes.New {
		n.saveRecord(env)
		env.After(2*roundInterval, rollTimer)
		return
	}
	n.rejoin(env, env.ID(), n.record.Started)
	n.callRoll(env)
}

// announce calls all nodes at once. The first leader of a group does that, so that other nodes know of the group about as early
// as its clients do.
func (n *Node) announce(env nodes.Env) {
	call := n.ownCall(env)
	for _, id := range env.Topology().IDs() {
		if id != env.ID() {
			env.Send(id, call)
		}
	}
}

// reportWait logs which nodes the waiting members need an answer from, if those nodes have changed.
func (n *Node) reportWait(env nodes.Env) {
	silent := slices.DeleteFunc(env.Topology().IDs(), func(id nodes.ID) bool { return id == env.ID() || n.roll.answered[id] })
	if slices.Equal(silent, n.roll.reported) {
		return
	}
	n.roll.reported = silent
	var groups []string
	for _, m := range n.members {
		if m.founding.Waiting() {
			groups = append(groups, m.Name)
		}
	}
	env.Logf("this node has no log of %v, and waits for the nodes %v, which may have the data; start them, "+
		"or, if the cluster has never run, stop all waiting nodes and then start them with --new-cluster", groups, silent)
}

// waiting reports whether a member waits for the roll call.
func (n *Node) waiting() bool {
	return slices.ContainsFunc(n.members, func(m *member) bool { return m.founding.Waiting() })
}

// callRoll runs one round. It calls the nodes that have not answered, and the voters of the groups whose election it has not
// heard of. While a member waits, it calls all nodes, because they may have learned more. The roll call ends when no
// node is left to call.
func (n *Node) callRoll(env nodes.Env) {
	n.roll.rounds++
	n.found(env)
	if n.waiting() && n.roll.rounds%reportRounds == 0 {
		n.reportWait(env)
	}
	call, more := n.ownCall(env), false
	for _, id := range env.Topology().IDs() {
		unheard := func(p *place) bool { return slices.Contains(p.Voters, id) && call.Foundings[p.Name] == "" }
		_, stranger := n.roll.strangers[id]
		silent := stranger || !n.roll.answered[id] && env.Boot() != nodes.New
		if id != env.ID() && (silent || n.waiting() || slices.ContainsFunc(n.places, unheard)) {
			env.Send(id, call)
			more = true
		}
	}
	switch {
	case n.waiting(), more && n.roll.rounds <= fastRounds:
		env.After(roundInterval, rollTimer)
	case more:
		env.After(idleInterval, rollTimer)
	}
}

// ownCall brings the node's record up to date, and returns it as a call.
func (n *Node) ownCall(env nodes.Env) rollCall {
	n.saveRecord(env)
	call := rollCall{
		Boot: n.roll.boot, Attempt: n.roll.attempt, Started: n.record.Started, Stored: n.record.stored, List: n.record.listChecksum(),
		Fixed: map[string]int64{}, Foundings: map[string]founding.Identity{},
	}
	for _, p := range n.places {
		// A founder's own token alone is not final, because the founder may lose its disk before the first election.
		identity := n.record.Foundings[p.Name]
		if identity.Len() >= min(2, len(p.Voters)) && slices.Contains(call.Started, p.Name) {
			call.Foundings[p.Name] = identity
		}
	}
	for _, k := range n.record.fixed {
		call.Fixed[k.Name] = int64(k.Duration(env.Topology()))
	}
	return call
}

// receiveRoll handles a message of the roll call, and drops any other message from a stranger. It reports whether it did
// either.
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
		return n.fromStranger(m)
	}
	return true
}

// answerRoll handles another node's call.
func (n *Node) answerRoll(env nodes.Env, from nodes.ID, call rollCall) {
	own := n.ownCall(env)
	n.noteCaller(env, from, call)
	env.Send(from, rollAnswer{Call: call.Boot, Attempt: call.Attempt, Sender: own, Before: n.roll.callers[from].before})
	n.hearRoll(env, from, call)
	n.saveRecord(env)
}

// noteCaller records an attempt of another node, unless it is already known. If calls are reordered, an attempt counts as
// later than it was. Its members then rejoin, which is always safe.
func (n *Node) noteCaller(env nodes.Env, from nodes.ID, call rollCall) {
	last, known := n.roll.callers[from]
	newBoot := !known || last.boot != call.Boot
	if newBoot || last.attempt < call.Attempt {
		n.roll.callers[from] = caller{call.Boot, call.Attempt, n.record.Started}
	}
	if newBoot && len(n.roll.callers) == len(n.nodes)-1 && n.waiting() {
		n.roll.attempt++
		clear(n.roll.answered)
		n.announce(env)
	}
}

// rollAnswered handles an answer to this node's call.
func (n *Node) rollAnswered(env nodes.Env, from nodes.ID, a rollAnswer) {
	if a.Call != n.roll.boot {
		return // it describes the cluster before an earlier boot
	}
	n.saveRecord(env)
	n.noteCaller(env, from, a.Sender) // the sender's own call may arrive after this node has founded a group
	if n.hearRoll(env, from, a.Sender) {
		if a.Attempt == n.roll.attempt {
			n.roll.answered[from] = true
		}
		if 2*(1+len(n.roll.answered)) > len(n.nodes) {
			n.record.bindList()
		}
		n.rejoin(env, from, a.Before)
		n.found(env)
	}
	n.saveRecord(env)
}

// hearRoll learns from another node's call, unless that node is a stranger. It reports whether the node belongs to this
// cluster.
func (n *Node) hearRoll(env nodes.Env, from nodes.ID, call rollCall) (belongs bool) {
	if n.noteStranger(env, from, call) {
		return false
	}
	n.record.noteStarted(call.Started...)
	for _, p := range n.places {
		own, theirs := n.record.Foundings[p.Name], call.Foundings[p.Name]
		if m := n.member(p.Name); m != nil {
			m.founding.Identity = cmp.Or(m.founding.Identity, theirs) // otherwise a member learns only from its group
		} else if _, different := own.Compare(theirs); !different {
			n.record.noteFounding(p.Name, own.Merge(theirs))
		}
	}
	return true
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

// found makes the waiting members found their groups, once all nodes have answered this attempt.
func (n *Node) found(env nodes.Env) {
	if len(n.roll.answered) < len(n.nodes)-1 {
		return
	}
	for _, m := range n.members {
		if m.founding.Waiting() {
			n.record.bindList()
			m.founding.Found(env)
		}
	}
}
