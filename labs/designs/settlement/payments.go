package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges the guarantees about payments. Package ledger finds the violations within the logs. The functions here
// compare the logs with the replies that clients got, and count the samples.

// posted counts the posted payments that match.
func (f *facts) posted(matches func(p *ledger.Payment) bool) (n int) {
	for _, p := range f.book.Order {
		if p.State() == "posted" && matches(p) {
			n++
		}
	}
	return n
}

func anyPayment(*ledger.Payment) bool { return true }

// against returns the first violation of a rule, or the first malformed entry.
func (f *facts) against(rule ledger.Rule) (history.Result, bool) {
	if f.garbled != nil {
		return *f.garbled, true
	}
	if b := f.book.Against(rule, ledger.Format); b != nil {
		return f.breach(b), true
	}
	return history.Result{}, false
}

// doubleEntry judges L1.
func (j *judge) doubleEntry(f *facts) history.Result {
	if r, bad := f.against(ledger.Double); bad {
		return r
	}
	for _, shard := range f.book.Shards {
		sums := map[string]int64{}
		for account, amount := range f.book.Logs[shard].Opening {
			sums[ledger.Currency(account)] += amount
		}
		for _, currency := range sortedKeys(sums) {
			if sums[currency] != 0 {
				return history.Refuted(nil, "the balances that compaction left in shard %s sum to %d %s, not to 0",
					shard, sums[currency], currency).As(anomaly.WrongTotal)
			}
		}
	}
	n := f.posted(anyPayment)
	r := history.Passed("debits and credits sum to zero in all ledger entries, including those of %d posted payments", n).
		Summarized("%d payments, all entries sum to zero", n)
	return judging.Enough(r, n, 50, "payments were posted")
}

// atomic judges L2.
func (j *judge) atomic(f *facts) history.Result {
	if r, bad := f.against(ledger.Atomic); bad {
		return r
	}
	if r, bad := f.postedLate(); bad {
		return r
	}
	for i := range f.h.Ops {
		paid, ok := f.h.Ops[i].Out.(s.Paid)
		if !ok || paid.State == s.Accepted {
			continue
		}
		if p := f.book.Payments[paid.Payment]; p != nil && p.Decided != nil && p.State() != string(paid.State) {
			return citing(byClient(&f.h.Ops[i], "got the reply that payment %s is %s, but entry %d of shard %s says that it is %s",
				p.ID, paid.State, p.Decided.Index, p.Decided.Shard, p.State()), f.readOf(p.Decided)).
				As(anomaly.ConflictingOutcome)
		}
	}
	if f.readToEnd() {
		for _, b := range f.book.Open() {
			if b.Rule == ledger.Atomic {
				return f.breach(&b)
			}
		}
	}
	n := f.posted(func(p *ledger.Payment) bool { return len(p.Shards()) == 2 })
	r := history.Passed("all %d posted payments between shards have all their debits and credits", n).
		Summarized("%d cross-shard payments are complete", n)
	return judging.Enough(r, n, 20, "payments between shards were posted")
}

// noOverdraft judges L8.
func (j *judge) noOverdraft(f *facts) history.Result {
	if r, bad := f.against(ledger.Overdraft); bad {
		return r
	}
	reads, voided := 0, 0
	for i := range f.h.Ops {
		if b, ok := f.h.Ops[i].Out.(s.Balance); ok && !ledger.Own(b.Account) {
			reads++
			if b.Posted-b.Pending < 0 || b.Pending < 0 {
				r := byClient(&f.h.Ops[i], "read an invalid balance: account %s holds %d, and %d are reserved",
					b.Account, b.Posted, b.Pending).As(anomaly.Overdraft)
				if v, known := f.book.Balance(b.Account, b.Size); known && v.Index > 0 {
					r = f.withEntries(r, f.entry(ledger.Shard(b.Account), v.Index))
				}
				return r
			}
		}
	}
	for _, p := range f.book.Order {
		if p.State() == "voided" && p.Decided.Short() != "" {
			voided++
			if !f.mayLack(p) {
				return f.byEntry(p.Decided, "payment %s of %d is voided for insufficient funds, but account %s had that amount "+
					"available the whole time", p.ID, p.Out, p.Accepted.From).As(anomaly.FalseRejection)
			}
		}
	}
	r := history.Passed("no account was overdrawn, and %d payments were voided for insufficient funds", voided).
		Summarized("no overdraft; %d payments voided", voided)
	r = judging.Enough(r, voided, 10, "payments exceeded the available funds")
	return judging.Enough(r, reads, 20, "balances were read")
}

