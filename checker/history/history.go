// Package history defines the record of a run, and its file formats. The record has the operations, the windows in which
// faults were active, and the events that nodes emitted. The package checks nothing, and knows nodes and faults only by name.
package history

import "time"

// An Outcome says whether an operation took effect, as far as its client knows.
type Outcome string

const (
	OK      Outcome = "ok"      // it took effect between Call and Return, with the result Out
	Failed  Outcome = "failed"  // it definitely did not take effect and never will; used only if provable
	Unknown Outcome = "unknown" // it may have taken effect, may do so later, or may never do so
)

// A Phase is a part of a run.
type Phase string

const (
	WarmUp   Phase = "warm-up"
	Safety   Phase = "safety"   // load with faults
	Recovery Phase = "recovery" // load without faults
	Final    Phase = "final"    // final reads of everything by every client
)

// An Op is one operation of one client: a request and its outcome. Times are relative to the start of the cluster.
type Op struct {
	Index  int    // its position in History.Ops, which is in call order
	Client string // the caller, with one operation at a time; renamed after an unknown outcome: c3, then c3.1
	Node   string // the node that it was last sent to
	Region string // the client's home region

	In  any // the request, one of the system's body types
	Out any // the reply; nil if there was none

	Call    time.Duration
	Return  time.Duration // when the reply arrived or the client gave up; an unknown operation may take effect later
	Outcome Outcome
	Phase   Phase

	Late *LateReply // nil unless a node replied after the client had stopped waiting for that node

	// ClientFault is the form of the fault "client" that changed where the client sent the request or how long it waited,
	// "manual" for a person's request in JSON, "cut-off" for an extra request of a course stage, or "". The system is not to
	// blame if such an operation is slow or unanswered.
	ClientFault string
}

// A LateReply is a reply with a definite outcome that the client ignored, because its request to the node had timed out.
// The client never acted on the reply, but the reply is still a claim of the system.
type LateReply struct {
	Node string
	Out  any
	At   time.Duration
}

// Before reports whether a ended before b started, so that real time orders them. Operations that meet at an instant overlap,
// unless they belong to the same client. A client has one operation at a time, so the one with the lower Index then comes
// first.
func (a *Op) Before(b *Op) bool {
	switch {
	case a.Outcome == Unknown:
		return false
	case a.Return == b.Call:
		return a.Client == b.Client && a.Client != "" && a.Index < b.Index
	}
	return a.Return < b.Call
}

// An Event is a record that a node emitted as evidence for the checkers.
type Event struct {
	At    time.Duration
	Node  string
	Event any
}

// A Link is one direction of the network path between two nodes.
type Link struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// A Window records when one fault was actually active, and what it affected.
type Window struct {
	Kind  string        `json:"kind"`            // "partition"
	Form  string        `json:"form,omitempty"`  // its extent: "region", "minority"
	Start time.Duration `json:"start_ns"`        // since the start of the cluster
	End   time.Duration `json:"end_ns"`          // when it was healed, or when the long delays that it caused had passed
	Nodes []string      `json:"nodes,omitempty"` // the nodes that it targeted
	Down  []string      `json:"down,omitempty"`  // nodes that were killed or paused
	Cuts  []Link        `json:"cuts,omitempty"`  // links that were cut, at least some of the time
	Hurts []Link        `json:"hurts,omitempty"` // links that were slow or lossy
	Role  string        `json:"role,omitempty"`  // the role that Nodes were chosen by
	Step  string        `json:"step,omitempty"`  // the protocol step that triggered it: "adopt from a1 to c2"
	Took  bool          `json:"took"`            // it took effect; false: it was never injected, or hit nothing
	Why   string        `json:"why,omitempty"`   // why it did not take effect
	Idle  bool          `json:"idle,omitempty"`  // it did not take effect because it met no packet, by chance

	// A run folder has the next three fields only in the text of Why.
	Unread    []string `json:"-"` // the targets of an HTTP fault that hit nothing, and that got only other protocols
	Missed    []string `json:"-"` // the targets at which a fault that took effect hit no request or connection
	Requested bool     `json:"-"` // the admin operation was sent to the system, and did not complete

	// Injecting and healing a fault takes time on real networks and processes. In that time the fault may or may not have an
	// effect.
	Struck  time.Duration `json:"struck_ns,omitempty"`  // when it was fully injected; 0: at Start
	Healing time.Duration `json:"healing_ns,omitempty"` // when its healing started; 0: at End

	// Undone is when this membership change or abandoned admin operation was known to be undone. 0 means at End. The
	// change may have an effect until then, even if it was never acknowledged and Took is false.
	Undone time.Duration `json:"undone_ns,omitempty"`

	// UndoUntil is when lab stopped requesting the undo of this admin operation, if that was over a second after End.
	UndoUntil time.Duration `json:"undo_until_ns,omitempty"`
	// UndoGroup is the group or range that the undo targeted. It is set only together with UndoUntil.
	UndoGroup string `json:"undo_group,omitempty"`

	// FsyncDelay is the time that a slow disk added to every fsync. It is 0 for other faults, and in runs that did not record it.
	FsyncDelay time.Duration `json:"fsync_delay_ns,omitempty"`

	// Stopped has the time at which a full or failing disk stopped each node of Down. A node stops at its next fsync, so a
	// node that outlasted the fault is absent. The map is nil for other faults, and in runs that did not record it.
	Stopped map[string]time.Duration `json:"stopped_ns,omitzero"`

	// The next fields give the strength of other faults. They too are 0 in runs that did not record them.
	ClockOffset   time.Duration `json:"clock_offset_ns,omitempty"` // added to the clocks of Nodes
	ClockDriftPPM int           `json:"clock_drift_ppm,omitempty"` // added to their rates
	LinkDelay     time.Duration `json:"link_delay_ns,omitempty"`   // the one-way delay plus jitter of the links in Hurts
	LossPerMille  int           `json:"loss_per_mille,omitempty"`  // the share of their messages that is lost or corrupted
	Every         time.Duration `json:"every_ns,omitempty"`        // the period with which the fault is switched on and off

	// Types, unless it is empty, lists the only types of message that the fault hit on the links in Hurts.
	Types []string `json:"types,omitempty"`

	// Thin means that the load was reduced during the fault, except around the start and the end of any fault.
	Thin bool `json:"thin,omitempty"`
	// Backoff is how long after End a user's system may still wait to retry, because the outage was long.
	Backoff time.Duration `json:"backoff_ns,omitempty"`

	// Failed means that a step of a user-defined fault failed. Why has the error.
	Failed bool `json:"failed,omitempty"`
	// Permanent lists the members that the fault left down or cut off for the rest of the run.
	Permanent []string `json:"permanent,omitempty"`
}

