package multimaster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/checker/txn"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// This file translates the store's types for the checkers.

// steps returns the steps of a transaction, or nil if op is not a transaction.
func steps(op *history.Op) []mm.Op {
	t, _ := op.In.(mm.Txn)
	return t.Ops
}

func isTxn(op *history.Op) bool {
	_, ok := op.In.(mm.Txn)
	return ok
}

// keysOf returns the keys that an operation needs. A fence needs one.
func keysOf(op *history.Op) []string {
	return appendKeys(make([]string, 0, 8), op) // keysOf is inlined, so the array can stay on the caller's stack
}

func appendKeys(keys []string, op *history.Op) []string {
	if f, ok := op.In.(mm.Fence); ok {
		return append(keys, f.Range)
	}
	ops := steps(op)
	for i := range ops {
		step := &ops[i]
		keys = append(keys, step.Key)
		if step.F == mm.Transfer {
			keys = append(keys, step.To)
		}
	}
	return keys
}

// results returns the results of a transaction's steps, or nil if they are unknown. If a reply has the wrong number of results,
// all steps get empty ones.
func results(op *history.Op) []mm.Result {
	t, is := op.In.(mm.Txn)
	if op.Outcome != history.OK || !is {
		return nil
	}
	if ok, _ := op.Out.(mm.TxnOK); len(ok.Results) == len(t.Ops) {
		return ok.Results
	}
	return make([]mm.Result, len(t.Ops))
}

// abortedBy reports whether a transaction was aborted for one of these causes.
func abortedBy(op *history.Op, causes ...mm.Cause) bool {
	a, aborted := op.Out.(mm.TxnAborted)
	return aborted && slices.Contains(causes, a.WithCause().Cause)
}

// describe names an operation for a reason: "the move of A1/m1 to group A2 (client c3, 71.250 s)".
func describe(op *history.Op) string {
	what := "analytics query"
	switch in := op.In.(type) {
	case mm.Txn:
		what = "empty transaction"
		if keys := keysOf(op); len(keys) > 0 {
			what = "transaction on key(s) " + judging.List(slices.Compact(slices.Sorted(slices.Values(keys))))
		}
	case mm.Fence:
		what = "fence of range " + in.Range
	case mm.MoveRange:
		what = fmt.Sprintf("move of range %s to group %s", in.Range, in.To)
	case mm.Split:
		what = "split at key " + in.At
	case mm.Lead:
		what = fmt.Sprintf("leadership transfer of group %s to node %s", in.Group, in.Node)
	case mm.Members:
		what = fmt.Sprintf("membership change of %s in group %s", judging.List(slices.Concat(in.In, in.Out)), in.Group)
	case mm.Compact:
		what = "log compaction of group " + in.Group
	case mm.Flip:
		what = "bit flip at key " + in.Key
	}
	return fmt.Sprintf("the %s (client %s, %s)", what, op.Client, judging.Seconds(op.Call))
}

func isList(key string) bool {
	kind := kindOf(key)
	return kind == listKind || kind == tableKind || kind == staleKind || kind == mixedKind
}

// listView returns the steps of a transaction that are on lists.
func listView(op *history.Op) ([]txn.Op, bool) {
	seen := results(op)
	ops := make([]txn.Op, 0, 16)
	for i, step := range steps(op) {
		switch {
		case !isList(step.Key):
		case step.F == mm.Append:
			ops = append(ops, txn.Op{Kind: txn.Append, Key: step.Key, Value: step.Value})
		case step.F == mm.Read && seen == nil:
			ops = append(ops, txn.Op{Kind: txn.Read, Key: step.Key, Unread: true})
		case step.F == mm.Read:
			ops = append(ops, txn.Op{Kind: txn.Read, Key: step.Key, List: seen[i].List})
		}
	}
	return append([]txn.Op(nil), ops...), len(ops) > 0 // the checkers keep the slice, so it has no spare capacity
}

// changesInteger reports whether a step changes the integer of a key, if its transaction commits.
func changesInteger(s mm.Op, key string) bool {
	return s.Key == key && (s.F == mm.Write || s.F == mm.CAS) || s.F == mm.Transfer && (s.Key == key || s.To == key)
}

// valueAfter returns the integer of a key after some steps, if it was v before them and all their conditions hold.
func valueAfter(ops []mm.Op, key string, v int64) int64 {
	for _, s := range ops {
		switch {
		case !changesInteger(s, key):
		case s.F != mm.Transfer:
			v = s.Value
		case s.Key != key:
			v += s.Value
		case s.To != key:
			v -= s.Value
		}
	}
	return v
}

// failedCompare returns the compare-and-set that aborted a transaction. ok is false unless the abort shows that the
// key held another value before the transaction. A later step on the key may instead have failed on the transaction's
// own writes.
func failedCompare(op *history.Op) (cas mm.Op, ok bool) {
	a, aborted := op.Out.(mm.TxnAborted)
	if !aborted || op.Outcome != history.Failed {
		return cas, false
	}
	a = a.WithCause()
	ops := steps(op)
	first := slices.IndexFunc(ops, func(s mm.Op) bool { return changesInteger(s, a.Key) })
	if a.Cause != mm.CauseCAS || first < 0 || kindOf(a.Key) == rowKind {
		return cas, false
	}
	return ops[first], ops[first].F == mm.CAS && !hasStep(ops[first+1:], mm.CAS, a.Key)
}

