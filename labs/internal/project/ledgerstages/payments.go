package ledgerstages

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// doubleEntry checks guarantee L1: every entry records a valid request, and every balance is the sum of the account's
// posted debits and credits.
func (b *book) doubleEntry() history.Result {
	for j, r := range b.rows {
		if sum(r.Legs) != 0 {
			return b.refutedEntry(j, r.Entry, "has legs that sum to %d; reject such a payment with error 12, and write no entry", sum(r.Legs))
		}
		if len(b.requests(r.Entry)) == 0 {
			return b.refutedEntry(j, r.Entry, "matches no request; an entry has the key and all legs of its request, in the same order")
		}
	}
	balances, unbalanced := 0, 0
	for _, op := range b.ok {
		out, ok := op.Out.(Balance)
		if !ok {
			continue
		}
		balances++
		account := op.In.(GetBalance).Account
		if want := b.journalAt(op).balance(account, out.Size); out.Posted != want {
			return refuted(op, "gave %s the balance %d at size %d, but its posted legs in the first %d entries sum to %d",
				account, out.Posted, out.Size, out.Size, want)
		}
	}
	for i := range b.h.Ops {
		op := &b.h.Ops[i]
		in, isPay := op.In.(Pay)
		_, conflict := op.Out.(Conflict)
		switch {
		case !isPay:
		case sum(in.Legs) != 0 && (conflict || op.Outcome == history.OK):
			return refuted(op, "must be error 12, because the legs of %s sum to %d", in.Key, sum(in.Legs))
		case isError(op.Out, wire.Malformed) && sum(in.Legs) == 0:
			return refuted(op, "was error 12, but the legs of %s sum to zero", in.Key)
		case isError(op.Out, wire.Malformed):
			unbalanced++
		}
	}
	if r, found := b.neverServed(unbalancedPayments(), b.unusedAccounts(), b.pastTheEnd()); found {
		return r
	}
	r := history.Passed("%s matched the journal, and %s got error 12",
		plural.Count(balances, "balance"), plural.Count(unbalanced, "unbalanced payment"))
	return judging.Enough(judging.Enough(r, balances, 10, "balances were read"), unbalanced, 1, "unbalanced payments got error 12")
}

// idempotent checks guarantee L3: an idempotency key takes effect at most once.
func (b *book) idempotent() history.Result {
	for j, r := range b.rows {
		first, final := j.first[r.Key], j.final[r.Key]
		if r.Index != first.Index && (final == nil || r.Index != final.Index || !slices.Equal(r.Legs, first.Legs)) {
			return b.refutedEntry(j, r.Entry, "repeats the key of entry %d (%s)", first.Index, describe(first.Entry))
		}
		requests := b.requests(r.Entry)
		if len(requests) > 0 && !slices.ContainsFunc(requests, func(op *history.Op) bool { return op.Outcome != history.Failed }) {
			return b.refutedEntry(j, r.Entry, "exists, although every request for it got a conflict or a definite error; "+
				"if a request may still take effect, reply with error 0")
		}
	}
	retries, conflicts := 0, 0
	for i := range b.h.Ops {
		op := &b.h.Ops[i]
		j := b.journalAt(op)
		if _, ok := op.Out.(Conflict); ok && op.Outcome == history.Failed {
			conflicts++
			in := op.In.(Pay)
			if owner := j.first[in.Key]; owner == nil || slices.Equal(owner.Legs, in.Legs) {
				return refuted(op, "was a conflict, but the journal has no payment with the key %s and other legs", in.Key)
			}
		}
		if e, ok := acknowledged(op); ok && op.Outcome == history.OK {
			if owner := j.rows[e.Index].Entry; !e.equal(owner) {
				return refuted(op, "acknowledged the legs%s, but the key belongs to %s; other legs are a conflict", legsText(e.Legs), j.name(owner))
			}
			if b.requests(e)[0] != op {
				retries++
			}
		}
	}
	if r, found := b.neverServed(b.retries(), b.conflicts()); found {
		return r
	}
	r := history.Passed("%s and %s were answered correctly", plural.Count(retries, "retry"), plural.Count(conflicts, "conflict"))
	return judging.Enough(judging.Enough(r, retries, 5, "retries were answered"), conflicts, 1, "conflicts were reported")
}

// funded checks guarantee L8: no payment overdraws a customer account.
func (b *book) funded() history.Result {
	return b.gate(voided, func(r row) string { return r.short }, "no group lacked the funds where it wrote its voided entry")
}

// compliant checks guarantee L12: no group admits a payment on an account that has a compliance hold.
func (b *book) compliant() history.Result {
	const noHold = "no group had a hold on its accounts where it wrote its parked entry"
	result := b.gate(parked, func(r row) string { return r.hold }, noHold)
	if r, found := b.neverServed(b.heldAccounts()); found {
		return result.Or(r)
	}
	return result
}

// gate checks one rule for admitting payments. The function obstacle returns why the rule forbids the payment of an
// entry, or "". A forbidden payment must not be admitted, and only a forbidden payment may end in the state given by
// the parameter refusal. Outside the home group, voided needs no cause, because it may record any abort.
func (b *book) gate(refusal string, obstacle func(row) string, noObstacle string) history.Result {
	refusals := 0
	for j, r := range b.rows {
		if r.admits() && obstacle(r) != "" {
			return b.refutedEntry(j, r.Entry, "must be %s: %s", refusal, obstacle(r))
		}
		if r.State != refusal || r.State == voided && !j.isHome(r.Entry) {
			continue
		}
		if j.isHome(r.Entry) {
			refusals++
		}
		justifies := func(r *row) bool { return r != nil && r.State == refusal && !r.admitted && obstacle(*r) != "" }
		elsewhere := func(other *journal) bool { return other != j && justifies(other.final[r.Key]) }
		if !justifies(&r) && !slices.ContainsFunc(b.journalsOf(r.Legs), elsewhere) {
			return b.refutedEntry(j, r.Entry, "has no cause: %s", noObstacle)
		}
	}
	r := history.Passed("no payment was wrongly admitted, and the journal shows a valid cause for %s",
		plural.Count(refusals, refusal+" payment"))
	return judging.Enough(r, refusals, 3, "payments were "+refusal)
}
