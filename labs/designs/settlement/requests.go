package settlement

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges the part of L18 that compares the payments in the logs with their requests.

// asRequested finds a payment that differs from its request, or that ends for a reason that does not fit.
func (f *facts) asRequested() (r history.Result, bad bool) {
	for _, p := range f.book.Order {
		w := f.asked[nameOf(p)]
		if w == nil {
			return f.byEntry(p.Accepted, "no client sent %s", nameOf(p)).As(anomaly.InvalidEntry), true
		}
		k := slices.Index(w.bodies, p.Accepted.Body)
		if k < 0 {
			return f.byEntry(p.Accepted, "payment %s has the hash of a body that no client sent with its key", p.ID).
				As(anomaly.InvalidEntry), true
		}
		if why := cmp.Or(f.unlike(p.Accepted, f.h.Ops[w.ops[k]].In), unfounded(p)); why != "" {
			return f.byEntry(p.Accepted, "payment %s %s", p.ID, why).As(anomaly.InvalidEntry), true
		}
		for _, i := range w.ops {
			paid, _ := f.h.Ops[i].Out.(s.Paid)
			if final := paid.Payment == p.ID && paid.State != s.Accepted; final && p.Decided != nil && paid.Why != p.Decided.Why {
				return byClient(&f.h.Ops[i], "got the reply that payment %s is %s (%q), but the log gives the reason %q",
					p.ID, paid.State, paid.Why, p.Decided.Why).As(anomaly.WrongReply), true
			}
		}
	}
	return r, false
}

// unlike returns how the entry that accepts a payment differs from the request, or "" if it does not.
func (f *facts) unlike(e *ledger.Entry, in any) string {
	within, want := time.Duration(e.Expires-e.Time), f.tuning.PaymentExpiry
	switch in := in.(type) {
	case s.Reverse:
		if e.Reverses != in.Payment {
			return fmt.Sprintf("reverses %q, but the request was to reverse %s", e.Reverses, in.Payment)
		}
	case s.Pay:
		if in.Within > 0 {
			want = time.Duration(in.Within) * time.Millisecond
		}
		for _, field := range []struct {
			name            string
			logged, request any
		}{
			{"source account", e.From, in.From}, {"target account", e.To, in.To}, {"amount", e.Amount, in.Amount},
			{"memo", e.Memo, in.Memo}, {"quote", e.Quote.ID, cmp.Or(in.Quote, &s.Quote{}).ID}, {"reversed payment", e.Reverses, ""},
		} {
			if field.logged != field.request {
				return fmt.Sprintf("has the %s %#v, but the request has %#v", field.name, field.logged, field.request)
			}
		}
	}
	if within != want {
		return fmt.Sprintf("expires after %s, but should expire after %s", judging.Seconds(within), judging.Seconds(want))
	}
	return ""
}

// unfounded describes what is wrong with the logged reason for a payment's end, or returns "".
func unfounded(p *ledger.Payment) string {
	e := p.Decided
	if e == nil {
		return ""
	}
	said := func(verdict string) bool {
		return slices.ContainsFunc(p.Screened, func(e *ledger.Entry) bool { return e.Verdict == verdict })
	}
	switch short := e.Short(); {
	case (e.State == "posted") != (e.Why == ""):
		return fmt.Sprintf("is %s with the reason %q, but a payment must have a reason if and only if it is not posted", e.State, e.Why)
	case e.State == "expired" && e.Time <= p.Accepted.Expires:
		return fmt.Sprintf("expired %s too early", ledgerSeconds(p.Accepted.Expires-e.Time))
	case (e.State == "parked") != said("review"):
		return "is " + e.State + ", which does not match its compliance verdicts"
	case short != "" && short != p.Accepted.From:
		return "is " + e.State + " for insufficient funds on " + short + ", but is paid from " + p.Accepted.From
	}
	return ""
}

// wrongTime finds a head whose time is not that of the last entry of its last block.
func (f *facts) wrongTime() (r history.Result, bad bool) {
	for i := range f.heads {
		h, want := &f.heads[i], int64(0)
		if end := h.Size / f.tuning.BlockEntries * f.tuning.BlockEntries; end > 0 {
			e := f.book.Logs[h.Shard].At(end - 1)
			if e == nil {
				continue
			}
			want = e.Time
		}
		if h.Time != want {
			return h.violation("has a timestamp that differs by %s from the ledger time of its last block",
				ledgerSeconds(h.Time-want)).
				As(anomaly.WrongReply), true
		}
	}
	return r, false
}
