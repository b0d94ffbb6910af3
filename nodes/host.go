package nodes

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// This file is the contract between a runtime and its driver. It defines a runtime's inputs (Spec, Observer) and the
// description of link faults (Link, Quality). labs.Cluster and the capabilities in package nemesis define a runtime's
// operations.

// A Spec holds the inputs that a runtime needs to run a system.
type Spec struct {
	System   System
	Bug      string
	Topology Topology
	Seed     uint64
	Observer Observer // nil discards events, probes and log lines
	Recode   bool     // pass every message through the wire format, which catches shared memory, undeclared bodies and excessive sizes

	// Handling is how long a node takes to process each incoming message before the effects become visible. Messages are
	// processed one at a time. Only the simulator uses Handling. 0 means that processing takes no time.
	Handling time.Duration

	// Program is the path and arguments of an external program that runs as each node. If it is empty, the system's own node
	// runs.
	Program []string
	// Settings are the settings of System.Server. Nil means the defaults.
	Settings map[string]string

	// DiskModel is the crash-consistency model of the file system: "ext4" (ext4 in ordered mode) or "strict" (anything
	// that POSIX allows). "" means "ext4". It applies to WebAssembly programs, and to third-party images and servers in
	// containers.
	DiskModel string

	// Clocks is true if the run may skew clocks. A runtime that must modify its nodes to support clock skew does so
	// only if Clocks is true.
	Clocks bool

	// StartCrashes returns the nodes that lose power during their first start. A runtime that supports this calls it
	// with the cluster before any node boots. It may be nil.
	StartCrashes func(cluster any) []ID

	// Trace is called with each system call of a simulated Go program, as strace would print it. It may be nil.
	Trace func(at time.Duration, node ID, call string)
	// Replays has the checkpoints of the saved run that this run repeats; see Checkpoints.DifferentCall. It may be nil.
	Replays *Checkpoints

	// Latency delays every message that involves no client: between nodes, from a node to itself, and to and from
	// services. It is a property of the network and not a fault. Only its Delay and Spread fields are used. Container
	// runtimes ignore Latency.
	Latency Quality
	// NoJitter turns off the small random delay of each message. A link with a constant latency then keeps messages in order.
	NoJitter bool
	// Tap observes the messages on the standard input and output of Program. It may be nil.
	Tap Tap
	// Tracer records messages, timers, writes and crashes. It may be nil. A runtime reports as much as it can see.
	Tracer Tracer
}

// A Tap is called in the cluster's loop with each message that a node's program wrote to standard output, or that was
// delivered to its standard input. It must not keep the line.
type Tap func(node ID, written bool, line []byte)

// A StoredLog is one log of a node's Disk, read from a saved file without running the node. If the file is corrupt,
// Damage says where, and the other fields hold the data before that point.
type StoredLog struct {
	Name     string // the name that the node used
	File     string // below the node's disk folder
	Snapshot []byte // nil if the log has no snapshot
	First    uint64 // number of the first record
	Records  [][]byte
	Damage   error
}

// An Observer receives the events, probes and log lines of nodes. Times are relative to the start of the cluster. Calls are
// made one at a time, in time order.
type Observer interface {
	Event(at time.Duration, node ID, event any)
	Reached(node ID, probe string)
	Log(at time.Duration, node ID, line string)
}

// Broken is the error of a cluster in which a node misbehaved: it crashed without an injected fault, violated the protocol or
// flooded the cluster.
type Broken struct {
	Node ID
	At   time.Duration
	What string // "panic: index out of range [3] with length 3 (queue.go:41)"

	// Starved is true if the node missed its init deadline because the machine was too busy. That is not the node's failure.
	Starved bool
	// RuntimeLimit is true if the runtime stopped the node for something that a real machine allows, such as a loop that
	// the simulator cannot interrupt. That is not the node's failure either.
	RuntimeLimit bool

	Stack string // of the goroutine that caused it, if the runtime has it

	// Cause identifies a panic or an exit across seeds and builds: "main.apply: index out of range with length". It is
	// empty for other misbehaviour.
	Cause string
	// Advice says how to declare the crash as expected, if that is possible.
	Advice string
}

// Excused reports whether the cause lies in the machine or the runtime, and not in the node.
func (b *Broken) Excused() bool { return b.Starved || b.RuntimeLimit }

func (b *Broken) Error() string {
	return "node " + string(b.Node) + " broke at " + b.At.String() + ": " + b.What
}

// A Link is one direction of the network path between two nodes. To or From may be [Clients].
type Link struct {
	From ID `json:"from"`
	To   ID `json:"to"`
}

// A Packet describes a packet of a simulated machine to a fault that selects packets.
type Packet struct {
	FromPort, ToPort uint16 // with the link, they identify one direction of a connection
	HasData          bool
}

