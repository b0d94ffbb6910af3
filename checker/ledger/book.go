package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/internal/anomaly"
)

// A Log holds the entries of one shard from First on, in order. Earlier entries were compacted, and Opening has the balances
// of the accounts at First.
type Log struct {
	Shard   string
	First   uint64
	Entries []*Entry
	Opening map[string]int64
	Open    bool // the log may have more entries than these
}

// End returns the size of the log, including compacted entries.
func (l *Log) End() uint64 { return l.First + uint64(len(l.Entries)) }

// At returns the entry at index, or nil if the log does not have it.
func (l *Log) At(index uint64) *Entry {
	if index < l.First || index >= l.End() {
		return nil
	}
	return l.Entries[index-l.First]
}

// A Rule is an invariant that entries may violate.
type Rule string

// The rules.
const (
	Format     Rule = "format"     // an entry is well-formed and correctly labelled
	Double     Rule = "double"     // legs sum to zero
	Atomic     Rule = "atomic"     // all legs or none, one final state
	Once       Rule = "once"       // a key is accepted once in its idempotency window
	Overdraft  Rule = "overdraft"  // no account is overdrawn, and no covered payment is refused for lack of funds
	Exchange   Rule = "exchange"   // quotes and the amounts that follow from them
	Window     Rule = "window"     // each payment is in one window per region; a closed window stays closed
	Compliance Rule = "compliance" // a payment is allowed before it is posted
	Finished   Rule = "finished"   // nothing is left open in the end
	Reconciled Rule = "reconciled" // breaks and their corrections
)

// A Breach is an entry that violates a rule.
type Breach struct {
	Rule  Rule
	Shard string
	Index uint64
	What  string

	Anomaly string // the kind of harm; see history.Result
}

func (b Breach) String() string {
	return fmt.Sprintf("entry %d of shard %s: %s", b.Index, b.Shard, b.What)
}

// A Version records the balance that an account has after a given log entry.
type Version struct {
	Index           uint64 // the entry that produced this balance
	Posted, Pending int64
}

// A Break is an erroneous booking and its correction.
type Break struct{ Planted, Corrected *Entry }

// A Book is the state that results from replaying the logs of all shards.
type Book struct {
	Logs     map[string]*Log
	Shards   []string // sorted
	Payments map[string]*Payment
	Order    []*Payment // by shard, then in the order of acceptance
	Accounts map[string][]Version
	Quotes   map[string]*Payment // the payment that used each quote
	Settled  map[Place]*Entry
	Breaks   map[string]*Break // by shard and item
	Breaches []Breach

	config Config
	closed map[string]uint64  // by shard: the last closed window
	parted map[Place][]*Entry // the entries that close a region's window
}

// NewBook replays the logs of all shards and records the violations in Breaches.
func (c Config) NewBook(logs []*Log) *Book {
	b := &Book{
		config: c,
		Logs:   map[string]*Log{}, Payments: map[string]*Payment{}, Accounts: map[string][]Version{}, Quotes: map[string]*Payment{},
		Settled: map[Place]*Entry{}, Breaks: map[string]*Break{}, closed: map[string]uint64{}, parted: map[Place][]*Entry{},
	}
	for _, l := range logs {
		b.Logs[l.Shard] = l
		b.Shards = append(b.Shards, l.Shard)
	}
	slices.Sort(b.Shards)
	for _, s := range b.Shards { // payments first, since shards refer to each other's payments
		b.gather(b.Logs[s])
	}
	for _, p := range b.Order {
		b.terms(p)
	}
	for _, s := range b.Shards {
		b.fold(b.Logs[s])
	}
	for _, p := range b.Order {
		b.whole(p)
	}
	b.windows()
	slices.SortStableFunc(b.Breaches, func(a, c Breach) int {
		return cmp.Or(strings.Compare(a.Shard, c.Shard), cmp.Compare(a.Index, c.Index))
	})
	return b
}

func (b *Book) breach(rule Rule, harm string, e *Entry, format string, args ...any) {
	b.Breaches = append(b.Breaches, Breach{rule, e.Shard, e.Index, fmt.Sprintf(format, args...), harm})
}

// Against returns the first breach of any of the rules, or nil.
func (b *Book) Against(rules ...Rule) *Breach {
	for i := range b.Breaches {
		if slices.Contains(rules, b.Breaches[i].Rule) {
			return &b.Breaches[i]
		}
	}
	return nil
}

