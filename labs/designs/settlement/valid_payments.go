package settlement

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/wire"
)

// This file judges L17: a valid payment is posted. A ledger that posts nothing, or never one kind of payment, violates no other
// guarantee.

// kinds lists the kinds of payment, each of which takes its own path through the ledger.
var kinds = []string{"within a shard", "between shards", "between currencies", "that reverse another"}

func kindOf(p *ledger.Payment) string {
	switch {
	case p.Accepted.Reverses != "":
		return kinds[3]
	case p.Exchanges():
		return kinds[2]
	case len(p.Shards()) == 2:
		return kinds[1]
	}
	return kinds[0]
}

// validArePosted judges the payments that were first requested after the last heal.
func (j *judge) validArePosted(f *facts) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	if f.garbled != nil {
		return *f.garbled
	}
	posted := map[string]int{}
	for _, p := range f.book.Order {
		if request := f.request(p); request == nil || request.Call < f.h.Healed || p.Decided == nil {
			continue // L13 judges undecided payments
		}
		switch {
		case p.State() == "posted":
			posted[kindOf(p)]++
		case !tally.Case(payable, f.mayFail(p)):
			return f.byEntry(p.Decided, "payment %s of %d from account %s to account %s is %s (%q) after the last heal, and the logs show no cause",
				p.ID, p.Accepted.Amount, p.Accepted.From, p.Accepted.To, p.State(), p.Decided.Why)
		}
	}
	total := 0
	var missing []string
	for _, kind := range kinds {
		total += posted[kind]
		if posted[kind] == 0 {
			missing = append(missing, kind)
		}
	}
	if len(missing) > 0 {
		r := history.Scarce("no payments %s were posted after the last heal", missing[0])
		r.Ops = f.unansweredPayments(missing)
		return r
	}
	r := history.Passed("%d payments were posted after the last heal, including cross-shard payments, currency "+
		"exchanges and reversals; no valid payment failed", total).Summarized("%d posted after the last heal", total)
	r.Evidence = map[string]any{"posted": total}
	return r
}

// unansweredPayments returns the first requests for payments of these kinds after the last heal, if all attempts ended
// in a timeout or an error.
func (f *facts) unansweredPayments(kinds []string) (ops []int) {
	explained := func(i int) bool {
		op := &f.h.Ops[i]
		_, isError := op.Out.(wire.Error)
		answered := op.Outcome != history.Unknown && !isError
		return answered || op.ClientFault != "" || op.Return >= f.h.End
	}
	for _, use := range f.asked {
		first := &f.h.Ops[use.ops[0]]
		if first.Call >= f.h.Healed && slices.Contains(kinds, requestedKind(first.In)) && !slices.ContainsFunc(use.ops, explained) {
			ops = append(ops, first.Index)
		}
	}
	slices.Sort(ops)
	return ops
}

// requestedKind is like kindOf for a Pay or Reverse request.
func requestedKind(in any) string {
	switch pay, isPay := in.(s.Pay); {
	case !isPay:
		return kinds[3]
	case ledger.Currency(pay.From) != ledger.Currency(pay.To):
		return kinds[2]
	case ledger.Shard(pay.From) != ledger.Shard(pay.To):
		return kinds[1]
	}
	return kinds[0]
}

// mayFail reports whether the logs show a cause for which a payment was not posted.
func (f *facts) mayFail(p *ledger.Payment) bool {
	for _, region := range p.Regions() {
		if want, _ := f.required(region, p); want.verdict != s.Allow {
			return true
		}
	}
	switch p.State() {
	case "expired":
		return lifetime(p) < judging.Recovery
	case "voided":
		extreme := p.Accepted.Amount <= tooLittle || p.Accepted.Amount > s.MaxAmount/tooLittle
		return p.Exchanges() && p.Rate == 0 && extreme || f.mayLack(p)
	}
	return false
}

// tooLittle is an amount that may convert to zero. Rates are between 0.5 and 2.
const tooLittle = 2

// mayLack reports whether a payment's source account may have had insufficient funds between the payment's acceptance and its
// end.
func (f *facts) mayLack(p *ledger.Payment) bool {
	from := p.Accepted.From
	log := f.book.Logs[ledger.Shard(from)]
	if ledger.Own(from) {
		return false
	}
	if log == nil || log.First > 0 || log.Open {
		return true
	}
	first, last := p.Accepted.Index, p.Decided.Index
	if log.Shard != p.Accepted.Shard {
		first, last = f.sizeBefore(log.Shard, f.earliest(p.Accepted)), f.sizeAtMost(log.Shard, f.latest(p.Decided))
	}
	lacks := func(v ledger.Version) bool { return v.Posted-v.Pending < p.Out }
	if v, known := f.book.Balance(from, first); !known || lacks(v) {
		return true
	}
	return slices.ContainsFunc(f.book.Accounts[from], func(v ledger.Version) bool { return first <= v.Index && v.Index < last && lacks(v) })
}
