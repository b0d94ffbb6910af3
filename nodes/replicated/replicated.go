// Package replicated is the shared base of designs that keep their state in Raft groups. Any node accepts a request, finds
// the leader of the request's group, and retries until it has a reply. The group applies the request once, however often it
// is sent. A design supplies the state of a group and the mapping from requests to groups: see [Design]. If its leaders do
// more than apply the log, such as communicating with other groups, it also supplies a [Leader].
//
// The files, in the order in which a request passes through them:
//   - node.go: the node's entry points
//   - gateway.go: forwarding to a leader, and retries
//   - route.go: requests whose group is not fixed
//   - member.go: a member of a group
//   - rollcall.go, record.go, strangers.go: detecting a lost disk, and refusing a node of another cluster
//   - lead.go: the state that only the leader has
//   - sessions.go, duplicates.go: at-most-once execution
//   - snapshot.go: snapshots
//   - compare.go: detecting, stopping and repairing a diverged replica
//   - quota.go: the limit on a node's data
//   - admin.go: admin requests
//   - optional.go: the optional methods of a design's types
//   - bugs.go: bugs that any design can have
//   - describe.go: messages and disk records in a trace
//
// The package learns about time and location only through [nodes.Env], and has no transactions across groups.
package replicated

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// A Design holds the parts that are specific to one system.
type Design struct {
	Name   string
	Groups func(nodes.Topology) []Group
	New    func(bug string, g Group) State // returns a group's initial state, which is the same on each member
	// Group returns the Raft group for a client's request. If it returns "" or is nil, the request goes to the
	// unreplicated part of the node (see the Beside field).
	Group    func(request any) string
	Bodies   []any       // one zero value of each request, answer, message and event
	Requests []any       // more bodies: requests for groups, each a separate step for step-triggered faults
	Bugs     []nodes.Bug // its own bugs, and the shared ones that it supports: see [Mistake]
	Probes   []string    // its own probes

	// Validate checks each message of a client at the node that receives it, before the request is routed. It returns
	// the reply that refuses the request, or nil. Entries of a log are never validated, so a new rule does not change how
	// an old log replays. Validate may be nil.
	Validate func(n *Node, t nodes.Topology, request any) (refusal any)

	// Beside creates the part of a node that no group replicates. That part gets the messages and timers that do not belong
	// to this package, and sends requests to groups through n. If it has the method Boot(env nodes.Env), it can examine the
	// disk before any log is read. Beside may be nil.
	Beside func(bug string, n *Node) nodes.Node
	// DetectsLostDisk makes a node with an empty disk ask its peers whether it must rejoin its groups as a learner. Beside
	// must then handle the boot [nodes.Empty]. It is implied if Beside is nil, or if a knob is fixed.
	DetectsLostDisk bool
	// Leader returns the group whose [Leader] should get a message between nodes. If it returns "" or is nil, the
	// message goes to the unreplicated part of the node (see the Beside field).
	Leader func(message any) (group string)
	// Patience returns a gateway's timeouts for a request: until it tries another member, and until it gives up. If Patience
	// is nil or returns 0, the first is derived from the round-trip times, and the second is 900 ms.
	Patience func(request any) (silence, whole time.Duration)

	// Entries encodes log entries in the design's own format. If it is nil, the requests are stored as they were sent, in
	// CBOR.
	Entries Codec
	// Log adjusts the Raft configuration of a group, for a design that needs other timing or enables a bug in the Raft
	// layer.
	Log func(bug string, c *raftlog.Config)
	// Duplicates lists the known bugs under which a request that the network duplicated reaches the leader twice.
	Duplicates []string
	// Batch is the default of the "raft-batch-requests" setting, the maximum number of requests in one log entry. 0
	// means 64. If Batch is 1, no request waits for another, and the design has no settings for batching.
	Batch int
	// SnapshotEvery is the default of [SnapshotEntries], 200 if it is 0.
	SnapshotEvery int
	// Heartbeat is the default of the knob [Heartbeat], 100 ms if it is 0.
	Heartbeat time.Duration
	// Knobs are the design's own tuning parameters. The shared Raft parameters are added to them.
	Knobs []nodes.Knob
	// DigestEvery is the number of entries between the events in which members report their state's checksum, 16 if it is 0.
	DigestEvery int
	// Digest converts a state checksum to an event of the design's own type. If Digest is nil, the [StateDigest] itself
	// is emitted. If the type has the method Told() StateDigest, traces show the event as a state checksum.
	Digest func(StateDigest, State) any
	// Kept returns the event to emit when a member takes a snapshot at the given log index. If Kept is nil, no event is
	// emitted.
	Kept func(group string, index uint64) any

	// Describe describes a value for a trace: a request, a reply, a message, an event, a command decoded by the Entries
	// codec, or a [SavedState]. It is also called for each [nodes.LogRecord], and must leave Type empty for a record of
	// a Raft log. If it leaves the type, text, keys or group empty, they are derived from the fields of v. Describe may
	// be nil.
	Describe func(v any) nodes.Description
}

