package settlement

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file compares the events of nodes with the logs that clients read (L16, L27).

// events yields the events of type T, each with its record in the history.
func events[T any](h *history.History) func(yield func(*history.Event, T) bool) {
	return func(yield func(*history.Event, T) bool) {
		for i := range h.Events {
			if body, is := h.Events[i].Event.(T); is && !yield(&h.Events[i], body) {
				return
			}
		}
	}
}

func digest(e *history.Event) (checker.Digest, bool) {
	d, ok := e.Event.(s.Digest)
	if !ok {
		return checker.Digest{}, false
	}
	return checker.Digest{Group: d.Shard, Index: d.Index, Sum: fmt.Sprintf("%016x", d.Sum)}, true
}

// eventsMatchLog judges L27.
func (j *judge) eventsMatchLog(f *facts) history.Result {
	if r, bad := f.first(j.sealedAgree, j.sealedRoots, j.quotesIssued, j.ratesConsistent, j.verdictsGiven, j.notifiedOnce); bad {
		return r
	}
	n := len(f.book.Order)
	r := history.Passed("the events that nodes reported agree with the log on %d payments and %s",
		n, plural.Count(len(f.sealed), "sealed block"))
	return judging.Enough(r, n, 50, "payments were accepted")
}

// sealedAgree finds a sealed block that differs from another node's block, or from a head that a client got.
func (j *judge) sealedAgree(f *facts) (history.Result, bool) {
	r, _ := f.headsAgree(slices.Concat(f.heads, f.sealed))
	return r, r.Verdict == history.Fail
}

// sealedRoots finds a sealed block whose root is not that of the entries that clients read.
func (j *judge) sealedRoots(f *facts) (history.Result, bool) {
	r, _ := f.rootsMatch(f.sealed)
	return r, r.Verdict == history.Fail
}

// quotesIssued finds a payment whose quote the FX engine did not report.
func (j *judge) quotesIssued(f *facts) (r history.Result, bad bool) {
	rates := map[string]int64{}
	for _, issued := range events[s.Issued](f.h) {
		rates[issued.Quote.ID] = issued.Quote.Rate
	}
	for _, p := range f.book.Order {
		if p.Original == nil && p.Quote != "" && rates[p.Quote] != p.Rate {
			return f.byEntry(p.Accepted, "payment %s uses quote %s at the rate %d, but the FX engine issued no such quote",
				p.ID, p.Quote, p.Rate).As(anomaly.InvalidQuote), true
		}
	}
	return r, false
}

// ratesConsistent finds two quotes for opposite directions with which a round trip gains or loses more than 1%. It compares
// only quotes that are at most four updates apart, each of which moves a rate by at most 0.1%. A restarted engine has other
// rates, and another prefix in its quote ids.
func (j *judge) ratesConsistent(f *facts) (r history.Result, bad bool) {
	last := map[[2]string]*history.Event{}
	for e, issued := range events[s.Issued](f.h) {
		there := issued.Quote
		last[[2]string{there.From, there.To}] = e
		earlier := last[[2]string{there.To, there.From}]
		if earlier == nil || e.At-earlier.At > 4*j.tuning.RateInterval {
			continue
		}
		back := earlier.Event.(s.Issued).Quote
		if life, _, _ := strings.Cut(there.ID, "."); !strings.HasPrefix(back.ID, life+".") {
			continue
		}
		if left := float64(there.Rate) * float64(back.Rate) / s.RateUnit / s.RateUnit; left < 0.99 || left > 1.01 {
			return byNode(e, "issued quote %s, which contradicts quote %s issued at %s: 100 %s become %.0f when "+
				"exchanged to %s and back",
				there.ID, back.ID, judging.Seconds(earlier.At), back.From, 100*left, back.To).
				As(anomaly.InvalidQuote), true
		}
	}
	return r, false
}

// verdictsGiven finds a compliance service that gives a wrong verdict, and a verdict in a log that no service gave.
func (j *judge) verdictsGiven(f *facts) (r history.Result, bad bool) {
	given := map[s.Screened]bool{}
	for e, x := range events[s.Screened](f.h) {
		given[x] = true
		p := f.book.Payments[x.Payment]
		if p == nil {
			continue
		}
		if want, known := f.required(x.Region, p); known && x.Verdict != want.verdict {
			r = byNode(e,
				"gave the compliance verdict %q on payment %s from account %s to account %s, but its region's rules require %q",
				x.Verdict, p.ID, p.Accepted.From, p.Accepted.To, want.verdict).As(anomaly.WrongVerdict)
			return f.underRules(judging.Against(f.h, r, f.request(p)), x.Region, want.version), true
		}
	}
	for _, p := range f.book.Order {
		for _, e := range p.Screened {
			if !given[s.Screened{Payment: p.ID, Region: e.Region, Verdict: s.Verdict(e.Verdict)}] {
				return f.byEntry(e, "payment %s has the verdict %q, which the compliance service of region %s never gave",
					p.ID, e.Verdict, e.Region).As(anomaly.UnapprovedPayment), true
			}
		}
	}
	return r, false
}

// notifiedOnce finds a notification that is repeated, or that has the wrong state.
func (j *judge) notifiedOnce(f *facts) (r history.Result, bad bool) {
	times := map[[2]string]int{}
	for e, n := range events[s.Notified](f.h) {
		of := [2]string{e.Node, n.Payment}
		if times[of]++; times[of] > 1 {
			r = byNode(e, "had notified %d times that payment %s is %s", times[of], n.Payment, n.State).
				As(anomaly.AppliedTwice)
			return judging.Against(f.h, r, f.request(f.book.Payments[n.Payment])), true
		}
		if p := f.book.Payments[n.Payment]; p != nil && p.Decided != nil && p.State() != string(n.State) {
			r = byNode(e, "notified that payment %s is %s, but the log says that it is %s", p.ID, n.State, p.State()).
				As(anomaly.WrongEvent)
			return f.withEntries(r, p.Decided), true
		}
	}
	return r, false
}

// independent judges L16.
func (j *judge) independent(f *facts) history.Result {
	crossed := map[string]*history.Event{}
	for e, c := range events[s.Crossed](f.h) {
		if c.From != c.To && crossed[c.Payment] == nil {
			crossed[c.Payment] = e
		}
	}
	local := 0
	for _, p := range f.book.Order {
		if shards := p.Shards(); len(shards) > 1 || shards[0] != p.Accepted.Shard {
			continue
		}
		local++
		if e := crossed[p.ID]; e != nil {
			c := e.Event.(s.Crossed)
			r := byNode(e, "sent a %q message about payment %s to shard %s, although the payment involves only shard %s",
				c.What, p.ID, c.To, p.Accepted.Shard)
			return judging.Against(f.h, r, f.request(p))
		}
	}
	if len(crossed) == 0 {
		return history.Doubted("no node reported a message between shards")
	}
	r := history.Passed("none of %d single-shard payments sent a message to another shard", local)
	return judging.Enough(r, local, 50, "payments involved only one shard")
}
