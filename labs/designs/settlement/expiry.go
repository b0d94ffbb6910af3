package settlement

import (
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
)

// This file judges the expiry of payments (L2, L18) and of quotes (L10) in true time. Package ledger checks only that the
// timestamps in a log agree with each other.

// lifetime returns the time after which a payment expires. L18 compares it with the request.
func lifetime(p *ledger.Payment) time.Duration {
	return time.Duration(p.Accepted.Expires - p.Accepted.Time)
}

// postedLate finds a payment that was decided as posted after it had expired.
func (f *facts) postedLate() (r history.Result, bad bool) {
	for _, p := range f.book.Order {
		if p.State() != "posted" {
			continue
		}
		if age := f.earliest(p.Decided) - f.latest(p.Accepted); age > lifetime(p) && age > lifetime(p)+f.clockErrorOf(p) {
			return f.byEntry(p.Decided, "payment %s is posted at least %s after it was accepted, but expires after %s",
				p.ID, judging.Seconds(age), judging.Seconds(lifetime(p))).As(anomaly.WrongExpiry), true
		}
	}
	return r, false
}

// expiredEarly finds a payment that expired before its time.
func (f *facts) expiredEarly() (r history.Result, bad bool) {
	for _, p := range f.book.Order {
		if p.State() != "expired" {
			continue
		}
		if age := f.latest(p.Decided) - f.earliest(p.Accepted); age < lifetime(p)-f.clockErrorOf(p) {
			return f.byEntry(p.Decided, "payment %s expired at most %s after it was accepted, but should expire after %s",
				p.ID, judging.Seconds(age), judging.Seconds(lifetime(p))).As(anomaly.WrongExpiry), true
		}
	}
	return r, false
}

// clockErrorOf returns the clock error between the acceptance of a payment and its decision.
func (f *facts) clockErrorOf(p *ledger.Payment) time.Duration {
	return f.clockError(p.Accepted.Shard, f.earliest(p.Accepted), f.latest(p.Decided))
}

// quoteUsedLate finds a payment that was accepted with a client's quote after the quote had expired.
func (f *facts) quoteUsedLate() (r history.Result, bad bool) {
	for _, p := range f.book.Order {
		e := p.Accepted
		quoted := f.quoted[e.Quote.ID]
		if quoted == nil {
			continue
		}
		age, valid := f.earliest(e)-quoted.Return, time.Duration(e.Quote.Until-e.Quote.Issued)
		if age > valid+f.clockError(e.Shard, quoted.Call, f.latest(e)) {
			return citing(f.byEntry(e, "payment %s uses quote %s at least %s after it was issued, but it is valid for %s",
				p.ID, e.Quote.ID, judging.Seconds(age), judging.Seconds(valid)), quoted).As(anomaly.InvalidQuote), true
		}
	}
	return r, false
}