// cellView splits a transaction into one operation per list, register, mixed key and doctor. A failed compare-and-set
// counts as an observation that the value differed.
func cellView(op *history.Op) []linear.Op {
	if step, ok := failedCompare(op); ok {
		look := linear.CellStep{Do: linear.CompareInt, Old: step.Old, Value: step.Value}
		refused := linear.From(op, linear.CellIn{Key: step.Key, Steps: []linear.CellStep{look}}, []linear.CellResult{{Known: true}})
		refused.Outcome = history.OK
		return []linear.Op{refused}
	}
	parts, outs := make([]linear.CellIn, 0, readMost), make([][]linear.CellResult, 0, readMost) // on the stack
	seen := results(op)
	var firstSteps []linear.CellStep // most parts have one step, so these share two arrays
	var firstResults []linear.CellResult
	add := func(key string, do linear.CellStep, saw linear.CellResult) {
		at := slices.IndexFunc(parts, func(in linear.CellIn) bool { return in.Key == key })
		if at < 0 {
			at = len(parts)
			if at == 0 {
				most := len(keysOf(op))
				firstSteps, firstResults = make([]linear.CellStep, most), make([]linear.CellResult, most)
			}
			parts = append(parts, linear.CellIn{Key: key, Steps: firstSteps[at : at : at+1]})
			outs = append(outs, firstResults[at:at:at+1])
		}
		parts[at].Steps, outs[at] = append(parts[at].Steps, do), append(outs[at], saw)
	}
	for i, step := range steps(op) {
		kind := kindOf(step.Key)
		if kind == accountKind || kind == rowKind || kind == memoryKind {
			continue
		}
		var do linear.CellStep
		var saw linear.CellResult
		switch step.F {
		case mm.Read:
			do.Do = linear.ReadInt
			if kind == mixedKind {
				do.Do = linear.ReadBoth
			} else if isList(step.Key) {
				do.Do = linear.ReadList
			}
			if seen != nil {
				saw = linear.CellResult{Known: true, List: seen[i].List, Int: seen[i].Int}
			}
		case mm.Append:
			do = linear.CellStep{Do: linear.AppendList, Value: step.Value}
		case mm.Write:
			do = linear.CellStep{Do: linear.WriteInt, Value: step.Value}
		case mm.CAS:
			do = linear.CellStep{Do: linear.CompareInt, Old: step.Old, Value: step.Value, Guard: true}
		case mm.Transfer:
			do = linear.CellStep{Do: linear.AddInt, Value: -step.Value, Guard: true}
		}
		add(step.Key, do, saw)
		if step.F == mm.Transfer {
			add(step.To, linear.CellStep{Do: linear.AddInt, Value: step.Value}, saw)
		}
	}
	list := make([]linear.Op, len(parts))
	for i := range parts {
		list[i] = linear.From(op, parts[i], outs[i])
	}
	return list
}

// bankView returns a view that extracts the balances from a read of all accounts of a bank. Each bank has its own currency,
// named after its first account.
func bankView(banks [][]string) func(*history.Op) ([]checker.Balance, bool) {
	byFirst := map[string][]string{}
	for _, accounts := range banks {
		byFirst[accounts[0]] = accounts
	}
	return func(op *history.Op) ([]checker.Balance, bool) {
		ops, seen := steps(op), results(op)
		if len(seen) == 0 {
			return nil, false
		}
		accounts := byFirst[ops[0].Key]
		if len(accounts) != len(ops) {
			return nil, false
		}
		var balances []checker.Balance
		for i, step := range ops {
			if step.F != mm.Read || step.Key != accounts[i] {
				return nil, false
			}
			balances = append(balances, checker.Balance{Account: step.Key, Currency: accounts[0], Amount: seen[i].Int})
		}
		return balances, true
	}
}

// A ward is a pair of doctors, at least one of whom must be on call.
type ward struct {
	first, second string
	off           [2]bool
}

// wardView returns both doctors of a pair, read together.
func wardView(op *history.Op) (ward, bool) {
	ops, seen := steps(op), results(op)
	if seen == nil || len(ops) != 2 || ops[0].F != mm.Read || ops[1].F != mm.Read {
		return ward{}, false
	}
	a, b := ops[0].Key, ops[1].Key
	if kind := kindOf(a); kind != doctorKind && kind != farKind || kindOf(b) != kind {
		return ward{}, false
	}
	if number(a)%2 != 0 || number(b) != number(a)+1 {
		return ward{}, false // two doctors of different pairs, in the final reads
	}
	return ward{a, b, [2]bool{seen[0].Int == 1, seen[1].Int == 1}}, true
}

func (w ward) covered() error {
	if w.off[0] && w.off[1] {
		return fmt.Errorf("%s and %s are both off call", w.first, w.second)
	}
	return nil
}

// number returns the number at the end of a key.
func number(key string) int {
	_, rest, _ := strings.Cut(key, "/")
	n, _ := strconv.Atoi(rest[1:]) // the function key made the key
	return n
}