// gather collects a shard's entries about the payments that this shard accepted, as their home shard.
func (b *Book) gather(l *Log) {
	keys := map[[2]string]*Payment{}
	for i, e := range l.Entries {
		if e.Shard != l.Shard || e.Index != l.First+uint64(i) {
			what := fmt.Sprintf("the entry is labelled as entry %d of shard %s", e.Index, e.Shard)
			b.Breaches = append(b.Breaches, Breach{Format, l.Shard, l.First + uint64(i), what, anomaly.InvalidEntry})
		}
		if previous := l.Entries[max(i-1, 0)]; e.Time < previous.Time {
			b.breach(Format, anomaly.InvalidEntry, e, "its ledger time is %s, but the previous entry has the later time %s",
				timeOfDay(e.Time), timeOfDay(previous.Time))
		}
		p := b.Payments[e.Payment]
		switch e.Kind {
		case "accepted":
			if e.Payment != fmt.Sprint(l.Shard, "-", e.Index) {
				b.breach(Format, anomaly.InvalidEntry, e,
					"it accepts payment %s, but a payment must be named after the entry that accepts it", e.Payment)
			}
			key := [2]string{e.Client, e.Key}
			if earlier := keys[key]; earlier != nil {
				b.reused(earlier, e)
			}
			p = &Payment{ID: e.Payment, Accepted: e, Parts: map[string]*Part{}}
			keys[key], b.Payments[e.Payment] = p, p
			b.Order = append(b.Order, p)
		case "screened":
			switch {
			case p == nil:
				b.unknown(e)
			case p.Decided != nil:
				b.breach(Compliance, anomaly.UnapprovedPayment, e, "payment %s is screened after it was decided", p.ID)
			default:
				p.Screened = append(p.Screened, e)
			}
		case "quoted":
			switch {
			case p == nil:
				b.unknown(e)
			case p.Decided != nil:
				b.breach(Exchange, anomaly.InvalidQuote, e, "payment %s gets a quote after it was decided", p.ID)
			case p.Quoted != nil || p.Accepted.Quote.ID != "":
				b.breach(Exchange, anomaly.InvalidQuote, e, "payment %s gets a second quote", p.ID)
			default:
				p.Quoted = e
			}
		case "decided":
			switch {
			case p == nil:
				b.unknown(e)
			case p.Decided != nil:
				b.breach(Atomic, anomaly.ConflictingOutcome, e,
					"payment %s ends as %s, but it had already ended as %s in entry %d",
					p.ID, e.State, p.Decided.State, p.Decided.Index)
			default:
				p.Decided = e
			}
		}
		if p != nil && Home(e.Payment) == l.Shard && e.Body != p.Accepted.Body {
			b.breach(Format, anomaly.InvalidEntry, e, "its request hash differs from that of payment %s", p.ID)
		}
	}
}

// reused checks that the entry e reuses an earlier payment's idempotency key only after that payment's idempotency
// window has ended.
func (b *Book) reused(earlier *Payment, e *Entry) {
	const again = "idempotency key %q of client %s is accepted as payment %s, "
	if earlier.Decided == nil || b.config.KeyWindow == 0 {
		b.breach(Once, anomaly.DuplicatePayment, e, again+"but the key already belongs to payment %s",
			e.Key, e.Client, e.Payment, earlier.ID)
	} else if after := e.Time - earlier.Decided.Time; after < int64(b.config.KeyWindow) {
		b.breach(Once, anomaly.DuplicatePayment, e,
			again+"only %s after the key's previous payment %s ended; the idempotency window is %g s",
			e.Key, e.Client, e.Payment, seconds(after), earlier.ID, b.config.KeyWindow.Seconds())
	}
}

// seconds formats a difference of ledger times.
func seconds(nanoseconds int64) string { return fmt.Sprintf("%.3f s", float64(nanoseconds)/1e9) }

// timeOfDay formats a ledger time.
func timeOfDay(nanoseconds int64) string {
	return time.Unix(0, nanoseconds).UTC().Format("15:04:05.999999999")
}

// unknown reports an entry whose payment was never accepted, provided that the relevant part of the home shard's log is
// available.
func (b *Book) unknown(e *Entry) {
	index, _ := strconv.ParseUint(e.Payment[strings.LastIndexByte(e.Payment, '-')+1:], 10, 64)
	home := b.Logs[Home(e.Payment)]
	if home == nil || index < home.First || index >= home.End() {
		return // that part of the log is unavailable
	}
	b.breach(Atomic, anomaly.PartialPayment, e, "payment %s is %s, but it was never accepted", e.Payment, e.Kind)
}