// Flapping is the form of a partition that is not [Window.Steady].
const Flapping = "flapping"

// Felt returns the window, extended to the time in which an unacknowledged admin operation may have an effect.
func (w Window) Felt() Window {
	if w.Undone > 0 {
		w.Took, w.End = true, w.Undone
	}
	return w
}

// EffectEnd returns when the fault last affected its nodes. That is after End if a membership change was undone late, or if
// an fsync outlasted the heal.
func (w Window) EffectEnd() time.Duration {
	if w.Surely().End+w.FsyncDelay <= w.End { // End already includes the last fsync
		return w.Felt().End
	}
	return w.Felt().End + w.FsyncDelay // the heal may have taken effect as late as End
}

// Steady reports whether the fault stayed on for its whole window. A periodic fault is switched off after half a period.
func (w Window) Steady() bool {
	return w.Form != Flapping && (w.Every == 0 || w.End-w.Start <= w.Every/2)
}

// Surely returns the part of the window in which the fault was definitely active: it excludes the time spent injecting
// and healing the fault. Use it to check behaviour that is forbidden during a fault. To check behaviour that must
// continue despite a fault, use the whole window.
func (w Window) Surely() Window {
	if w.Struck > 0 {
		w.Start = w.Struck
	}
	if w.Healing > 0 {
		w.End = w.Healing
	}
	return w
}

// A Stall is a period in which the machine was overloaded: the lab was suspended, or a node waited for a processor. The stall
// alone may explain delays in that period. The simulator has no stalls.
type Stall struct {
	Start time.Duration `json:"start_ns"` // since the start of the cluster
	End   time.Duration `json:"end_ns"`
}

// Carried is the total number of messages that nodes had sent to other nodes by a given time.
type Carried struct {
	At       time.Duration `json:"at_ns"` // since the start of the cluster
	Messages uint64        `json:"messages"`
}

// A DiskSize is the total size of a node's files and of their names at one time, as the runtime measured it.
type DiskSize struct {
	At    time.Duration `json:"at_ns"` // since the start of the cluster
	Node  string        `json:"node"`
	Bytes int64         `json:"bytes"`
}

// A LongLog is a measurement of a Raft log on a node's simulated disk, at a time when it held unusually many entries.
type LongLog struct {
	At            time.Duration `json:"at_ns"` // since the start of the cluster
	Node          string        `json:"node"`
	Group         string        `json:"group"`
	First         uint64        `json:"first"`       // the number of its first record, which each compaction raises
	Entries       int           `json:"entries"`     // the committed entries
	NewerBytes    int           `json:"newer_bytes"` // the size of the newer half of those entries
	SnapshotBytes int           `json:"snapshot_bytes"`
}

// A Member is a node and its location.
type Member struct {
	ID     string `json:"id"`
	Region string `json:"region"`
	Zone   string `json:"zone"`
}

// A History is the complete record of one run. Ops are in call order. Events and Windows are in time order.
type History struct {
	Members []Member
	Ops     []Op
	Events  []Event
	Windows []Window
	Stalls  []Stall       // in time order, without overlaps
	Carried []Carried     // once per second in the recovery phase, if the cluster counts messages
	Disks   []DiskSize    // once per second in the recovery phase and at the end, if the lab measures disks
	Logs    []LongLog     // once per second, in the simulator
	Healed  time.Duration // when the last fault was healed and the recovery phase started
	End     time.Duration // when the run ended

	// Admin has the admin requests of the nemesis in call order, one for each attempt. They overlap, and have their own
	// indexes, so a [Result] cannot cite them in Ops.
	Admin []Op

	// Leaders has, by Raft group, the last time at which the group had a leader that commits. A group that never had one
	// is absent. The map is nil if the run has no such measurement.
	Leaders map[string]time.Duration

	// Brief means that the caller needs only the verdict if a guarantee holds. A checker may then omit Evidence that is
	// expensive to compute, and sets Result.Brief if it does.
	Brief bool

	// Confirm, if not nil, asks checkers of linearizability to have Porcupine repeat their checks, and collects its results.
	Confirm *Confirmation
}