// A Group is one consensus group.
type Group struct {
	Name   string
	Voters []nodes.ID // the initial members; the first one is the initial leader
	Spares []nodes.ID // nodes that may replace a member
	// Election is the election timeout. If it is 0, it is derived from the round-trip times between the members.
	Election time.Duration
	About    any   // extra data about the group for Design.New
	Node     *Node // for Design.New: the node that holds the state; its Beside is created but not started
}

// A State is the data that one group replicates. It is a pointer to a plain value whose exported fields hold all of its
// content. It may also have these methods:
//   - Holds() is called after each entry, and panics if an invariant is violated, so that the run reports the file and line.
//     It is not called when a known bug is switched on, because that bug must be caught through what clients see.
//   - Sum() uint64 returns the state's checksum. It is for states that are too large to serialize every 16 entries.
//   - Bytes() int returns the approximate size of the data that counts towards the quota: see [Node.OverQuota].
//   - At(index uint64) receives the index of each entry before the entry is applied, and the last index of a snapshot before
//     the snapshot is loaded.
//   - Complete() bool reports whether the state has the data that its snapshots leave out. A learner gets no vote until
//     then. It is called for each reply to the leader, so it must be fast.
//   - DescribeState(about []any, say func(subject, value string)) words the parts of the state that some requests, replies
//     and names (strings) refer to, the most important first: say("account anna", "90 posted, 10 reserved"). lab explain
//     prints how these values change. The method must change nothing, and give equal values on all replicas. The result
//     of Design.Beside may have it too.
//   - Lead(env nodes.Env, l *Lead) Leader creates the leader-only logic when the member starts to lead: see [Leader].
type State interface {
	// Do executes a request, in log order, and returns the reply. Its effect must depend only on the state and the request.
	// env is for events and probes.
	Do(env nodes.Env, request any) (answer any)
	// Read answers a read-only request. reads is false if the request is not read-only. A nil answer means that there is no
	// result yet: the request waits, and Read is called again after each entry. Read is first called to classify the request,
	// before a quorum has confirmed that this member leads, and then again for the result.
	Read(request any) (answer any, reads bool)
}

// System returns the system for a design.
func System(d Design) nodes.System {
	if d.DigestEvery <= 0 {
		d.DigestEvery = 16
	}
	hasFixedKnob := slices.ContainsFunc(d.Knobs, func(k nodes.Knob) bool { return k.Fixed })
	d.DetectsLostDisk = d.DetectsLostDisk || d.Beside == nil || hasFixedKnob
	asked := append([]any{HandOver{}, Reseat{}}, d.Requests...)
	bodies := slices.Concat(asked, []any{
		Refused{}, NotNow{}, Snapshot{}, Done{}, NotYet{}, Relay{Body: parcel{words: newVocabulary(asked)}}, Relayed{},
		GiveState{}, GivenState{}, StateDigest{}, Diverged{},
	}, d.Bodies)
	v := newVocabulary(append([]any{Agreed{}}, bodies...))
	return nodes.System{
		Name:   d.Name,
		New:    func(bug string) nodes.Node { return newNode(&d, v, bug) },
		Bodies: slices.Concat(bodies, raftlog.Bodies(), []any{rollCall{}, rollAnswer{}, findLeader{}}),
		Bugs:   d.Bugs,
		Knobs:  d.knobs(),
		Probes: append(append(raftlog.Probes(), probes...), d.Probes...),

		Describe:        describer{&d, v}.describe,
		DetectsLostDisk: d.DetectsLostDisk,
	}
}
