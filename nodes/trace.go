package nodes

import "time"

// A Tracer records the activity inside a cluster: messages, timers, disk writes and crashes. A runtime calls it from
// the cluster's event loop, in time order. Tracing must not change a run.
type Tracer interface {
	// Record adds an action and returns its id, or 0 if the action was not kept. It keeps a.Body, which must not change.
	Record(a Action) ActionID
}

// An ActionID identifies an action within one trace. Ids increase from 1, and 0 means no action.
type ActionID uint32

// An Action is one thing that happened at a node or a client.
type Action struct {
	At   time.Duration // since the start of the cluster
	Kind ActionKind
	Node ID // where it happened; for a client, the client or one of its requests (see [Request])
	Peer ID // the other end of a message or a connection

	// Cause is the action that directly caused this action. If Cause is 0 in an action that a node performs, the cause
	// is the last message, timer or boot that the node handled.
	Cause ActionID
	// Ref is a second related action. Each [ActionKind] that uses Ref documents its meaning.
	Ref ActionID

	Name   string // of a timer, a log or a file; the type of a message whose body does not tell it
	Body   any    // of a message, a write or an event: a [Describer], JSON text as json.RawMessage, or a body of the system
	Detail string // a few words for the reader, such as why a message was dropped
}

// An ActionKind says what an [Action] is. The values are saved in trace files.
type ActionKind string

// Actions on messages. A message has one send action, and a receive or drop action for each copy of the message. The
// Cause of a receive or drop is the send.
const (
	ActionSend ActionKind = "send" // Node sends Body to Peer
	// ActionRelease records that a message which waited for an fsync now leaves the node. Its Cause is the send, and
	// Ref is the fsync.
	ActionRelease ActionKind = "release"
	// ActionReceive says that Node handles a message from Peer. Detail is "" unless a fault delayed or duplicated it.
	ActionReceive ActionKind = "receive"
	ActionDrop    ActionKind = "drop"       // Node never handles a message from Peer; Detail says why
	ActionConn    ActionKind = "connection" // Detail is what happened to a connection with Peer: "connected", "reset"
)

// Actions on disks. Action.Name is the name of the log or the file.
const (
	ActionWrite ActionKind = "write" // Body is written, and is not yet durable
	ActionSync  ActionKind = "sync"  // the node requests an fsync
	// ActionSynced records that an fsync is complete. The fsync covers the node's writes with ids up to Ref, either to
	// the file Name or, if Name is "", to all files. Cause is the action that requested the fsync.
	ActionSynced ActionKind = "synced"
	ActionLost   ActionKind = "lost" // the write that is the Cause was discarded; Detail says by what
	ActionFile   ActionKind = "file" // any other operation on a file; Detail says which: "renamed to db"
)

// Parts of the texts in saved traces that readers rely on.
const (
	NotSynced      = "not synced" // starts the Detail of an [ActionLost] whose write no fsync had covered
	Killed         = "killed"     // the Detail of an [ActionCrash] that keeps all written data
	BatchSeparator = "; "         // separates the entries of a batch in Description.Text
	SizeUnit       = "byte"       // a Description.Text that only counts these stands for unreadable data
)

// Actions in the life cycle of a node.
const (
	ActionTimer  ActionKind = "timer"  // the timer Name fires
	ActionBoot   ActionKind = "boot"   // Detail is the [Boot]
	ActionCrash  ActionKind = "crash"  // Detail says how: "killed", "power loss"
	ActionPause  ActionKind = "pause"  // the node handles nothing until it is resumed
	ActionResume ActionKind = "resume" // the pause ends
	ActionSkew   ActionKind = "skew"   // the node's clock is set; Detail says how far off it is, and is "" for a true clock
	ActionClock  ActionKind = "clock"  // the node reads a wall clock that is off; Detail says how far
)

// A Description presents a message, a write or an event to the reader of a trace.
type Description struct {
	Type  string   // what the reader filters by: "MsgApp"
	Text  string   // one line with the fields that matter, without Type and Group: "term 2, entry 57: append A2/l12 5202"
	Group string   // the consensus group or shard that it belongs to, if any
	Keys  []string // the keys that it reads or writes
	// Routine is true if the described action would also occur in an idle system, as a heartbeat does.
	Routine bool
	// Leader is set in an event that reports a new leader of Group.
	Leader ID
	// Body, if not nil, is shown as JSON in place of the described value. Opaque bytes appear in Body in decoded form.
	// A client's request appears with the fields that the client sent, so that the request can be followed through the
	// system.
	Body any
}

// A Describer is a value that describes itself in a trace.
type Describer interface{ Describe() Description }

// A LogRecord is the Body of an [ActionWrite] to a [Log].
type LogRecord struct {
	Log      string
	Number   uint64 // of the record; for a snapshot, of the last record that it replaces
	Snapshot bool
	Data     []byte
	Members  []ID // of the topology, in order; a record may name a node by its position
}