// exchanged judges L10.
func (j *judge) exchanged(f *facts) history.Result {
	if r, bad := f.against(ledger.Exchange); bad {
		return r
	}
	if r, bad := f.first((*facts).quoteUsedLate, j.unsignedQuote); bad {
		return r
	}
	n := f.posted((*ledger.Payment).Exchanges)
	residues := f.posted(func(p *ledger.Payment) bool { return p.Original == nil && p.Residue > 0 })
	r := history.Passed("all %d posted currency exchanges match their quotes", n).
		Summarized("%d exchanges match their quotes", n)
	r = judging.Enough(r, n, 20, "currency exchanges were posted")
	return judging.Enough(r, residues, 5, "currency exchanges left a rounding residue")
}

// unsignedQuote finds a quote that a client got and cannot use, because its signature does not verify.
func (j *judge) unsignedQuote(f *facts) (r history.Result, bad bool) {
	for i := range f.h.Ops {
		if quote, is := f.h.Ops[i].Out.(s.Quote); is && !quoteOf(&quote).Signed(j.engine) {
			return byClient(&f.h.Ops[i], "got quote %s, which is not signed by the FX engine", quote.ID).
				As(anomaly.InvalidQuote), true
		}
	}
	return r, false
}

// windowed judges L11.
func (j *judge) windowed(f *facts) history.Result {
	if r, bad := f.against(ledger.Window); bad {
		return r
	}
	for op := range judging.AllOps(f.h) {
		out, ok := op.Out.(s.WindowClosed)
		if !ok {
			continue
		}
		const closed = "got the reply that window %d of region %s is settled"
		e := f.book.Settled[ledger.Place{Region: out.Region, Window: out.Window}]
		log := f.book.Logs[out.Region+"1"]
		switch {
		case e == nil && (log.First > 0 || log.Open && out.Order >= log.End()): // that part of the log was not read
		case e == nil:
			return byClient(op, closed+", but no entry settles it", out.Window, out.Region).As(anomaly.WrongReply)
		case e.Index != out.Order:
			return citing(byClient(op, closed+" by entry %d, but entry %d settles it",
				out.Window, out.Region, out.Order, e.Index), f.readOf(e)).
				As(anomaly.WrongReply)
		case !slices.Equal(netsOf(out.Nets), e.Nets):
			return citing(byClient(op, closed+", with sums that differ from those in entry %d of shard %s: %s, not %s",
				out.Window, out.Region, e.Index, e.Shard, netsText(netsOf(out.Nets)), netsText(e.Nets)), f.readOf(e)).As(anomaly.WrongTotal)
		}
	}
	n := len(f.book.Settled)
	r := history.Passed("%d settlement windows were each settled once, for the correct totals", n).
		Summarized("%d windows were each settled once", n)
	return judging.Enough(r, n, 3, "windows were settled")
}

// gated judges L12. A compliance verdict is a function of the payment and the rules that bind it, so a client can tell
// whether the verdict in the log is the one that the service gives.
func (j *judge) gated(f *facts) history.Result {
	if r, bad := f.against(ledger.Compliance); bad {
		return r
	}
	stopped := 0
	for _, p := range f.book.Order {
		for _, e := range p.Screened {
			if want, _ := f.required(e.Region, p); e.Verdict != string(want.verdict) {
				r := f.byEntry(e,
					"payment %s from account %s to account %s has the verdict %q of region %s, but that region's rules require %q",
					p.ID, p.Accepted.From, p.Accepted.To, e.Verdict, e.Region, want.verdict).As(anomaly.WrongVerdict)
				return f.underRules(r, e.Region, want.version)
			}
			if e.Verdict != string(s.Allow) {
				stopped++
			}
		}
	}
	n := f.posted(anyPayment)
	r := history.Passed("all %d posted payments had compliance approval first, and %d others were denied or held for "+
		"review", n, stopped).
		Summarized("%d payments were approved first", n)
	r = judging.Enough(r, n, 50, "payments were posted")
	return judging.Enough(r, stopped, 3, "payments were denied or held for review")
}

