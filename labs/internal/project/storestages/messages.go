package storestages

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/nodes/wire"
)

// The kinds of step in a transaction.
const (
	stepRead   = "r"
	stepAppend = "append"
	stepExpect = "expect"
)

// Txn requests a transaction.
type Txn struct {
	Session string `json:"session" doc:"The client session. Together with number, it identifies the transaction."`
	Number  int    `json:"number" doc:"The number of the transaction in its session. Numbers start at 1 and increase, possibly with gaps."`
	Ops     []Op   `json:"ops" doc:"The steps, in order. There is at least one."`
}

// An Op is one step of a transaction.
type Op struct {
	F      string `json:"f" enum:"r,append,expect" doc:"The kind of step: r reads the key's list, append adds value to its end, and expect aborts the transaction unless the list has exactly length elements."`
	Key    string `json:"key" doc:"A range name, a slash and a number, such as A/7. Every key starts with an empty list."`
	Value  int64  `json:"value,omitempty" doc:"The integer to append, from 1 to 2^53-1. Only append steps have this field, and they always have it."`
	Length int    `json:"length,omitempty" doc:"The expected length, 1 or more. Only expect steps have this field, and they always have it."`
}

// TxnOK reports that a transaction committed.
type TxnOK struct {
	Results []Result `json:"results" doc:"One object for each step, in order. The result of an append or expect step is the empty object."`
}

// A Result is the result of one step.
type Result struct {
	List []int64 `json:"list,omitempty" doc:"The list that an r step read, with the transaction's own earlier appends. It may be omitted if it is empty."`
}

// TxnAborted reports that the condition of an "expect" step did not hold. The transaction has no effect, and never
// will.
type TxnAborted struct {
	Reason string `json:"reason,omitempty" doc:"Free text for debugging. It is not checked."`
}

// MoveRange requests a new owner for a range.
type MoveRange struct {
	Range string `json:"range" doc:"The range to move. It is always M."`
	To    string `json:"to" doc:"The group that owns the range in the new epoch. The other group owns it in the epoch before."`
	Epoch int    `json:"epoch" doc:"The new epoch. It identifies the move. The range starts in epoch 1, so the first move has epoch 2."`
}

// MoveRangeOK reports that the range has reached the epoch of the move, or a later one.
type MoveRangeOK struct{}

func txnEndpoint() labs.Endpoint {
	return labs.Endpoint{
		About: "Executes the steps in order, as one transaction: all take effect, or none does. The reply is txn_aborted " +
			"if an expect step fails. A transaction with an append step may be sent again with the same session and " +
			"number. It is executed at most once, and its outcome and results never change.",
		Request: Txn{Session: "c1-1", Number: 3, Ops: []Op{
			{F: stepExpect, Key: "A/7", Length: 1}, {F: stepAppend, Key: "A/7", Value: 12}, {F: stepRead, Key: "A/7"},
		}},
		Replies: []any{TxnOK{Results: []Result{{}, {}, {List: []int64{9, 12}}}}, TxnAborted{Reason: "A/7 has 2 elements"}},
		Errors: []labs.ErrorReply{
			{Code: wire.Timeout, When: "The node does not know the outcome. The transaction may have committed, or may commit later."},
			{Code: wire.Unavailable, When: "The node cannot serve the request now. This request has no effect, now or later."},
			{Code: wire.Precondition, When: "The session has already sent a higher number. The reply counts as served. Unlike other definite errors, it allows that another copy of the transaction has committed."},
			{Code: wire.Conflict, When: "The store gave up on the transaction, for example after a conflict. This request has no effect, now or later."},
		},
	}
}

func moveEndpoint() labs.Endpoint {
	return labs.Endpoint{
		About: "Moves a range, with its lists and sessions, to another group. A move is sent again until it is acknowledged, " +
			"and only then is the next move sent. A move to an epoch that the range has already reached changes nothing, " +
			"and is acknowledged.",
		Request: MoveRange{Range: movable, To: "B", Epoch: 2},
		Replies: []any{MoveRangeOK{}},
		Errors:  []labs.ErrorReply{{Code: wire.Timeout, When: "The move is not known to be complete."}},
	}
}

// A txnID identifies a transaction across all requests that carry it.
type txnID struct {
	session string
	number  int
}

func (id txnID) String() string {
	return fmt.Sprintf("transaction %d of session %s", id.number, id.session)
}

func (t Txn) id() txnID { return txnID{t.Session, t.Number} }

func (t Txn) appends() bool {
	return slices.ContainsFunc(t.Ops, func(step Op) bool { return step.F == stepAppend })
}

// appendsTo counts the steps that append to a key.
func appendsTo(key string, steps []Op) (n int) {
	for _, step := range steps {
		if step.F == stepAppend && step.Key == key {
			n++
		}
	}
	return n
}

// ranges returns the sorted names of the ranges that t touches.
func (t Txn) ranges() []string {
	var names []string
	for _, step := range t.Ops {
		name, _, _ := strings.Cut(step.Key, "/")
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// malformed returns why a reply does not fit its request, or "".
func malformed(in, out any) string {
	t, _ := in.(Txn)
	reply, ok := out.(TxnOK)
	if ok && len(reply.Results) != len(t.Ops) {
		return fmt.Sprintf("results must have one object for each step (%d), but has %d", len(t.Ops), len(reply.Results))
	}
	for i, result := range reply.Results {
		if f := t.Ops[i].F; f != stepRead && len(result.List) > 0 {
			return fmt.Sprintf("step %d is an %s step, so its result must be the empty object", i+1, f)
		}
	}
	return ""
}

// rejected reports whether a reply is one of the two refusals that count as served.
func rejected(in, out any) bool {
	_, isTxn := in.(Txn)
	_, aborted := out.(TxnAborted)
	return isTxn && (aborted || isStale(out))
}

// isStale reports whether a reply rejects a transaction because its session has already used a higher sequence number.
func isStale(out any) bool {
	e, isError := out.(wire.Error)
	return isError && e.Code == wire.Precondition
}
