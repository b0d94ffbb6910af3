package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/anomaly"
)

type net map[string]*Net // by currency

// addToWindow checks the settlement window in which a payment is posted in this shard, and adds the payment to that
// window's totals.
func (b *Book) addToWindow(p *Payment, e *Entry, nets map[uint64]net) {
	here := Region(e.Shard)
	regions := p.Regions()
	from, to := Shard(p.Accepted.From), Shard(p.Accepted.To)
	counts := e.Shard == from || len(regions) == 2 && e.Shard == to
	switch {
	case !counts && len(e.Windows) > 0:
		b.breach(Window, anomaly.AppliedTwice, e, "payment %s is counted a second time, in window %d of region %s",
			p.ID, e.Windows[0].Window, e.Windows[0].Region)
		return
	case !counts:
		return
	case len(e.Windows) != 1 || e.Windows[0].Region != here:
		b.breach(Window, anomaly.WrongWindow, e,
			"payment %s is not assigned to exactly one settlement window of region %s", p.ID, here)
		return
	}
	w := e.Windows[0].Window
	if w <= b.closed[e.Shard] {
		b.breach(Window, anomaly.WrongWindow, e, "payment %s is posted into window %d of region %s, which is closed",
			p.ID, w, here)
	}
	n := nets[w]
	if n == nil {
		n = net{}
		nets[w] = n
	}
	add := func(account string, out, in int64, counts bool) {
		if Region(Shard(account)) != here {
			return
		}
		c := Currency(account)
		if n[c] == nil {
			n[c] = &Net{Currency: c}
		}
		n[c].Out += out
		n[c].In += in
		if counts {
			n[c].Count++
		}
	}
	both := !p.Exchanges() && Region(from) == here && Region(to) == here
	add(p.Accepted.From, p.Out, 0, true)
	add(p.Accepted.To, 0, p.In, !both)
}

// totals formats a window's sums in one currency.
func (n Net) totals() string { return fmt.Sprintf("%d out and %d in (count %d)", n.Out, n.In, n.Count) }

// checkWindowTotals checks the totals that a shard reports for a window.
func (b *Book) checkWindowTotals(e *Entry, n net) {
	told := map[string]Net{}
	for _, x := range e.Nets {
		told[x.Currency] = x
	}
	var all []string
	for c := range n {
		all = append(all, c)
	}
	for c := range told {
		if n[c] == nil {
			all = append(all, c)
		}
	}
	slices.Sort(all)
	for _, c := range all {
		want := Net{Currency: c}
		if n[c] != nil {
			want = *n[c]
		}
		if told[c] != want && (told[c] != Net{} || want != (Net{Currency: c})) {
			b.breach(Window, anomaly.WrongTotal, e,
				"window %d of region %s is reported with %s in %s, but payments totalling %s were posted",
				e.Size, e.Region, told[c].totals(), c, want.totals())
			return
		}
	}
}

// windows checks that each settlement window is settled with the totals that its shards reported, and only after all
// those shards have closed the window.
func (b *Book) windows() {
	perRegion := map[string]int{}
	for _, s := range b.Shards {
		perRegion[Region(s)]++
	}
	var places []Place
	for at := range b.Settled {
		places = append(places, at)
	}
	slices.SortFunc(places, func(a, c Place) int {
		return cmp.Or(strings.Compare(a.Region, c.Region), cmp.Compare(a.Window, c.Window))
	})
	for _, at := range places {
		e := b.Settled[at]
		if e.Shard != at.Region+"1" || e.Region != at.Region {
			b.breach(Window, anomaly.WrongWindow, e,
				"window %d of region %s is settled outside the first shard of that region", at.Window, at.Region)
		}
		sum := net{}
		for _, c := range b.parted[at] {
			for _, x := range c.Nets {
				if sum[x.Currency] == nil {
					sum[x.Currency] = &Net{Currency: x.Currency}
				}
				s := sum[x.Currency]
				s.Count, s.Out, s.In = s.Count+x.Count, s.Out+x.Out, s.In+x.In
			}
		}
		if len(b.parted[at]) < perRegion[at.Region] {
			if !b.partial(at.Region) {
				b.breach(Window, anomaly.WrongWindow, e,
					"window %d of region %s is settled, but only %d of its %d shards closed it",
					at.Window, at.Region, len(b.parted[at]), perRegion[at.Region])
			}
			continue
		}
		b.checkWindowTotals(e, sum)
		b.moved(e)
	}
}

// moved checks that the settlement of a window moves its net total in each currency, and nothing else.
func (b *Book) moved(e *Entry) {
	left := map[string]int64{}
	for _, n := range e.Nets {
		left[e.Shard+"/@net/"+n.Currency] += n.In - n.Out
		left[e.Shard+"/@settle/"+n.Currency] -= n.In - n.Out
	}
	for _, leg := range e.Legs {
		left[leg.Account] -= leg.Amount
	}
	for _, account := range sorted(left) {
		if left[account] != 0 {
			b.breach(Window, anomaly.WrongTotal, e,
				"the settlement of window %d of region %s differs from its net sum by %d on account %s",
				e.Size, e.Region, left[account], account)
			return
		}
	}
}

// partial reports whether the log of some shard of a region is incomplete.
func (b *Book) partial(region string) bool {
	return slices.ContainsFunc(b.Shards, func(s string) bool { return Region(s) == region && (b.Logs[s].First > 0 || b.Logs[s].Open) })
}
