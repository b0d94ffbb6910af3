package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Txn is a transaction, submitted whole. Its Ops run in order and atomically. Session and Number identify it: a session has
// one transaction outstanding at a time, numbers rise from 1, and a retry repeats the number and the steps.
type Txn struct {
	Session string `json:"session" doc:"The name of the client's session."`
	Number  uint64 `json:"number" doc:"The number of the transaction in its session. Numbers rise from 1."`
	Ops     []Op   `json:"ops" doc:"The steps, in order. There may be none."`
}

// An Op is one step of a program. A key holds a list and an integer, both empty at first.
type Op struct {
	F     F      `json:"f" cbor:"1,keyasint" enum:"r,append,w,cas,transfer,find" doc:"The operation."`
	Key   string `json:"key" cbor:"2,keyasint" doc:"The key. For transfer it is the source, and for find the first key of the span."`
	To    string `json:"to,omitempty" cbor:"3,keyasint,omitempty" doc:"For transfer, the destination. For find, the key before which the span ends; empty means no end."`
	Value int64  `json:"value,omitempty" cbor:"4,keyasint,omitempty" doc:"The value to append, write or set, or the amount to transfer."`
	Old   int64  `json:"old,omitempty" cbor:"5,keyasint,omitempty" doc:"For cas, the expected integer."`

	// Only Find uses the following fields.
	Low   int64  `json:"low,omitempty" cbor:"6,keyasint,omitempty" doc:"For find, the lowest integer that matches."`
	High  int64  `json:"high,omitempty" cbor:"7,keyasint,omitempty" doc:"For find, the highest integer that matches."`
	Skip  uint32 `json:"skip,omitempty" cbor:"8,keyasint,omitempty" doc:"For find, the number of matching rows to omit at the start."`
	Limit uint32 `json:"limit,omitempty" cbor:"9,keyasint,omitempty" doc:"For find, the maximum number of rows. 0 means no limit."`
}

// F is the operation of an Op.
type F string

const (
	Read     F = "r"        // reads the list and the integer at Key
	Append   F = "append"   // appends Value to the list at Key
	Write    F = "w"        // sets the integer at Key to Value
	CAS      F = "cas"      // sets the integer at Key to Value if it is Old; otherwise the transaction aborts
	Transfer F = "transfer" // moves Value from the integer at Key to that at To; aborts if Key would fall below zero

	// Find is a predicate read through an index. It returns the keys in [Key, To) whose integer is in [Low, High] and not 0,
	// sorted by integer and then by key. An empty To means no upper bound. It omits the first Skip rows, and returns at most
	// Limit rows unless Limit is 0. A transaction with a Find step must lie entirely in one range.
	Find F = "find"
)

// A Result is the result of one Op: the list and the integer for Read, the rows for Find, and no value otherwise. It also holds
// the epoch of the range in which the Op ran.
type Result struct {
	List  []int64 `json:"list,omitempty" cbor:"1,keyasint,omitempty" doc:"For r, the key's list."`
	Int   int64   `json:"int,omitempty" cbor:"2,keyasint,omitempty" doc:"For r, the key's integer."`
	Epoch uint64  `json:"epoch,omitempty" cbor:"3,keyasint,omitempty" doc:"The epoch of the key's range in which the step ran. A node may always omit this field."`
	Rows  []Row   `json:"rows,omitempty" cbor:"4,keyasint,omitempty" doc:"For find, the matching keys with their integers."`
}

// TxnOK reports that a transaction committed. It has one result per Op.
type TxnOK struct {
	Results []Result `json:"results" doc:"One result for each step, in order. The result of a step that does not read is an empty object."`
}

// TxnAborted reports that a transaction has definitely not taken effect, and never will.
type TxnAborted struct {
	Reason string `json:"reason" doc:"The reason, for people."`
	Cause  Cause  `json:"cause,omitempty" enum:"cas,insufficient_funds,negative_amount,find_spans_ranges,stale_session,timeout,conflict,overflow,reused_number,limit" doc:"Why the transaction aborted. See txn."`
	Key    string `json:"key,omitempty" doc:"For the causes cas and insufficient_funds, the key of the step that failed. For overflow, the destination."`
}

// An ID names a transaction.
type ID struct {
	Session string `json:"session" cbor:"1,keyasint"`
	Number  uint64 `json:"number"  cbor:"2,keyasint"`
}

func (t Txn) id() ID { return ID{t.Session, t.Number} }

// Executed is the leader's reply to a transaction that it has run to completion.
type Executed struct {
	Range string `json:"range"`
	Reply Reply  `json:"reply"`
}

// A Reply is a transaction's outcome. If Abort is not empty, the transaction aborted and Abort is the reason.
type Reply struct {
	Results []Result `json:"results,omitempty" cbor:"1,keyasint,omitempty"`
	Abort   string   `json:"abort,omitempty"   cbor:"2,keyasint,omitempty"`
}

// NotLeader is the reply to a message between range leaders that reached a member which does not lead the range.
type NotLeader struct {
	Range  string   `json:"range,omitempty"`
	Leader nodes.ID `json:"leader,omitempty"` // as far as is known

	Place Place `json:"place,omitzero"` // of Range; the receiver may know only a former owner
}