// terms computes the amounts of a payment.
func (b *Book) terms(p *Payment) {
	a := p.Accepted
	p.Out, p.In = a.Amount, a.Amount
	if a.Reverses != "" {
		o := b.Payments[a.Reverses]
		if o == nil {
			return
		}
		p.Original = o
		p.Out, p.In, p.Rate, p.Residue, p.Quote = o.In, o.Out, o.Rate, o.Residue, o.Quote
		switch {
		case a.From != o.Accepted.To || a.To != o.Accepted.From || a.Amount != o.In:
			b.breach(Atomic, anomaly.InvalidReversal, a,
				"the reversal of payment %s moves %d from %s to %s, but it must move %d from %s to %s",
				o.ID, a.Amount, a.From, a.To, o.In, o.Accepted.To, o.Accepted.From)
		case a.Client != o.Accepted.Client:
			b.breach(Atomic, anomaly.InvalidReversal, a, "client %s reverses payment %s, which belongs to client %s",
				a.Client, o.ID, o.Accepted.Client)
		case o.Accepted.Reverses != "":
			b.breach(Atomic, anomaly.InvalidReversal, a,
				"payment %s is reversed, but it is itself the reversal of payment %s", o.ID, o.Accepted.Reverses)
		}
		if p.State() == "posted" {
			if o.Reversals++; o.Reversals > 1 {
				b.breach(Atomic, anomaly.AppliedTwice, p.Decided, "payment %s is reversed a second time, by payment %s",
					o.ID, p.ID)
			}
			if o.State() != "posted" {
				b.breach(Atomic, anomaly.InvalidReversal, p.Decided, "payment %s is reversed, but its state is %s",
					o.ID, o.State())
			}
		}
		return
	}
	q, by := a.Quote, a
	if p.Quoted != nil {
		q, by = p.Quoted.Quote, p.Quoted
	}
	if q.ID == "" {
		if p.Exchanges() && p.State() == "posted" {
			b.breach(Exchange, anomaly.InvalidQuote, p.Decided, "payment %s exchanges currencies without a quote", p.ID)
		}
		return
	}
	if used := b.Quotes[q.ID]; used != nil {
		b.breach(Exchange, anomaly.ReusedQuote, by, "quote %s is used by both payment %s and payment %s",
			q.ID, p.ID, used.ID)
	}
	b.Quotes[q.ID] = p
	switch {
	case by.Time > q.Until:
		b.breach(Exchange, anomaly.InvalidQuote, by, "payment %s uses quote %s, which expired %s earlier",
			p.ID, q.ID, seconds(by.Time-q.Until))
	case q.From != Currency(a.From) || q.To != Currency(a.To):
		b.breach(Exchange, anomaly.InvalidQuote, by, "payment %s exchanges %s to %s, but its quote %s is for %s to %s",
			p.ID, Currency(a.From), Currency(a.To), q.ID, q.From, q.To)
	case q.Client != a.Client:
		b.breach(Exchange, anomaly.InvalidQuote, by, "quote %s was issued to client %s, but is used by client %s",
			q.ID, q.Client, a.Client)
	case !q.Signed(engine()):
		b.breach(Exchange, anomaly.InvalidQuote, by, "quote %s is not signed by the FX engine", q.ID)
	}
	in, residue, ok := Convert(a.Amount, q.Rate)
	if !ok {
		b.breach(Exchange, anomaly.WrongAmount, by, "the amount %d overflows when it is exchanged at the rate %d",
			a.Amount, q.Rate)
	}
	p.In, p.Residue, p.Rate, p.Quote = in, residue, q.Rate, q.ID
}

// balanced checks that an entry's legs sum to zero in each currency.
func (b *Book) balanced(e *Entry) {
	sums := map[string]int64{}
	for _, leg := range e.Legs {
		sums[Currency(leg.Account)] += leg.Amount
		if Shard(leg.Account) != e.Shard {
			b.breach(Double, anomaly.InvalidEntry, e,
				"the entry debits or credits account %s, which is in another shard", leg.Account)
		}
	}
	for _, leg := range e.Legs {
		if sum := sums[Currency(leg.Account)]; sum != 0 {
			b.breach(Double, anomaly.WrongTotal, e, "the entry's debits and credits in %s sum to %d, not to 0",
				Currency(leg.Account), sum)
			return
		}
	}
}

