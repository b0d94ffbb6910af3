package checker

import (
	"fmt"
	"slices"
	"sync"

	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
)

// Transactions extracts the list-append or register transactions of a history once, and caches them and their analyses for
// all checkers that share the pointer. It is safe for concurrent use.
type Transactions struct {
	// View returns an operation's steps in program order: its appends (the attempted ones if the outcome is unknown), and the
	// reads that returned a result. ok is false if the operation is not a transaction.
	View func(op *history.Op) (ops []txn.Op, ok bool)

	mu      sync.Mutex
	of      *history.History
	txns    []txn.Txn
	lists   *lists
	reports map[string]txn.Report
}

// all returns the transactions of h in the order of call.
func (t *Transactions) all(h *history.History) []txn.Txn {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.read(h)
	return t.txns
}

func (t *Transactions) read(h *history.History) {
	if t.of == h {
		return
	}
	t.of, t.txns, t.lists, t.reports = nil, nil, nil, map[string]txn.Report{} // stays empty if View panics
	for i := range h.Ops {
		op := &h.Ops[i]
		if ops, ok := t.View(op); ok {
			if len(t.txns) == cap(t.txns) { // extrapolate, because append would copy a long slice many times
				t.txns = slices.Grow(t.txns, 256+len(t.txns)*(len(h.Ops)-i)/(i+1))
			}
			t.txns = append(t.txns, txn.Txn{Index: op.Index, Client: op.Client, Ops: ops, Call: op.Call, Return: op.Return, Outcome: op.Outcome})
		}
	}
	t.of = h
}

// index returns the cached per-key index of h.
func (t *Transactions) index(h *history.History) *lists {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.read(h)
	if t.lists == nil {
		t.lists = newLists(t.txns)
	}
	return t.lists
}

// report returns the cached report of checker/txn for h and opts.
func (t *Transactions) report(h *history.History, opts txn.Options) txn.Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.read(h)
	key := fmt.Sprintf("%v", opts)
	r, known := t.reports[key]
	if !known {
		r = txn.Check(t.txns, opts)
		t.reports[key] = r
	}
	return r
}

// Isolation judges transactions by the consistency models of checker/txn.
type Isolation struct {
	Of      *Transactions
	Options txn.Options // the zero value checks strict serializability
	AtLeast int         // committed transactions that a pass needs; 0: 50
}

// Check judges all of h.
func (c Isolation) Check(h *history.History) history.Result {
	opts := c.Options
	opts.Brief = opts.Brief || h.Brief
	report := c.Of.report(h, opts)
	committed := 0
	for _, t := range c.Of.all(h) {
		if t.Outcome == history.OK {
			committed++
		}
	}
	r := report.Result()
	if r.Verdict == history.Pass {
		r = r.Summarized("%s", plural.Count(committed, "acknowledged transaction"))
	}
	r.Evidence = map[string]any{
		"committed": committed, "anomalies": report.Counts, "holds": report.Holds, "broken": report.Broken}
	if report.Brief {
		r.Brief, r.Evidence = true, nil
	}
	if r.Verdict == history.Fail {
		r.Picture = report.Picture
	}
	if least := or(c.AtLeast, 50); r.Verdict == history.Pass && committed < least {
		r = r.Because(cause.FewSamples)
		r.Reason = fmt.Sprintf("only %s committed; the minimum is %d", plural.Count(committed, "transaction"), least)
	}
	if r.Verdict == history.Pass && !slices.ContainsFunc(c.Of.all(h), readsOthers) {
		return nothingObserved()
	}
	return r
}