// Moved is the reply to any request sent to the wrong range or group. It lists the current locations of ranges.
type Moved struct {
	Places []Place `json:"places"`

	Lacks string `json:"lacks,omitempty"` // the range of the two-phase commit message that the sender could not handle
}

// A Place is the group that owns a range in an epoch.
type Place struct {
	Range string `json:"range" cbor:"1,keyasint"`
	Epoch uint64 `json:"epoch" cbor:"2,keyasint"`
	Group string `json:"group" cbor:"3,keyasint"`
}

// Prepare asks a participant to lock its part of a transaction. Attempts count from 1: one that met a conflict is tried
// again under the same Priority.
type Prepare struct {
	Range       string `json:"range"`
	Coordinator string `json:"coordinator"` // a range or status group
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
	Priority    int64  `json:"priority"` // its start time; an older transaction waits for a younger one, never the reverse
	Keys        uint64 `json:"keys"`     // number of keys expected in the participant; if it holds fewer, it has been split
	Ops         []Op   `json:"ops"`

	Place Place `json:"place,omitzero"` // of Coordinator, so that the vote need not retrace its moves
}

// A Vote answers Prepare. Results are of the Ops that lie in the participant, zero for the others.
type Vote struct {
	Range       string   `json:"range"` // the coordinator
	Participant string   `json:"participant"`
	ID          ID       `json:"id"`
	Attempt     uint64   `json:"attempt"`
	Yes         bool     `json:"yes"`
	Conflict    bool     `json:"conflict,omitempty"` // no, but another attempt may succeed
	Reason      string   `json:"reason,omitempty"`
	Results     []Result `json:"results,omitempty"`
	Mark        uint64   `json:"mark,omitempty"` // the participant's mark when it prepared; see feed.go

	// Places has the ranges for the next attempt, if the participant has been split. A separate message could arrive after
	// the coordinator has chosen that attempt's participants.
	Places []Place `json:"places,omitempty"`
}

// Resolve tells a participant the outcome of an attempt.
type Resolve struct {
	Range       string `json:"range"`
	Coordinator string `json:"coordinator"`
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
	Commit      bool   `json:"commit"`
	Mark        uint64 `json:"mark,omitempty"` // the mark of the transaction's writes
}

// Resolved answers Resolve, once its effect is in the participant's log.
type Resolved struct {
	Range       string `json:"range"` // the coordinator
	Participant string `json:"participant"`
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
}

// Query is sent by a participant that has waited too long for an outcome. The coordinator aborts the attempt unless it is
// decided, and replies with Resolve.
type Query struct {
	Range       string `json:"range"` // the coordinator
	Participant string `json:"participant"`
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
}

// Offer asks the leader of a group whether it could take a range over now.
type Offer struct {
	Group string `json:"group"`
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"` // the range's epoch before the move

	Bytes int `json:"bytes,omitempty"` // the range's size for the quota
}

// Ready is the reply to Offer. It means that the group has a leader that can reach a majority.
type Ready struct {
	Group string `json:"group"`
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
}

// Adopt hands a sealed range to a group, which owns it from Epoch on. Until it is adopted, the range has no owner.
type Adopt struct {
	Group string `json:"group"`
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
	State []byte `json:"state"`
}

// Adopted answers Adopt, once the range is in the new owner's log.
type Adopted struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
}

// Digest is evidence: the checksum of a replica's state after the entry at Index. Some are also sent to the group's leader.
type Digest struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	Sum   uint64 `json:"sum,string"`

	Records int `json:"records,omitempty"` // number of transaction records that the group still holds
	Kept    int `json:"kept,omitempty"`    // number of log entries that the replica has not compacted
}

// Locked is evidence: from here on the keys are locked by a prepared transaction, until Unlocked.
type Locked struct {
	Range       string   `json:"range"`
	Coordinator string   `json:"coordinator"`
	ID          ID       `json:"id"`
	Attempt     uint64   `json:"attempt"`
	Keys        []string `json:"keys"`
}

// Unlocked is evidence: the end of Locked.
type Unlocked struct {
	Range   string `json:"range"`
	ID      ID     `json:"id"`
	Attempt uint64 `json:"attempt"`
}

// Owns is evidence: from this epoch on, a group owns the keys [From, To) as a range. An empty To means no upper bound.
type Owns struct {
	Place
	From string `json:"from"`
	To   string `json:"to"`
}

// Sealed is evidence: a range has no owner until another group adopts it, under this epoch or a higher one.
type Sealed struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// Released is evidence: the group that sealed a range under this epoch knows that it was adopted, and has dropped its data.
type Released struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
}

// Crossed is evidence: the leader of a range or status group received a transaction with keys that it does not hold. It is
// about to contact other ranges, or to reject the transaction.
type Crossed struct {
	Range string `json:"range"`
	ID    ID     `json:"id"`
}

// Diverged is evidence: a replica has stopped because, after the entry at Index, its checksum was Sum and a majority's was
// Others.
type Diverged = replicated.Diverged
