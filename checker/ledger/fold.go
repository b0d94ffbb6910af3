package ledger

import (
	"slices"

	"faultlab/internal/anomaly"
)

// A logReplay replays one shard's log. It tracks balances, reservations and the totals of settlement windows.
type logReplay struct {
	*Book
	log            *Log
	now            map[string]*Version // by account
	reserved       map[string][]Leg    // positive amounts, by payment
	touched        []string            // the accounts that the current entry changed
	nets           map[uint64]net      // by window
	amountsUnknown map[uint64]bool     // windows that have a payment whose amounts are unknown
}

// fold replays a shard's log, records the versions of its accounts, and checks each entry.
func (b *Book) fold(l *Log) {
	f := &logReplay{
		Book: b, log: l, now: map[string]*Version{}, reserved: map[string][]Leg{},
		nets: map[uint64]net{}, amountsUnknown: map[uint64]bool{},
	}
	for _, e := range l.Entries {
		f.apply(e)
		f.record(e)
	}
}

func (f *logReplay) apply(e *Entry) {
	p := f.Payments[e.Payment]
	if e.Payment != "" && p == nil {
		f.unknown(e)
	}
	f.balanced(e)
	switch e.Kind {
	case "prepared":
		f.prepared(e, p)
	case "released":
		f.released(e, p)
	case "posted":
		f.posted(e, p)
	case "decided":
		f.decided(e, p)
	case "planted", "corrected":
		f.post(e)
		f.recordBreak(e)
	case "closed":
		f.windowClosed(e)
	case "settled":
		f.post(e)
		f.windowSettled(e)
	}
}

// record saves the new balance of each account that e changed, and checks that no such account is overdrawn.
func (f *logReplay) record(e *Entry) {
	for _, name := range f.touched {
		v := f.now[name]
		if v.Posted-v.Pending < 0 && !Own(name) {
			f.breach(Overdraft, anomaly.Overdraft, e, "account %s is overdrawn: it holds %d, and %d are reserved",
				name, v.Posted, v.Pending)
		}
		f.Accounts[name] = append(f.Accounts[name], Version{e.Index, v.Posted, v.Pending})
	}
	f.touched = f.touched[:0]
}

func (f *logReplay) account(name string) *Version {
	if f.now[name] == nil {
		f.now[name] = &Version{Posted: f.log.Opening[name]}
	}
	return f.now[name]
}

func (f *logReplay) change(name string, posted, pending int64) {
	v := f.account(name)
	v.Posted += posted
	v.Pending += pending
	if !slices.Contains(f.touched, name) {
		f.touched = append(f.touched, name)
	}
}

func (f *logReplay) post(e *Entry) {
	for _, leg := range e.Legs {
		f.change(leg.Account, leg.Amount, 0)
	}
}

func (f *logReplay) release(payment string) {
	for _, r := range f.reserved[payment] {
		f.change(r.Account, 0, -r.Amount)
	}
	delete(f.reserved, payment)
}

// In the methods below, p is nil if the entry that accepted the payment was not read.

func (f *logReplay) prepared(e *Entry, p *Payment) {
	for _, leg := range e.Legs {
		if leg.Amount < 0 && !Own(leg.Account) {
			f.change(leg.Account, 0, -leg.Amount)
			f.reserved[e.Payment] = append(f.reserved[e.Payment], Leg{leg.Account, -leg.Amount})
		}
	}
	if p == nil {
		return
	}
	x := p.part(f.log.Shard)
	if x.Prepared != nil || x.ended() {
		f.breach(Atomic, anomaly.AppliedTwice, e, "payment %s is prepared a second time in this shard", p.ID)
	}
	x.Prepared = e
	f.legs(p, e)
}

func (f *logReplay) released(e *Entry, p *Payment) {
	f.release(e.Payment)
	if p == nil {
		return
	}
	x := p.part(f.log.Shard)
	if x.Prepared == nil && f.log.First == 0 || x.ended() {
		f.breach(Atomic, anomaly.PartialPayment, e, "payment %s is released, but this shard held no reservation for it",
			p.ID)
	}
	x.Released = e
}

func (f *logReplay) posted(e *Entry, p *Payment) {
	f.release(e.Payment)
	f.post(e)
	if len(e.Windows) > 0 && (p == nil || p.amountsUnknown()) {
		f.amountsUnknown[e.Windows[0].Window] = true
	}
	if p == nil {
		return
	}
	x := p.part(f.log.Shard)
	if x.ended() {
		f.breach(Atomic, anomaly.AppliedTwice, e, "payment %s is posted after it was posted or released in this shard",
			p.ID)
	}
	x.Posted = e
	f.legs(p, e)
	f.addToWindow(p, e, f.nets)
}

// decided checks that a payment is voided for insufficient funds only if the account lacks them.
func (f *logReplay) decided(e *Entry, p *Payment) {
	name := e.Short()
	if Shard(name) != f.log.Shard || f.log.First > 0 || p == nil || p.amountsUnknown() {
		return
	}
	if v, needed := f.account(name), -p.Legs(f.log.Shard)[name]; v.Posted-v.Pending >= needed {
		f.breach(Overdraft, anomaly.FalseRejection, e,
			"payment %s of %d is %s for insufficient funds, but account %s holds %d, and only %d are reserved",
			p.ID, needed, e.State, name, v.Posted, v.Pending)
	}
}

func (f *logReplay) windowClosed(e *Entry) {
	last := f.closed[f.log.Shard]
	if e.Region != Region(f.log.Shard) || last > 0 && e.Size != last+1 {
		f.breach(Window, anomaly.WrongWindow, e,
			"window %d of region %s is closed out of order, after window %d of region %s",
			e.Size, e.Region, last, Region(f.log.Shard))
	}
	if whole := f.log.First == 0 || last > 0; whole && !f.amountsUnknown[e.Size] {
		f.checkWindowTotals(e, f.nets[e.Size])
	}
	f.closed[f.log.Shard] = max(last, e.Size)
	at := Place{e.Region, e.Size}
	f.parted[at] = append(f.parted[at], e)
}

func (f *logReplay) windowSettled(e *Entry) {
	at := Place{e.Region, e.Size}
	if first := f.Settled[at]; first != nil {
		f.breach(Window, anomaly.AppliedTwice, e, "window %d of region %s is settled a second time, after entry %d",
			e.Size, e.Region, first.Index)
	}
	f.Settled[at] = e
}
