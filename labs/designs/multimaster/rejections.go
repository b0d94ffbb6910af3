package multimaster

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/nemesis"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

// contention is how long before an aborted transaction another one may have ended and still have caused the conflict.
const contention = 3 * time.Second

// caused judges O16.
func (j *judge) caused(h *history.History) history.Result {
	c := j.causesIn(h)
	aborts := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		no, is := op.Out.(mm.TxnAborted)
		if !is || !isTxn(op) {
			continue
		}
		aborts++
		if why := c.missingCause(op, no.WithCause()); why != "" {
			return history.Refuted([]int{i}, "%s was aborted with the reason %q, but %s", describe(op), no.Reason, why)
		}
	}
	return history.Passed("%s had a valid cause, such as a failed condition, a conflict or a fault",
		plural.Count(aborts, "abort"))
}

// causes holds the facts of a history that can explain an abort.
type causes struct {
	*judge
	h        *history.History
	moves    map[string][]movement
	stores   map[string][]store       // by key, without those of aborted transactions
	sessions map[string][]*history.Op // the transactions of each session, sorted by number
}

// A store is a step that sets the integer of a key, if its transaction commits.
type store struct {
	op    *history.Op
	value int64
}

func (j *judge) causesIn(h *history.History) causes {
	c := causes{j, h, movements(h), map[string][]store{}, map[string][]*history.Op{}}
	for i := range h.Ops {
		op := &h.Ops[i]
		t, is := op.In.(mm.Txn)
		if !is {
			continue
		}
		c.sessions[t.Session] = append(c.sessions[t.Session], op)
		for _, s := range t.Ops {
			if (s.F == mm.Write || s.F == mm.CAS) && op.Outcome != history.Failed {
				c.stores[s.Key] = append(c.stores[s.Key], store{op, s.Value})
			}
		}
	}
	for _, ops := range c.sessions {
		slices.SortStableFunc(ops, func(a, b *history.Op) int { return cmp.Compare(numberOf(a), numberOf(b)) })
	}
	return c
}

func numberOf(txn *history.Op) uint64 { return txn.In.(mm.Txn).Number }

// numbered returns the transactions of t's session that have its number, and those that have a higher one.
func (c causes) numbered(t mm.Txn) (same, higher []*history.Op) {
	ops := c.sessions[t.Session]
	from := sort.Search(len(ops), func(i int) bool { return numberOf(ops[i]) >= t.Number })
	to := sort.Search(len(ops), func(i int) bool { return numberOf(ops[i]) > t.Number })
	return ops[from:to], ops[to:]
}

// ownStepFailed reports whether the history shows that a step of an aborted transaction may have failed. Third-party nodes
// emit no events and need not state a cause, so every condition of their transactions is considered.
func (c causes) ownStepFailed(op *history.Op, abort mm.TxnAborted) bool {
	if abortedBy(op, mm.CauseCAS, mm.CauseFunds, mm.CauseNegative, mm.CauseFind) {
		return c.missingCause(op, abort.WithCause()) == ""
	}
	return abort.Cause == "" && len(c.h.Events) == 0 && c.mayFail(op, func(mm.Op) bool { return true })
}

// mayFail reports whether the condition of one of the selected steps can have failed, given the steps before it.
func (c causes) mayFail(op *history.Op, selects func(mm.Op) bool) bool {
	ops := steps(op)
	for i, s := range ops {
		if s.F != mm.CAS && s.F != mm.Transfer || !selects(s) {
			continue
		}
		var least, most int64
		if s.F == mm.Transfer && kindOf(s.Key) != mixedKind {
			least = c.leastIn(s.Key, op) // an account has too many transfers for bounds
		} else {
			least, most = c.bounds(s.Key, op)
		}
		least, most = valueAfter(ops[:i], s.Key, least), valueAfter(ops[:i], s.Key, most)
		if s.F == mm.CAS && (least != s.Old || most != s.Old) || s.F == mm.Transfer && (s.Value < 0 || least < s.Value) {
			return true
		}
	}
	return false
}

// bounds returns the least and the greatest integer that the other transactions can have left in a key during op.
func (c causes) bounds(key string, op *history.Op) (least, most int64) {
	least, most = math.MaxInt64, math.MinInt64
	var last *history.Op // of the stores that definitely precede op
	for _, s := range slices.Backward(c.stores[key]) {
		if s.op.Call > op.Return || last != nil && s.op.Before(last) {
			continue
		}
		least, most = min(least, s.value), max(most, s.value)
		if last == nil && s.op.Before(op) {
			last = s.op
		}
	}
	if last == nil {
		least, most = min(least, 0), max(most, 0)
	}
	for _, m := range c.moves[key] {
		if m.op.Call <= op.Return && (last == nil || !m.op.Before(last)) {
			least, most = least+min(m.amount, 0), most+max(m.amount, 0)
		}
	}
	return least, most
}