// LinkOf returns the link of a message. The ID of a client's request becomes [Clients].
func LinkOf(from, to ID) Link {
	end := func(id ID) ID {
		if _, _, isRequest := id.Request(); isRequest {
			return Clients
		}
		return id
	}
	return Link{end(from), end(to)}
}

// A Quality describes a fault on a link, in addition to the link's normal latency. Concurrent faults combine: the link is cut
// if any of them cuts it, probabilities are applied one after another, and delays are summed.
type Quality struct {
	Cut               bool          `json:"cut,omitempty"`
	LossPerMille      int           `json:"loss_per_mille,omitempty"`
	DuplicatePerMille int           `json:"duplicate_per_mille,omitempty"`
	ReorderPerMille   int           `json:"reorder_per_mille,omitempty"` // delayed by up to 10 times the link's latency
	Delay             time.Duration `json:"delay_ns,omitempty"`          // one way
	Jitter            time.Duration `json:"jitter_ns,omitempty"`         // uniform in [0, Jitter), one way
	Spread            Spread        `json:"spread,omitempty"`            // of Delay, which is then a mean

	// CorruptPerMille is the share of messages that are corrupted in transit. Framing detects this, so they are never
	// delivered.
	CorruptPerMille int `json:"corrupt_per_mille,omitempty"`
	// Hold queues all messages while the fault is active, and delivers them together when it is healed.
	Hold bool `json:"hold,omitempty"`

	// LatePerMille is the share of messages between nodes that arrive a second time, up to LateWithin later: see
	// [Quality.LateCopy]. The duplicate arrives even if the fault was healed or a node has restarted, but not while the link
	// is cut or clogged. Requests and replies of clients never get a late duplicate.
	LatePerMille int           `json:"late_per_mille,omitempty"`
	LateWithin   time.Duration `json:"late_within_ns,omitempty"`
}

// Limits of the time after which a late duplicate arrives.
const (
	LateLeast = time.Second
	LateUsual = 30 * time.Second // the maximum if Quality.LateWithin is 0
)

// LateCopy decides at random whether a message is delivered again, and how much later.
func (q Quality) LateCopy(g *rand.PCG) (after time.Duration, copied bool) {
	if q.LatePerMille <= 0 {
		return 0, false
	}
	r := rand.New(g)
	if r.IntN(1000) >= q.LatePerMille {
		return 0, false
	}
	most := max(LateLeast, cmp.Or(q.LateWithin, LateUsual))
	return LateLeast + time.Duration(r.Int64N(int64(most-LateLeast)+1)), true
}

// A Damage is a fault of a node's disk. It either corrupts stored data once, or degrades the disk until it is healed.
type Damage struct {
	Form  DamageForm    `json:"form"`
	Seed  uint64        `json:"seed,omitempty"`     // for a form that corrupts data: selects the log and the position
	Delay time.Duration `json:"delay_ns,omitempty"` // of SlowFsync: added to every fsync
	// ByClass makes the simulated kernel pick a class of files before it picks a page. The names of a class differ only
	// in their numbers. Small files, such as metadata, are otherwise seldom hit.
	ByClass bool `json:"by_class,omitempty"`
	// ByFile replaces ByClass, and also works on containers. It picks a class, a file of the class, and then a position
	// in that file's data. Half of the positions are near the start or the end of the data.
	ByFile bool `json:"by_file,omitempty"`
}

// DamageForm is a way in which a disk fails.
type DamageForm string

// These forms corrupt data that had been synced. The next read of the log returns an error and only the data before the
// damage. They are injected while the node is down, because a running node would not notice them.
const (
	BitFlip   DamageForm = "bit-flip"  // a bit of a record or a snapshot has changed
	Torn      DamageForm = "torn"      // the last record is half written, although an fsync covered it
	Truncate  DamageForm = "truncate"  // a log ends earlier than it did
	Misdirect DamageForm = "misdirect" // a write overwrote another record, so both are lost
	Rollback  DamageForm = "rollback"  // a log reverts to an earlier state, but its sync marker does not
)

// These forms degrade a disk until the fault is healed.
const (
	Full        DamageForm = "full"         // nothing more can be written: the next Sync fails, and stops the node
	FailedFsync DamageForm = "failed-fsync" // like Full, but with an I/O error from the device
	SlowFsync   DamageForm = "slow"         // every fsync takes Delay longer
)

// Stored reports whether the form corrupts stored data, as opposed to degrading the disk's operation.
func (f DamageForm) Stored() bool {
	return f == BitFlip || f == Torn || f == Truncate || f == Misdirect || f == Rollback
}

// A Write is a step of a node's disk write. The constants are in the order of the steps, and a crash may follow any step.
type Write string

const (
	Appended Write = "append" // a record, or a snapshot, has been written
	Syncing  Write = "sync"   // an fsync has started; messages sent from now on wait for it
	Synced   Write = "synced" // the fsync is complete, but no waiting message has been sent yet
)

// Writes lists all values of Write.
var Writes = []Write{Appended, Syncing, Synced}
