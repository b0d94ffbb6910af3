// Package nodes is the contract between a system under test and the runtimes that host it.
//
// A [Node] is a state machine with three methods: Start runs at each boot, Receive handles a [Message], and Wake
// handles a timer. A node has effects only through its [Env], which sends messages, sets timers, and provides a clock,
// random numbers and a [Disk]. The same node therefore runs in the simulator, as a process and in a container.
//
// To run a system:
//  1. Implement [Node].
//  2. Describe the implementation in a [System], with the constructor of its nodes and the types of its messages.
//  3. Put the system and a [Topology], which lists the nodes, into a [Spec]. Pass the Spec to a runtime, such as
//     [faultlab/nodes/cluster/sim.Start].
//
// The package's example does that for a durable counter. For a system that uses Raft, start from
// [faultlab/nodes/replicated], which implements Node around your state machine. Package [faultlab/labs] adds clients,
// faults and checkers.
//
// This package does not depend on faults or checkers, and does no I/O.
package nodes

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An ID names a node ("a1"), a client ("c3") or one request of a client ("c3:17", see [Request]).
type ID string

// Clients stands for all clients at one end of a [Link]: {"a1", Clients} is the link from a1 to all its clients.
const Clients ID = "clients"

// Request returns the ID of request n of a client. A node replies by sending to that ID, so a late reply cannot be mistaken
// for the reply to another request. On the wire, the ID is src and msg_id.
func Request(client ID, n uint64) ID { return client + ":" + ID(strconv.FormatUint(n, 10)) }

// Request is the inverse of the function [Request]. ok is false for the ID of a node or a bare client.
func (id ID) Request() (client ID, n uint64, ok bool) {
	name, number, found := strings.Cut(string(id), ":")
	if !found {
		return id, 0, false
	}
	n, err := strconv.ParseUint(number, 10, 64)
	return ID(name), n, err == nil
}

// A Message is a message that a node receives. Body is a plain value. Once sent, neither the body nor anything that it points
// to may be modified.
type Message struct {
	From, To ID
	Body     any
}

// A Node is one member of a system. A host calls one method at a time, so a node needs no locks, and starts no
// goroutines. A crash drops the Node; the next boot makes a new one with System.New.
type Node interface {
	Start(Env)            // called at each boot; data that was durable before a crash can be read
	Receive(Env, Message) // to reply to a client's request, send to the message's From
	Wake(Env, string)     // called when a timer set with Env.After fires
}

// A Sorted is a message body whose Go type represents several sorts of message. Faults that target a message use this
// interface to distinguish the sorts.
type Sorted interface {
	Sort() string    // the type of this message: "snap"
	Sorts() []string // all possible types, regardless of this message's type
}

// Env is a node's only interface to the outside. It is valid only during the call that it was passed to.
//
// Effects happen in the order of the calls. A message or event that follows a Sync is held until all records appended before
// that Sync are durable. Sync itself returns immediately, and the node keeps working.
//
// An Env may also have the method Elapsed() time.Duration, a monotonic clock that follows the drift of Now but not its
// jumps. The Env of each runtime has it, and WebAssembly programs get their monotonic time from it.
type Env interface {
	ID() ID
	Topology() Topology
	Now() time.Time   // this node's clock, which a nemesis may skew
	Rand() *rand.Rand // this node's own seeded generator
	Send(to ID, body any)

	// After sets a one-shot timer that wakes the node with name after d. It replaces a pending timer of that name, and a
	// negative d cancels the timer. Timers are lost in a crash, fire late after a pause, and follow the clock's drift but not
	// its jumps.
	After(d time.Duration, name string)

	Disk() Disk
	Boot() Boot
	Emit(event any)       // evidence for checkers, behind the same barrier as Send
	Reached(probe string) // records that a notable state occurred; the report counts it as fault coverage
	Logf(format string, args ...any)
}

// Boot says why a node starts. A node may bootstrap a cluster without asking its peers only if the value is [New].
type Boot int

const (
	New      Boot = iota // first boot, empty disk
	Restart              // the same member again, with its disk
	Replaced             // a new member with an old name: the disk is lost, including the old member's votes and acknowledgements
	Empty                // New or Replaced, and the runtime does not say which; see [System.DetectsLostDisk]
)

func (b Boot) String() string { return [...]string{"new", "restart", "replaced", "empty"}[b] }

// A Disk holds named logs. One Sync covers all of them. A Disk may also have the method Unsynced(log string) bool,
// which the function [Unsynced] calls.
type Disk interface {
	Log(name string) Log // returns the same log for the same name; a new log is empty

	// Sync makes earlier writes durable before later messages and events leave the node; see [Env]. If the sync fails,
	// the node is stopped.
	Sync()
}

// A syncTracker is a Disk that knows which logs have been written since the last Sync.
type syncTracker interface{ Unsynced(log string) bool }

// Unsynced reports whether a log has been written since the last Sync, so that a message sent now could outlive the data that
// it depends on. It is meant for a node's assertions. Only the simulator's disk tracks this; on other disks it returns false.
func Unsynced(d Disk, log string) bool {
	t, tracks := d.(syncTracker)
	return tracks && t.Unsynced(log)
}

// A Log is a list of records, numbered from 1 and never renumbered. A snapshot may replace a prefix of the records. Append
// and Snapshot write immediately, so their data survives a kill. A power loss keeps only synced data and may tear the rest. A
// torn tail is truncated when the log is read.
type Log interface {
	// Append adds a record and returns its number. The caller may not change rec afterwards.
	Append(rec []byte) uint64
	// Snapshot replaces records up to and including number upTo by data; the swap is atomic at the next Sync.
	Snapshot(upTo uint64, data []byte)
	// Read returns the last snapshot (nil if none), the number of the first record after it, and the records from there on.
	// If synced data is damaged, Read returns an error and only the data before the damage.
	Read() (snapshot []byte, first uint64, records [][]byte, err error)
}

