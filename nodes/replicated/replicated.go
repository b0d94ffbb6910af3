// Package replicated is what designs share whose state is kept by consensus groups. Any node takes a request, finds the
// leader of the group that it is for, and sees it through; the group does it once, however often it is asked. A design adds
// the state of a group, says which group a request is for, and gets the rest: see [Design]. One whose leaders do more than
// their log says, as to speak with other groups, adds a [Leader].
//
// Files, in the order a request meets them: node.go (the shell), gateway.go (its way to a leader and back), route.go (where its
// group is not certain), member.go (a member of a group), lead.go (what only its leader knows), sessions.go and
// duplicates.go (once), snapshot.go,
// compare.go (how a replica that differs is found, stopped and repaired), admin.go (what an administrator may ask), bugs.go
// (mistakes that any design can make), describe.go (messages and disk records in a trace).
//
// It knows neither time nor place beyond [nodes.Env], and has no transactions over several groups.
package replicated

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// A Design is what sets one system apart from others.
type Design struct {
	Name   string
	Groups func(nodes.Topology) []Group
	New    func(bug string, g Group) State // the state that a group begins with, the same on each member
	// Group names the group that a client's request is for. "": it is for none, and goes to what is Beside, as all do where this
	// is nil.
	Group    func(request any) string
	Bodies   []any       // one zero value of each request, answer, message and event
	Requests []any       // more of them: requests for groups, each of which is a step of its own to faults that strike at steps
	Bugs     []nodes.Bug // its own, and those that any design can make: see [Mistake]
	Probes   []string    // its own

	// Beside is what a node does that no group replicates: it gets the messages and timers that are not this package's, and
	// asks groups by way of n. One that has Boot(env nodes.Env) can look at the disk before any log is read. nil: nothing.
	Beside func(bug string, n *Node) nodes.Node
	// Leader names the group whose [Leader] a message between nodes is for. "": it is for none, and goes to what is Beside, as
	// all do where this is nil.
	Leader func(message any) (group string)
	// Patience says for how long a gateway hears nothing before it asks another member, and after how long it gives up.
	// nil, or 0: what the distance to the members asks for, and 900 ms.
	Patience func(request any) (silence, whole time.Duration)

	// Entries writes the log's entries in a format of the design's own. nil: as they were sent, in CBOR.
	Entries Codec
	// Log changes how the log of a group is kept, where a design needs another pace or has a mistake in it.
	Log func(bug string, c *raftlog.Config)
	// Duplicates lists the known bugs under which a request that the network duplicated reaches the leader twice.
	Duplicates []string
	// Batch is the default of the knob raft-batch-requests, the most requests in one log entry; 64 if it is 0. With 1 no
	// request waits for another, and the design has no knobs for batching.
	Batch int
	// SnapshotEvery is the default of [SnapshotEntries], 200 if it is 0.
	SnapshotEvery int
	// Heartbeat is the default of the knob [Heartbeat], 100 ms if it is 0.
	Heartbeat time.Duration
	// Knobs are the design's own knobs. Those of consensus are added to them.
	Knobs []nodes.Knob
	// DigestEvery is how many entries lie between the events in which members say what their state adds up to, 16 if it is 0.
	DigestEvery int
	// Digest makes this event where a design has one of its own. nil: it is the [StateDigest].
	Digest func(StateDigest, State) any
	// Kept makes the event of a member that has taken a snapshot of its state after the entry index. nil: there is none.
	Kept func(group string, index uint64) any

	// Describe presents a request, an answer, a message, an event, a decoded command of Entries or a [SavedState] in a trace.
	// It also gets each [nodes.LogRecord], and returns no Type for a record of a group's log. The type, text, keys and
	// group that it leaves empty are derived from the fields of v. It may be nil.
	Describe func(v any) nodes.Description
}

// A Group is one consensus group.
type Group struct {
	Name   string
	Voters []nodes.ID // its members at first; the first one leads it at first
	Spares []nodes.ID // nodes that may take the place of a member
	// Election is how long a member waits for a sign of the leader before it campaigns; 0: as the distances between members
	// ask for.
	Election time.Duration
	About    any   // what else Design.New is to know of the group
	Node     *Node // for Design.New: the one that keeps the state; its Beside is made, and not yet begun
}

// A State is what one group replicates: a pointer to a plain value whose exported fields are all there is to it.
//
// One that also has the method Holds() is asked after each entry whether all holds that always must, and panics where it
// does not: so the run names the file and line. With a known mistake nobody asks, since that is to be caught by what
// clients see. One that has Sum() uint64 says itself what it adds up to, where its bytes are too many to be read every 16
// entries. One that has At(index uint64) is told the number of each entry before it does what is in it, and that of a snapshot's
// last one before it takes that in.
type State interface {
	// Do does a request, in the order of the log, and returns the answer. What it does depends on the state and the
	// request alone. env is for events and probes.
	Do(env nodes.Env, request any) (answer any)
	// Read answers a request that changes nothing; reads is false if this one does. An answer of nil says that there is
	// nothing to tell yet: the request waits, and is read again after each entry. Read is called before a quorum has
	// confirmed that this member leads, to know what the request is, and then again.
	Read(request any) (answer any, reads bool)
}

// System makes a system of a design.
func System(d Design) nodes.System {
	if d.DigestEvery <= 0 {
		d.DigestEvery = 16
	}
	asked := append([]any{HandOver{}, Reseat{}}, d.Requests...)
	bodies := slices.Concat(asked, []any{
		Refused{}, NotNow{}, Snapshot{}, Done{}, NotYet{}, Relay{Body: parcel{words: newVocabulary(asked)}}, Relayed{},
		GiveState{}, GivenState{}, StateDigest{}, Diverged{},
	}, d.Bodies)
	v := newVocabulary(append([]any{Agreed{}}, bodies...))
	return nodes.System{
		Name:   d.Name,
		New:    func(bug string) nodes.Node { return newNode(&d, v, bug) },
		Bodies: append(bodies, raftlog.Bodies()...),
		Bugs:   d.Bugs,
		Knobs:  d.knobs(),
		Probes: append(append(raftlog.Probes(), probes...), d.Probes...),

		Describe: describer{&d, v}.describe,
	}
}
