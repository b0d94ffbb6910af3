package settlement

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// mayForget reports whether the idempotency window of a key may have passed by the time t. The window starts when the
// key's payment ends, or when its first request is refused.
func (f *facts) mayForget(n name, t time.Duration) bool {
	w := f.asked[n]
	if w == nil {
		return false
	}
	start := f.h.Ops[w.ops[0]].Call
	if p := f.payment(n); p != nil && p.Decided != nil && !f.mayElapse(f.tuning.KeyWindow, start, f.latest(p.Accepted)) {
		start = f.earliest(p.Decided)
	}
	return f.mayElapse(f.tuning.KeyWindow, start, t)
}

// reusedEarly finds a key that started another payment within its idempotency window, whatever the timestamps say.
func (f *facts) reusedEarly() (r history.Result, bad bool) {
	last := map[name]*ledger.Payment{}
	for _, p := range f.book.Order {
		earlier := last[nameOf(p)]
		last[nameOf(p)] = p
		if earlier == nil || earlier.Decided == nil {
			continue
		}
		if from, to := f.earliest(earlier.Decided), f.latest(p.Accepted); !f.mayElapse(f.tuning.KeyWindow, from, to) {
			what := fmt.Sprintf("idempotency %s is accepted as payment %s, at most %s after the key's previous payment %s "+
				"ended; the idempotency window is %s",
				nameOf(p), p.ID, judging.Seconds(to-from), earlier.ID, judging.Limit(f.tuning.KeyWindow))
			return f.breach(&ledger.Breach{
				Rule: ledger.Once, Anomaly: anomaly.DuplicatePayment,
				Shard: p.Accepted.Shard, Index: p.Accepted.Index, What: what,
			}), true
		}
	}
	return r, false
}

// idempotent judges L3. The logs show whether a key was accepted again too early. The replies are then compared
// with the logs and with each other.
func (j *judge) idempotent(f *facts) history.Result {
	if r, bad := f.against(ledger.Once); bad {
		return r
	}
	if r, bad := f.first((*facts).reusedEarly, (*facts).forgottenKey); bad {
		return r
	}
	var count retries
	for _, n := range f.order {
		if r, bad := f.repliesToKey(n, &count); bad {
			return r
		}
	}
	r := history.Passed("%d retries returned the original payment, and %d requests that reused an idempotency key "+
		"with a different body were rejected",
		count.same, count.conflicts).
		Summarized("%d retries got the original payment", count.same)
	r.Evidence = map[string]any{"late_retries": count.late, "expired_keys": count.expired}
	r = judging.Enough(r, count.same, 10, "retries were answered")
	return judging.Enough(r, count.conflicts, 3, "requests reused a key with a different body")
}

// retries counts the replies to requests that reuse a key.
type retries struct {
	same, conflicts int
	late            int // returned the same payment in the last quarter of the window
	expired         int // started a new payment after the window
}

// repliesToKey checks the replies to all requests with one key, and counts them.
func (f *facts) repliesToKey(n name, count *retries) (r history.Result, bad bool) {
	w := f.asked[n]
	var previous *history.Op // the last request that was answered with a payment
	for k, i := range w.ops {
		op := &f.h.Ops[i]
		if op.Outcome == history.Failed {
			if r, bad := f.wronglyRejected(n, op, w.bodies[k]); bad {
				return r, true
			}
		}
		switch paid := op.Out.(type) {
		case s.Conflict:
			count.conflicts++
		case s.Paid:
			if r, bad := f.wrongPayment(n, op, w.bodies[k]); bad {
				return r, true
			}
			switch {
			case previous == nil:
			case previous.Out.(s.Paid).Payment == paid.Payment:
				count.same++
				if op.Call-f.h.Ops[w.ops[0]].Return > f.tuning.KeyWindow*3/4 {
					count.late++
				}
			case f.mayForget(n, max(previous.Return, op.Return)):
				count.expired++
			default:
				earlier := previous.Out.(s.Paid)
				r = byClient(op, "got payment %s for %s, but client %s got payment %s for the same key at %s", paid.Payment,
					n, previous.Client, earlier.Payment, judging.Seconds(previous.Return)).As(anomaly.DuplicatePayment)
				if earlier.State == s.Posted && paid.State == s.Posted {
					r = chargedTwice(r)
				}
				return judging.Against(f.h, citing(r, previous), &f.h.Ops[w.ops[0]]), true
			}
			previous = op
		}
	}
	return r, false
}

// wrongPayment finds a reply that names the payment of another key, or of another request body.
func (f *facts) wrongPayment(n name, op *history.Op, body ledger.Hash) (r history.Result, bad bool) {
	switch p := f.book.Payments[op.Out.(s.Paid).Payment]; {
	case p == nil:
	case nameOf(p) != n:
		return citing(byClient(op, "got payment %s for %s, but that payment belongs to %s",
			p.ID, n, nameOf(p)), f.request(p)).
			As(anomaly.WrongPayment), true
	case p.Accepted.Body != body:
		r = byClient(op, "reused %s with a different body, and got payment %s instead of a conflict", n, p.ID).
			As(anomaly.WrongPayment)
		r.Reason += bodyDifference(op, f.request(p))
		return citing(r, f.request(p)), true
	}
	return r, false
}

// wronglyRejected finds a conflict on a key that only ever had one body, and a rejected request that took effect.
func (f *facts) wronglyRejected(n name, op *history.Op, body ledger.Hash) (r history.Result, bad bool) {
	_, conflict := op.Out.(s.Conflict)
	if conflict && !slices.ContainsFunc(f.asked[n].bodies, func(b ledger.Hash) bool { return b != body }) {
		return byClient(op, "got a conflict for %s, but that client never sent another body with that key", n).
			As(anomaly.FalseRejection), true
	}
	for _, p := range f.payments(n) {
		read := f.h.Ops[f.entries[p.Accepted.Shard][p.Accepted.Index].op].Return // p was accepted by then
		if p.Accepted.Body == body && !f.mayForget(n, max(op.Return, read)) {
			r = byClient(op, "got a rejection for %s, but the same request was accepted as payment %s", n, p.ID).
				As(anomaly.RejectedButApplied)
			return citing(r, f.requestOf(p, r.Ops), f.readOf(p.Accepted)), true
		}
	}
	return r, false
}

// forgottenKey finds a status request that is rejected although the key's payment was acknowledged before, and is still
// within its idempotency window.
func (f *facts) forgottenKey() (r history.Result, bad bool) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		status, _ := op.In.(s.Status)
		refused, denies := op.Out.(s.Refused)
		n := name{status.Client, status.Key}
		if !denies || f.asked[n] == nil || f.mayForget(n, op.Return) {
			continue
		}
		for _, k := range f.asked[n].ops {
			ack := &f.h.Ops[k]
			if paid, ok := ack.Out.(s.Paid); ok && ack.Return < op.Call {
				return citing(byClient(op, "requested the status of %s and was rejected (%q), although payment %s was "+
					"acknowledged for that key at %s", n, refused.Why, paid.Payment, judging.Seconds(ack.Return)), ack).
					As(anomaly.ForgottenKey), true
			}
		}
	}
	return r, false
}