// finished judges L13.
func (j *judge) finished(f *facts) history.Result {
	if j.layout.hasService(judging.LostNodes(f.h)) { // its payments wait until they expire
		return judging.NotAfterLoss("a service")
	}
	for _, shard := range f.book.Shards {
		if len(f.book.Logs[shard].Entries) == 0 {
			return history.Doubted("the auditors read no entry of shard %s", shard)
		}
	}
	if !f.readToEnd() {
		return history.Doubted(unreadLogs)
	}
	if open := f.book.Open(); len(open) > 0 {
		return f.breach(&open[0])
	}
	states, n := map[string]int{}, len(f.book.Order)
	var late history.Result
	deadline := max(f.finalPhase(), f.h.Healed+judging.Recovery)
	for _, p := range f.book.Order {
		states[p.State()]++
		if p.Decided != nil && f.latest(p.Accepted) < f.h.Healed && f.earliest(p.Decided) > deadline {
			at := f.earliest(p.Decided)
			late = late.Or(f.byEntry(p.Decided, "payment %s was accepted before the last heal, and was still undecided %s after it",
				p.ID, judging.Seconds(at-f.h.Healed)).As(anomaly.Unfinished).Late(f.h.Healed, at, at-deadline))
		}
	}
	r := history.Passed("all %d accepted payments ended: %d posted, %d voided, %d expired, %d held for review",
		n, states["posted"], states["voided"], states["expired"], states["parked"]).
		Summarized("all %d payments ended", n)
	return late.Or(judging.Enough(r, n, 100, "payments were accepted"))
}

// finalPhase returns when the final phase starts.
func (f *facts) finalPhase() time.Duration {
	if i := slices.IndexFunc(f.h.Ops, func(op history.Op) bool { return op.Phase == history.Final }); i >= 0 {
		return f.h.Ops[i].Call
	}
	return f.h.End
}

// reconciled judges L14.
func (j *judge) reconciled(f *facts) history.Result {
	if r, bad := f.against(ledger.Reconciled); bad {
		return r
	}
	var done *history.Op // the first reconciliation of the final phase to complete
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Reconciled)
		if !ok {
			continue
		}
		if r, bad := f.falseBreak(op, out.Breaks); bad {
			return r
		}
		switch {
		case op.Phase != history.Final:
		case done != nil && done.Return < op.Call && len(out.Breaks) > 0:
			return citing(byClient(op, "reconciled and found discrepancy %q, which the reconciliation at %s should "+
				"have corrected",
				out.Breaks[0].Item, judging.Seconds(done.Return)), done).As(anomaly.UnrepairedDamage)
		case done == nil || op.Return < done.Return:
			done = op
		}
	}
	if done == nil {
		return history.Doubted("no reconciliation completed in the final phase")
	}
	for _, item := range sortedKeys(f.book.Breaks) {
		if x := f.book.Breaks[item]; x.Planted != nil && x.Corrected == nil && f.readToEnd() {
			r := f.byEntry(x.Planted, "discrepancy %q was injected and never corrected", x.Planted.Item)
			return judging.Against(f.h, r, done).As(anomaly.UnrepairedDamage)
		}
	}
	n := len(f.book.Breaks)
	r := history.Passed("reconciliation corrected %s between shards and reported no other",
		plural.Count(n, "injected discrepancy")).
		Summarized("%s corrected", plural.Count(n, "injected discrepancy"))
	return judging.Enough(r, n, 1, "discrepancies were injected")
}

// falseBreak finds a reported break that was not planted as reported.
func (f *facts) falseBreak(op *history.Op, breaks []s.Break) (r history.Result, bad bool) {
	const found = "reconciled and found discrepancy %q of %d on account %s, "
	for _, b := range breaks {
		x := f.book.Breaks[b.Shard+" "+b.Item]
		if log := f.book.Logs[b.Shard]; x == nil && log.First == 0 && !log.Open {
			return byClient(op, found+"which was never injected", b.Item, b.Amount, b.Account).
				As(anomaly.FalseAlarm), true
		}
		if x != nil && x.Planted.Legs[0] != (ledger.Leg{Account: b.Account, Amount: b.Amount}) {
			leg := x.Planted.Legs[0]
			return byClient(op, found+"but it was injected as %d on account %s",
				b.Item, b.Amount, b.Account, leg.Amount, leg.Account).As(anomaly.WrongReply), true
		}
	}
	return r, false
}