// legs checks that an entry has the legs that its payment should have in this shard.
func (b *Book) legs(p *Payment, e *Entry) {
	if p.amountsUnknown() {
		return
	}
	want := p.Legs(e.Shard)
	got := map[string]int64{}
	for _, leg := range e.Legs {
		got[leg.Account] += leg.Amount
	}
	wrong := ""
	for _, leg := range e.Legs {
		if got[leg.Account] != want[leg.Account] {
			wrong = leg.Account
		}
	}
	for _, account := range sorted(want) {
		if got[account] != want[account] {
			wrong = account
		}
	}
	rule := Atomic
	if p.Rate > 0 {
		rule = Exchange
	}
	switch {
	case wrong != "":
		b.breach(rule, anomaly.WrongAmount, e, "payment %s changes account %s by %d, but should change it by %d",
			p.ID, wrong, got[wrong], want[wrong])
	case e.Kind == "posted" && p.Rate > 0 && (e.Quote.Rate != p.Rate || e.Quote.ID != p.Quote):
		b.breach(Exchange, anomaly.InvalidQuote, e,
			"payment %s is posted with quote %s at the rate %d, but it has quote %s at the rate %d",
			p.ID, e.Quote.ID, e.Quote.Rate, p.Quote, p.Rate)
	}
	if e.Body != p.Accepted.Body {
		b.breach(Format, anomaly.InvalidEntry, e, "its request hash differs from that of payment %s", p.ID)
	}
}

func sorted(m map[string]int64) []string {
	var all []string
	for k := range m {
		all = append(all, k)
	}
	slices.Sort(all)
	return all
}

// recordBreak records an erroneous booking (a [Break]) or its correction.
func (b *Book) recordBreak(e *Entry) {
	name := e.Shard + " " + e.Item
	x := b.Breaks[name]
	switch e.Kind {
	case "planted":
		if x != nil && x.Planted != nil {
			b.breach(Reconciled, anomaly.AppliedTwice, e, "discrepancy %q is injected a second time", e.Item)
		}
		b.Breaks[name] = &Break{Planted: e}
	case "corrected":
		switch {
		case x == nil && b.Logs[e.Shard].First > 0:
		case x == nil:
			b.breach(Reconciled, anomaly.FalseAlarm, e, "the entry corrects discrepancy %q, which was never injected",
				e.Item)
		case x.Corrected != nil:
			b.breach(Reconciled, anomaly.AppliedTwice, e,
				"the entry corrects discrepancy %q a second time, after entry %d", e.Item, x.Corrected.Index)
		default:
			x.Corrected = e
			sums := map[string]int64{}
			for _, leg := range slices.Concat(x.Planted.Legs, e.Legs) {
				sums[leg.Account] += leg.Amount
			}
			for _, account := range sorted(sums) {
				if sums[account] != 0 {
					b.breach(Reconciled, anomaly.WrongAmount, e,
						"the entry corrects the discrepancy of entry %d, but leaves %d on account %s",
						x.Planted.Index, sums[account], account)
				}
			}
		}
	}
}

// whole checks a payment across all shards: a posted payment must have been decided, allowed and in time.
func (b *Book) whole(p *Payment) {
	for _, s := range b.Shards {
		x := p.Parts[s]
		if x == nil {
			continue
		}
		for _, e := range []*Entry{x.Prepared, x.Posted, x.Released} {
			if e != nil && !slices.Contains(p.Shards(), s) {
				b.breach(Atomic, anomaly.PartialPayment, e, "payment %s has no account in this shard", p.ID)
			}
		}
		switch {
		case p.Decided == nil && b.Logs[p.Accepted.Shard].Open: // its decision may be in the unread part of the log
		case x.Posted != nil && p.State() != "posted":
			b.breach(Atomic, anomaly.PartialPayment, x.Posted,
				"payment %s is posted in this shard, but its state is %s", p.ID, p.State())
		case x.Released != nil && (p.State() == "posted" || p.State() == "accepted"):
			b.breach(Atomic, anomaly.PartialPayment, x.Released,
				"payment %s is released in this shard, but its state is %s", p.ID, p.State())
		}
		if x.Posted != nil && s == p.Accepted.Shard && len(p.Shards()) == 1 && p.Decided != nil && x.Posted.Index > p.Decided.Index+1 {
			b.breach(Atomic, anomaly.PartialPayment, x.Posted,
				"payment %s involves only this shard, but is not posted together with its decision", p.ID)
		}
	}
	if p.State() != "posted" {
		return
	}
	if p.Decided.Time > p.Accepted.Expires {
		b.breach(Atomic, anomaly.WrongExpiry, p.Decided, "payment %s is posted %s after it expired",
			p.ID, seconds(p.Decided.Time-p.Accepted.Expires))
	}
	for _, e := range p.Screened {
		if e.Verdict != "allow" {
			b.breach(Compliance, anomaly.UnapprovedPayment, p.Decided,
				"payment %s is posted, although the compliance verdict of region %s in entry %d is %s",
				p.ID, e.Region, e.Index, e.Verdict)
		}
	}
	for _, region := range p.Regions() {
		allowed := false
		for _, e := range p.Screened {
			allowed = allowed || e.Region == region && e.Verdict == "allow"
		}
		if !allowed {
			b.breach(Compliance, anomaly.UnapprovedPayment, p.Decided,
				"payment %s is posted, but the compliance service of region %s has not allowed it", p.ID, region)
		}
	}
}

