package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	s "faultlab/nodes/designs/settlement"
)

// A lateRetry is a payment that its client sends again near the end of the idempotency window.
type lateRetry struct {
	due  time.Duration
	body s.Pay
}

// lateRetryShare is the inverse of the share of final replies after which a client plans a late retry.
const lateRetryShare = 8

// planLateRetry is called with each reply that gives a payment's final state. Of the retries that it plans, 75% come shortly
// before the key expires and must return the same payment. The others come after that, and may start a new payment.
func (p *payer) planLateRetry(w *workload, op *history.Op) {
	body, pays := op.In.(s.Pay)
	if w.finalReplies++; !pays || w.finalReplies%lateRetryShare != 0 {
		return
	}
	offsets := [...]time.Duration{-1500 * time.Millisecond, -time.Second, -500 * time.Millisecond, time.Second}
	offset := offsets[w.finalReplies/lateRetryShare%len(offsets)]
	p.late = append(p.late, lateRetry{op.Return + w.tuning.KeyWindow + offset, body})
}

// dueRetry removes and returns a late retry that is due at the time now.
func (p *payer) dueRetry(now time.Duration) (body s.Pay, ok bool) {
	i := slices.IndexFunc(p.late, func(r lateRetry) bool { return r.due <= now })
	if i < 0 {
		return body, false
	}
	body = p.late[i].body
	p.late = slices.Delete(p.late, i, i+1)
	return body, true
}