// A Watcher is a Node that is notified when a member is alive, suspected or gone. The notifications are hints for routing,
// and must never be used to compute a quorum.
type Watcher interface {
	Member(env Env, id ID, state MemberState)
}

// MemberState is the state of a member according to the membership service.
type MemberState int

const (
	Alive MemberState = iota
	Suspect
	Gone
)

// A System is the implementation of a distributed-system design: the code under test.
type System struct {
	Name   string                // "multi-master"
	New    func(bug string) Node // bug is "" or the name of one of Bugs; New is nil if all nodes are external programs
	Bodies []any                 // one zero value of each message body and event: wire format and vocabulary of histories
	Bugs   []Bug
	Knobs  []Knob
	Probes []string // the names that nodes may pass to Env.Reached; a multi-seed run reports those never reached
	Server *Server  // the installed third-party server that runs as each node, or nil

	// DetectsLostDisk means that a node with an empty disk finds out from its peers whether it replaces an earlier
	// member. After a wipe, such a node boots as [Empty] and not as [Replaced]. A real node also has its first boot as
	// Empty, because its operator starts it in the same way both times.
	DetectsLostDisk bool

	// Services are helper nodes that the runtime hosts next to the members, such as a store or a clock. Programs address them
	// by name. They start before any member, never crash, and have no disk.
	Services map[string]func() Node
	// Greet returns the first request that an external node receives at every boot. The runtime waits for the reply and
	// ignores its content. If Greet is nil or returns nil, no request is sent.
	Greet func(t Topology, id ID) any
	// CheckReply, if not nil, is called with an external node's first reply to a client's request. text is the body as
	// the node wrote it, and reply is its decoded form, or nil if it cannot be decoded. An error marks the node as
	// [Broken]. The text of the error completes the sentence "the node ...". A run sets CheckReply from its lab's
	// protocol.
	CheckReply func(request, reply any, text []byte) error
	// Describe, if not nil, presents a message body, an event or a [LogRecord] in a trace. If ok is false, the value is shown
	// as a [Describer], or else as JSON.
	Describe func(v any) (d Description, ok bool)
}

// Of returns the system with the given external program as its nodes. If program is empty, it returns s unchanged.
func (s System) Of(program []string) System {
	if len(program) > 0 {
		s.Server = nil
	}
	return s
}

// Bug returns the bug with the given name, and whether there is one.
func (s System) Bug(name string) (Bug, bool) {
	for _, b := range s.Bugs {
		if b.Name == name {
			return b, true
		}
	}
	return Bug{}, false
}

// A Bug is a known defect that can be switched on. The lab must then detect it.
type Bug struct {
	Name    string   // "ack-before-sync"
	About   string   // one sentence on the defect and the real incident that it is based on
	Refutes []string // ids of the guarantees that it violates; the lab detects it by one of these
	Nemesis string   // the --nemesis under which it is caught ("" for the default)
	Seeds   int      // it is caught within this many seeds, starting at seed 1
	Set     string   // the knobs that it needs, as "name=value,name=value"; --bug sets them unless --set does

	// Unobservable says why clients cannot observe the bug, so that only an implementation check catches it. It is "" for a
	// bug that violates a guarantee.
	Unobservable string
}

// A Topology is the configuration that all nodes of a cluster share: its members, the distances between regions, and the
// values of knobs.
type Topology struct {
	Members    []Member    `json:"members"`
	RoundTrips []RoundTrip `json:"round_trips,omitempty"`
	// Knobs holds the values of the system's knobs in this run, by name. A missing knob has its default. See [Knob].
	Knobs map[string]int64 `json:"knobs,omitempty"`
}

// A Member is a node or a client, with its location.
type Member struct {
	ID     ID     `json:"id"`
	Region string `json:"region"`
	Zone   string `json:"zone"` // availability zone or cloud; unique over all regions
}

// A RoundTrip is the time from region A to region B and back, without jitter.
type RoundTrip struct {
	A    string        `json:"a"`
	B    string        `json:"b"`
	Time time.Duration `json:"ns"`
}

// Member returns the member with the given id, and whether there is one.
func (t Topology) Member(id ID) (Member, bool) {
	for _, m := range t.Members {
		if m.ID == id {
			return m, true
		}
	}
	return Member{}, false
}

// Regions returns the regions in the order of their first member.
func (t Topology) Regions() []string {
	var regions []string
	for _, m := range t.Members {
		if !slices.Contains(regions, m.Region) {
			regions = append(regions, m.Region)
		}
	}
	return regions
}

// In returns the members of a region, in order.
func (t Topology) In(region string) []ID {
	var ids []ID
	for _, m := range t.Members {
		if m.Region == region {
			if ids == nil {
				ids = make([]ID, 0, 4) // clients call In for every request
			}
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// IDs returns all members, in order.
func (t Topology) IDs() []ID {
	ids := make([]ID, len(t.Members))
	for i, m := range t.Members {
		ids[i] = m.ID
	}
	return ids
}

// RoundTrip returns the round-trip time between two members: 0.6 ms within a zone and 1 ms within a region. Between regions
// it is the time in t.RoundTrips, or 80 ms if there is no entry.
func (t Topology) RoundTrip(a, b Member) time.Duration {
	switch {
	case a.Zone == b.Zone && a.Region == b.Region:
		return 600 * time.Microsecond
	case a.Region == b.Region:
		return time.Millisecond
	}
	for _, r := range t.RoundTrips {
		if r.A == a.Region && r.B == b.Region || r.A == b.Region && r.B == a.Region {
			return r.Time
		}
	}
	return 80 * time.Millisecond
}
