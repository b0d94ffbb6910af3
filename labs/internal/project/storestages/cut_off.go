package storestages

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
)

// This file has the requests that expose a stale node; see run_cut_off.go in package labs. Each of these transactions
// is the only one of its session.

// firstExtraKey is a number that the window of a range never reaches.
const firstExtraKey = 1_000_000_000

// NewWrite returns an append to a new key of the range of the client's group. The key then has exactly one element. A
// final check reads the key, which reveals the outcome of the append.
func (w *workload) NewWrite(c *labs.Client) any {
	step := w.appendTo(keyName(w.cluster.GroupOf(project.Home(c)).Name, firstExtraKey+len(w.keys)))
	w.keys = append(w.keys, step.Key)
	return Txn{Session: fmt.Sprint("w", step.Value), Number: 1, Ops: []Op{step}}
}

// FollowUps returns nil, because the write suffices for both reads.
func (w *workload) FollowUps(*history.Op) []any { return nil }

// ReadsAfter returns a read-only transaction, and a transaction that only a stale node would abort.
func (w *workload) ReadsAfter(write *history.Op) []any {
	key := write.In.(Txn).Ops[0].Key
	read, step := Op{F: stepRead, Key: key}, w.appendTo(key)
	return []any{
		Txn{Session: fmt.Sprint("r", step.Value), Number: 1, Ops: []Op{read}},
		Txn{Session: fmt.Sprint("w", step.Value), Number: 1, Ops: []Op{read, {F: stepExpect, Key: key, Length: 1}, step}},
	}
}