// missingCause returns a clause that contradicts the cause of an abort, or "" if the history supports the cause.
func (c causes) missingCause(op *history.Op, abort mm.TxnAborted) string {
	switch abort.Cause {
	case mm.CauseCAS:
		if !hasStep(steps(op), mm.CAS, abort.Key) {
			return "the transaction has no compare-and-set on the reported key"
		}
		if !c.mayFail(op, func(s mm.Op) bool { return s.F == mm.CAS && s.Key == abort.Key }) {
			return "the key held the expected value"
		}
	case mm.CauseNegative:
		if !slices.ContainsFunc(steps(op), func(s mm.Op) bool { return s.F == mm.Transfer && s.Value < 0 }) {
			return "the transaction transfers no negative amount"
		}
	case mm.CauseFunds:
		if !hasStep(steps(op), mm.Transfer, abort.Key) {
			return "the transaction has no transfer from the reported key"
		}
		if !c.mayFail(op, func(s mm.Op) bool { return s.F == mm.Transfer && s.Key == abort.Key && s.Value >= 0 }) {
			return "account " + abort.Key + " held at least the amount of the transfer"
		}
	case mm.CauseFind:
		keys, open := keysOf(op), false
		for _, s := range steps(op) {
			if s.F == mm.Find {
				keys, open = append(keys, s.To), open || s.To == ""
			}
		}
		if len(keys) == len(keysOf(op)) {
			return "the transaction has no search"
		}
		// Only events show all splits.
		if !open && len(c.h.Events) > 0 && c.homes(c.h).together(keys) {
			return "all its keys were always in one range"
		}
	case mm.CauseStaleSession:
		_, higher := c.numbered(op.In.(mm.Txn))
		if !slices.ContainsFunc(higher, func(o *history.Op) bool { return o.Call < op.Return }) {
			return "its session had submitted no later transaction"
		}
	case mm.CauseReused:
		same, _ := c.numbered(op.In.(mm.Txn))
		if !slices.ContainsFunc(same, func(o *history.Op) bool { return !slices.Equal(steps(o), steps(op)) }) {
			return "no other transaction had its session and number"
		}
	case mm.CauseOverflow, mm.CauseLimit:
		if !slices.ContainsFunc(c.h.Ops, func(o history.Op) bool { return o.ClientFault == nemesis.Manual }) {
			return "the workload stays within all limits"
		}
	case mm.CauseTimeout:
		if !c.beforeLeaders(op) && !c.disturbed(op) && len(c.homes(c.h).kept(c.lockTimes(c.h), op)) == 0 {
			return "no lock, fault, range move or split affected it"
		}
	default:
		if !c.disturbed(op) && !c.rivals(op) {
			return "no other transaction, fault, range move or split affected it"
		}
	}
	return ""
}

// beforeLeaders reports whether op was called during the warm-up, before some Raft group had elected its first leader.
func (c causes) beforeLeaders(op *history.Op) bool {
	if op.Phase != history.WarmUp {
		return false
	}
	led := map[string]bool{}
	for _, e := range c.h.Events {
		if leads, is := e.Event.(raftlog.Leads); is && !led[leads.Group] {
			if e.At > op.Call {
				return true
			}
			led[leads.Group] = true
		}
	}
	return false
}

func hasStep(ops []mm.Op, f mm.F, key string) bool {
	return slices.ContainsFunc(ops, func(s mm.Op) bool { return s.F == f && s.Key == key })
}

// disturbed reports whether a fault, or a change of an owner or a leader, may have delayed a transaction.
func (c causes) disturbed(op *history.Op) bool {
	return !faultFree.During(c.h, op) ||
		slices.ContainsFunc(c.homes(c.h).list, func(t tenure) bool { return t.at < op.Return && t.at+contention > op.Call }) ||
		slices.ContainsFunc(c.around(c.h, op.Call-contention, op.Return), func(o history.Op) bool {
			return byOperator(&o) && !isTxn(&o) && o.Call < op.Return && o.Return+contention > op.Call
		})
}

// rivals reports whether another multi-range transaction on one of op's keys was concurrent with op, or had just ended.
func (c causes) rivals(op *history.Op) bool {
	keys, near := keysOf(op), c.around(c.h, op.Call-contention, op.Return)
	for i := range near {
		o := &near[i]
		if o == op || o.Call >= op.Return || o.Return+contention <= op.Call || c.homes(c.h).together(keysOf(o)) {
			continue
		}
		if slices.ContainsFunc(keysOf(o), func(k string) bool { return slices.Contains(keys, k) }) {
			return true
		}
	}
	return false
}

// leastIn returns the lowest balance that an account can have had during op, or 0 if it was never read or written before.
func (c causes) leastIn(account string, op *history.Op) int64 {
	for i := op.Index - 1; i >= 0; i-- {
		o := &c.h.Ops[i]
		for k, r := range results(o) {
			s := steps(o)[k]
			if s.Key != account || o.Return >= op.Call || s.F != mm.Read && s.F != mm.Write {
				continue
			}
			least, _ := netChange(c.moves[account], o, op)
			if s.F == mm.Write {
				return s.Value + least
			}
			return r.Int + least
		}
	}
	return 0
}
