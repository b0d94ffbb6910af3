package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Txn is a transaction, submitted whole: its Ops are done in order, all or none. Session and Number name it: a session
// has one transaction outstanding, with numbers that rise from 1, and the same number again is the same transaction.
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

	// Of Find alone.
	Low   int64  `json:"low,omitempty" cbor:"6,keyasint,omitempty" doc:"For find, the lowest integer that matches."`
	High  int64  `json:"high,omitempty" cbor:"7,keyasint,omitempty" doc:"For find, the highest integer that matches."`
	Skip  uint32 `json:"skip,omitempty" cbor:"8,keyasint,omitempty" doc:"For find, the number of matching rows to omit at the start."`
	Limit uint32 `json:"limit,omitempty" cbor:"9,keyasint,omitempty" doc:"For find, the maximum number of rows. 0 means no limit."`
}

// F is what an Op does.
type F string

const (
	Read     F = "r"        // the list and the integer at Key
	Append   F = "append"   // Value to the list at Key
	Write    F = "w"        // Value into the integer at Key
	CAS      F = "cas"      // Value into the integer at Key if it is Old, else the transaction aborts
	Transfer F = "transfer" // Value from the integer at Key to that at To, unless Key would fall below zero: then it aborts

	// Find reads by an index, and not by key: of the keys from Key up to To ("": all that follow) those whose integer is
	// from Low to High and not 0, by integer and then by key; without the first Skip, and no more than Limit if that is
	// not 0. All that a transaction with such a step touches has to be in one range.
	Find F = "find"
)

// A Result is what one Op saw: for Read the list and the integer, for Find the rows, otherwise nothing; and under which
// epoch of its range it was done.
type Result struct {
	List  []int64 `json:"list,omitempty" cbor:"1,keyasint,omitempty" doc:"For r, the key's list."`
	Int   int64   `json:"int,omitempty" cbor:"2,keyasint,omitempty" doc:"For r, the key's integer."`
	Epoch uint64  `json:"epoch,omitempty" cbor:"3,keyasint,omitempty" doc:"The epoch of the key's range in which the step ran. A node may always omit this field."`
	Rows  []Row   `json:"rows,omitempty" cbor:"4,keyasint,omitempty" doc:"For find, the matching keys with their integers."`
}

// TxnOK says that a transaction committed; a result for each of its Ops.
type TxnOK struct {
	Results []Result `json:"results" doc:"One result for each step, in order. The result of a step that does not read is an empty object."`
}

// TxnAborted says that a transaction surely did not happen, and never will.
type TxnAborted struct {
	Reason string `json:"reason" doc:"The reason, for people."`
	Cause  Cause  `json:"cause,omitempty" enum:"cas,insufficient_funds,negative_amount,find_spans_ranges,stale_session,timeout,conflict" doc:"Why the transaction aborted. See txn."`
	Key    string `json:"key,omitempty" doc:"For the causes cas and insufficient_funds, the key of the step that failed."`
}

// An ID names a transaction.
type ID struct {
	Session string `json:"session" cbor:"1,keyasint"`
	Number  uint64 `json:"number"  cbor:"2,keyasint"`
}

func (t Txn) id() ID { return ID{t.Session, t.Number} }

// Executed answers a transaction at the leader that has seen it through.
type Executed struct {
	Range   string `json:"range"`
	Request uint64 `json:"request,omitempty"` // Deprecated: replicated.Relayed has one.
	Reply   Reply  `json:"reply"`
}

// A Reply is a transaction's outcome. It aborted if Abort says why.
type Reply struct {
	Results []Result `json:"results,omitempty" cbor:"1,keyasint,omitempty"`
	Abort   string   `json:"abort,omitempty"   cbor:"2,keyasint,omitempty"`
}

// NotLeader answers what leaders of ranges tell each other, where it went to another member.
type NotLeader struct {
	Range   string   `json:"range,omitempty"`
	Group   string   `json:"group,omitempty"`   // Deprecated: replicated.Relayed says who leads a group.
	Leader  nodes.ID `json:"leader,omitempty"`  // as far as is known
	Request uint64   `json:"request,omitempty"` // Deprecated: replicated.Relayed has one.
}

// Moved answers anything that is asked of the wrong range or the wrong group: this is where ranges are.
type Moved struct {
	Places  []Place `json:"places"`
	Request uint64  `json:"request,omitempty"` // Deprecated: replicated.Relayed has one.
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
	Priority    int64  `json:"priority"` // when it began; the older transaction waits for the younger, never the other way round
	Keys        uint64 `json:"keys"`     // how many of the transaction's keys are the participant's: fewer, and it has been split
	Ops         []Op   `json:"ops"`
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
	Mark        uint64   `json:"mark,omitempty"` // of the participant when it prepared: see feed.go
}

// Resolve tells a participant the outcome of an attempt.
type Resolve struct {
	Range       string `json:"range"`
	Coordinator string `json:"coordinator"`
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
	Commit      bool   `json:"commit"`
	Mark        uint64 `json:"mark,omitempty"` // of what it writes
}

// Resolved answers Resolve, once its effect is in the participant's log.
type Resolved struct {
	Range       string `json:"range"` // the coordinator
	Participant string `json:"participant"`
	ID          ID     `json:"id"`
	Attempt     uint64 `json:"attempt"`
}

// Query is a participant that has waited too long: the coordinator aborts the attempt unless it is decided, and answers
// with Resolve.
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
	Epoch uint64 `json:"epoch"` // the range's, until it moves
}

// Ready answers Offer: the group has a leader, and that leader a majority.
type Ready struct {
	Group string `json:"group"`
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
}

// Adopt hands a range over, which nobody owns until it has been adopted: the group owns it from Epoch on.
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

// Digest is evidence: what a replica's state adds up to after the entry at Index. Some go to the leader of the group too.
type Digest struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	Sum   uint64 `json:"sum,string"`

	Records int `json:"records,omitempty"` // of transactions that the group coordinates and has not forgotten
	Kept    int `json:"kept,omitempty"`    // entries of the log that the replica has, and has not cut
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

// Owns is evidence: a group owns the keys From up to To ("": all that follow) as a range, from this epoch on.
type Owns struct {
	Place
	From string `json:"from"`
	To   string `json:"to"`
}

// Sealed is evidence: nobody owns a range until another group does, under this epoch or a higher one.
type Sealed struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// Released is evidence: the group that gave a range up under this epoch knows that another one has it, and has let it go.
type Released struct {
	Range string `json:"range"`
	Epoch uint64 `json:"epoch"`
}

// Crossed is evidence: the leader of a range, or of a status group, was asked for a transaction that is not on its own
// keys alone. So it is about to ask others, or to refuse.
type Crossed struct {
	Range string `json:"range"`
	ID    ID     `json:"id"`
}

// Diverged is evidence: a replica has stopped, since after the entry Index its state added up to Sum and that of a majority
// to Others.
type Diverged = replicated.Diverged
