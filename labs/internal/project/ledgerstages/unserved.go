package ledgerstages

import (
	"maps"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
)

// This file finds kinds of request that a node never serves, such as unbalanced payments. A1 and R1 tolerate 10% of
// unserved requests, and tell requests apart only by their type. The guarantee about a kind would only lack samples.

// The number of requests of one kind that must go unserved in fault-free periods for a violation. One node of several often
// gets only a few requests of a kind in the whole run, and those may all be among the failures that A1 and R1 tolerate.
const (
	leastUnserved       = 3
	leastUnservedAtNode = 5
)

// A requestKind is a class of requests for which the handouts prescribe a reply.
type requestKind struct {
	name string // a plural noun phrase
	has  func(*history.Op) bool
}

// neverServed returns a violation if the cluster, or one of its nodes, served no request of one of the kinds in the whole
// run, although it got enough of them while no fault was active.
func (b *book) neverServed(kinds ...requestKind) (_ history.Result, found bool) {
	const cluster = "the cluster"
	for _, kind := range kinds {
		served, unserved := map[string]bool{}, map[string][]int{} // by node, and for the cluster
		for i := range b.h.Ops {
			op := &b.h.Ops[i]
			if !kind.has(op) {
				continue
			}
			for _, scope := range []string{cluster, op.Node} {
				if op.Outcome == history.OK || rejected(op.In, op.Out) {
					served[scope] = true
				} else if op.ClientFault == "" && op.Phase != history.Final && !b.nearFault(op) {
					unserved[scope] = append(unserved[scope], i)
				}
			}
		}
		for _, scope := range slices.Backward(slices.Sorted(maps.Keys(unserved))) { // the cluster is first
			ops := unserved[scope]
			if served[scope] || len(ops) < leastUnserved || scope != cluster && len(ops) < leastUnservedAtNode {
				continue
			}
			first, last := &b.h.Ops[ops[0]], &b.h.Ops[ops[len(ops)-1]]
			got := "no reply"
			if first.Out != nil {
				got = project.Text(first.Out)
			}
			return history.Refuted(ops[:leastUnserved],
				"%s served none of the %s, although %d were sent while no fault was active; at %s, %s got %s",
				scope, kind.name, len(ops), judging.Seconds(first.Call), project.Text(first.In), got).
				Late(first.Call-afterFault, last.Return, 0), true
		}
	}
	return history.Result{}, false
}

// requestsWhere returns the kind of the requests of the type Request that pass a test.
func requestsWhere[Request any](name string, test func(Request, *history.Op) bool) requestKind {
	return requestKind{name, func(op *history.Op) bool {
		in, ok := op.In.(Request)
		return ok && test(in, op)
	}}
}

func unbalancedPayments() requestKind {
	return requestsWhere("unbalanced payments", func(in Pay, _ *history.Op) bool { return sum(in.Legs) != 0 })
}

func (b *book) unusedAccounts() requestKind {
	return requestsWhere("reads of an unused account", func(in GetBalance, op *history.Op) bool {
		return b.journalAt(op).balances[in.Account] == nil
	})
}

func (b *book) heldAccounts() requestKind {
	return requestsWhere("reads of a held account", func(in GetBalance, op *history.Op) bool {
		size := b.seenBefore(op).size
		if out, ok := op.Out.(Balance); ok && op.Outcome == history.OK {
			size = out.Size
		}
		return b.journalAt(op).isHeld(in.Account, size)
	})
}

func (b *book) pastTheEnd() requestKind {
	return requestsWhere("reads past the end of the journal", func(in GetEntries, op *history.Op) bool {
		return in.First > len(b.journalAt(op).rows)
	})
}

// retries returns the kind of the payments that repeat a finished payment.
func (b *book) retries() requestKind {
	return requestsWhere("retries of a payment", func(in Pay, op *history.Op) bool {
		final := b.journalAt(op).final[in.Key]
		return final != nil && final.Index < b.seenBefore(op).size && slices.Equal(final.Legs, in.Legs)
	})
}

func (b *book) conflicts() requestKind {
	return requestsWhere("payments with a known key and other legs", func(in Pay, op *history.Op) bool {
		owner := b.journalAt(op).first[in.Key]
		return owner != nil && sum(in.Legs) == 0 && !slices.Equal(owner.Legs, in.Legs)
	})
}

func (b *book) unknownReceipts() requestKind {
	return requestsWhere("requests for the receipt of an unknown key", func(in GetReceipt, op *history.Op) bool {
		return b.journalAt(op).final[in.Key] == nil
	})
}