// Open returns the unfinished work: undecided payments, parts that are held or not yet posted, and reserved money. These are
// not violations while the logs are still being written.
func (b *Book) Open() (open []Breach) {
	say := func(harm string, e *Entry, format string, args ...any) {
		open = append(open, Breach{Finished, e.Shard, e.Index, fmt.Sprintf(format, args...), harm})
	}
	for _, p := range b.Order {
		if p.Decided == nil {
			say(anomaly.Unfinished, p.Accepted, "payment %s was accepted and never reached a final state", p.ID)
			continue
		}
		for _, s := range p.Shards() {
			if b.Logs[s] == nil {
				continue
			}
			x := p.part(s)
			switch {
			case x.Prepared == nil && b.Logs[s].First > 0 && s != p.Accepted.Shard: // its part may have been compacted
			case p.State() == "posted" && x.Posted == nil:
				what := fmt.Sprintf("payment %s is decided as posted, but its legs in %s were never posted", p.ID, s)
				open = append(open, Breach{Atomic, p.Decided.Shard, p.Decided.Index, what, anomaly.PartialPayment})
			case x.Prepared != nil && !x.ended():
				say(anomaly.LeakedReservation, x.Prepared, "payment %s is %s, but shard %s never released its reservation",
					p.ID, p.State(), s)
			}
		}
	}
	var names []string
	for name := range b.Accounts {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		list := b.Accounts[name]
		if last := list[len(list)-1]; last.Pending != 0 && len(open) == 0 {
			what := fmt.Sprintf("an amount of %d is still reserved on account %s, although no payment is in progress", last.Pending, name)
			open = append(open, Breach{Finished, Shard(name), last.Index, what, anomaly.LeakedReservation})
		}
	}
	return open
}

// Balance returns an account's balance after the first size entries of its shard. ok is false if size is outside the
// available part of the log.
func (b *Book) Balance(account string, size uint64) (v Version, ok bool) {
	l := b.Logs[Shard(account)]
	if l == nil || size < l.First || size > l.End() {
		return Version{}, false
	}
	list := b.Accounts[account]
	i, _ := slices.BinarySearchFunc(list, size, func(v Version, size uint64) int { return cmp.Compare(v.Index, size) })
	if i == 0 {
		return Version{Posted: l.Opening[account]}, true
	}
	return list[i-1], true
}

// A Line is one entry's effect on the posted balance of an account.
type Line struct {
	Index   uint64
	Payment string
	Amount  int64
}

// Statement returns an account's opening balance, lines and closing balance between two sizes of its shard's log. ok is false
// if that range is not available.
func (b *Book) Statement(account string, from, to uint64) (opening int64, lines []Line, closing int64, ok bool) {
	l := b.Logs[Shard(account)]
	if l == nil || from < l.First || to > l.End() || from > to {
		return 0, nil, 0, false
	}
	v, _ := b.Balance(account, from)
	opening, closing = v.Posted, v.Posted
	list := b.Accounts[account]
	i, _ := slices.BinarySearchFunc(list, from, func(v Version, size uint64) int { return cmp.Compare(v.Index, size) })
	for ; i < len(list) && list[i].Index < to; i++ {
		e := l.At(list[i].Index)
		if e.Kind == "prepared" || e.Kind == "released" {
			continue
		}
		for _, leg := range e.Legs {
			if leg.Account == account {
				lines = append(lines, Line{e.Index, e.Payment, leg.Amount})
				closing += leg.Amount
			}
		}
	}
	return opening, lines, closing, true
}
