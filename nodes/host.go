package nodes

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// This file is the contract between a runtime and what drives it: what a runtime is given (Spec, Observer) and the
// words in which links are harmed (Link, Quality). labs.Cluster and the capabilities of package nemesis say what it
// can be asked to do.

// A Spec is what a runtime needs to run a system.
type Spec struct {
	System   System
	Bug      string
	Topology Topology
	Seed     uint64
	Observer Observer // nil discards events, probes and log lines
	Recode   bool     // pass every message through the wire format, which catches shared memory and undeclared bodies

	// Handling is how long a node is busy with each message that comes to it, one after another, before what it does about
	// it is seen. The simulator alone knows it; 0: a node is as fast as it likes.
	Handling time.Duration

	// Program is the path and the arguments of a program of others that is each node; empty: the system's own node.
	Program []string
	// Settings are those of System.Server; nil: the defaults.
	Settings map[string]string

	// DiskModel is the crash-consistency model of the file system under programs in WebAssembly and under images and
	// servers in containers: "ext4" (ext4 in ordered mode) or "strict" (anything that POSIX allows). "" means "ext4".
	DiskModel string

	// Clocks means that the run may skew clocks. A runtime that must change its nodes for that does so only in such runs.
	Clocks bool

	// Trace is called with each system call of a simulated Go program, as strace would print it. It may be nil.
	Trace func(at time.Duration, node ID, call string)

	// Latency delays every message that involves no client: between nodes, from a node to itself, and to and from services.
	// It is a property of the network and not a fault. Only Delay and Spread are used, and not by containers.
	Latency Quality
	// NoJitter turns off the small random delay of each message. A link with a constant latency then keeps messages in order.
	NoJitter bool
	// Tap observes the lines of Program. It may be nil.
	Tap Tap
	// Tracer records messages, timers, writes and crashes. It may be nil. A runtime reports as much as it can see.
	Tracer Tracer
}

// A Tap is called in the cluster's loop with each message that a node's program wrote to standard output, or that was
// delivered to its standard input. It must not keep the line.
type Tap func(node ID, written bool, line []byte)

// A StoredLog is what a saved file holds of a log of a node's Disk, read without the node. Damage says that something is
// not as it was written, and where; then the rest is what lies before it.
type StoredLog struct {
	Name     string // as the node called it
	File     string // below the node's disk folder
	Snapshot []byte // nil if the log has no snapshot
	First    uint64 // number of the first record
	Records  [][]byte
	Damage   error
}

// An Observer is told what nodes say of themselves. Times are since the start of the cluster. Calls come one at a time,
// in the order of time.
type Observer interface {
	Event(at time.Duration, node ID, event any)
	Reached(node ID, probe string)
	Log(at time.Duration, node ID, line string)
}

// Broken is the error of a cluster whose node did what no node may: it crashed unasked, broke the protocol or flooded.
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
}

// Excused reports whether the cause lies in the machine or the runtime, and not in the node.
func (b *Broken) Excused() bool { return b.Starved || b.RuntimeLimit }

func (b *Broken) Error() string {
	return "node " + string(b.Node) + " broke at " + b.At.String() + ": " + b.What
}

// A Link is the way from one member to another, one direction only. To (or From) may be [Clients].
type Link struct {
	From ID `json:"from"`
	To   ID `json:"to"`
}

// A Quality is harm done to a link, on top of its normal latency. Several at once add up: a link is cut if any of them
// cuts it, chances are taken one after another, delays are summed.
type Quality struct {
	Cut               bool          `json:"cut,omitempty"`
	LossPerMille      int           `json:"loss_per_mille,omitempty"`
	DuplicatePerMille int           `json:"duplicate_per_mille,omitempty"`
	ReorderPerMille   int           `json:"reorder_per_mille,omitempty"` // so many are held back by up to ten times the link's latency
	Delay             time.Duration `json:"delay_ns,omitempty"`          // one way
	Jitter            time.Duration `json:"jitter_ns,omitempty"`         // uniform in [0, Jitter), one way
	Spread            Spread        `json:"spread,omitempty"`            // of Delay, which is then a mean

	// CorruptPerMille are changed on their way, which their framing detects: so they are lost, and never delivered.
	CorruptPerMille int `json:"corrupt_per_mille,omitempty"`
	// Hold keeps all that is sent while the harm lasts, and lets it arrive at once when it is healed.
	Hold bool `json:"hold,omitempty"`

	// LatePerMille of the messages between nodes arrive a second time, up to LateWithin later: see [Quality.LateCopy]. The
	// copy arrives even if the harm was healed or a node has restarted, but not while the link is cut or clogged. Requests
	// and replies of clients are never copied.
	LatePerMille int           `json:"late_per_mille,omitempty"`
	LateWithin   time.Duration `json:"late_within_ns,omitempty"`
}

// Limits of the time after which a late duplicate arrives.
const (
	LateLeast = time.Second
	LateUsual = 30 * time.Second // the most, if Quality.LateWithin is 0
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

// A Damage is harm done to the disk of a node: once to what it holds, or for a time to how it works.
type Damage struct {
	Form  DamageForm    `json:"form"`
	Seed  uint64        `json:"seed,omitempty"`     // of a form that harms what is stored: chooses which log, and where
	Delay time.Duration `json:"delay_ns,omitempty"` // of SlowFsync: added to every fsync
}

// DamageForm is a way in which a disk fails.
type DamageForm string

// The forms that harm what is stored harm something that had been synced, so that the next read of that log is an error
// and shows only what lies before it. A node that runs would not notice: they are done to one that is down.
const (
	BitFlip   DamageForm = "bit-flip"  // a bit of a record or a snapshot has changed
	Torn      DamageForm = "torn"      // the last record is half written, though an fsync said that it is there
	Truncate  DamageForm = "truncate"  // a log ends earlier than it did
	Misdirect DamageForm = "misdirect" // a write went to the place of another, so that both are gone
	Rollback  DamageForm = "rollback"  // a log is what it was a while ago; the mark of what was synced is not
)

// The forms that last until they are healed.
const (
	Full        DamageForm = "full"         // nothing more can be written: the next Sync fails, and stops the node
	FailedFsync DamageForm = "failed-fsync" // the same, with the reason that the device gives
	SlowFsync   DamageForm = "slow"         // every fsync takes Delay longer
)

// Stored says that the form harms what a disk holds, and not how it works.
func (f DamageForm) Stored() bool {
	return f == BitFlip || f == Torn || f == Truncate || f == Misdirect || f == Rollback
}

// A Write is what a node does to its disk, in the order in which it does it: a crash may come after each.
type Write string

const (
	Appended Write = "append" // a record, or a snapshot, has been written
	Syncing  Write = "sync"   // an fsync has begun, and what is sent from now on waits for it
	Synced   Write = "synced" // it is done, and nothing that waited for it has left
)

// Writes are all there are.
var Writes = []Write{Appended, Syncing, Synced}
